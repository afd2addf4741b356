#!/usr/bin/env node
/** Says everything twice. */
require("./serve.cjs").serve(({ echo }, reply) => {
  reply({ type: "echo_ok", echo })
  reply({ type: "echo_ok", echo })
})
