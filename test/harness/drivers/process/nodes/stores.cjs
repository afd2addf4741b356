#!/usr/bin/env node
/** Answers from what its own clients have written, whatever those of other nodes do. */
const values = new Map()

const read = (key) => values.get(JSON.stringify(key))
const write = (key, value) => void values.set(JSON.stringify(key), value)

require("./serve.cjs").serve(({ element, from, key, to, txn, type, value }, reply) => {
  const before = read(key)
  if (type === "add") {
    write("set", [...(read("set") ?? []), element])
    return reply({ type: "add_ok" })
  }
  if (type === "read" && key === undefined) return reply({ type: "read_ok", value: read("set") ?? [] })
  if (type === "txn") {
    const done = txn.map(([step, at, one]) => {
      if (step === "append") write(at, [...(read(at) ?? []), one])
      if (step === "w") write(at, one)
      return [step, at, step === "r" ? (read(at) ?? null) : one]
    })
    return reply({ type: "txn_ok", txn: done })
  }
  if (type === "write") write(key, value)
  else if (before === undefined) return reply({ type: "error", code: 20, text: "no such key" })
  if (type === "read") return reply({ type: "read_ok", value: before })
  if (type === "cas" && before !== from) return reply({ type: "error", code: 22, text: `it is ${before}` })
  if (type === "cas") write(key, to)
  reply({ type: `${type}_ok` })
})
