#!/usr/bin/env node
// A lin-kv node that keeps its keys in memory, for itself alone. With `hangs`, it answers only its first 20 messages.
// With `no-code`, its errors have no code.
const [, , mode] = process.argv
const values = new Map()
let count = 0

const answer = ({ from, key, to, type, value }) => {
  const error = (code) => ({ type: "error", text: "not so", ...(mode !== "no-code" && { code }) })
  if (type === "init") return { type: "init_ok" }
  if (type !== "write" && !values.has(key)) return error(20)
  if (type === "read") return { type: "read_ok", value: values.get(key) }
  if (type === "cas" && values.get(key) !== from) return error(22)
  values.set(key, type === "cas" ? to : value)
  return { type: `${type}_ok` }
}

require("node:readline")
  .createInterface({ input: process.stdin })
  .on("line", (line) => {
    const { body, dest, src } = JSON.parse(line)
    count++
    if (mode === "hangs" && count > 20) return
    console.log(JSON.stringify({ src: dest, dest: src, body: { ...answer(body), in_reply_to: body.msg_id } }))
  })
