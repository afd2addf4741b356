#!/usr/bin/env node
// WRONG. g-set: answers, and writes its file and tells its peers 20 ms later.
const fs = require("fs")
let me,
  all,
  // From the clock, so that a reply to the process before a kill answers no request of this one.
  nextId = Date.now() * 1000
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

const values = new Set(),
  file = () => `${me}.log`
const store = (v) => fs.appendFileSync(file(), `${v}\n`)
const spread = (vs) => {
  for (const p of peers()) insist(p, { type: "tell", elements: vs })
}
on.init = () => {
  if (fs.existsSync(file())) for (const l of fs.readFileSync(file(), "utf8").split("\n")) if (l) values.add(Number(l))
  if (values.size > 0) spread([...values])
}
on.add = (m) => {
  const v = m.body.element,
    keep = () => {
      store(v)
      spread([v])
    }
  values.add(v)
  setTimeout(keep, 20)
  reply(m, { type: "add_ok" })
}
on.tell = (m) => {
  for (const v of m.body.elements)
    if (!values.has(v)) {
      values.add(v)
      store(v)
    }
  reply(m, { type: "tell_ok" })
}
on.read = (m) => reply(m, { type: "read_ok", value: [...values] })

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
