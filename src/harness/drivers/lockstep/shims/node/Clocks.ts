/**
 * The clocks that a program can read, in virtual time.
 */
import os from "node:os"
import util from "node:util"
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

/** Patches `Intl.DateTimeFormat`, which would read the real clock when it is called without a date. */
const installIntl = (channel: Channel): void => {
  const { prototype } = Intl.DateTimeFormat
  const { formatToParts } = prototype
  const getFormat = Object.getOwnPropertyDescriptor(prototype, "format")?.get
  Object.defineProperty(prototype, "format", {
    get(this: Intl.DateTimeFormat) {
      const format: Intl.DateTimeFormat["format"] = getFormat?.call(this)
      return (date = channel.readWallMs()) => format(date)
    }
  })
  prototype.formatToParts = function (date = channel.readWallMs()) {
    return formatToParts.call(this, date)
  }
}

const installTemporal = (channel: Channel): void => {
  // Node can be built without Temporal.
  if (typeof Temporal === "undefined") return
  const { Instant, Now } = Temporal
  const instant = () => new Instant(channel.readWallNs())
  const zoned = (zone: Temporal.TimeZoneLike = Now.timeZoneId()) => instant().toZonedDateTimeISO(zone)
  Object.assign(Now, {
    instant,
    zonedDateTimeISO: zoned,
    plainDateTimeISO: (zone?: Temporal.TimeZoneLike) => zoned(zone).toPlainDateTime(),
    plainDateISO: (zone?: Temporal.TimeZoneLike) => zoned(zone).toPlainDate(),
    plainTimeISO: (zone?: Temporal.TimeZoneLike) => zoned(zone).toPlainTime()
  })
}

const installPerformance = (channel: Channel, now: () => number): void => {
  const mark = performance.mark.bind(performance)
  const measure: (name: string, options: object, end?: string) => unknown = Reflect.get(performance, "measure")
  Object.defineProperty(performance, "timeOrigin", { value: channel.readWallMs(), configurable: true })
  Object.assign(performance, {
    now,
    mark: (name: string, options?: object) => mark(name, { startTime: now(), ...options }),
    measure: (name: string, from: string | Record<string, unknown> = {}, end?: string) => {
      const options = typeof from === "string" ? { start: from } : from
      const hasEnd = options["start"] !== undefined && options["duration"] !== undefined
      return measure.call(performance, name, hasEnd ? options : { ...options, end: options["end"] ?? end ?? now() })
    }
  })
}

/** Replaces the clocks. */
export const install = (channel: Channel): void => {
  const startNs = channel.nowNs
  const uptimeMs = () => (channel.readMonotonicNs() - startNs) / 1e6
  const hrtime = ([seconds, nanos]: readonly [number, number] = [0, 0]): [number, number] => {
    const elapsedNs = channel.readMonotonicNs() - seconds * 1e9 - nanos
    return [Math.floor(elapsedNs / 1e9), elapsedNs % 1e9]
  }
  installDate(channel)
  installIntl(channel)
  installTemporal(channel)
  installPerformance(channel, uptimeMs)
  process.uptime = () => uptimeMs() / 1000
  process.hrtime = Object.assign(hrtime, { bigint: () => BigInt(channel.readMonotonicNs()) })
  os.uptime = () => channel.readMonotonicNs() / 1e9
  // `util.throttle` reads libuv's clock, which the shim cannot replace. It would keep setting virtual timers until that
  // real clock had advanced.
  const throttle = () => channel.refuse("calls util.throttle, which reads the real clock")
  if ("throttle" in util) Object.defineProperty(util, "throttle", { value: throttle })
}
