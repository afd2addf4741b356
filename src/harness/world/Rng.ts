/**
 * Seeded random number generators (RNGs) for the parts of a run.
 */
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"

/**
 * Derives an independent RNG for one part of a run, so that a change in one part does not affect the random numbers of
 * the other parts.
 */
export const deriveRng = (seed: string | number, part: string): Effect.Effect<Random.Random> =>
  Effect.service(Random.Random).pipe(Random.withSeed(`${seed}/${part}`))

/** MurmurHash3's finalizer: every bit of the input affects every bit of the output. */
const avalanche = (input: number): number => {
  const once = Math.imul(input ^ (input >>> 16), 0x85ebca6b)
  const twice = Math.imul(once ^ (once >>> 13), 0xc2b2ae35)
  return (twice ^ (twice >>> 16)) >>> 0
}

/** FNV-1a, continued from `hash`, followed by a separator. */
const absorb = (hash: number, text: string): number => {
  let state = hash
  for (let index = 0; index < text.length; index++) state = Math.imul(state ^ text.charCodeAt(index), 0x01000193)
  return avalanche(state + text.length)
}

/** The increment of SplitMix: 2³² divided by the golden ratio. */
const gamma = 0x9e3779b9

/**
 * An RNG with one stream per key. The numbers that follow a `seek` depend only on the seed and the key. So removing an
 * event from a run does not change the random numbers of other events.
 */
export class KeyedRng implements Random.Random {
  readonly #base: number
  #state: number

  constructor(seed: string | number, part: string) {
    this.#base = absorb(0x811c9dc5, `${seed}/${part}`)
    this.#state = this.#base
  }

  /** Moves to the start of the stream of this key. */
  seek(...key: ReadonlyArray<string | number>): this {
    this.#state = this.#base
    for (const part of key) this.#state = absorb(this.#state, String(part))
    return this
  }

  nextDoubleUnsafe(): number {
    return ((this.#next() >>> 11) * 2 ** 32 + this.#next()) / 2 ** 53
  }

  nextIntUnsafe(): number {
    return Math.trunc((2 * this.nextDoubleUnsafe() - 1) * Number.MAX_SAFE_INTEGER)
  }

  #next(): number {
    this.#state = (this.#state + gamma) >>> 0
    return avalanche(this.#state)
  }
}

/**
 * An RNG for billions of draws: sfc32, from PractRand. Effect's seeded RNG is cryptographic, and would take most of the
 * time of `spread`. A {@link KeyedRng} repeats after 2³¹ draws.
 */
export class FastRng implements Random.Random {
  #a = 0
  #b = 0
  #c = 0
  #counter = 0

  constructor(seed: string | number, part: string) {
    const wordOf = (name: string): number => absorb(absorb(0x811c9dc5, name), `${seed}/${part}`) | 0
    this.#a = wordOf("a")
    this.#b = wordOf("b")
    this.#c = wordOf("c")
  }

  /** It has 32 random bits, which is enough to choose among ten million nodes. */
  nextDoubleUnsafe(): number {
    const output = (this.#a + this.#b + this.#counter) | 0
    this.#a = this.#b ^ (this.#b >>> 9)
    this.#b = (this.#c + (this.#c << 3)) | 0
    this.#c = (((this.#c << 21) | (this.#c >>> 11)) + output) | 0
    this.#counter = (this.#counter + 1) | 0
    return (output >>> 0) / 2 ** 32
  }

  /** True with this probability. It draws nothing if the probability is 0. */
  flipCoin(probability: number): boolean {
    return probability > 0 && this.nextDoubleUnsafe() < probability
  }

  nextIntUnsafe(): number {
    return Math.floor(this.nextDoubleUnsafe() * 2 ** 21 - 2 ** 20) * 2 ** 32 + this.nextDoubleUnsafe() * 2 ** 32
  }
}
