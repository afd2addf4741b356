#!/usr/bin/env node
/** Replies after the delay in ms that its argument gives, which is past the client's timeout. */
require("./serve.cjs").serve(({ echo }, reply) =>
  setTimeout(() => reply({ type: "echo_ok", echo }), Number(process.argv[2]))
)
