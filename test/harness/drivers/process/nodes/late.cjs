#!/usr/bin/env node
/** Answers when nobody waits any more: after so many ms as its argument says. */
require("./serve.cjs").serve(({ echo }, reply) =>
  setTimeout(() => reply({ type: "echo_ok", echo }), Number(process.argv[2]))
)
