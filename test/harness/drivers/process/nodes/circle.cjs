#!/usr/bin/env node
// A broadcast node for a cluster of two. It passes every copy of a value on to its peer, also a value that it has seen.
const seen = new Set()
require("./serve.cjs").serve(({ message, type }, reply, { nodes: [peer], send }) => {
  if (type === "topology") return reply({ type: "topology_ok" })
  if (type === "read") return reply({ type: "read_ok", messages: [...seen] })
  if (type === "broadcast") reply({ type: "broadcast_ok" })
  seen.add(message)
  send(peer, { type: "pass", message })
})
