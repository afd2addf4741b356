/**
 * The shim that runs an unmodified Node.js program in lock-step. It is preloaded with `--require`, and replaces timers,
 * clocks, randomness and standard input. Everything else, such as modules, promises and files, is Node's own.
 */
import { syncBuiltinESMExports } from "node:module"
import { seedVariable } from "../../Protocol.ts"
import { Channel } from "./Channel.ts"
import { EventLoop } from "./EventLoop.ts"
import * as Randomness from "./Randomness.ts"
import * as Stdio from "./Stdio.ts"
import * as Timers from "./Timers.ts"

const installDate = (channel: Channel): void => {
  const RealDate = Date
  RealDate.now = () => channel.readWallMs()
  // A proxy keeps the prototype, so `instanceof` holds for dates that Node makes, and subclasses work.
  globalThis.Date = new Proxy(RealDate, {
    apply: () => new RealDate(channel.readWallMs()).toString(),
    construct: (target, args, newTarget) =>
      Reflect.construct(target, args.length === 0 ? [channel.readWallMs()] : args, newTarget)
  })
  RealDate.prototype.constructor = Date
}

/** Replaces `Date`, `performance`, `process.hrtime` and `process.uptime`. */
const installClocks = (channel: Channel): void => {
  installDate(channel)
  const startNs = channel.nowNs
  const uptimeMs = () => (channel.readMonotonicNs() - startNs) / 1e6
  Object.defineProperties(performance, {
    now: { value: uptimeMs, configurable: true, writable: true },
    timeOrigin: { value: channel.readWallMs(), configurable: true }
  })
  process.uptime = () => uptimeMs() / 1000
  const hrtime = ([seconds, nanos]: readonly [number, number] = [0, 0]): [number, number] => {
    const elapsedNs = channel.readMonotonicNs() - seconds * 1e9 - nanos
    return [Math.floor(elapsedNs / 1e9), elapsedNs % 1e9]
  }
  process.hrtime = Object.assign(hrtime, { bigint: () => BigInt(channel.readMonotonicNs()) })
}

const seed = process.env[seedVariable]

// Worker threads and child processes preload the shim too. They find no seed, and are left alone.
if (seed !== undefined) {
  delete process.env[seedVariable]
  Randomness.install(Number(seed))
  const channel = new Channel()
  const loop = new EventLoop(channel)
  installClocks(channel)
  Timers.install(loop, channel)
  Stdio.install(loop, channel)
  syncBuiltinESMExports()
}
