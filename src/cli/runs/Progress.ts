/**
 * The progress line on the terminal, with an estimate of the remaining time.
 *
 * The workload takes most of the time. The quiet period takes little, and checking the history takes the rest. The
 * fractions below were measured with clusters of 25 to 1,000 nodes.
 */
import * as Clock from "effect/Clock"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Ref from "effect/Ref"
import * as Schedule from "effect/Schedule"
import * as Stdio from "effect/Stdio"
import * as Stream from "effect/Stream"
import * as Words from "../../node/text/Words.ts"
import type * as Scenario from "../../harness/drivers/Scenario.ts"
import type * as Simulation from "../../harness/drivers/simulation/Simulation.ts"

/** The progress of all runs of a command. */
export interface State {
  readonly done: number
  /** The runs in progress, by their index among all runs. */
  readonly active: ReadonlyMap<number, Simulation.Progress>
}

/** The durations of the workload and of the quiet period, in ms. */
type Times = Pick<Scenario.Scenario, "quiet" | "time_limit">

/** Whether runs use virtual or real time. */
export type Time = "virtual" | "real"

const workloadFraction = 0.76
const quietFraction = 0.06

/** The completed fraction of a run. */
const fractionDone = ({ at }: Simulation.Progress, { quiet, time_limit }: Times, time: Time): number => {
  if (time === "real") return Math.min(1, at / (time_limit + quiet))
  return at < time_limit
    ? (workloadFraction * at) / time_limit
    : workloadFraction + quietFraction * (quiet === 0 ? 1 : Math.min(1, (at - time_limit) / quiet))
}

/**
 * Formats the remaining time, given that the fraction `done` took `elapsed` ms. A tiny fraction gives no reliable
 * estimate.
 */
export const formatTimeLeft = (elapsedMs: number, done: number): string => {
  if (done < 0.02) return ""
  const left = (elapsedMs / done - elapsedMs) / 1000
  return left < 100 ? `, about ${Words.number(Math.ceil(left))} s left` : `, about ${Words.number(left / 60)} min left`
}

/** Formats the progress line, `elapsed` ms after the first run began. It shows the earliest unfinished run. */
export const formatLine = (
  { active, done }: State,
  runs: number,
  timesOf: (index: number) => Times,
  elapsedMs: number,
  time: Time = "virtual"
): string => {
  const fractions = [...active].map(([index, progress]) => fractionDone(progress, timesOf(index), time))
  const total = (done + fractions.reduce((sum, one) => sum + one, 0)) / runs
  const [first] = [...active].toSorted(([a], [b]) => a - b)
  if (first === undefined) return ""
  const [index, { at, messages }] = first
  const times = timesOf(index)
  return [
    runs === 1 ? "" : `run ${Words.number(index + 1)} of ${Words.number(runs)}: `,
    `${Words.seconds(at)} of ${Words.seconds(times.time_limit + times.quiet)} s${time === "virtual" ? " simulated" : ""}, `,
    `${Words.number(messages)} messages, `,
    `${Words.number(100 * total)} % done${formatTimeLeft(elapsedMs, total)}`
  ].join("")
}

/**
 * Keeps a line up to date on standard error until the scope closes, if that is a terminal. The returned effect `clear`
 * erases the line.
 */
export const showLine = Effect.fnUntraced(function* (line: Effect.Effect<string>) {
  const { stderr, stderrIsTerminal } = yield* Stdio.Stdio
  const isShown = yield* stderrIsTerminal
  const draw = (text: string) =>
    Effect.ignore(Stream.run(Stream.succeed(`\r\u001b[K${text}`), stderr({ endOnDone: false })))
  const clear = isShown ? draw("") : Effect.void
  if (isShown) {
    yield* Effect.addFinalizer(() => clear)
    yield* Effect.forkScoped(Effect.repeat(Effect.flatMap(line, draw), Schedule.spaced("100 millis")))
  }
  return { clear }
})

/** The interval between progress lines if standard error is not a terminal. */
const logIntervalMs = 15_000

/** Like {@link showLine}, but if standard error is not a terminal, prints the line now and then, as a sign of life. */
export const showOrLogLine = Effect.fnUntraced(function* (line: Effect.Effect<string>) {
  if (!(yield* (yield* Stdio.Stdio).stderrIsTerminal)) {
    yield* Effect.forkScoped(Effect.forever(Effect.delay(Effect.flatMap(line, Console.error), logIntervalMs)))
  }
  return yield* showLine(line)
})

/** Shows the progress of runs until the scope closes. */
export const make = Effect.fnUntraced(function* (
  runs: number,
  timesOf: (index: number) => Times,
  time: Time = "virtual"
) {
  const startedAt = yield* Clock.currentTimeMillis
  const state = yield* Ref.make<State>({ done: 0, active: new Map() })
  const { clear } = yield* showLine(
    Effect.zipWith(Ref.get(state), Clock.currentTimeMillis, (latest, now) =>
      formatLine(latest, runs, timesOf, now - startedAt, time)
    )
  )
  return {
    /** Records the progress of a run. */
    advance: (index: number, progress: Simulation.Progress) =>
      Ref.update(state, ({ active, done }) => ({ done, active: new Map([...active, [index, progress]]) })),
    /** Records that a run has finished. */
    finish: (index: number) =>
      Ref.update(state, ({ active, done }) => ({
        done: done + 1,
        active: new Map([...active].filter(([other]) => other !== index))
      })),
    /** Erases the line until its next refresh, so that other output can be printed. */
    clear
  }
})
