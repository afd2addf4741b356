/**
 * The findings of one soak run: its figures and its problems.
 *
 * A finding is plain data, so that it can be sent between threads.
 */
import * as Effect from "effect/Effect"
import { reproCommand } from "../../../src/cli/commands/Simulate.ts"
import * as Node from "../../../src/cli/node/Node.ts"
import { key } from "../../../src/node/protocol/Value.ts"
import * as Forgotten from "../../../src/harness/checker/set/Forgotten.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { type Lossless } from "../../node/gossip/Profiles.ts"
import { nemesisOf, type Config } from "./Configs.ts"

/** The summary of a run. Times are in ms. */
export interface Finding {
  readonly seed: number
  /** The command that reproduces the run. */
  readonly command: string
  /** The problems of the run; empty if it passed. */
  readonly problems: ReadonlyArray<string>
  readonly isComplete: boolean
  /** The time to converge after each partition that no other fault disturbed; infinite if the cluster never did. */
  readonly healings: ReadonlyArray<number>
  /** For each value that was excusably lost to amnesia, how many nodes had it. */
  readonly forgotten: ReadonlyArray<number>
  /** Messages between nodes in the quiet period. */
  readonly quietMessages: number
}

/** The time within which the cluster should converge after 95 % of the partitions, by profile. */
export const healingLimitMs: Record<Lossless, number> = { default: 2000, fast: 2000, frugal: 4000 }

/** A run fails if converging after a partition takes more than this multiple of the limit. */
const maxLimitMultiple = 3

/** The limit on messages in the quiet period of a run without faults. */
const maxQuietMessages = 100

const undisturbedHealings = ({ healing = [] }: Simulation.Result): ReadonlyArray<number> =>
  healing.filter(({ undisturbed }) => undisturbed).map(({ after }) => after ?? Infinity)

const problemsOf = (result: Simulation.Result, { faults, profile }: Config): ReadonlyArray<string> => {
  const { forgotten, verdict, whyUntraceable } = result
  const { quiet, set, valid } = verdict
  const inexcusable = Forgotten.inexcusable(set.incomplete, forgotten)
  const slowest = Math.max(0, ...undisturbedHealings(result))
  const checks: ReadonlyArray<readonly [isWrong: boolean, what: string]> = [
    // Without a trace, nothing shows how the nodes recovered from faults.
    [whyUntraceable !== undefined && result.history.faults.length > 0, `not traced: ${whyUntraceable}`],
    [inexcusable.length > 0, `${inexcusable.length} not everywhere: ${inexcusable.slice(0, 5).map(key).join(", ")}`],
    [faults !== "amnesia" && forgotten.length > 0, `${forgotten.length} forgotten without amnesia`],
    [
      set.incomplete_count === 0 && (valid !== true || !verdict.complete),
      `valid ${valid}, complete ${verdict.complete}`
    ],
    [verdict.defect_count > 0, `${verdict.defect_count} defects, the first: ${verdict.defects[0]?.text}`],
    [set.duplicated_count > 0, `${set.duplicated_count} shown twice`],
    [set.unexpected.length > 0, `${set.unexpected.length} shown but never broadcast`],
    [slowest > maxLimitMultiple * healingLimitMs[profile], `a partition healed after ${slowest.toFixed(0)} ms`],
    [
      faults === "none" && quiet.server_messages > maxQuietMessages,
      `${quiet.server_messages} messages between nodes when it was quiet`
    ]
  ]
  return checks.filter(([isWrong]) => isWrong).map(([, what]) => what)
}

/** The findings of one run. `command` reproduces the run. */
export const judge = (result: Simulation.Result, config: Config, command: string): Finding => {
  const { forgotten, scenario, verdict } = result
  return {
    seed: scenario.seed,
    command,
    problems: problemsOf(result, config),
    isComplete: verdict.valid === true && verdict.complete,
    healings: undisturbedHealings(result),
    forgotten: forgotten.map(({ by }) => by.length),
    quietMessages: verdict.quiet.server_messages
  }
}

/** Runs a configuration with one seed. */
export const find = Effect.fnUntraced(function* (config: Config, seed: number) {
  const scenario = { ...config.cluster, nemesis: nemesisOf(config.faults), seed }
  const options: Node.Options = { profile: config.profile, settings: {}, peers: "all" }
  const result = yield* Simulation.simulate({ scenario, parts: Node.parts(options) })
  return judge(result, config, reproCommand(scenario, options))
})
