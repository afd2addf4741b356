/**
 * Gossip nodes with and without a bug for a search to find.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Parts from "../../../src/node/api/Parts.ts"
import * as Search from "../../../src/harness/search/Search.ts"

/** The node with its default settings. */
export const correct = Parts.parts({ profile: "default", peers: "all", settings: {} })
/** A node without gossip rounds or repair, so that it never makes up for a lost message. */
export const neverRetries = Parts.parts({
  profile: "default",
  peers: "all",
  settings: { fanout: 10, meeting_ms: 0, repair_interval_ms: 0 }
})

/** The counterexample of a search or replay that must fail. */
export const counterexampleOf = <A, E>(search: Effect.Effect<A, E>) =>
  Effect.map(Effect.flip(search), (error) => {
    assert.instanceOf(error, Search.Counterexample)
    return error as Search.Counterexample
  })
