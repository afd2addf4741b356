#!/usr/bin/env node
/** Prints a line to stdout that is not a message. */
require("./serve.cjs").serve(({ echo }, reply) => {
  console.error("now I say hello")
  console.log("Hello!")
  reply({ type: "echo_ok", echo })
})
