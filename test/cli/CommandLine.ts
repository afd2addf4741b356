/**
 * Runs the command line in the test's own process. It returns the same output and exit code as the executable, without
 * the cost of starting a process and its threads.
 */
import { format } from "node:util"
import * as ConfigProvider from "effect/ConfigProvider"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Layer from "effect/Layer"
import * as Path from "effect/Path"
import * as Runtime from "effect/Runtime"
import * as Serve from "../../src/cli/commands/Serve.ts"
import * as Main from "../../src/cli/Main.ts"
import * as Process from "../../src/cli/Process.ts"
import * as Job from "../../src/cli/runs/Job.ts"
import * as Spread from "../../src/harness/epidemic/Run.ts"

/** Flags of `simulate` for a run that succeeds. */
export const healthy = "--fanout 100 --rate 30 --time-limit 3 --latency 20"

/** Flags of `simulate` for a very short run. */
export const brief = "--rate 50 --time-limit 0.5"

/** Flags of `simulate` for a run that some seeds fail. */
export const lossy =
  "--node-count 7 --rate 20 --time-limit 2.5 --latency 33.3 --nemesis loss,crash --nemesis-interval 0.3 " +
  "--loss-rate 0.85 --latency-dist uniform --topology line --peers topology --network ideal --meeting-ms 0 --repair-interval-ms 0"

/** Flags for nodes that never send a value again, so that one lost message can fail a run. */
export const neverRetries = "--fanout 10 --meeting-ms 0 --repair-interval-ms 0"

/** A simulator without worker threads: it executes one run after the other. */
const inProcess = Layer.effect(
  Job.Simulator,
  Effect.gen(function* () {
    const files = yield* Effect.context<FileSystem.FileSystem | Path.Path>()
    const simulate = (job: Job.Job, watch: Job.OnProgress) =>
      Job.perform(job, watch).pipe(
        Effect.catchIf((error) => error._tag !== "NotWritten", Effect.die),
        Effect.provideContext(files)
      )
    return {
      start: () => Effect.succeed(simulate),
      startTrials: () => Effect.succeed((job: Job.Job) => Effect.orDie(Job.attempt(job))),
      spread: <E, R>(...args: Parameters<typeof Spread.run<E, R>>) => Effect.asVoid(Spread.run(...args))
    }
  })
)

/** Chooses the bundle, as bin.ts does. */
const runCommand = Effect.fnUntraced(function* (args: ReadonlyArray<string>) {
  if (args[0] === "serve") yield* Serve.command(args)
  else yield* Main.command(args)
})

/** Runs the command line with these arguments and environment variables. */
export const run = Effect.fnUntraced(function* (
  args: ReadonlyArray<string>,
  variables: Readonly<Record<string, string>> = {}
) {
  const written = { stdout: "", stderr: "" }
  const writer =
    (name: keyof typeof written) =>
    (...values: ReadonlyArray<unknown>) => {
      written[name] += `${format(...values)}\n`
    }
  const console = { ...globalThis.console, log: writer("stdout"), error: writer("stderr") }
  const exit = yield* runCommand(args).pipe(
    (program) => Process.withStderrLogging(program, args),
    Effect.provide(inProcess),
    Effect.provideService(Console.Console, console),
    Effect.provideService(ConfigProvider.ConfigProvider, ConfigProvider.fromEnv({ env: { ...variables } })),
    Effect.exit
  )
  let exitCode = 0
  Runtime.defaultTeardown(exit, (code) => {
    exitCode = code
  })
  return { ...written, exitCode, lines: written.stdout.split("\n").slice(0, -1) }
})

/** The arguments that begin `simulate` with these flags. */
export const simulation = (flags: string): ReadonlyArray<string> => [
  "simulate",
  ...flags.split(" ").filter((word) => word !== "")
]

/** Runs `simulate` with these flags. Arguments that contain spaces come after them. */
export const simulate = (flags: string, ...more: ReadonlyArray<string>) => run([...simulation(flags), ...more])

/** Collapses whitespace, so that line wrapping does not matter. */
export const inOneLine = (text: string) => text.replaceAll(/\s+/g, " ")
