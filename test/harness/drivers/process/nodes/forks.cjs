#!/usr/bin/env node
/**
 * Starts a process that stays with it and, where somebody could find it, one that leaves. Tells who they are, and ignores what asks
 * it to end.
 */
const { spawn } = require("node:child_process")

const start = (detached) => {
  const child = spawn("sleep", ["1000"], { detached, stdio: detached ? "ignore" : "inherit" })
  child.unref()
  return child.pid
}
const family = [process.pid, start(false), start(process.platform === "linux")]
for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"]) process.on(signal, () => {})
setInterval(() => {}, 1000)
require("./serve.cjs").serve(({ echo }, reply) => {
  console.error(family.join())
  reply({ type: "echo_ok", echo })
})
