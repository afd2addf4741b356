/** A component's persistence under its present and its former name. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Gossip from "../../../src/node/api/Gossip.ts"
import { Peers } from "../../../src/node/gossip/Peers.ts"
import * as Settings from "../../../src/node/gossip/Settings.ts"
import { persistenceOf } from "../../../src/node/runtime/parts/Kept.ts"

it.effect("a program may read, replace or drop gossip's persistence as either `persistence` or `kept`", () =>
  Effect.gen(function* () {
    const component = Gossip.component(Settings.defaults, yield* Effect.provide(Effect.service(Peers), Peers.layer))
    const { kept = assert.fail("there is no kept"), ...withoutKept } = component
    const { persistence, ...withoutPersistence } = component
    const own = { ...kept }
    assert.strictEqual(persistence, kept)
    assert.strictEqual(persistenceOf(component), kept)
    assert.strictEqual(persistenceOf({ ...component, kept: own }), own)
    assert.strictEqual(persistenceOf({ ...component, persistence: own }), own)
    assert.strictEqual(persistenceOf({ kept: own }), own)
    assert.isUndefined(persistenceOf(withoutKept))
    assert.isUndefined(persistenceOf(withoutPersistence))
  })
)
