#!/usr/bin/env node
// @ts-nocheck -- a fixture, written as a user would
// A wrong lin-kv node: it passes writes on to the service, but answers reads with the first value that it wrote.
const cache = new Map()
const waiting = new Map()
const send = (src, dest, body) => console.log(JSON.stringify({ src, dest, body }))
const reply = ({ body, dest, src }, answer) => send(dest, src, { ...answer, in_reply_to: body.msg_id })

require("node:readline")
  .createInterface({ input: process.stdin })
  .on("line", (line) => {
    const message = JSON.parse(line)
    const { body, dest, src } = message
    if (body.type === "init") return reply(message, { type: "init_ok" })
    if (src === "lin-kv") return reply(waiting.get(body.in_reply_to), body)
    if (body.type === "read" && cache.has(body.key))
      return reply(message, { type: "read_ok", value: cache.get(body.key) })
    if (body.type === "write" && !cache.has(body.key)) cache.set(body.key, body.value)
    waiting.set(waiting.size, message)
    send(dest, "lin-kv", { ...body, msg_id: waiting.size - 1 })
  })
