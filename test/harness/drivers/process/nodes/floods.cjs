#!/usr/bin/env node
/** Floods its neighbour with messages for ever. */
require("./serve.cjs").serve((_, reply, { nodes, self }) => {
  reply({ type: "echo_ok", echo: "" })
  const lines = `${JSON.stringify({ src: self, dest: nodes[0], body: { type: "noise" } })}\n`.repeat(1000)
  const flood = () => {
    while (process.stdout.write(lines)) {}
    process.stdout.once("drain", flood)
  }
  flood()
})
