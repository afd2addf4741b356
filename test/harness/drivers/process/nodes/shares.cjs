#!/usr/bin/env node
// shares.cjs FILE: a broadcast node that sends nothing to its peers, and keeps its values in a file that all nodes share.
const fs = require("node:fs")

const [, , path] = process.argv
fs.appendFileSync(path, "")

require("./serve.cjs").serve(({ message, type }, reply) => {
  if (type === "broadcast") fs.appendFileSync(path, `${message}\n`)
  const messages = [...new Set(fs.readFileSync(path, "utf8").match(/\d+/g))].map(Number)
  reply({ type: `${type}_ok`, ...(type === "read" && { messages }) })
})
