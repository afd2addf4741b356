/** A gossip node forwards each value once, in many random runs. */
import { describe, it } from "@effect/vitest"
import { assertForwardsOnce, Traffic } from "./Forwarding.ts"

describe("Gossip", () => {
  it.effect.prop(
    "in 200 random runs, each value is stored once and forwarded once, to K peers other than the sender",
    Traffic.fields,
    (traffic) => assertForwardsOnce(traffic),
    { arbitrary: { runs: 200, seed: 1 } }
  )
})
