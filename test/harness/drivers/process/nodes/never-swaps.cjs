#!/usr/bin/env node
// Registers on one node that refuse every `cas`. Each reply is legal, but Maelstrom demands that some `cas` succeeds.
const values = new Map()

require("./serve.cjs").serve(({ key, type, value }, reply) => {
  if (type === "cas") return reply({ type: "error", code: 30 })
  if (type === "read")
    return reply(values.has(key) ? { type: "read_ok", value: values.get(key) } : { type: "error", code: 20 })
  values.set(key, value)
  return reply({ type: "write_ok" })
})
