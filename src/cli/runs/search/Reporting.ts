/**
 * The last phase of a search: prints its result, writes its files, and runs the command of a challenge.
 */
import * as Arr from "effect/Array"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Path from "effect/Path"
import * as Terminal from "../../../harness/report/Terminal.ts"
import * as CauseText from "../../../harness/search/CauseText.ts"
import { within } from "../../../harness/search/Exploration.ts"
import type { FailedRun } from "../../../harness/search/Preference.ts"
import * as Script from "../../../harness/search/Script.ts"
import * as SearchText from "../../../harness/search/SearchText.ts"
import { isConfirmed, isSame } from "../../../harness/search/Trial.ts"
import { number } from "../../../node/text/Words.ts"
import * as Folder from "../../output/Folder.ts"
import * as RunFiles from "../../output/RunFiles.ts"
import * as Process from "../../Process.ts"
import * as Progress from "../Progress.ts"
import { RunFailed } from "../Runs.ts"
import type { Confirmed, Result } from "./Result.ts"
import type { Options, Subject } from "./Subject.ts"

/** What this phase works with. */
export interface Context<E, R> extends Pick<Options, "folder" | "isJson" | "nemesis" | "printTally" | "shrinkMs"> {
  readonly subject: Subject<E, R>
}

const writeScript = Effect.fnUntraced(
  function* (script: Script.Script, out: string | undefined) {
    const fs = yield* FileSystem.FileSystem
    const folder = out ?? (yield* fs.makeTempDirectory({ prefix: "maelstrom-gossip-search-" }))
    const file = (yield* Path.Path).join(folder, RunFiles.scriptFile)
    yield* fs.writeFileString(file, Script.format(script))
    return file
  },
  (effect, _script, out) => Effect.mapError(effect, (error) => Folder.notWritten(out ?? "", error))
)

const formatFound = (
  { explanation, found }: Confirmed,
  command: string,
  isJson: boolean,
  challengeNotes: ReadonlyArray<string>
): string => {
  const { failure, hasRepeated = false, index, shrunk } = found
  const { ending, repeats, runs, smallest } = shrunk
  const { seed } = failure.script
  if (isJson) {
    const { evidence, kind, script } = smallest
    return JSON.stringify({
      found: true,
      run: index + 1,
      seed,
      kind,
      cause: explanation && [explanation.text, ...challengeNotes].join(" "),
      evidence,
      shrink_runs: runs,
      ending,
      repeats,
      command,
      script
    })
  }
  const origin = `Run ${number(index + 1)} (seed ${seed}) fails: ${SearchText.formatSize(failure.script)}.`
  return [
    ...CauseText.formatWhy(smallest, explanation),
    "",
    ...Terminal.wrap(`${origin} ${SearchText.formatEnding(shrunk)}`, Terminal.terminalWidth),
    ...SearchText.formatRun(smallest),
    "",
    `This ${hasRepeated ? "repeats it" : "tries again"}:`,
    `  ${command}`
  ].join("\n")
}

const formatDoubted = ({ failure, index }: FailedRun, command: string): string =>
  [
    `run ${number(index + 1)} (seed ${failure.script.seed}) went wrong in a way that a lack of time may explain, and no ` +
      "replay has confirmed it. Raise --budget, or search on an idle machine.",
    ...SearchText.formatRun(failure),
    "This tries it again:",
    `  ${command}`
  ].join("\n")

const formatOther = ({ failure, index }: FailedRun): string =>
  [
    "",
    `Run ${number(index + 1)} (seed ${failure.script.seed}) shows a further failure, ` +
      (isConfirmed(failure) ? "which is not shrunk:" : "which a lack of time may explain:"),
    ...failure.evidence
  ].join("\n")

/** Saves the script of a finding, and prints the finding. Returns the command that replays the script. */
const printFinding = Effect.fnUntraced(function* <E, R>(
  { folder, isJson, subject }: Context<E, R>,
  finding: Confirmed,
  challengeNotes: ReadonlyArray<string> = []
) {
  const { found, isRealTime, state } = finding
  const { repeats, smallest } = found.shrunk
  const command = subject.replayCommand(yield* writeScript(smallest.script, folder), repeats)
  yield* Console.log(formatFound(finding, command, isJson, challengeNotes))
  // In virtual time the next search finds the other failures again. In real time a race may not come back.
  const others = isRealTime ? state.failures : []
  for (const other of Arr.dedupeWith([found, ...others], (a, b) => isSame(a.failure, b.failure)).slice(1))
    yield* Console.error(formatOther(other))
  return command
})

