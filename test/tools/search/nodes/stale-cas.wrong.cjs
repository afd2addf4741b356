#!/usr/bin/env node
// WRONG. g-counter in lin-kv: after a refused cas it reads again but keeps the old sum.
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

const get = (done) => call("lin-kv", { type: "read", key: "sum" }, (r) => done(r.value ?? 0))
on.add = (m) => {
  const attempt = (from, to) =>
    call("lin-kv", { type: "cas", key: "sum", from, to, create_if_not_exists: true }, (r) =>
      r.type === "cas_ok" ? reply(m, { type: "add_ok" }) : get((now) => attempt(now, to))
    )
  get((now) => attempt(now, now + m.body.delta))
}
on.read = (m) => get((value) => reply(m, { type: "read_ok", value }))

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
