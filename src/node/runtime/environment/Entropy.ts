/**
 * Randomness from the operating system, for `Env.entropy`. The state of a generator inside the process would be part of
 * a snapshot of the process's memory, so the generator would repeat its numbers after each restore. That holds for
 * `Math.random`, and for OpenSSL's generator behind `crypto`.
 */
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"

/**
 * The part of Node's `process` that is used here. It is declared by hand, because a browser has neither `process` nor
 * its types.
 */
interface Host {
  readonly getBuiltinModule?: (name: "node:fs") => {
    readonly openSync: (path: string, flags: "r") => number
    readonly readSync: (fd: number, buffer: Uint32Array) => number
    readonly closeSync: (fd: number) => void
  }
}

const drawUint32 = (): number => {
  const words = crypto.getRandomValues(new Uint32Array(1))
  const host: Host | undefined = Reflect.get(globalThis, "process")
  const fs = host?.getBuiltinModule?.("node:fs")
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

/** The system's randomness, unless a test or a simulation has provided its own `Random`. */
export const get: Effect.Effect<Random.Random> = Effect.map(Effect.service(Random.Random), (random) =>
  random === Context.get(Context.empty(), Random.Random) ? system : random
)
