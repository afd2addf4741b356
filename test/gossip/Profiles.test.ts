/**
 * What the profiles promise, held to in the standard run: 25 nodes, 100 ms from node to node, 100 requests a second.
 *
 * These are means over some seeds: so many that every limit is at least four standard errors from what is measured.
 * `npm run figures` tells the same figures for other clusters and settings, over more seeds.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type { Profile } from "../../src/gossip/Settings.ts"
import * as Sample from "../tools/figures/Sample.ts"

const runsOf = (profile: Profile, seeds: number) => Sample.measure({ profile, seeds }, Sample.run)

/** Made once, because two tests look at them. */
const runsOfDefault = Effect.runSync(Effect.cached(runsOf("default", 1)))

describe("in the standard run nothing is lost, everybody is silent soon, and the profile", () => {
  it.live.each([
    { profile: "default", messages: 4, median: 300, slowest: 450, runs: runsOfDefault },
    { profile: "fast", messages: 1, median: 400, slowest: 600, runs: runsOf("fast", 7) },
    { profile: "frugal", messages: 0.33, median: 1000, slowest: 2000, runs: runsOf("frugal", 3) }
  ] as const)(
    "the profile $profile takes at most $messages messages per request, $median ms in the median and $slowest ms",
    (promise) =>
      Effect.gen(function* () {
        const sample = Sample.of(yield* promise.runs)
        assert.isTrue(sample.flawless)
        assert.isAtMost(sample.messages.mean, promise.messages)
        assert.isBelow(sample.median.mean, promise.median)
        assert.isBelow(sample.slowest.mean, promise.slowest)
        assert.isAtMost(sample.quiet.worst, 100)
      })
  )
})

it.live(
  "in the standard run the meetings of default alone are sooner than with forwarding, for two thirds of the messages at most",
  () =>
    Effect.gen(function* () {
      const forwarding = Sample.of(yield* runsOfDefault)
      const meetings = yield* Sample.take({ settings: { fanout: 0 }, seeds: 5 })
      assert.isBelow(meetings.median.worst, forwarding.median.mean)
      assert.isBelow(meetings.slowest.mean, forwarding.slowest.mean)
      assert.isBelow(meetings.messages.worst, (2 / 3) * forwarding.messages.mean)
    })
)
