/**
 * The flags that tune one kind of fault. Without that fault in `--nemesis` they do nothing, so a node that never
 * retries would pass `--loss-rate 0.9`.
 */
import * as Effect from "effect/Effect"
import type { Variant } from "../../harness/comparison/Variant.ts"
import type { Told } from "../../harness/drivers/Scenario.ts"
import { flagOf } from "../../node/text/FlagNames.ts"
import * as Process from "../Process.ts"
import type { FlagValues } from "./ScenarioFlags.ts"
import * as Vary from "./Vary.ts"

/** The fault that each flag tunes. */
const faultOf: ReadonlyMap<string, string> = new Map([
  ["loss-rate", "loss"],
  ["duplicate-rate", "duplicate"],
  ["clock-offset", "clock"]
])

const hasEffect = (name: string, nemesis: ReadonlyArray<string>): boolean => {
  const fault = faultOf.get(flagOf(name))
  return fault === undefined || nemesis.includes(fault)
}

/** Fails if one of the `given` flags tunes a fault that `nemesis` lacks. */
export const check = (
  given: ReadonlyArray<string>,
  nemesis: ReadonlyArray<string>
): Effect.Effect<void, Process.UsageError> => {
  const idle = given.find((name) => !hasEffect(name, nemesis))
  if (idle === undefined) return Effect.void
  const fault = faultOf.get(flagOf(idle))
  const advice = nemesis.length === 0 ? "add that flag" : `add ${fault} to the faults`
  return Process.usage(`--${flagOf(idle)}: has no effect without --nemesis ${fault}; ${advice}`)
}

/** Like {@link check}, for the planned runs of a command line. It is enough if one variant has the fault. */
export const checkVariants = (
  vary: Vary.Vary,
  all: ReadonlyArray<{
    readonly variant: Variant | undefined
    readonly jobOf: (index: number) => { readonly scenario: Pick<Told, "nemesis"> }
  }>
): Effect.Effect<void, Process.UsageError> =>
  check(
    [...Vary.writtenNames(vary), ...Object.keys(all[0]?.variant ?? {})],
    all.flatMap(({ jobOf }) => jobOf(0).scenario.nemesis)
  )

/** Leaves out the flags that {@link check} would refuse, for the command that repeats a single variant. */
export const omitIdle = (flags: FlagValues, nemesis: ReadonlyArray<string>): FlagValues =>
  flags.filter(([name]) => hasEffect(name, nemesis))
