#!/usr/bin/env node
// The probe of Conformance.ts, with callbacks.
const crypto = require("node:crypto")
const fs = require("node:fs")

const [, , mode] = process.argv
let starts

require("../../process/nodes/serve.cjs").serve((_, reply, { self }) => {
  if (mode === "spins") for (;;);
  if (mode === "polls") for (;;) Date.now()
  if (mode === "hashes") for (;;) crypto.pbkdf2Sync("", String(Date.now()), 1000, 32, "sha256")
  if (mode === "crashes") throw new Error("out of luck")
  if (starts === undefined) {
    fs.appendFileSync(self, ".")
    starts = fs.statSync(self).size
  }
  const before = performance.now()
  setTimeout(() => {
    const random = [Math.random(), crypto.randomUUID(), crypto.randomBytes(8).toString("hex")]
    // Files have real times, which the shim cannot set.
    if (mode === "leaks") random.push(fs.statSync(".", { bigint: true }).mtimeNs.toString())
    const echo = { slept_ms: performance.now() - before, wall_ms: Date.now(), random, starts, pid: process.pid }
    reply({ type: "echo_ok", echo })
  }, 3000)
})
