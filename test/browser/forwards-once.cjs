#!/usr/bin/env node
// A broadcast node that sends each value to its peers once, and so never repairs a lost message.
// If RELOADS is set, it writes its values to a file. It restarts with those values if RELOADS is "true".
const fs = require("node:fs")
const reloads = process.env["RELOADS"]
/** @type {Array<unknown>} */
let values = []
/** @type {Array<string>} */
let peers = []
require("node:readline")
  .createInterface({ input: process.stdin })
  .on("line", (line) => {
    const { body, dest: self, src } = JSON.parse(line)
    /** @type {(dest: string, fields: object) => void} */
    const send = (dest, fields) => console.log(JSON.stringify({ src: self, dest, body: fields }))
    if (body.type === "init") {
      peers = body.node_ids
      if (reloads === "true" && fs.existsSync(self)) values = JSON.parse(fs.readFileSync(self, "utf8"))
    }
    if ("message" in body) {
      values.push(body.message)
      if (reloads !== undefined) fs.writeFileSync(self, JSON.stringify(values))
    }
    if (body.type === "tell") return
    if (body.type === "broadcast") {
      for (const peer of peers) if (peer !== self) send(peer, { type: "tell", message: body.message })
    }
    send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...(body.type === "read" && { messages: values }) })
  })
