#!/usr/bin/env node
/** Begins to talk to people where only nodes listen. */
require("./serve.cjs").serve(({ echo }, reply) => {
  console.error("now I say hello")
  console.log("Hello!")
  reply({ type: "echo_ok", echo })
})
