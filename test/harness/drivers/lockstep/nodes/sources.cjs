#!/usr/bin/env node
// Answers `echo` with a reading of every clock and source of randomness, and with the names of all other functions that
// sound like one. A new version of Node.js may have more.
const crypto = require("node:crypto")
const fs = require("node:fs")
const os = require("node:os")
const { once } = require("node:events")
const { promisify } = require("node:util")
const { setTimeout: sleep } = require("node:timers/promises")

const { Temporal } = globalThis
const hex = (bytes) => Buffer.from(bytes).toString("hex")
/** Reads a device into the middle of a buffer. `read` gets a `FileHandle`, and the buffer. */
const fromDevice = (path, read) => async () => {
  const handle = await fs.promises.open(path)
  const bytes = Buffer.alloc(12)
  const result = await read(handle, bytes)
  await handle.close()
  if (bytes.readUInt16BE(0) + bytes.readUInt16BE(10) > 0) throw new Error("a read has left its range")
  return hex(result instanceof Uint8Array ? result : bytes)
}
const middle = { offset: 2, length: 8 }
const deviceReads = {
  readSync: ({ fd }, bytes) => fs.readSync(fd, bytes, 2, 8),
  readSyncOptions: ({ fd }, bytes) => fs.readSync(fd, bytes, middle),
  readvSync: ({ fd }, bytes) => fs.readvSync(fd, [bytes.subarray(2, 10)]),
  read: ({ fd }, bytes) => promisify(fs.read)(fd, bytes, 2, 8, null),
  readOptions: ({ fd }, buffer) => promisify(fs.read)(fd, { buffer, ...middle }),
  readAllocating: async ({ fd }) => (await promisify(fs.read)(fd)).buffer.subarray(-8),
  readv: ({ fd }, bytes) => promisify(fs.readv)(fd, [bytes.subarray(2, 10)]),
  handleRead: (handle, bytes) => handle.read(bytes, middle),
  handleReadv: (handle, bytes) => handle.readv([bytes.subarray(2, 10)]),
  handleStream: async (handle) => (await once(handle.createReadStream({ end: 7 }), "data"))[0],
  webStream: async (handle) => (await handle.readableWebStream().getReader().read()).value.subarray(0, 8)
}
const random = {
  ...Object.fromEntries(Object.entries(deviceReads).map(([name, read]) => [name, fromDevice("/dev/urandom", read)])),
  otherDevice: fromDevice("/dev/random", deviceReads.readSync),
  deviceByUrl: fromDevice(new URL("file:///dev/urandom"), deviceReads.readSync),
  deviceStream: async () => hex((await once(fs.createReadStream("/dev/urandom", { end: 7 }), "data"))[0]),
  random: Math.random,
  randomInt: () => crypto.randomInt(2 ** 40),
  randomUUID: () => [crypto.randomUUID(), crypto.webcrypto.randomUUID()],
  randomUUIDv7: () => crypto.randomUUIDv7?.() ?? Math.random(),
  randomFill: () => new Promise((resolve) => crypto.randomFill(Buffer.alloc(8), (_, bytes) => resolve(hex(bytes)))),
  randomFillSync: () => hex(crypto.randomFillSync(Buffer.alloc(8))),
  getRandomValues: () => hex(crypto.getRandomValues(new Uint8Array(8))),
  ...Object.fromEntries(
    ["randomBytes", "pseudoRandomBytes", "prng", "rng"].map((name) => [
      name,
      () => hex((crypto[name] ?? crypto.randomBytes)(8))
    ])
  )
}
const yearOf = (ms) => new Date(ms).getUTCFullYear()
const formatter = new Intl.DateTimeFormat("en", { year: "numeric", timeZone: "UTC" })
const years = {
  now: () => yearOf(Date.now()),
  format: () => Number(formatter.format()),
  formatToParts: () => Number(formatter.formatToParts()[0].value),
  timeOrigin: () => yearOf(performance.timeOrigin),
  ...(crypto.randomUUIDv7 && { uuid: () => yearOf(parseInt(crypto.randomUUIDv7().replace("-", "").slice(0, 12), 16)) }),
  ...(Temporal && {
    instant: () => yearOf(Temporal.Now.instant().epochMilliseconds),
    zonedDateTimeISO: () => Temporal.Now.zonedDateTimeISO("UTC").year,
    plainDateTimeISO: () => Temporal.Now.plainDateTimeISO("UTC").year,
    plainDateISO: () => Temporal.Now.plainDateISO("UTC").year
  })
}
const monotonicMs = {
  now: () => performance.now(),
  mark: () => performance.mark("mark").startTime,
  measure: () => performance.measure("measure").duration,
  hrtime: () => Number(process.hrtime.bigint()) / 1e6,
  uptime: () => 1000 * process.uptime(),
  osUptime: () => 1000 * os.uptime(),
  ...(Temporal && { plainTimeISO: () => Temporal.Now.plainTimeISO("UTC").since("00:00").total("milliseconds") })
}

const modules = ["crypto", "fs", "os", "perf_hooks", "process", "util"].map((name) => require(`node:${name}`))
const others = [...modules, Object.getPrototypeOf(performance), Temporal?.Now ?? {}]
  .flatMap((object) => Object.getOwnPropertyNames(object))
  .filter((name) => /^[a-z]/.test(name) && !(name in random || name in years || name in monotonicMs))
  .filter((name) =>
    /random|uuid|^generate|^mk.*temp$|^now|ISO$|^\w+time$|clock|usage|eventLoop|debounce|throttle/i.test(name)
  )

const readAll = async (sources) =>
  Object.fromEntries(await Promise.all(Object.entries(sources).map(async ([name, read]) => [name, await read()])))

require("../../process/nodes/serve.cjs").serve(async (_, reply) => {
  const before = await readAll(monotonicMs)
  await sleep(100)
  const sleptMs = Object.fromEntries(
    Object.entries(await readAll(monotonicMs)).map(([name, ms]) => [name, ms - before[name]])
  )
  reply({ type: "echo_ok", echo: { random: await readAll(random), years: await readAll(years), sleptMs, others } })
})
