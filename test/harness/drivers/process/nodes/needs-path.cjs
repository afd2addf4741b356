#!/usr/bin/env node
// needs-path.cjs PATH: an echo node that refuses every request for as long as PATH does not exist.
const { existsSync } = require("node:fs")

require("./serve.cjs").serve(({ echo }, reply) =>
  reply(existsSync(process.argv[2]) ? { type: "echo_ok", echo } : { type: "error", code: 11 })
)
