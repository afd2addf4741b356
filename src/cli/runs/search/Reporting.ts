/**
 * The last phase of a search: prints its result, writes its files, and runs the command of a challenge.
 */
import * as Arr from "effect/Array"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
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
  function* (
    script: Script.Script,
    { scriptFields }: Pick<Subject<never, never>, "scriptFields">,
    out: string | undefined
  ) {
    const fs = yield* FileSystem.FileSystem
    const folder = out ?? (yield* fs.makeTempDirectory({ prefix: "maelstrom-gossip-search-" }))
    const file = (yield* Path.Path).join(folder, RunFiles.scriptFile)
    yield* fs.writeFileString(file, Script.format({ ...script, ...scriptFields }))
    return file
  },
  (effect, _script, _subject, out) => Effect.mapError(effect, (error) => Folder.notWritten(out ?? "", error))
)

const formatFound = (
  { explanation, found }: Confirmed,
  command: string,
  isJson: boolean,
  challengeSentence: string | undefined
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
      cause: explanation && [explanation.text, ...Arr.fromNullishOr(challengeSentence)].join(" "),
      evidence,
      shrink_runs: runs,
      ending,
      repeats,
      command,
      script
    })
  }
  const outcome = failure.hasRun ? "fails" : "could not be made"
  const origin = `Run ${number(index + 1)} (seed ${seed}) ${outcome}: ${SearchText.formatSize(failure.script)}.`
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

/** Saves the script of the shrunk run, and returns the command that replays it. */
const saveShrunk = <E, R>({ folder, subject }: Context<E, R>, { found: { shrunk } }: Confirmed) =>
  Effect.map(writeScript(shrunk.smallest.script, subject, folder), (file) =>
    subject.replayCommand(file, shrunk.repeats)
  )

const printConfirmed = Effect.fnUntraced(function* (
  { isJson }: Pick<Options, "isJson">,
  confirmed: Confirmed,
  command: string,
  challengeSentence?: string
) {
  const { found, isRealTime, state } = confirmed
  yield* Console.log(formatFound(confirmed, command, isJson, challengeSentence))
  // Print the other failures only in real time, where a race may not happen again. In virtual time, the next search
  // will find them.
  const others = isRealTime ? state.failures : []
  for (const other of Arr.dedupeWith([found, ...others], (a, b) => isSame(a.failure, b.failure)).slice(1))
    yield* Console.error(formatOther(other))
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
  return formatDoubted(
    doubted,
    subject.replayCommand(yield* writeScript(doubted.failure.script, subject, folder), undefined)
  )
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
    const confirmed = { ...result, found }
    yield* printConfirmed(context, confirmed, yield* saveShrunk(context, confirmed))
  },
  Effect.catch(({ message }) => Console.error(message))
)

/**
 * If the explanation refers to a Gossip Glomers challenge, tests the nodes with that challenge's settings. It calls
 * `tell` exactly once, even after an interruption: with a sentence about the result, or with nothing if there is no
 * challenge to run.
 */
const runChallenge = Effect.fnUntraced(function* <E, R, E2, R2>(
  { shrinkMs, subject }: Context<E, R>,
  { explanation, isRealTime }: Result,
  tell: (sentence?: string) => Effect.Effect<void, E2, R2>
) {
  const challenge = explanation?.challenge
  if (challenge === undefined || subject.runChallenge === undefined) return yield* tell()
  const run = Effect.map(subject.runChallenge(challenge), (outcome): CauseText.ChallengeEnding =>
    outcome === undefined ? { _tag: "NotMade" } : { _tag: "Judged", ...outcome }
  )
  const endingOf = (exit: Exit.Exit<CauseText.ChallengeEnding | undefined>): CauseText.ChallengeEnding =>
    Exit.isSuccess(exit)
      ? (exit.value ?? { _tag: "OutOfTime", limitMs: shrinkMs })
      : { _tag: Exit.hasInterrupts(exit) ? "Interrupted" : "NotMade" }
  yield* Progress.showOrLogLine(Effect.succeed("running the command of the challenge")).pipe(
    Effect.andThen(within(shrinkMs, run)),
    Effect.scoped,
    Effect.interruptible,
    Effect.onExit((exit) => tell(CauseText.formatChallenge(challenge, endingOf(exit), isRealTime)))
  )
})

const printParagraph = (log: typeof Console.log) => (text?: string) =>
  text === undefined ? Effect.void : log(["", ...Terminal.wrap(text, Terminal.terminalWidth)].join("\n"))

/**
 * Ends an inconclusive search with an error. The error is printed only when the command exits. So if a challenge's
 * command is still to run, `details` is printed before that run, and the error has only `summary`.
 */
const endWithoutResult = Effect.fnUntraced(function* <E, R>(
  context: Context<E, R>,
  result: Result,
  summary: string,
  details: string
) {
  if (result.explanation?.challenge === undefined) return yield* new Process.NoResult({ message: details })
  yield* Console.error(details)
  yield* runChallenge(context, result, printParagraph(Console.error))
  return yield* new Process.NoResult({ message: summary })
})

/** Writes the HTML report and the other files of the shrunk run, if the user has named a folder. */
const writeFiles = Effect.fnUntraced(function* <E, R>(
  { folder, subject }: Context<E, R>,
  { found }: Confirmed,
  command: string
) {
  if (folder === undefined) return
  const { script } = found.shrunk.smallest
  // `writeRun` overwrites script.json with its own recording, which may list default settings. Restore the shrunk
  // script.
  const restoreScript = writeScript(script, subject, folder)
  yield* Effect.onInterrupt(Effect.interruptible(subject.writeRun(script, folder, command)), () =>
    Effect.ignore(restoreScript)
  )
  yield* restoreScript
  yield* Console.error(`The page of the run: ${folder}/index.html`)
})

/**
 * Reports a confirmed failure exactly once, even if the user interrupts. Only two steps can be interrupted: the run
 * that writes the files, and the challenge's run. The challenge may take minutes, so it comes last. The JSON object
 * includes the result of the challenge, so it is printed after that run.
 */
const reportConfirmed = Effect.fnUntraced(
  function* <E, R>(context: Context<E, R>, confirmed: Confirmed) {
    const command = yield* saveShrunk(context, confirmed)
    const print = (challengeSentence?: string) => printConfirmed(context, confirmed, command, challengeSentence)
    if (context.isJson) {
      yield* Effect.onError(writeFiles(context, confirmed, command), () => print())
      return yield* runChallenge(context, confirmed, print)
    }
    yield* print()
    yield* writeFiles(context, confirmed, command)
    yield* runChallenge(context, confirmed, printParagraph(Console.log))
  },
  Effect.uninterruptible,
  Effect.onInterrupt(() => Process.markFailed)
)

/**
 * Reports a search that has ended. Fails if a run has a failure, even an unconfirmed one, and otherwise returns what
 * was tried.
 */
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
  yield* reportConfirmed(context, { ...result, found })
  if (!failure.hasRun) return yield* new Process.NoResult({ message: "a node does not start" })
  return yield* new RunFailed({ message: "a run fails" })
})
