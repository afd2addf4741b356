/**
 * What the benchmark commands share. Progress goes to standard error, the table to standard output.
 *
 * The exit code is 1 if a run has failed.
 */
import { statfsSync } from "node:fs"
import { availableParallelism, cpus, tmpdir } from "node:os"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as NodeServices from "@effect/platform-node/NodeServices"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Logger from "effect/Logger"
import type * as Scope from "effect/Scope"
import * as Flag from "effect/cli/Flag"
import { formatNumber, formatRuns, reportFailure } from "../Results.ts"
import * as Markdown from "../tables/Markdown.ts"
import { indices, type Run, RunFailed, supervise } from "./Processes.ts"

/** What one run has measured, by the id of its row. */
export type Sample = Readonly<Record<string, number>>

export interface Row {
  readonly id: string
  readonly label: string
}

/** Something to measure. Each run gives one value for each of its rows. */
export interface Scenario<Options> {
  /** For `--only`. */
  readonly name: string
  readonly rows: (options: Options) => ReadonlyArray<Row>
  /** A sample has `timeouts` above 0 if a deadline has cut the run short. */
  readonly run: (options: Options) => Run<Sample>
}

export const positive = (flag: Flag.Flag<number>, fallback: number, description: string) =>
  flag.pipe(
    Flag.filter(
      (value) => value > 0,
      () => "a number above 0"
    ),
    Flag.withDefault(fallback),
    Flag.withDescription(`${description} (${fallback})`)
  )

/** A flag that selects items by name. `latency` selects `latency-5` and `latency-15`. */
export const selection = <A extends { readonly name: string }>(flag: string, items: ReadonlyArray<A>) => {
  const matches = (word: string, { name }: A) => name === word || name.startsWith(`${word}-`)
  const choices = `some of ${items.map(({ name }) => name).join()}`
  return Flag.String(flag).pipe(
    Flag.map((list) => list.split(",")),
    Flag.filter(
      (words) => words.every((word) => items.some((item) => matches(word, item))),
      () => choices
    ),
    Flag.map((words): ReadonlyArray<A> => items.filter((item) => words.some((word) => matches(word, item)))),
    Flag.withDefault(items),
    Flag.withDescription(`Measures only ${choices}`)
  )
}

export const flags = {
  dist: Flag.String("dist").pipe(Flag.withDefault("dist"), Flag.withDescription("The build that is measured (dist)")),
  runs: positive(Flag.Int("runs"), 5, "Runs of each measurement; the table has their median"),
  seconds: positive(Flag.Finite("seconds"), 10, "How long the load of a run lasts")
}

const formatSample = (sample: Sample): string =>
  Object.entries(sample)
    .map(([id, value]) => `${id} ${formatNumber(value)}`)
    .join(", ")

/** Carries out one run. If it fails, the result is empty and the other runs go on. */
export const measure = (title: string, run: Run<Sample>) =>
  supervise(run).pipe(
    Effect.tap((sample) => Console.error(`${title}: ${formatSample(sample)}`)),
    Effect.catchDefect((defect) => Effect.fail(new RunFailed({ message: String(defect) }))),
    Effect.catch((error) => Effect.as(reportFailure(`${title} has failed: ${error.message}`), {} satisfies Sample))
  )

/** A run that was cut short at its deadline has measured only a part, so the cell says so. */
const formatCell = (id: string, samples: ReadonlyArray<Sample>): string => {
  const timeouts = samples.filter((sample) => (sample["timeouts"] ?? 0) > 0).length
  const note = timeouts > 0 ? `; ${timeouts} of ${samples.length} runs cut short` : ""
  return formatRuns(samples.flatMap((sample) => sample[id] ?? [])) + note
}

/** Runs the scenarios interleaved, and returns the table of their results. */
export const measureScenarios = Effect.fnUntraced(function* <Options>(
  scenarios: ReadonlyArray<Scenario<Options>>,
  options: Options,
  runs: number
) {
  const results = scenarios.map((scenario) => ({ ...scenario, samples: new Array<Sample>() }))
  for (const index of indices(runs)) {
    for (const { name, run, samples } of results) {
      samples.push(yield* measure(`run ${index + 1} of ${runs}, ${name}`, run(options)))
    }
  }
  return Markdown.table(
    ["scenario", "", "measured"],
    results.flatMap(({ name, rows, samples }) =>
      rows(options).map(({ id, label }, index) => [index === 0 ? name : "", label, formatCell(id, samples)])
    )
  )
})

const tmpfsMagic = 0x01021994

/** The first note below a table. */
export const describeSetup = (runs: number): string =>
  `Median (and range) of ${runs} interleaved ${runs === 1 ? "run" : "runs"}, on loopback. ` +
  `Node ${process.versions.node}, ${availableParallelism()} cores of ${cpus()[0]?.model}.` +
  (statfsSync(tmpdir()).type === tmpfsMagic ? ` ${tmpdir()} is a tmpfs, where fsync does nothing: set TMPDIR.` : "")

export const runMain = (main: Effect.Effect<void, Error, NodeServices.NodeServices | Scope.Scope>): void =>
  Effect.scoped(main).pipe(
    Effect.catchIf(
      (error) => error instanceof RunFailed,
      (error) => reportFailure(error.message)
    ),
    Effect.provide([NodeServices.layer, Logger.layer([Logger.withConsoleError(Logger.formatLogFmt)])]),
    NodeRuntime.runMain
  )
