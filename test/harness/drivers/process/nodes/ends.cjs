#!/usr/bin/env node
/** Answers twice, and exits. */
let left = 2
require("./serve.cjs").serve(({ echo }, reply) => {
  reply({ type: "echo_ok", echo })
  if (--left > 0) return
  console.error("out of answers")
  process.exitCode = 7
  process.stdin.destroy()
})
