import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestCluster } from "maelstrom-gossip/testing/TestCluster"
import { parts } from "./has.ts"

it.effect("a node has a value that was broadcast at another node, and no other value", () =>
  Effect.gen(function* () {
    const { ask } = yield* TestCluster
    yield* ask("n0", { type: "broadcast", message: { a: 1, b: [2] } })
    assert.deepInclude(yield* ask("n2", { type: "has", message: { b: [2], a: 1 } }), { type: "has_ok", found: true })
    assert.deepInclude(yield* ask("n2", { type: "has", message: { a: 1 } }), { type: "has_ok", found: false })
  }).pipe(Effect.provide(TestCluster.layer(parts, { nodes: 3, seed: 1 })))
)
