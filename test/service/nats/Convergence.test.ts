/** The membership converges from any state, and stays cheap while it changes. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { seeded } from "../../node/gossip/Seeded.ts"
import { assertConverges } from "./AnyState.ts"
import { running } from "./MembershipCluster.ts"

it.effect("from a random state, all membership lists agree within 15 s, and traffic returns to its idle level", () =>
  Effect.forEach(
    Array.from({ length: 2 }, (_, seed) => seed),
    assertConverges
  )
)

it.effect(
  "under constant churn, a membership change costs each node a few messages, and a missed change is repaired",
  () =>
    Effect.map(seeded(1), (random) => {
      const count = 40
      const changesPerSecond = 5
      const seconds = 20
      const cluster = running(count)
      const [victim = "", ...others] = cluster.names
      cluster.latencyMs = 50
      cluster.drops = (_, to) => to === victim
      cluster.leave("node-0020")
      cluster.advance(60)
      cluster.drops = () => false
      const { messages } = cluster.measure(() => {
        for (let change = 0; change < changesPerSecond * seconds; change++) {
          if (change % 10 === 0) cluster.join(`new-${change}`)
          else if (change % 10 === 5) cluster.leave(`new-${change - 5}`)
          else cluster.describe(others[Math.floor(10 * random.nextDoubleUnsafe())] ?? "", { max_bytes: change })
          cluster.advance(1000 / changesPerSecond)
        }
      })
      assert.isBelow(messages / count / seconds, 4 + 2 * changesPerSecond)
      assert.isBelow(cluster.settle(), 200)
    })
)
