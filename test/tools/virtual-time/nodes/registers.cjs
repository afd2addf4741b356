#!/usr/bin/env node
// txn-rw-register: the newest write wins, and each peer gets it until it answers.
const values = new Map()
const unanswered = new Map()
let self
let peers = []
let clock = 0
let nextId = 0

const send = (dest, body) => console.log(JSON.stringify({ src: self, dest, body }))
const isNewer = (write, old) =>
  old === undefined || write.clock > old.clock || (write.clock === old.clock && write.by > old.by)
const apply = (writes) => {
  for (const write of writes) {
    clock = Math.max(clock, write.clock)
    if (isNewer(write, values.get(write.key))) values.set(write.key, write)
  }
}

const execute = (steps) => {
  const writes = new Map()
  const txn = steps.map(([f, key, value]) => {
    if (f === "w") writes.set(key, { key, value, clock: clock + 1, by: self })
    return [f, key, (writes.get(key) ?? values.get(key))?.value ?? null]
  })
  apply(writes.values())
  for (const peer of writes.size === 0 ? [] : peers) {
    const body = { type: "copy", writes: [...writes.values()], msg_id: ++nextId }
    unanswered.set(body.msg_id, [peer, body])
    send(peer, body)
  }
  return txn
}

setInterval(() => unanswered.forEach(([peer, body]) => send(peer, body)), 1000)
require("node:readline")
  .createInterface({ input: process.stdin })
  .on("line", (line) => {
    const { body, dest, src } = JSON.parse(line)
    self = dest
    if (body.type === "copy_ok") return void unanswered.delete(body.in_reply_to)
    if (body.type === "init") peers = body.node_ids.filter((node) => node !== self)
    if (body.type === "copy") apply(body.writes)
    send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...(body.txn && { txn: execute(body.txn) }) })
  })
