/**
 * Finds the condition of a failure: a setting that the failure needs, that the search chose at random, and that the
 * workload's Gossip Glomers challenge does not have.
 *
 * The failing run is generated again from its seed, with the challenge's settings. If that run passes, the settings are
 * changed one at a time, to find the setting that makes the difference. A change in size or load also changes the
 * requests, so a rare bug may disappear by chance. Such a setting is therefore tried with several seeds. It is blamed
 * only if every seed fails with the setting, and no seed fails without it.
 *
 * These runs are mostly far smaller than the challenge, so they do not show that the nodes pass the challenge.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Stream from "effect/Stream"
import * as Struct from "effect/Struct"
import { clientCount } from "../drivers/Requests.ts"
import { minPatienceMs } from "../drivers/Epilogue.ts"
import * as Scenario from "../drivers/Scenario.ts"
import type { Challenge, Values } from "../challenge/Table.ts"
import { candidatesFor } from "./Challenges.ts"
import { durationOf, shortenWaits, truncate, withQuiet } from "./Edits.ts"
import { type Script, toScenario } from "./Script.ts"
import type { Shrunk } from "./Shrinker.ts"
import type { Settings } from "./Swarm.ts"
import { type Failure, isConfirmed, type Outcome } from "./Trial.ts"

/** The settings that the user has fixed with flags. */
export interface Fixed extends Settings {
  readonly clientsPerNode?: number | undefined
}

/** The settings that a search chooses at random. If several explain a failure, the first in this list is reported. */
const conditions = [
  "latency",
  "latency_dist",
  "topology",
  "node_count",
  "clientsPerNode",
  "rate",
  "time_limit"
] as const

/** A setting that may expose a failure. */
export type Condition = (typeof conditions)[number]

/** A run keeps its requests and faults when one of these changes, so one seed shows the effect. */
const paired: ReadonlySet<Condition> = new Set(["latency", "latency_dist", "topology"])

/** Whether a run's setting is outside what a challenge tests. Less latency or load than the challenge's is not. */
const differs = (one: Condition, run: Values, challenge: Values): boolean => {
  if (one === "latency_dist") return run.latency > 0 && run[one] !== challenge[one]
  if (one === "topology") return run.node_count > 2 && run[one] !== challenge[one]
  return one === "node_count" ? run[one] !== challenge[one] : run[one] > challenge[one]
}

/** The value of each condition in a script, before or after shrinking. */
export const valuesOf = (script: Script): Values => {
  const scenario = toScenario(script)
  return {
    ...scenario,
    // Shrinking may have turned the latency into the delays of single messages.
    latency: script.fates.reduce((most, { delay = 0 }) => Math.max(most, delay), scenario.latency),
    // Only the nodes of broadcast are sent a topology.
    topology: script.workload === "broadcast" ? scenario.topology : Scenario.defaults.topology,
    clientsPerNode: clientCount(scenario) / scenario.node_count,
    rate: script.rate ?? (1000 * script.requests.length) / scenario.time_limit
  }
}

/** Whether the user has fixed a setting. A fixed total of clients also fixes the nodes, since each needs a client. */
const isFixed = (name: Condition, fixed: Fixed): boolean =>
  fixed[name] !== undefined || (fixed.concurrency !== undefined && (name === "node_count" || name === "clientsPerNode"))

/**
 * Fixes these conditions at the challenge's values. If that lowers the rate, the run is lengthened to keep its number
 * of requests, but not beyond the challenge's duration.
 */
const takeBack = (some: ReadonlyArray<Condition>, run: Values, challenge: Values, fixed: Fixed): Fixed => {
  const time_limit = Math.min(challenge.time_limit, Math.ceil((run.time_limit * run.rate) / challenge.rate))
  return { ...(some.includes("rate") && { time_limit }), ...fixed, ...Struct.pick(challenge, some) }
}

type RunResult = Pick<Outcome, "failure" | "isInconclusive">

/** Makes the runs of an experiment. */
export interface Runner<E, R> {
  readonly trial: (script: Script) => Effect.Effect<RunResult, E, R>
  /** Runs in real time are made concurrently, and runs in virtual time one after another. */
  readonly isRealTime: boolean
}

const seedCount = 3

const concurrencyOf = ({ isRealTime }: { readonly isRealTime: boolean }) => (isRealTime ? "unbounded" : 1)

/**
 * Whether a script has the expected outcome with each of `seeds` consecutive seeds. Stops at the first other outcome.
 */
const always =
  (isExpected: (outcome: RunResult) => boolean) =>
  <E, R>(runner: Runner<E, R>, script: Script, seeds = seedCount): Effect.Effect<boolean, E, R> =>
    Stream.range(0, seeds - 1).pipe(
      Stream.mapEffect((offset) => runner.trial({ ...script, seed: toScenario(script).seed + offset }), {
        concurrency: concurrencyOf(runner),
        unordered: true
      }),
      Stream.filter((outcome) => !isExpected(outcome)),
      Stream.runHead,
      Effect.map(Option.isNone)
    )

const alwaysPasses = always(({ failure, isInconclusive }) => failure === undefined && !isInconclusive)
const neverFails = always(({ failure }) => failure === undefined)

/** The condition that exposes a failure, and the runs that have shown it. */
export interface Cause {
  readonly condition: Condition
  readonly failing: Values
  readonly passing: Values
  /** The conditions to which the passing run gave the values of the challenge. */
  readonly changed: ReadonlyArray<Condition>
  readonly challenge: Challenge
}

