#!/usr/bin/env node
// RIGHT. unique-ids: node, millisecond and a number within it; never lets the millisecond go back.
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

let last = 0,
  within = 0
on.generate = (m) => {
  const now = Math.max(last, Date.now())
  within = now === last ? within + 1 : 0
  last = now
  reply(m, { type: "generate_ok", id: `${me}-${now}-${within}` })
}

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
