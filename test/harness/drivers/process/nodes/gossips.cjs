#!/usr/bin/env node
/**
 * Stores values, and periodically sends all of them to a neighbour. With the argument `hides`, it never sends every
 * third value; with `loses`, it discards every third. With `writes`, it also appends values to a file, which it reloads
 * after a restart.
 */
const fs = require("node:fs")

const [, , mode] = process.argv
const values = new Set()
let file = ""

const learn = (news) => {
  const unknown = news.filter((value) => !values.has(value) && (mode !== "loses" || value % 3 > 0))
  for (const value of unknown) values.add(value)
  if (mode === "writes" && unknown.length > 0) fs.appendFileSync(file, unknown.map((value) => `${value}\n`).join(""))
}

const begin = (nodes, self, send) => {
  file = `${self}.txt`
  if (fs.existsSync(file))
    for (const line of fs.readFileSync(file, "utf8").split("\n").slice(0, -1)) values.add(Number(line))
  let turn = 0
  setInterval(() => {
    const messages = [...values].filter((value) => mode !== "hides" || value % 3 > 0)
    send(nodes[turn++ % nodes.length], { type: "gossip", messages })
  }, 20)
}

require("./serve.cjs").serve((body, reply, { nodes, self, send }) => {
  if (file === "") begin(nodes, self, send)
  if (body.type === "topology") reply({ type: "topology_ok" })
  if (body.type === "gossip") learn(body.messages)
  if (body.type === "read") reply({ type: "read_ok", messages: [...values] })
  if (body.type === "broadcast") {
    learn([body.message])
    reply({ type: "broadcast_ok" })
  }
})
