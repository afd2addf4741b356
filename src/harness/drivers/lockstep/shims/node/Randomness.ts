/**
 * Seeds what differs from one real process to the next: `Math.random`, the random functions of `crypto`, the random
 * devices, and the process id.
 */
import crypto from "node:crypto"
import * as RandomDevices from "./RandomDevices.ts"

/** A source of random numbers. */
interface Prng {
  /** A number from 0 up to 1, with 53 random bits. */
  readonly nextDouble: () => number
  readonly fill: (bytes: Uint8Array) => void
}

/** How many outputs are discarded, so that similar seeds give unrelated numbers. */
const warmUpRounds = 12

/**
 * Makes a generator, PractRand's sfc32, from a safe integer that is not negative. Each `stream` of a seed has other
 * numbers.
 */
const makePrng = (seed: number, stream = 0): Prng => {
  let a = stream
  let b = seed >>> 0
  let c = Math.floor(seed / 2 ** 32)
  let counter = 1
  const nextUint32 = (): number => {
    const result = (a + b + counter++) | 0
    a = b ^ (b >>> 9)
    b = (c + (c << 3)) | 0
    c = (((c << 21) | (c >>> 11)) + result) | 0
    return result >>> 0
  }
  for (let round = 0; round < warmUpRounds; round++) nextUint32()
  return {
    nextDouble: () => ((nextUint32() >>> 5) * 2 ** 26 + (nextUint32() >>> 6)) / 2 ** 53,
    fill: (bytes) => {
      for (let index = 0; index < bytes.length; index++) bytes[index] = nextUint32() >>> 24
    }
  }
}

/**
 * A fake process id for this seed. It is above the highest pid of Linux and macOS, so a signal to it reaches no real
 * process.
 */
const pidOf = (seed: number): number => 2 ** 22 + 1 + (seed % 2 ** 22)

type Bytes = ArrayBufferLike | NodeJS.ArrayBufferView

const isNumber = (value: unknown) => typeof value === "number"

/** Gives a function Node's optional last argument: a callback that gets the result. */
const withCallback =
  <Args extends Array<unknown>>(make: (...args: Args) => unknown) =>
  (...args: Args): unknown => {
    const callback = args.at(-1)
    if (typeof callback !== "function") return make(...args)
    args.pop()
    setImmediate(() => callback(null, make(...args)))
    return undefined
  }

const installCrypto = (prng: Prng): void => {
  /** Fills `target` with random bytes. `offset` and `size` are in array elements, not in bytes. */
  const fill = <T extends Bytes>(target: T, offset = 0, size = Infinity): T => {
    const bytes = ArrayBuffer.isView(target)
      ? new Uint8Array(target.buffer, target.byteOffset, target.byteLength)
      : new Uint8Array(target)
    const width = "BYTES_PER_ELEMENT" in target ? target.BYTES_PER_ELEMENT : 1
    prng.fill(bytes.subarray(offset * width, (offset + size) * width))
    return target
  }
  const formatUuid = (version: number, bytes: Buffer): string => {
    bytes.writeUInt8((bytes.readUInt8(6) & 0x0f) | (version << 4), 6)
    // Set the UUID's variant bits to 10, as RFC 4122 demands.
    bytes.writeUInt8((bytes.readUInt8(8) & 0x3f) | 0x80, 8)
    return bytes.toString("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-")
  }
  const randomUUID = (): string => formatUuid(4, fill(Buffer.alloc(16)))
  const randomUUIDv7 = (): string => {
    const bytes = fill(Buffer.alloc(16))
    bytes.writeUIntBE(Date.now(), 0, 6)
    return formatUuid(7, bytes)
  }
  const randomBytes = withCallback((size: number) => fill(Buffer.alloc(size)))
  const { randomInt: realRandomInt } = crypto
  const randomInt = (first: number, second?: number): number => {
    const [min, max] = isNumber(second) ? [first, second] : [0, first]
    // Call the real function only to validate the arguments: it throws for an invalid range.
    realRandomInt(min, max)
    return min + Math.floor(prng.nextDouble() * (max - min))
  }
  const replacements = {
    randomBytes,
    pseudoRandomBytes: randomBytes,
    prng: randomBytes,
    rng: randomBytes,
    randomFill: withCallback(fill),
    randomFillSync: fill,
    randomInt: withCallback(randomInt),
    randomUUID,
    randomUUIDv7
  }
  // Replace only the functions that this version of Node has, so that a program's feature detection stays right.
  Object.assign(crypto, Object.fromEntries(Object.entries(replacements).filter(([name]) => name in crypto)))
  // `webcrypto` is also the global `crypto`, and `getRandomValues` of `node:crypto` calls it. So this patches all
  // three.
  Object.assign(crypto.webcrypto, { getRandomValues: (array: Bytes) => fill(array), randomUUID })
}

const installPid = (pid: number): void => {
  const { kill, pid: realPid } = process
  Object.defineProperty(process, "pid", { value: pid })
  process.kill = (target, signal) => kill(target === pid ? realPid : target, signal)
}

/** Replaces the sources of randomness. */
export const install = (seed: number): void => {
  const prng = makePrng(seed)
  Math.random = prng.nextDouble
  installCrypto(prng)
  // An asynchronous read ends at a real time. With a shared generator, that time would decide who gets which numbers.
  RandomDevices.install(makePrng(seed, 1).fill)
  installPid(pidOf(seed))
}
