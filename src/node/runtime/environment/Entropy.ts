/**
 * Randomness from the operating system, for `Env.entropy`. The state of a generator inside the process would be part of
 * a snapshot of the process's memory, so the generator would repeat its numbers after each restore. That holds for
 * `Math.random`, and for OpenSSL's generator behind `crypto`.
 */
import * as Clock from "effect/Clock"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"
import { findHost } from "./Host.ts"

const drawUint32 = (): number => {
  const words = crypto.getRandomValues(new Uint32Array(1))
  const fs = findHost()?.getBuiltinModule("node:fs")
  try {
    const fd = fs?.openSync("/dev/urandom", "r")
    if (fd !== undefined) {
      fs?.readSync(fd, words)
      fs?.closeSync(fd)
    }
  } catch {
    // Windows and some sandboxes have no /dev/urandom. There, the number from `crypto` is used.
  }
  return words[0] ?? 0
}

const system: Random.Random = { nextIntUnsafe: drawUint32, nextDoubleUnsafe: () => drawUint32() / 2 ** 32 }

/**
 * A test cluster or a simulation provides this, with another seed for each node and each restart. So its nodes have
 * different ids even if their parts bring a `Random` of their own.
 */
export const Entropy = Context.Reference<Random.Random | undefined>("maelstrom-gossip/node/Entropy", {
  defaultValue: () => undefined
})

/** A generator that is seeded at its first draw. */
const seededLazily = (seed: () => string): Random.Random => {
  let seeded: Random.Random | undefined
  const random = () => (seeded ??= Effect.runSync(Random.withSeed(Effect.service(Random.Random), seed())))
  return { nextIntUnsafe: () => random().nextIntUnsafe(), nextDoubleUnsafe: () => random().nextDoubleUnsafe() }
}

/**
 * Makes the function that returns the entropy of the node with a given name. A program that has provided its own
 * `Random` wants to repeat its runs, so the entropy is then derived from that `Random`. But several processes may have
 * the same seed, so the node's name and the time go into the seed too.
 */
export const make: Effect.Effect<(self: string) => Random.Random> = Effect.gen(function* () {
  const provided = yield* Entropy
  const random = yield* Random.Random
  const clock = yield* Clock.Clock
  let entropy = provided ?? (random === Context.get(Context.empty(), Random.Random) ? system : undefined)
  return (self) =>
    (entropy ??= seededLazily(() => `${random.nextIntUnsafe()} ${self} ${clock.currentTimeNanosUnsafe()}`))
})
