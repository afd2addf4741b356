/**
 * The shim that runs an unmodified Node.js program in lock-step. It is preloaded with `--require`, and replaces timers,
 * clocks, randomness and standard input. Everything else, such as modules, promises and files, is Node's own.
 */
import { syncBuiltinESMExports } from "node:module"
import { seedVariable } from "../../Protocol.ts"
import { Channel } from "./Channel.ts"
import * as Clocks from "./Clocks.ts"
import { EventLoop } from "./EventLoop.ts"
import * as Randomness from "./Randomness.ts"
import * as Stdio from "./Stdio.ts"
import * as Timers from "./Timers.ts"

const seed = process.env[seedVariable]

// Worker threads and child processes preload the shim too. They find no seed, and are left alone.
if (seed !== undefined) {
  delete process.env[seedVariable]
  Randomness.install(Number(seed))
  const channel = new Channel()
  const loop = new EventLoop(channel)
  Clocks.install(channel)
  Timers.install(loop, channel)
  Stdio.install(loop, channel)
  syncBuiltinESMExports()
}
