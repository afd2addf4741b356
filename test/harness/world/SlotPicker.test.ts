/**
 * Client scheduling. The expected orders are those in Maelstrom's histories.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { deriveRng } from "../../../src/harness/world/Rng.ts"
import * as SlotPicker from "../../../src/harness/world/clients/SlotPicker.ts"

const jepsen = (count: number, size: number) =>
  Effect.map(deriveRng(1, "turns"), (random) => SlotPicker.jepsen(count, size, random))

const take = (pick: SlotPicker.SlotPicker, length: number, isIdle: (slot: number) => boolean = () => true) =>
  Array.from({ length }, () => pick(isIdle))

describe("Jepsen's scheduling, with seed 1", () => {
  it.effect("client slots are picked round robin, and the first also gets the nemesis's turn, as in Jepsen", () =>
    Effect.map(jepsen(5, 5), (pick) => assert.strictEqual(take(pick, 12).join(""), "012340012340"))
  )

  it.effect("a busy client slot's turn goes to the next slot, which also keeps its own turn", () =>
    Effect.map(jepsen(5, 5), (pick) =>
      assert.deepStrictEqual(
        take(pick, 4, (slot) => slot !== 1),
        [0, 2, 2, 3]
      )
    )
  )

  it.effect("with two pools of three client slots, the first slot of each pool gets five of every seven requests", () =>
    Effect.map(jepsen(6, 3), (pick) => {
      const taken = take(pick, 14_000)
      const thousands = [0, 1, 2, 3, 4, 5].map((slot) => Math.round(taken.filter((one) => one === slot).length / 1000))
      assert.deepStrictEqual(thousands, [5, 1, 1, 5, 1, 1])
    })
  )

  it.effect("the only idle client slot is picked in any pool, and a slot beyond the last is never picked", () =>
    Effect.map(jepsen(7, 3), (pick) => {
      assert.deepStrictEqual([...new Set(take(pick, 50, (slot) => slot === 6))], [6])
      assert.isUndefined(pick((slot) => slot > 6))
    })
  )
})
