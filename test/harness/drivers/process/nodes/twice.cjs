#!/usr/bin/env node
/** Sends every reply twice. */
require("./serve.cjs").serve(({ echo }, reply) => {
  reply({ type: "echo_ok", echo })
  reply({ type: "echo_ok", echo })
})
