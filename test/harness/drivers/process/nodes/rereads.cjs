#!/usr/bin/env node
/** Writes a key of its own to lww-kv, once, and reads it 200 times before it echoes anything. */
const last = 201
let resume
require("./serve.cjs").serve(({ echo, in_reply_to: answered }, reply, { self, send, src }) => {
  if (src === "lww-kv")
    return answered === last ? resume() : send(src, { type: "read", key: self, msg_id: answered + 1 })
  if (resume !== undefined) return reply({ type: "echo_ok", echo })
  resume = () => reply({ type: "echo_ok", echo })
  return send("lww-kv", { type: "write", key: self, value: 1, msg_id: 1 })
})
