/**
 * Complete runs: the mix of requests in a long run, and determinism under all faults.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import { ClockError, Fault, type History } from "../../../../src/harness/history/History.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import { flood } from "./Programs.ts"
import { faulty, gossip, lines, quick } from "./ShortRuns.ts"

describe("simulate", () => {
  it.live(
    "`simulate` makes requests as Maelstrom does: half of them reads, at the given rate and duration, then a final read on every node",
    () =>
      Effect.gen(function* () {
        const scenario = { ...quick, rate: 100, time_limit: 10_000 }
        const { history, verdict } = yield* Simulation.simulate({ scenario, parts: flood })
        const [last, working] = [true, false].map((final) => history.operations.filter((one) => one.final === final))
        const count = working?.length ?? 0
        // Intervals are uniform in 0..2/rate, so their σ is 2/(rate · √12): three standard errors of the count.
        assert.approximately(count, 1000, (3 * Math.sqrt(1000) * 2) / Math.sqrt(12))
        assert.approximately(verdict.set.attempt_count / count, 0.5, (3 * 0.5) / Math.sqrt(count))
        assert.deepStrictEqual(
          last?.map(({ node }) => node),
          history.nodes
        )
        const begin = history.lastRequestsAt - scenario.quiet - scenario.time_limit
        for (const { invoked } of working ?? []) assert.isTrue(begin <= invoked && invoked < begin + 10_000)
        const broadcasts = history.operations.filter((operation) => operation.f === "broadcast")
        assert.deepStrictEqual(
          broadcasts.map(({ request }) => request.message),
          broadcasts.map((_, index) => index)
        )
        assert.strictEqual(verdict.ops, history.operations.length)
      })
  )
})

/** Scales all times of a fault by ten. */
const tenfold = (fault: Fault): Fault =>
  fault._tag === "Clock"
    ? {
        ...fault,
        errors: fault.errors.map(([node, error]) => [
          node,
          ClockError.$match(error, {
            Offset: (off): ClockError => ({ ...off, offset: 10 * off.offset }),
            Drift: () => error,
            Jumps: (jumping): ClockError => {
              const [first, second] = jumping.offsets
              return { ...jumping, offsets: [10 * first, 10 * second], every: 10 * jumping.every }
            }
          })
        ])
      }
    : fault

/** Serializes a fault with rounded numbers. */
const rounded = (fault: Fault | undefined) =>
  JSON.stringify(fault, (_, value) => (Predicate.isNumber(value) ? value.toFixed(6) : value))

describe("determinism", () => {
  it.live.each(Scenario.networks)(
    "the same scenario and seed give the same run on the %s network, every time",
    (network) =>
      Effect.gen(function* () {
        const options = { scenario: { ...faulty, network }, parts: gossip }
        const first = yield* Simulation.run(options)
        const second = yield* Simulation.run(options)
        assert.isAbove(first.transmissions.length, 500)
        assert.deepStrictEqual(lines(second), lines(first))
        assert.strictEqual(JSON.stringify(second), JSON.stringify(first))
      })
  )

  it.live("a kind of fault that is listed twice in `nemesis` counts once", () =>
    Effect.gen(function* () {
      const [once, twice] = yield* Effect.forEach(
        [Scenario.faults, [...Scenario.faults, ...Scenario.faults]],
        (nemesis) => Simulation.run({ scenario: { ...faulty, nemesis }, parts: gossip })
      )
      assert.strictEqual(JSON.stringify(twice), JSON.stringify(once))
    })
  )

  it.live("concurrent runs do not affect each other", () =>
    Effect.gen(function* () {
      const options = (seed: number) => ({ scenario: { ...faulty, seed }, parts: gossip })
      const alone = yield* Effect.forEach([1, 2], (seed) => Simulation.run(options(seed)))
      const together = yield* Effect.forEach([1, 2], (seed) => Simulation.run(options(seed)), {
        concurrency: "unbounded"
      })
      assert.deepStrictEqual(together.map(lines), alone.map(lines))
    })
  )

  it.live("scaling all times of a scenario by ten scales the run by ten", () =>
    Effect.gen(function* () {
      const nemesis = Scenario.faults.filter((kind) => kind !== "reorder")
      const scenario: Scenario.Scenario = { ...faulty, latency_dist: "constant", nemesis, clock_skew: 50 }
      const short = yield* Simulation.run({ scenario, parts: gossip })
      const long = yield* Simulation.run({
        scenario: {
          ...scenario,
          rate: scenario.rate / 10,
          time_limit: 10 * scenario.time_limit,
          latency: 10 * scenario.latency,
          nemesis_interval: 10 * scenario.nemesis_interval,
          timer_lateness: 10 * scenario.timer_lateness,
          scatter: 10 * Scenario.defaults.scatter,
          sync_time: 10 * Scenario.defaults.sync_time,
          clock_skew: 10 * scenario.clock_skew,
          clock_offset: 10 * scenario.clock_offset,
          request_timeout: 10 * scenario.request_timeout,
          quiet: 10 * scenario.quiet
        },
        parts: gossip
      })
      // The final reads are staggered by a fixed number of µs, which does not scale.
      const tolerance = 0.1
      // Nodes with disks derive their message ids from their start time.
      const withoutIds = (text: string) => text.replaceAll(/"(msg_id|in_reply_to)": \d+/g, "$1")
      const messages = ({ transmissions }: History) =>
        transmissions.map(({ dest, src, text }) => [src, dest, withoutIds(text)])
      assert.deepStrictEqual(messages(long), messages(short))
      for (const [index, { fate, sent }] of short.transmissions.entries()) {
        const scaled = long.transmissions[index]
        assert.approximately(scaled?.sent ?? 0, 10 * sent, tolerance)
        assert.strictEqual(scaled?.fate._tag, fate._tag)
        if (fate._tag === "InFlight" || scaled === undefined || scaled.fate._tag === "InFlight") continue
        assert.approximately(scaled.fate.at, 10 * fate.at, tolerance)
      }
      assert.strictEqual(long.faults.length, short.faults.length)
      for (const [index, { fault, from, to }] of short.faults.entries()) {
        assert.strictEqual(rounded(long.faults[index]?.fault), rounded(tenfold(fault)))
        assert.approximately(long.faults[index]?.from ?? 0, 10 * from, 1e-6)
        assert.approximately(long.faults[index]?.to ?? 0, 10 * to, 1e-6)
      }
    })
  )
})
