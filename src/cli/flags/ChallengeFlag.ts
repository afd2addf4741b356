/**
 * `--challenge`: a name for the flags with which Gossip Glomers tests a node. "Passed" must always mean the same.
 * So a flag that contradicts the challenge is refused, and with any flag that is not known to leave it intact, the
 * challenge is not judged.
 */
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as Record from "effect/Record"
import * as Struct from "effect/Struct"
import * as Flag from "effect/cli/Flag"
import type { Goal } from "../../harness/challenge/Pass.ts"
import * as Challenges from "../../harness/challenge/Table.ts"
import type { Report } from "../../harness/checker/Report.ts"
import type { Parameter } from "../../harness/comparison/Variant.ts"
import { flagsOf } from "../../harness/search/CauseText.ts"
import { flagOf } from "../../node/text/FlagNames.ts"
import { list } from "../../node/text/Words.ts"
import * as Process from "../Process.ts"
import * as Flags from "./Flags.ts"
import type { FlagValues } from "./ScenarioFlags.ts"

const description =
  "Sets the workload and flags of this Gossip Glomers challenge, such as 3d, and checks its limits. A bare number runs all its parts, and a list such as 3a,3b runs those"

/** The flag. Its value has the challenges that the names stand for, and is empty without the flag. */
export const described: Flags.Described<ReadonlyArray<Challenges.Challenge>> = {
  ...Flags.describe(
    "--challenge NAMES",
    description,
    Flags.optionalText("challenge", "names").pipe(
      Flag.mapEffect((text) => {
        const names = text?.split(",").map((name) => name.trim()) ?? []
        const wrong = names.find((name) => !Challenges.names.includes(name))
        return wrong === undefined
          ? Effect.succeed(Arr.dedupe(names.flatMap(Challenges.named)))
          : Effect.fail(Flags.invalidValue("challenge", wrong, `must be ${list(Challenges.names, "or")}`))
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

/** The flags of both commands that leave a challenge intact. Gossip Glomers lets a node choose its topology. */
const intactFlags = [
  ["challenge", "topology", "seed", "runs", "vary", "jobs", "shrink"],
  ["out", "force", "json", "csv", "show"]
].flat()

/** How a command runs a challenge. */
export interface Use {
  /** The flags that the command line has. */
  readonly written: ReadonlyArray<string>
  /** The parsed flags. Those among `fixed` must have values that can be compared as text. */
  readonly given: Readonly<Record<string, unknown>>
  /** The values that the challenge demands of further flags, besides {@link settingsOf}. */
  readonly fixed: Readonly<Record<string, unknown>>
  /** The command's own flags that leave a challenge intact, such as the settings of its nodes. */
  readonly intact: ReadonlyArray<string>
  /** The command that runs the same test without `--challenge`, given the challenge's flags. */
  readonly formatPlain: (flags: ReadonlyArray<string>) => string
}

/**
 * The goal of a command line. Fails if a flag contradicts the challenge; the error shows the plain command, whose flags
 * can be changed.
 */
export const toGoal = (
  named: Challenges.Challenge,
  { fixed, formatPlain, given, intact, written }: Use
): Effect.Effect<Goal, Process.UsageError> => {
  const challenge = (String(given["nemesis"]) === "partition" ? Challenges.secondRunOf(named) : undefined) ?? named
  const refuse = (flag: string, why: string) =>
    Process.usage(`--${flag}: ${why}; to change it, use the plain command: ${formatPlain(flagsOf(challenge))}`)
  const excluded = excludedFlags.find((flag) => written.includes(flag))
  if (excluded !== undefined) return refuse(excluded, `is not part of challenge ${challenge.name}`)
  const values = Record.toEntries({ ...settingsOf(challenge), ...fixed })
  const [differing] =
    values.find(([name, value]) => written.includes(flagOf(name)) && String(given[name]) !== String(value)) ?? []
  if (differing !== undefined) {
    const hasSecondRun = differing === "nemesis" && Challenges.secondRunOf(named) !== undefined
    const why = hasSecondRun ? "takes only partition, which makes its second run" : "has another value"
    return refuse(flagOf(differing), `challenge ${challenge.name} ${why}`)
  }
  const allowed = new Set([...intactFlags, ...intact, ...values.map(([name]) => flagOf(name))])
  return Effect.succeed({
    ...challenge,
    changedBy: written.flatMap((flag) => (allowed.has(flag) ? [] : [`--${flag}`]))
  })
}

const impliedNames: ReadonlySet<string> = new Set([...settingNames, "node_count", "concurrency", "consistency_models"])

/** The flags of a command that repeats a run, with `--challenge` in place of those that it sets. */
export const abbreviate = (flags: FlagValues, challenge: Challenges.Challenge | undefined): FlagValues => {
  if (challenge === undefined) return flags
  const nemesis = Challenges.isSecondRun(challenge) ? [["nemesis", "partition"] as const] : []
  return [["challenge", challenge.name], ...nemesis, ...flags.filter(([name]) => !impliedNames.has(name))]
}

const refusedFlags: ReadonlySet<string> = new Set(
  [...impliedNames, ...excludedFlags].map((name) => `--${flagOf(name)}`)
)

/** A warning has its advice in clauses of their own, as in `no message was lost; raise --rate`. */
const withoutRefusedAdvice = (warning: string): string =>
  warning
    .split("; ")
    .filter((clause) => !clause.match(/--[a-z-]+/g)?.some((flag) => refusedFlags.has(flag)))
    .join("; ")

/** Removes the advice that names a flag which `--challenge` refuses from the warnings of a run. */
export const dropRefusedAdvice = <Result extends Report>(report: Result): Result => {
  const { history, verdict } = report
  const faults = verdict.ineffective_faults?.map((fault) => ({ ...fault, text: withoutRefusedAdvice(fault.text) }))
  return {
    ...report,
    history: {
      ...history,
      ...(history.overload !== undefined && { overload: withoutRefusedAdvice(history.overload) })
    },
    verdict: { ...verdict, ...(faults && { ineffective_faults: faults }) }
  }
}
