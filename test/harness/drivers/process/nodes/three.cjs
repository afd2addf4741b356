#!/usr/bin/env node
// Generates ids that are unique among at most three nodes.
let next
require("node:readline")
  .createInterface({ input: process.stdin })
  .on("line", (line) => {
    const { body, dest, src } = JSON.parse(line)
    next ??= Number(dest.slice(1))
    const reply = body.type === "generate" ? { id: (next += 3) } : {}
    console.log(
      JSON.stringify({ src: dest, dest: src, body: { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...reply } })
    )
  })
