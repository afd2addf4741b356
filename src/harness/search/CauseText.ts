/**
 * Formats the explanation of a failure, which further runs have found. Each sentence describes the run that it is based
 * on, and claims no more than that run shows.
 */
import * as Range from "../../node/text/Range.ts"
import { list, number, plural } from "../../node/text/Words.ts"
import { finalReadFailed } from "../checker/Failures.ts"
import { nameOf } from "../checker/Finding.ts"
import { formatDelay } from "../report/ScenarioText.ts"
import * as Terminal from "../report/Terminal.ts"
import type { Challenge, Values } from "../challenge/Table.ts"
import { type Cause, type Condition, valuesOf } from "./Conditions.ts"
import { type Script, toScenario } from "./Script.ts"
import { type Failure, isConfirmed, type Outcome } from "./Trial.ts"

/** The explanation that is printed with the evidence of a failure. */
export interface Explanation {
  readonly text: string
  /** Whether it is printed before the evidence. */
  readonly isFirst: boolean
  /** The challenge that the failing run was compared with. The search runs that challenge's command at the end. */
  readonly challenge?: Challenge
}

/** How the run with the flags of a challenge ended. */
export type ChallengeEnding =
  | ({ readonly _tag: "Judged" } & Pick<Outcome, "failure" | "isInconclusive">)
  /** The run could not be made, for example because the nodes did something that virtual time does not support. */
  | { readonly _tag: "NotMade" }
  | { readonly _tag: "OutOfTime"; readonly limitMs: number }
  | { readonly _tag: "Interrupted" }

type Wording = Readonly<Record<Condition, { readonly text: string; readonly flag: string }>>

/** How each setting is written: in a sentence, and as a flag. */
const wordsFor = ({
  clientsPerNode,
  latency,
  latency_dist,
  node_count,
  rate,
  time_limit,
  topology
}: Values): Wording => ({
  latency: { text: `a latency of ${number(latency)} ms`, flag: `--latency ${latency}` },
  latency_dist: { text: `${latency_dist} latency`, flag: `--latency-dist ${latency_dist}` },
  topology: { text: `the topology ${topology}`, flag: `--topology ${topology}` },
  node_count: { text: plural(node_count, "node", "nodes"), flag: `--node-count ${node_count}` },
  clientsPerNode: {
    text: `${plural(clientsPerNode, "client", "clients")} for each node`,
    flag: `--concurrency ${clientsPerNode}n`
  },
  rate: { text: `${Range.format(rate)} ${rate === 1 ? "request" : "requests"} a second`, flag: `--rate ${rate}` },
  time_limit: { text: `${time_limit / 1000} s of requests`, flag: `--time-limit ${time_limit / 1000}` }
})

/** The flags with which `test` runs a challenge. */
export const flagsOf = (challenge: Challenge): ReadonlyArray<string> => {
  const { availability, clientsPerNode, consistencyModels, latency, nemesis, workload } = challenge
  const words = wordsFor(challenge)
  return [
    `-w ${workload}`,
    words.node_count.flag,
    words.rate.flag,
    words.time_limit.flag,
    ...(clientsPerNode === 1 ? [] : [words.clientsPerNode.flag]),
    ...(latency === 0 ? [] : [words.latency.flag]),
    ...(nemesis.length === 0 ? [] : [`--nemesis ${nemesis.join()}`]),
    ...(availability === 0 ? [] : ["--availability total"]),
    ...(consistencyModels === undefined ? [] : [`--consistency-models ${consistencyModels.join()}`])
  ]
}

/** Whether the nodes said something that is wrong, as opposed to saying nothing in time. */
const isWrongAnswer = (failure: Failure): boolean =>
  failure.category === "safety" || (failure.category === "convergence" && nameOf(failure) !== finalReadFailed)

/** Describes the messages and the copies of messages that a script delays one by one, if there are any. */
const describeDelays = ({ fates }: Script): ReadonlyArray<string> =>
  Object.entries({ late: "message", twice: "duplicate" }).flatMap(([kind, noun]) => {
    const delays = fates.flatMap(({ delay = 0, fate }) => (fate === kind && delay > 0 ? [delay] : []))
    if (delays.length === 0) return []
    const longest = formatDelay(delays.reduce((most, delay) => Math.max(most, delay)))
    return delays.length === 1
      ? [`a ${noun} that is ${longest} late`]
      : [`${number(delays.length)} ${noun}s that are up to ${longest} late`]
  })

