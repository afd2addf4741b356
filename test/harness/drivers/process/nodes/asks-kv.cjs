#!/usr/bin/env node
// Echoes, and also writes each payload to seq-kv without waiting for the reply.
require("./serve.cjs").serve(({ echo, type }, reply, { send }) => {
  if (type !== "echo") return
  send("seq-kv", { type: "write", key: "last", value: echo, msg_id: 1 })
  reply({ type: "echo_ok", echo })
})
