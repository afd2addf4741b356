import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"
import * as TestClock from "effect/testing/TestClock"
import { vi } from "vitest"
import * as Entropy from "../../../src/node/runtime/environment/Entropy.ts"
import { LoneMap } from "../../service/map/LoneMap.ts"

const drawAt = (self: string) =>
  Effect.map(Entropy.make, (entropyOf) => [entropyOf(self).nextIntUnsafe(), entropyOf(self).nextDoubleUnsafe()])
const draw = drawAt("n1")

describe("a node's entropy", () => {
  it.effect("a node's entropy is reproducible if a test provides a seeded Random", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* Random.withSeed(draw, 1), yield* Random.withSeed(draw, 1))
    })
  )

  it.effect("with the same seed, the entropy of another node or of a later process differs", () =>
    Effect.gen(function* () {
      const first = yield* Random.withSeed(draw, 1)
      assert.notDeepEqual(yield* Random.withSeed(drawAt("n2"), 1), first)
      yield* TestClock.adjust(1)
      assert.notDeepEqual(yield* Random.withSeed(draw, 1), first)
    })
  )

  it.effect.skipIf(process.platform === "win32")(
    "a node's entropy varies even if Math.random and crypto.getRandomValues return constants",
    () =>
      Effect.gen(function* () {
        yield* Effect.addFinalizer(() => Effect.sync(() => vi.restoreAllMocks()))
        vi.spyOn(Math, "random").mockReturnValue(0.5)
        vi.spyOn(crypto, "getRandomValues").mockImplementation((words) => words)
        assert.notDeepEqual(yield* draw, yield* draw)
      })
  )

  it("the version of a map's first write depends on env.entropy, and not on env.random", () => {
    const { component, nowMs } = new LoneMap("any")
    const fixed = (double: number) => ({ nextIntUnsafe: () => 2 ** 32 * double, nextDoubleUnsafe: () => double })
    const put = (random: number, entropy: number) =>
      component
        .step(
          component.initial,
          {
            _tag: "Received",
            from: "c0",
            to: "n0",
            id: 1,
            isReply: false,
            message: { type: "map_put", key: "k", value: 1 }
          },
          { self: "n0", nodes: ["n0"], now: nowMs, random: fixed(random), entropy: fixed(entropy) }
        )[1]
        .find(({ _tag }) => _tag === "Reply")
    assert.deepStrictEqual(put(0.25, 0.5), put(0.75, 0.5))
    assert.notDeepEqual(put(0.25, 0.5), put(0.25, 0.75))
  })
})
