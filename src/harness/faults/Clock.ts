/**
 * Clock faults: the wall clocks of some nodes are wrong. Sleeps and timeouts are not affected.
 */
import * as Data from "effect/Data"
import type * as Random from "effect/Random"
import * as Schema from "effect/Schema"
import type { NodeId } from "../../node/protocol/Message.ts"
import { number, percent, abbreviate } from "../../node/text/Words.ts"
import type { Descriptor, TypeOf } from "./Descriptor.ts"
import { randomInt, type Draw, sampleNodes, type Severity } from "./Sampling.ts"
import * as Impact from "./Impact.ts"
import { undoAll } from "./Injector.ts"

export const ClockError = Schema.Union([
  /** A constant offset, in ms. */
  Schema.TaggedStruct("Offset", { offset: Schema.Finite }),
  /** The clock gains `rate` ms per ms, or loses time if `rate` is negative. */
  Schema.TaggedStruct("Drift", { rate: Schema.Finite }),
  /** The offset alternates between two values every `every` ms, like Jepsen's strobe. */
  Schema.TaggedStruct("Jumps", { offsets: Schema.Tuple([Schema.Finite, Schema.Finite]), every: Schema.Finite })
])
export type ClockError = TypeOf<typeof ClockError>
const { $match: match, Drift, Jumps, Offset } = Data.taggedEnum<ClockError>()

export const Clock = Schema.TaggedStruct("Clock", {
  errors: Schema.Array(Schema.Tuple([Schema.String, ClockError]))
})
export type Clock = TypeOf<typeof Clock>

/** The offset of a clock, in ms, `elapsed` ms after the error began. */
export const offsetAfter = (error: ClockError, elapsedMs: number): number =>
  match(error, {
    Offset: ({ offset }) => offset,
    Drift: ({ rate }) => rate * elapsedMs,
    Jumps: ({ every, offsets: [first, second] }) => (Math.floor(elapsedMs / every) % 2 === 0 ? first : second)
  })

/** Formats an offset with an explicit sign. */
const formatOffset = (ms: number): string => `${ms < 0 ? "−" : "+"}${number(Math.abs(ms))} ms`

const formatError: (error: ClockError) => string = match({
  Offset: ({ offset }) => `off by ${formatOffset(offset)}`,
  Drift: ({ rate }) => `${percent(Math.abs(rate))} too ${rate < 0 ? "slow" : "fast"}`,
  Jumps: ({ offsets }) => `jumping between ${offsets.map(formatOffset).join(" and ")}`
})

/** Why the error's parameters are invalid; undefined if they are valid. */
const invalidReasonOf: (error: ClockError) => string | undefined = match({
  Offset: ({ offset }) => (Number.isFinite(offset) ? undefined : `offset is ${offset}; it must be a number of ms`),
  Drift: ({ rate }) => (rate > -1 && rate < Infinity ? undefined : `rate is ${rate}; it must be a number above -1`),
  Jumps: ({ every, offsets }) =>
    every > 0 && offsets.every(Number.isFinite)
      ? undefined
      : `jumps to ${offsets.join(" and ")} every ${every} ms; these must be numbers, the last of them above 0`
})

const impactOf = (nodes: ReadonlyArray<NodeId>): Impact.Impact => {
  const { subject, ...rest } = Impact.ofNodes(nodes, "wrong")
  return { ...rest, subject: rest.isPlural ? `the clocks of ${subject}` : `the clock of ${subject}` }
}

const formatErrors = (errors: Clock["errors"]): ReadonlyArray<string> =>
  errors.map(([node, error]) => `${node} ${formatError(error)}`)

export const descriptor = ({ errors }: Clock): Descriptor => ({
  name: "clock",
  detail: abbreviate(formatErrors(errors), "; "),
  listNodes: () => formatErrors(errors),
  impact: impactOf(errors.map(([node]) => node)),
  nodes: errors.map(([node]) => node),
  invalidReason: errors.map(([, error]) => invalidReasonOf(error)).find((text) => text !== undefined),
  inflict: ({ setClock }) =>
    undoAll(errors.map(([node, error]) => setClock(node, (elapsedMs) => offsetAfter(error, elapsedMs))))
})

/** The maximum drift, in ms per ms. It is below 1, so that a drifting clock never runs backwards. */
const maxDrift = 0.5

/** How often a jumping clock jumps during one mean nemesis interval. */
const jumpsPerInterval = 10

/** The ratio of the largest offset to the smallest. */
const offsetRange = 2 ** 16

/**
 * Draws an offset, a drift or jumps. Offsets are log-uniform, as in Jepsen: small ones make nodes disagree, large ones
 * make them wait for a time that never comes. A drift reaches such an offset after one mean nemesis interval, unless
 * that exceeds `maxDrift`.
 */
const drawError = (random: Random.Random, { clock_offset, nemesis_interval }: Severity): ClockError => {
  const offset = () => ((randomInt(random, 2) === 0 ? -1 : 1) * clock_offset) / offsetRange ** random.nextDoubleUnsafe()
  switch (randomInt(random, 3)) {
    case 0:
      return Offset({ offset: offset() })
    case 1:
      return Drift({ rate: Math.max(-maxDrift, Math.min(maxDrift, offset() / nemesis_interval)) })
    default:
      return Jumps({ offsets: [offset(), offset()], every: nemesis_interval / jumpsPerInterval })
  }
}

/** Picks at most half of the nodes, and draws a separate error for each. */
export const draw: Draw<Clock> = (random, nodes, strength) =>
  Clock.make({ errors: sampleNodes(random, nodes, 1 / 2)[0].map((node) => [node, drawError(random, strength)]) })
