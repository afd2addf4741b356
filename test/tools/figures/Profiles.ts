/**
 * The cost of the profiles: in the standard run, at other cluster sizes, and with clock skew; and settings for variable
 * latency.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import { type Changes, type Profile, profiles } from "../../../src/node/gossip/Settings.ts"
import * as Markdown from "../tables/Markdown.ts"
import { losslessProfiles } from "../../node/gossip/Profiles.ts"
import * as Rows from "./Rows.ts"
import * as Sample from "./Sample.ts"

/** A profile in the standard run. */
interface Standard {
  readonly profile: Profile
  readonly sample: Sample.SampleWithCopies
}

/** The profiles in the standard run: a table, and the samples. */
export const standard = Effect.gen(function* () {
  const rows = yield* Effect.forEach(
    losslessProfiles,
    Effect.fnUntraced(function* (profile) {
      yield* Console.error(`profile ${profile}`)
      const row: Standard = { profile, sample: yield* Sample.takeWithCopies({ profile, seeds: 20 }) }
      return row
    })
  )
  const label = (profile: Profile) => {
    const { fanout, meeting_ms } = profiles[profile]
    return `${profile}: K ${fanout}, T ${meeting_ms}`
  }
  const text = Markdown.table(
    ["profile", ...Rows.costs, ...Rows.traffic, Rows.verdict],
    rows.map(({ profile, sample }) => [
      label(profile),
      ...Rows.costsOf(sample),
      ...Rows.trafficOf(sample),
      Rows.verdictOf(sample)
    ])
  )
  return { rows, text }
})

/** Large clusters take long to simulate, so they have fewer seeds. */
const sizes = [
  { node_count: 5, seeds: 20 },
  { node_count: 100, seeds: 5 },
  { node_count: 500, seeds: 2 }
]

/** The profiles at other cluster sizes than the standard one, as a table. */
export const bySize = Effect.gen(function* () {
  const rows = yield* Effect.forEach(
    losslessProfiles.flatMap((profile) => sizes.map((size) => ({ profile, ...size }))),
    Effect.fnUntraced(function* ({ node_count, profile, seeds }) {
      yield* Console.error(`profile ${profile}, ${node_count} nodes`)
      const sample = yield* Sample.takeWithCopies({ profile, seeds, scenario: { node_count } })
      return [
        profile,
        String(node_count),
        ...Rows.costsOf(sample),
        Rows.figure(sample.bytes),
        Rows.figure(sample.rmr, 2),
        Rows.verdictOf(sample)
      ]
    })
  )
  return Markdown.table(["profile", "nodes", ...Rows.costs, "bytes/op", "RMR", Rows.verdict], rows)
})

/** Overrides of the profile `fast` for exponential latencies. */
const varying: ReadonlyArray<Changes> = [
  { meeting_ms: 230, hosts: 2, attendance: 0.7 },
  { meeting_ms: 1280, hosts: 2 }
]

/** Exponential latencies with mean 100 ms, as a table. */
export const exponential = Effect.gen(function* () {
  const all = yield* Effect.forEach(
    varying,
    Effect.fnUntraced(function* (settings) {
      yield* Console.error(`exponential, ${Rows.flags(settings)}`)
      const sample = yield* Sample.takeWithCopies({
        profile: "fast",
        settings,
        scenario: { latency_dist: "exponential" },
        seeds: 20
      })
      return { settings, sample }
    })
  )
  return Markdown.table(
    ["settings", ...Rows.costs, ...Rows.traffic, Rows.verdict],
    all.map(({ sample, settings }) => [
      `\`--profile fast ${Rows.flags(settings)}\``,
      ...Rows.costsOf(sample),
      ...Rows.trafficOf(sample),
      Rows.verdictOf(sample)
    ])
  )
})

/** The maximum clock skews to measure, in ms. */
const skews = [50, 5000]

/** The table of runs with clock skew. */
export const clocks = Effect.gen(function* () {
  const rows = yield* Effect.forEach(
    losslessProfiles.flatMap((profile) => skews.map((clock_skew) => ({ profile, clock_skew }))),
    Effect.fnUntraced(function* ({ clock_skew, profile }) {
      yield* Console.error(`profile ${profile}, clocks off by ${clock_skew} ms`)
      const sample = yield* Sample.take({ profile, scenario: { clock_skew }, seeds: 20 })
      return [profile, `±${clock_skew}`, ...Rows.costsOf(sample), Rows.figure(sample.bytes), Rows.verdictOf(sample)]
    })
  )
  return Markdown.table(["profile", "clocks off by ms", ...Rows.costs, "bytes/op", Rows.verdict], rows)
})