/** Describes a condition in a recorded script. Such a script lists requests instead of a rate, and may have fates. */
const describeIn = (script: Script, condition: Condition): string => {
  const values = valuesOf(script)
  const { latency } = toScenario(script)
  if (condition === "rate")
    return `${plural(script.requests.length, "request", "requests")} in ${Math.ceil(values.time_limit) / 1000} s`
  const { text } = wordsFor({ ...values, latency, time_limit: Math.ceil(values.time_limit) })[condition]
  const delays = condition === "latency" || condition === "latency_dist" ? describeDelays(script) : []
  return list(latency === 0 && delays.length > 0 ? delays : [text, ...delays])
}

/** `shown` is the run whose evidence is printed. If shrinking has changed the condition, the sentence gives both. */
const formatCondition = ({ changed, condition, failing, passing }: Cause, failure: Failure, shown: Failure): string => {
  const drawn = wordsFor(failing)[condition].text
  const words = wordsFor(passing)
  const shrunk = describeIn(shown.script, condition)
  const exposing = shrunk === describeIn(failure.script, condition) ? drawn : `${shrunk} (${drawn} before shrinking)`
  const flags = changed.map((one) => words[one].flag).join(" ")
  const settings = `${changed.length === 1 ? words[condition].text : "other settings"} (${flags})`
  const run = `a run of ${passing.time_limit / 1000} s at ${words.rate.text}`
  return `It ${isConfirmed(failure) ? "fails" : "goes wrong"} with ${exposing}. With ${settings} it passed ${run}.`
}

/**
 * One sentence on the run with the flags of a challenge. Only a pass cites the challenge by its number, because nodes
 * that do not pass may have been written for another one.
 */
export const formatChallenge = (challenge: Challenge, ending: ChallengeEnding, isRealTime: boolean): string => {
  const command = `in ${isRealTime ? "real" : "virtual"} time (${flagsOf(challenge).join(" ")})`
  const otherRun = (predicate: string) => `Without that condition, another run ${command} ${predicate}.`
  if (ending._tag === "NotMade") return otherRun("could not be made; to see why, try test with these flags")
  if (ending._tag === "Interrupted") return otherRun("was interrupted before it had a verdict")
  if (ending._tag === "OutOfTime")
    return otherRun(
      `did not end within ${number(ending.limitMs / 1000)} s; raise --budget, or try test with these flags`
    )
  const { failure, isInconclusive } = ending
  if (failure === undefined) {
    return isInconclusive
      ? otherRun("could not be judged in full; to see why, try test with these flags")
      : `The nodes passed the command of challenge ${challenge.name}, run once ${command}.`
  }
  // In real time, a timeout may be the fault of a slow machine.
  const isCertain = isConfirmed(failure) && (!isRealTime || isWrongAnswer(failure) || failure.category === "crash")
  return isCertain
    ? `Without that condition, the nodes still failed with ${nameOf(failure)} in another run ${command}.`
    : otherRun(`went wrong with ${nameOf(failure)}, which a lack of time may explain`)
}

/**
 * Explains which condition a failure needs. A wrong answer is a bug even if another setting hides it, so in that case
 * the evidence is printed before the explanation.
 */
export const explainCause = (cause: Cause, failure: Failure, shrunk: Failure = failure): Explanation => ({
  text: formatCondition(cause, failure, shrunk),
  isFirst: !isWrongAnswer(failure),
  challenge: cause.challenge
})

/** Says that a shrunk run has passed with a longer quiet period. */
export const explainSlowness = ({ script }: Failure, longerMs: number): Explanation => ({
  text:
    `It fails with a quiet period of ${number(toScenario(script).quiet / 1000)} s before the final reads, and passes ` +
    `with ${number(longerMs / 1000)} s: in this run the nodes lose nothing, but are too slow.`,
  isFirst: true
})

/** Formats the evidence and the explanation of a failure. The more important of the two comes first. */
export const formatWhy = ({ evidence }: Failure, explanation: Explanation | undefined): ReadonlyArray<string> => {
  if (explanation === undefined) return evidence
  const lines = Terminal.wrap(explanation.text, Terminal.terminalWidth)
  return explanation.isFirst ? [...lines, ...evidence] : [...evidence, "", ...lines]
}
