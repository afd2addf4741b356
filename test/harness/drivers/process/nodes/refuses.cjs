#!/usr/bin/env node
// Answers init, and refuses everything else as temporarily unavailable.
require("node:readline")
  .createInterface({ input: process.stdin })
  .on("line", (line) => {
    const { body, dest, src } = JSON.parse(line)
    const reply = body.type === "init" ? { type: "init_ok" } : { type: "error", code: 11 }
    console.log(JSON.stringify({ src: dest, dest: src, body: { ...reply, in_reply_to: body.msg_id } }))
  })
