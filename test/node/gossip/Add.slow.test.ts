/** `Gossip.add` under faults. */
import { it } from "@effect/vitest"
import { assertLosesNothing } from "./BroadcastByAdd.ts"

it.live.each([1, 2, 3])("a cluster that broadcasts through Gossip.add loses nothing under faults, seed %i", (seed) =>
  assertLosesNothing(seed, 8000)
)