/** Whether a script still has the condition of a cause. A condition that shrinking has removed was not the cause. */
export const isIn = ({ challenge, condition }: Pick<Cause, "challenge" | "condition">, script: Script): boolean =>
  differs(condition, valuesOf(script), challenge)

/** Options for {@link findCause}. */
export interface Options<E, R> extends Runner<E, R> {
  readonly failure: Failure
  /** The settings that the user has chosen. They are never blamed. */
  readonly fixed: Fixed
  /** Generates the script of the failing run again from its seed, with these settings fixed. */
  readonly draw: (fixed: Fixed) => Script
}

/** The settings that affect the checks at the end of a run. Experiments copy them from the failing script. */
const endSettings = ["convergence_timeout", "liveness_timeout", "probes", "stale_reads"] as const

/** A run with fewer requests passes or fails mostly by chance. It is made longer, up to the default duration. */
const minRequests = 30

/**
 * Prepares a generated script for an experiment. It gets the quiet period and the final checks of the failing script,
 * and a duration that is long enough to be meaningful, but no longer than needed.
 */
const prepare = <E, R>(drawn: Script, { failure, fixed, isRealTime }: Options<E, R>): Script => {
  const { rate, time_limit } = toScenario(drawn)
  const durationMs =
    fixed.time_limit === undefined
      ? Math.max(time_limit, Math.min(Scenario.defaults.time_limit, Math.ceil((1000 * minRequests) / rate)))
      : // The user may have fixed a duration of hours, although the failing run was stopped much earlier.
        Math.min(time_limit, Math.max(1000, durationOf(failure.script)))
  const script = {
    ...withQuiet(truncate(Struct.omit(drawn, endSettings), durationMs), toScenario(failure.script).quiet),
    ...Struct.pick(failure.script, endSettings)
  }
  return isRealTime ? shortenWaits(script) : script
}

/**
 * Finds the first condition that explains the failure. Returns undefined if the run also fails with the challenge's
 * settings. If `shrunk` is given, only the conditions that the shrunk script still has are considered.
 */
export const findCause = Effect.fnUntraced(function* <E, R>(options: Options<E, R>, shrunk?: Script) {
  const { draw, failure, fixed, isRealTime } = options
  const drawAlike = (settings: Fixed): Script => prepare(draw(settings), options)
  const original = drawAlike(fixed)
  const run = valuesOf(original)
  const concurrency = concurrencyOf(options)
  // On a busy machine any run may fail. So a repeated failure counts only if it or the original failure is confirmed.
  const alwaysFails = always(({ failure: again }) => again !== undefined && [failure, again].some(isConfirmed))
  const failsAtAll = yield* Effect.cached(Effect.map(neverFails(options, original), (isSo) => !isSo))
  const failsReliably = yield* Effect.cached(alwaysFails(options, original))
  const seedsFor = (one: Condition) => (paired.has(one) && !isRealTime ? 1 : seedCount)
  for (const challenge of candidatesFor(failure, fixed)) {
    const differing = conditions.filter((one) => differs(one, run, challenge) && !isFixed(one, fixed))
    const without = (some: ReadonlyArray<Condition>) => drawAlike(takeBack(some, run, challenge, fixed))
    if (differing.length === 0 || !(yield* alwaysPasses(options, without(differing)))) continue
    const isNecessary = (one: Condition) =>
      Effect.zipWith(
        differing.length === 1 ? Effect.succeed(true) : alwaysPasses(options, without([one]), seedsFor(one)),
        paired.has(one) ? failsAtAll : failsReliably,
        (passes, fails) => passes && fails,
        { concurrent: isRealTime }
      )
    const isSufficient = (one: Condition) => alwaysFails(options, without(differing.filter((other) => other !== one)))
    const suspects = Stream.fromIterable(
      differing.filter((condition) => shrunk === undefined || isIn({ challenge, condition }, shrunk))
    )
    const findSuspect = (test: typeof isSufficient) =>
      suspects.pipe(
        Stream.mapEffect((one) => Effect.map(test(one), (isSo) => (isSo ? [one] : [])), { concurrency }),
        Stream.flattenIterable,
        Stream.runHead,
        Effect.map(Option.getOrUndefined)
      )
    const necessary = yield* findSuspect(isNecessary)
    // If the nodes rely on several of the challenge's settings, restoring just one setting does not make the run pass.
    // Then look for a condition that makes the run fail by itself.
    const blamed = necessary ?? (yield* findSuspect(isSufficient))
    if (blamed === undefined) return undefined
    const changed = necessary === undefined ? differing : [blamed]
    return { condition: blamed, failing: run, passing: valuesOf(without(changed)), changed, challenge } satisfies Cause
  }
  return undefined
})

/**
 * Checks whether the nodes of a shrunk run only converge too slowly for the quiet period of `test`. Returns a longer
 * quiet period in ms with which the run passes, or else undefined.
 */
export const findSufficientQuiet = Effect.fnUntraced(function* <E, R>(runner: Runner<E, R>, shrunk: Shrunk) {
  const { ending, repeats, smallest } = shrunk
  const { quiet } = toScenario(smallest.script)
  const isReliable = ending !== "not-deterministic" && repeats?.failed === repeats?.of
  if (smallest.category !== "convergence" || quiet > Scenario.defaults.quiet || !isReliable) return undefined
  const longerMs = quiet + minPatienceMs
  return (yield* alwaysPasses(runner, withQuiet(smallest.script, longerMs))) ? longerMs : undefined
})
