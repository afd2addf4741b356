/**
 * What the benchmark commands share. Progress goes to standard error, the table to standard output.
 *
 * The exit code is 1 if a run has failed. A goal that is not met does not change it.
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
import { type Run, RunFailed, supervise } from "./Processes.ts"
import { formatSample, type Sample } from "./Table.ts"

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

const reportFailure = (message: string) =>
  Effect.suspend(() => {
    process.exitCode = 1
    return Console.error(message)
  })

/** Carries out one run. If it fails, the result is empty and the other runs go on. */
export const measure = (title: string, run: Run<Sample>) =>
  supervise(run).pipe(
    Effect.tap((sample) => Console.error(`${title}: ${formatSample(sample)}`)),
    Effect.catchDefect((defect) => Effect.fail(new RunFailed({ message: String(defect) }))),
    Effect.catch((error) => Effect.as(reportFailure(`${title} has failed: ${error.message}`), {} satisfies Sample))
  )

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
