/**
 * The message and latency bounds of the profiles in the standard run: 25 nodes, 100 ms latency, 100 requests a second.
 *
 * The figures are means over enough seeds that every limit is at least four standard errors from what is measured.
 * `npm run figures` reports the same figures for other clusters and settings, over more seeds.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type { Profile } from "../../../src/node/gossip/Settings.ts"
import * as Sample from "../../tools/figures/Sample.ts"

const runsOf = (profile: Profile, seeds: number) => Sample.measure({ profile, seeds }, Sample.run)

/** Cached, because two tests use them. */
const runsOfDefault = Effect.runSync(Effect.cached(runsOf("default", 1)))

describe("the profiles in the standard run", () => {
  it.live.each([
    { profile: "default", messages: 4, median: 300, slowest: 450, runs: runsOfDefault },
    { profile: "fast", messages: 1, median: 400, slowest: 600, runs: runsOf("fast", 7) },
    { profile: "frugal", messages: 0.33, median: 1000, slowest: 2000, runs: runsOf("frugal", 3) }
  ] as const)(
    "the profile $profile loses nothing, and takes at most $messages messages per request, a median of $median ms and at worst $slowest ms",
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
  "in the standard run, the default profile without forwarding has lower latency, for at most two thirds of the messages",
  () =>
    Effect.gen(function* () {
      const forwarding = Sample.of(yield* runsOfDefault)
      const meetings = yield* Sample.take({ settings: { fanout: 0 }, seeds: 5 })
      assert.isBelow(meetings.median.worst, forwarding.median.mean)
      assert.isBelow(meetings.slowest.mean, forwarding.slowest.mean)
      assert.isBelow(meetings.messages.worst, (2 / 3) * forwarding.messages.mean)
    })
)
