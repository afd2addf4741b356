#!/usr/bin/env node
// The probe of Conformance.ts, as an ES module with promises and top-level await.
// oxlint-disable no-await-in-loop -- these loops are the bugs
import { randomInt } from "node:crypto"
import { appendFile, stat } from "node:fs/promises"
import { createInterface } from "node:readline"
import { setImmediate, setTimeout } from "node:timers/promises"

const [, , mode] = process.argv
let starts

const handle = async ({ body, dest, src }) => {
  const reply = (fields) =>
    console.log(JSON.stringify({ src: dest, dest: src, body: { ...fields, in_reply_to: body.msg_id } }))
  if (body.type === "init") {
    await appendFile(dest, ".")
    starts = (await stat(dest)).size
    return reply({ type: "init_ok" })
  }
  if (mode === "spins") for (;;) await Promise.resolve()
  if (mode === "polls") for (;;) await setImmediate()
  if (mode === "crashes") throw new Error("out of luck")
  const before = process.hrtime.bigint()
  await setTimeout(3000)
  const slept_ms = Number(process.hrtime.bigint() - before) / 1e6
  const random = [randomInt(2 ** 40), crypto.randomUUID(), crypto.getRandomValues(new Uint32Array(2)).join()]
  reply({ type: "echo_ok", echo: { slept_ms, wall_ms: new Date().getTime(), random, starts } })
}

for await (const line of createInterface({ input: process.stdin })) void handle(JSON.parse(line))
