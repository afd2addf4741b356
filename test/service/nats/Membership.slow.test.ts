/** Failure detection over a long time. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { seeded } from "../../node/gossip/Seeded.ts"
import { running } from "./MembershipCluster.ts"

it.effect.each([3, 8])(
  "none of %i live nodes is dropped in an hour with 1 % loss and a pause of two seconds every three",
  (count) =>
    Effect.map(seeded(1), (random) => {
      const cluster = running(count)
      cluster.disturb(3_600_000, random)
      assert.strictEqual(cluster.falseVerdicts, 0)
    })
)
