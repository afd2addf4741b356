/**
 * The seeded generator behind the randomness of Node.js and Go programs: sfc32, from PractRand.
 *
 * The Node.js shim bundles this module, so it imports nothing.
 */

/** A source of random numbers. */
export interface Prng {
  /** A number from 0 up to 1, with 53 random bits. */
  readonly nextDouble: () => number
  readonly fill: (bytes: Uint8Array) => void
}

/** How many outputs are discarded, so that similar seeds give unrelated numbers. */
const warmUpRounds = 12

/** Makes a generator from a safe integer that is not negative. */
export const make = (seed: number): Prng => {
  let [a, b, c, counter] = [0, seed >>> 0, Math.floor(seed / 2 ** 32), 1]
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

/** A process id for this seed. It is above those of Linux and macOS, so a signal to it reaches no real process. */
export const pidOf = (seed: number): number => 2 ** 22 + 1 + (seed % 2 ** 22)
