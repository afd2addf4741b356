/**
 * The shim that runs an unmodified Node.js program in lock-step. It is preloaded with `--require`, and replaces timers,
 * clocks, randomness and standard input. Everything else, such as modules, promises and files, is Node's own.
 */
import { syncBuiltinESMExports } from "node:module"
import { maxWaitVariable, seedVariable } from "../../Protocol.ts"
import { Channel } from "./Channel.ts"
import * as Clocks from "./Clocks.ts"
import { EventLoop } from "./EventLoop.ts"
import * as Randomness from "./Randomness.ts"
import { AsyncIo } from "./AsyncIo.ts"
import * as Stdio from "./Stdio.ts"
import * as Timers from "./Timers.ts"
import * as WebAssembly from "./WebAssembly.ts"

const seed = process.env[seedVariable]

// Worker threads and child processes preload the shim too. They do not inherit the seed, so the shim does nothing
// there.
if (seed !== undefined) {
  delete process.env[seedVariable]
  Randomness.install(Number(seed))
  const channel = new Channel()
  const loop = new EventLoop(channel, new AsyncIo(channel, Number(process.env[maxWaitVariable])))
  Clocks.install(channel)
  WebAssembly.install()
  Timers.install(loop, channel)
  Stdio.install(loop, channel)
  syncBuiltinESMExports()
  // A launcher neither reads nor sets a timer. It only waits for its child, which the first turn notices.
  loop.wake()
}
