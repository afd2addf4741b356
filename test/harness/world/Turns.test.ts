/**
 * Whose turn it is. The orders are those in Maelstrom's histories.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { deriveRng } from "../../../src/harness/world/Rng.ts"
import * as Turns from "../../../src/harness/world/Turns.ts"

const jepsen = (count: number, size: number) =>
  Effect.map(deriveRng(1, "turns"), (random) => Turns.jepsen(count, size, random))

const take = (turns: Turns.Turns, length: number, isFree: (place: number) => boolean = () => true) =>
  Array.from({ length }, () => turns(isFree))

describe("turns as in Jepsen, with seed 1", () => {
  it.effect("the first place has the turn of the nemesis as well", () =>
    Effect.map(jepsen(5, 5), (turns) => assert.strictEqual(take(turns, 12).join(""), "012340012340"))
  )

  it.effect("the turn of a busy place falls to the next one, which keeps its own", () =>
    Effect.map(jepsen(5, 5), (turns) =>
      assert.deepStrictEqual(
        take(turns, 4, (place) => place !== 1),
        [0, 2, 2, 3]
      )
    )
  )

  it.effect("the first place in each of two pools of three has five of its seven turns", () =>
    Effect.map(jepsen(6, 3), (turns) => {
      const taken = take(turns, 14_000)
      const thousands = [0, 1, 2, 3, 4, 5].map((place) =>
        Math.round(taken.filter((one) => one === place).length / 1000)
      )
      assert.deepStrictEqual(thousands, [5, 1, 1, 5, 1, 1])
    })
  )

  it.effect("the only free place is found in any pool, and none beyond the last", () =>
    Effect.map(jepsen(7, 3), (turns) => {
      assert.deepStrictEqual([...new Set(take(turns, 50, (place) => place === 6))], [6])
      assert.isUndefined(turns((place) => place > 6))
    })
  )
})