/** Prints what was tried. If a failure is unconfirmed, saves its script, and returns the text that describes it. */
const printWithoutFinding = Effect.fnUntraced(function* <E, R>(
  { folder, nemesis = [], printTally, subject }: Context<E, R>,
  { explanation, state }: Result
) {
  const [doubted] = state.failures
  if (doubted !== undefined) yield* Console.error([...CauseText.formatWhy(doubted.failure, explanation), ""].join("\n"))
  for (const warning of SearchText.formatWarnings(state, nemesis)) yield* Console.error(warning)
  yield* printTally?.(state) ?? Effect.void
  if (doubted === undefined) return undefined
  return formatDoubted(doubted, subject.replayCommand(yield* writeScript(doubted.failure.script, folder), undefined))
})

/** Reports what a search knew when it was interrupted. It makes no further run. */
export const reportInterrupted = Effect.fnUntraced(
  function* <E, R>(context: Context<E, R>, result: Result) {
    const { found } = result
    if (found === undefined) {
      const details = yield* printWithoutFinding(context, result)
      if (details !== undefined) yield* Console.error(details)
      return
    }
    yield* Process.markFailed
    yield* printFinding(context, { ...result, found })
  },
  Effect.catch(({ message }) => Console.error(message))
)

/** The sentences on a run of a challenge's command. That may take minutes, so only JSON waits for it. */
const tryChallenge = Effect.fnUntraced(function* <E, R>(
  { shrinkMs, subject }: Context<E, R>,
  { explanation, isRealTime }: Result
) {
  const challenge = explanation?.challenge
  if (challenge === undefined || subject.runChallenge === undefined) return []
  yield* Progress.showOrLogLine(Effect.succeed("running the command of the challenge"))
  const outcome = yield* within(shrinkMs, subject.runChallenge(challenge))
  return outcome === undefined ? [] : CauseText.formatChallenge(challenge, { ...outcome, isRealTime })
}, Effect.scoped)

const printChallenge = Effect.fnUntraced(function* <E, R>(
  context: Context<E, R>,
  result: Result,
  log: typeof Console.log
) {
  for (const text of yield* tryChallenge(context, result))
    yield* log(["", ...Terminal.wrap(text, Terminal.terminalWidth)].join("\n"))
})

/** An error is printed only when the command ends. So if a challenge is still to run, the details go ahead of it. */
const endWithoutResult = Effect.fnUntraced(function* <E, R>(
  context: Context<E, R>,
  result: Result,
  summary: string,
  details: string
) {
  if (result.explanation?.challenge === undefined) return yield* new Process.NoResult({ message: details })
  yield* Console.error(details)
  yield* printChallenge(context, result, Console.error)
  return yield* new Process.NoResult({ message: summary })
})

const reportFinding = Effect.fnUntraced(function* <E, R>(context: Context<E, R>, finding: Confirmed) {
  const { folder, isJson, subject } = context
  const challengeNotes = isJson
    ? yield* Effect.onInterrupt(tryChallenge(context, finding), () => reportInterrupted(context, finding))
    : []
  const command = yield* printFinding(context, finding, challengeNotes)
  if (folder !== undefined) {
    const { script } = finding.found.shrunk.smallest
    yield* subject.writeRun(script, folder, command)
    // The run has written its own recording, which may spell out defaults.
    yield* writeScript(script, folder)
    yield* Console.error(`The page of the run: ${folder}/index.html`)
  }
  if (!isJson) yield* Effect.onInterrupt(printChallenge(context, finding, Console.log), () => Process.markFailed)
})

/** Reports a search that has ended. Fails if a run went wrong, and otherwise returns what was tried. */
export const report = Effect.fnUntraced(function* <E, R>(context: Context<E, R>, result: Result) {
  const { explanation, found, state } = result
  if (found === undefined) {
    const details = yield* printWithoutFinding(context, result)
    return details === undefined
      ? state.tally
      : yield* endWithoutResult(context, result, "a run stays in doubt", details)
  }
  const { failure, index } = found
  // If even the first run cannot be made, the program is the cause, and no script would help.
  if (!failure.hasRun && (index === 0 || state.tally.requests === 0)) {
    const hint = yield* context.subject.adviseOnStart ?? Effect.undefined
    const details = [...CauseText.formatWhy(failure, explanation), ...(hint === undefined ? [] : [`hint: ${hint}`])]
    return yield* endWithoutResult(context, result, "a node does not start", details.join("\n"))
  }
  yield* reportFinding(context, { ...result, found })
  if (!failure.hasRun) return yield* new Process.NoResult({ message: "a node does not start" })
  return yield* new RunFailed({ message: "a run fails" })
})
