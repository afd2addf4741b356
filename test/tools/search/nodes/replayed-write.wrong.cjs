#!/usr/bin/env node
// WRONG. lin-kv: the first node has the data, others pass requests on; it carries out a request again if it arrives twice.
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

const data = new Map(),
  answers = new Map()
const apply = ({ type, key, value, from, to }) => {
  if (type === "write") {
    data.set(key, value)
    return { type: "write_ok" }
  }
  if (!data.has(key)) return { type: "error", code: 20 }
  if (type === "read") return { type: "read_ok", value: data.get(key) }
  if (data.get(key) !== from) return { type: "error", code: 22 }
  data.set(key, to)
  return { type: "cas_ok" }
}
on.read =
  on.write =
  on.cas =
    (m) => {
      if (me === all[0]) return reply(m, apply(m.body))
      call(all[0], { type: "pass", request: m.body }, (r) => reply(m, r.answer))
    }
on.pass = (m) => {
  const id = `${m.src} ${m.body.msg_id}`
  answers.set(id, apply(m.body.request))
  reply(m, { type: "pass_ok", answer: answers.get(id) })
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
