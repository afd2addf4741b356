#!/usr/bin/env node
// RIGHT. broadcast: tells each peer until it answers.
const fs = require("fs")
let me,
  all,
  nextId = 0
const waiting = new Map(),
  on = {}
const send = (dest, body) => console.log(JSON.stringify({ src: me, dest, body }))
const reply = (m, body) => send(m.src, { ...body, in_reply_to: m.body.msg_id })
const peers = () => all.filter((n) => n !== me)
/** Sends a request; `done` gets the body of the reply. */
const call = (dest, body, done) => {
  waiting.set(++nextId, done)
  send(dest, { ...body, msg_id: nextId })
  return nextId
}
/** Sends the same request every 500 ms until it is answered. */
const insist = (dest, body) => {
  const id = call(dest, body, () => clearInterval(timer))
  const timer = setInterval(() => send(dest, { ...body, msg_id: id }), 500)
}
on.topology = (m) => reply(m, { type: "topology_ok" })

const values = new Set()
on.broadcast = (m) => {
  values.add(m.body.message)
  for (const p of peers()) insist(p, { type: "tell", message: m.body.message })
  reply(m, { type: "broadcast_ok" })
}
on.tell = (m) => {
  values.add(m.body.message)
  reply(m, { type: "tell_ok" })
}
on.read = (m) => reply(m, { type: "read_ok", messages: [...values] })

require("readline")
  .createInterface({ input: process.stdin })
  .on("line", (line) => {
    const m = JSON.parse(line),
      b = m.body
    if (b.in_reply_to !== undefined) {
      const done = waiting.get(b.in_reply_to)
      waiting.delete(b.in_reply_to)
      done?.(b)
    } else if (b.type === "init") {
      me = b.node_id
      all = b.node_ids
      on.init?.()
      reply(m, { type: "init_ok" })
    } else on[b.type](m)
  })
