/**
 * Node's clocks in virtual time: `Date`, `performance`, `process.hrtime` and `process.uptime`.
 */
import type { Channel } from "./Channel.ts"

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

/** Replaces the clocks. */
export const install = (channel: Channel): void => {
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
