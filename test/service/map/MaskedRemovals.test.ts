/** Removals of a value that a mask hides. The mask lasts only 5 s, so a value that is left under it comes back. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import * as TestClock from "effect/testing/TestClock"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as ReplicatedMap from "../../../src/service/map/ReplicatedMap.ts"
import { maskMs } from "../../../src/service/map/Upkeep.ts"

const key = "k/1"

/** Calls `removePrefix`, on the node's map or on a program's wrapper of it. */
const Clear = Handler.layer({
  request: Message.body("clear", { is_wrapped: Schema.Boolean }),
  sends: [Message.body("clear_ok", { count: Schema.Int })],
  handle: Effect.fnUntraced(function* ({ is_wrapped }, { reply }) {
    const map = yield* ReplicatedMap.ReplicatedMap
    const wrapped = { ...map, remove: (name: string) => map.remove(name) }
    const count = yield* Effect.orDie(ReplicatedMap.removePrefix(is_wrapped ? wrapped : map, "k/"))
    return [reply({ type: "clear_ok", count })]
  })
})

const layer = TestCluster.layer(Layer.provideMerge(Clear, ReplicatedMap.ReplicatedMap.layer), { nodes: 2, seed: 1 })

/** n0 removes its own version of the key, and then gets an older version from n1, which its mask hides. */
const maskValue = Effect.gen(function* () {
  const { ask, heal, partition } = yield* TestCluster
  yield* partition([["n0"], ["n1"]])
  const { version } = yield* ask("n1", { type: "map_put", key, value: "older" })
  yield* TestClock.adjust(100)
  yield* ask("n0", { type: "map_put", key, value: "newer" })
  yield* ask("n0", { type: "map_remove", key })
  yield* heal
  yield* TestClock.adjust(3000)
  assert.deepInclude(yield* ask("n0", { type: "map_get", key }), { entry: null, versions: [version] })
})

it.effect.each([
  { map: "the node's map", isWrapped: false },
  { map: "a program's wrapper", isWrapped: true }
])("with $map, removePrefix removes a masked value under an announced key, at every node", ({ isWrapped }) =>
  Effect.gen(function* () {
    const { ask, nodes } = yield* TestCluster
    yield* maskValue
    yield* ask("n0", { type: "map_announce", key, value: "announced" })
    yield* ask("n0", { type: "clear", is_wrapped: isWrapped })
    assert.containsSubset(yield* ask("n0", { type: "map_get", key }), { entry: { value: "announced" } })
    yield* ask("n0", { type: "map_withdraw", key })
    yield* TestClock.adjust(2 * maskMs)
    for (const node of nodes) {
      assert.deepInclude(yield* ask(node, { type: "map_get", key }), { entry: null, versions: [] })
    }
  }).pipe(Effect.provide(layer))
)

it.effect("a removal of a masked value says that it has removed a value", () =>
  Effect.gen(function* () {
    const { ask } = yield* TestCluster
    yield* maskValue
    assert.include(yield* ask("n0", { type: "map_remove", key }), { removed: true })
  }).pipe(Effect.provide(layer))
)

it.effect("removePrefix takes its count from the step that removes, and so counts a value that no read shows", () =>
  Effect.gen(function* () {
    const { ask } = yield* TestCluster
    yield* maskValue
    yield* ask("n0", { type: "map_announce", key, value: "announced" })
    assert.include(yield* ask("n0", { type: "clear", is_wrapped: false }), { count: 1 })
  }).pipe(Effect.provide(layer))
)
