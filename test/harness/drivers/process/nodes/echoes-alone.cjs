#!/usr/bin/env node
// Echoes correctly only as the single node of its cluster, and only as often as its argument says.
let remaining
require("node:readline")
  .createInterface({ input: process.stdin })
  .on("line", (line) => {
    const { body, dest, src } = JSON.parse(line)
    remaining ??= body.node_ids.length === 1 ? Number(process.argv[2]) : 0
    const reply = body.type === "echo" ? { echo: remaining-- > 0 ? body.echo : "wrong" } : {}
    console.log(
      JSON.stringify({ src: dest, dest: src, body: { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...reply } })
    )
  })
