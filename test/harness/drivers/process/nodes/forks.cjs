#!/usr/bin/env node
/**
 * Spawns a child in its own process group and, on Linux, where the reaper can find it, a detached one. Logs their pids,
 * and ignores termination signals.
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
