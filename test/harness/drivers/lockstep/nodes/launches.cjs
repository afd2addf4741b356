#!/usr/bin/env node
// Runs a node as a child process with the same standard streams, as tsx does. The first argument is spawn or spawnSync.
const [how, ...args] = process.argv.slice(2)
require("node:child_process")[how](process.execPath, args, { stdio: "inherit" })
