/**
 * `--challenge`: a name for the flags with which Gossip Glomers tests a node. A flag that would make the run another
 * test is refused, so that "passed" always means the same.
 */
import * as Effect from "effect/Effect"
import * as Record from "effect/Record"
import * as Struct from "effect/Struct"
import * as Flag from "effect/cli/Flag"
import type { Parameter } from "../../harness/comparison/Variant.ts"
import { flagsOf } from "../../harness/search/CauseText.ts"
import * as Challenges from "../../harness/search/Challenges.ts"
import { flagOf } from "../../node/text/FlagNames.ts"
import { list } from "../../node/text/Words.ts"
import * as Process from "../Process.ts"
import * as Flags from "./Flags.ts"
import type { FlagValues } from "./ScenarioFlags.ts"

const description =
  "Sets the workload and flags of this Gossip Glomers challenge, such as 3d, and checks its limits. A bare number runs all its parts"

/** The flag. Its value has the challenges that the name stands for, and is empty without the flag. */
export const described: Flags.Described<ReadonlyArray<Challenges.Challenge>> = {
  ...Flags.describe(
    "--challenge NAME",
    description,
    Flags.optionalText("challenge", "name").pipe(
      Flag.mapEffect((name) => {
        const parts = name === undefined ? [] : Challenges.named(name)
        return name === undefined || parts.length > 0
          ? Effect.succeed(parts)
          : Effect.fail(Flags.invalidValue("challenge", name, `must be ${list(Challenges.names, "or")}`))
      })
    )
  ),
  accepts: Flags.codes(Challenges.names)
}

/** The parts of a challenge such as 3 are run as variants. Fails if there are several, and `--shrink` is given. */
export const toParameters = ({
  challenge,
  shrink
}: {
  readonly challenge: ReadonlyArray<Challenges.Challenge>
  readonly shrink: boolean
}): Effect.Effect<ReadonlyArray<Parameter>, Process.UsageError> => {
  const values = challenge.map(({ name }) => name)
  if (values.length <= 1) return Effect.succeed([])
  return shrink
    ? Process.usage(`--challenge and --shrink: shrink one part alone, such as ${values[0]}`)
    : Effect.succeed([{ name: "challenge", values }])
}

/** The settings that a challenge fixes, and that both `test` and `simulate` have as flags of the same names. */
const settingNames = ["workload", "rate", "time_limit", "latency", "latency_dist", "nemesis", "availability"] as const

/** The values of these settings. The topology is not among them: Gossip Glomers lets a node choose it. */
export const settingsOf = (challenge: Challenges.Challenge) => Struct.pick(challenge, settingNames)

/** The flags that would change the requests or the network, whatever their values. */
const excludedFlags = ["script", "network", "zones", "zone-latency", "publish"]

/** How a command runs a challenge. */
export interface Use {
  /** The flags that the command line has. */
  readonly written: ReadonlyArray<string>
  /** The parsed flags. Those among `fixed` must have values that can be compared as text. */
  readonly given: Readonly<Record<string, unknown>>
  /** The values that the challenge demands of further flags, besides {@link settingsOf}. */
  readonly fixed: Readonly<Record<string, unknown>>
  /** The command that runs the same test without `--challenge`, given the challenge's flags. */
  readonly formatPlain: (flags: ReadonlyArray<string>) => string
}

/** Fails if a flag contradicts a challenge. The error shows the plain command, whose flags can be changed. */
export const check = (
  challenge: Challenges.Challenge,
  { fixed, formatPlain, given, written }: Use
): Effect.Effect<void, Process.UsageError> => {
  const refuse = (flag: string, why: string) =>
    Process.usage(`--${flag}: ${why}; to change it, use the plain command: ${formatPlain(flagsOf(challenge))}`)
  const excluded = excludedFlags.find((flag) => written.includes(flag))
  if (excluded !== undefined) return refuse(excluded, `is not part of challenge ${challenge.name}`)
  const [differing] =
    Record.toEntries({ ...settingsOf(challenge), ...fixed }).find(
      ([name, value]) => written.includes(flagOf(name)) && String(given[name]) !== String(value)
    ) ?? []
  return differing === undefined
    ? Effect.void
    : refuse(flagOf(differing), `challenge ${challenge.name} has another value`)
}

const impliedNames: ReadonlySet<string> = new Set([...settingNames, "node_count", "concurrency", "consistency_models"])

/** The flags of a command that repeats a run, with `--challenge` in place of those that it sets. */
export const abbreviate = (flags: FlagValues, challenge: Challenges.Challenge | undefined): FlagValues => {
  if (challenge === undefined) return flags
  return [["challenge", challenge.name], ...flags.filter(([name]) => !impliedNames.has(name))]
}
