/**
 * Wrong clocks: what the clocks of these nodes show is wrong. How long a node sleeps is not affected.
 */
import * as Data from "effect/Data"
import type * as Random from "effect/Random"
import * as Schema from "effect/Schema"
import type { NodeId } from "../../protocol/Message.ts"
import { number, percent, abbreviate } from "../../text/Words.ts"
import type { Descriptor, TypeOf } from "./Descriptor.ts"
import { below, type Draw, some, type Strength } from "./Sampling.ts"
import * as Impact from "./Impact.ts"
import { undoAll } from "./Injector.ts"

export const ClockError = Schema.Union([
  /** It is off by so many ms. */
  Schema.TaggedStruct("Offset", { offset: Schema.Finite }),
  /** It gains so many ms each ms; if this is negative, it loses them. */
  Schema.TaggedStruct("Drift", { rate: Schema.Finite }),
  /** For so many ms it is off by the first of these, for as many by the second, and so on. */
  Schema.TaggedStruct("Jumps", { offsets: Schema.Tuple([Schema.Finite, Schema.Finite]), every: Schema.Finite })
])
export type ClockError = TypeOf<typeof ClockError>
const { $match: match, Drift, Jumps, Offset } = Data.taggedEnum<ClockError>()

export const Clock = Schema.TaggedStruct("Clock", {
  errors: Schema.Array(Schema.Tuple([Schema.String, ClockError]))
})
export type Clock = TypeOf<typeof Clock>

/** How far a clock is off, in ms, when it has had this error for `elapsed` ms. */
export const offAfter = (error: ClockError, elapsed: number): number =>
  match(error, {
    Offset: ({ offset }) => offset,
    Drift: ({ rate }) => rate * elapsed,
    Jumps: ({ every, offsets: [first, second] }) => (Math.floor(elapsed / every) % 2 === 0 ? first : second)
  })

/** A difference in ms with its sign. */
const signed = (ms: number): string => `${ms < 0 ? "−" : "+"}${number(Math.abs(ms))} ms`

const told: (error: ClockError) => string = match({
  Offset: ({ offset }) => `off by ${signed(offset)}`,
  Drift: ({ rate }) => `${percent(Math.abs(rate))} too ${rate < 0 ? "slow" : "fast"}`,
  Jumps: ({ offsets }) => `jumping between ${offsets.map(signed).join(" and ")}`
})

/** Why a clock cannot be so wrong; undefined if it can. */
const impossible: (error: ClockError) => string | undefined = match({
  Offset: ({ offset }) => (Number.isFinite(offset) ? undefined : `offset is ${offset}; it must be a number of ms`),
  Drift: ({ rate }) => (rate > -1 && rate < Infinity ? undefined : `rate is ${rate}; it must be a number above -1`),
  Jumps: ({ every, offsets }) =>
    every > 0 && offsets.every(Number.isFinite)
      ? undefined
      : `jumps to ${offsets.join(" and ")} every ${every} ms; these must be numbers, the last of them above 0`
})

const matter = (nodes: ReadonlyArray<NodeId>): Impact.Impact => {
  const { subject: who, ...rest } = Impact.ofNodes(nodes, "wrong", 0)
  return { ...rest, subject: rest.isPlural ? `the clocks of ${who}` : `the clock of ${who}` }
}

export const descriptor = ({ errors }: Clock): Descriptor => ({
  name: "clock",
  detail: abbreviate(
    errors.map(([node, error]) => `${node} ${told(error)}`),
    "; "
  ),
  impact: matter(errors.map(([node]) => node)),
  nodes: errors.map(([node]) => node),
  invalidReason: errors.map(([, error]) => impossible(error)).find((text) => text !== undefined),
  inflict: ({ setClock }) =>
    undoAll(errors.map(([node, error]) => setClock(node, (elapsed) => offAfter(error, elapsed))))
})

/** The fastest drift of a clock, in ms per ms. It is less than 1, so that a clock that drifts never runs backwards. */
const mostDrift = 0.5

/** How often a clock that jumps does so in a mean interval. */
const jumps = 10

/** The smallest offset is so many times smaller than the largest. */
const offsets = 2 ** 16

/**
 * An error of one of the three kinds. After a mean interval, a clock that drifts is as far off as one with an offset, unless that
 * would be too fast. Offsets of every order of magnitude are equally likely, as in Jepsen: small ones let nodes disagree, large
 * ones let them wait for times that never come.
 */
const drawError = (random: Random.Random, { clock_offset, nemesis_interval }: Strength): ClockError => {
  const offset = () => ((below(random, 2) === 0 ? -1 : 1) * clock_offset) / offsets ** random.nextDoubleUnsafe()
  switch (below(random, 3)) {
    case 0:
      return Offset({ offset: offset() })
    case 1:
      return Drift({ rate: Math.max(-mostDrift, Math.min(mostDrift, offset() / nemesis_interval)) })
    default:
      return Jumps({ offsets: [offset(), offset()], every: nemesis_interval / jumps })
  }
}

/** At most half of the clocks are wrong, each in its own way. */
export const draw: Draw<Clock> = (random, nodes, strength) =>
  Clock.make({ errors: some(random, nodes, 1 / 2)[0].map((node) => [node, drawError(random, strength)]) })
