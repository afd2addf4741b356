/**
 * The process shell that every command shares: stdout and stderr, logging, signals, and the errors that set the exit
 * code.
 */
import { fstatSync, writeFileSync } from "node:fs"
import { relative, resolve } from "node:path"
import { isatty } from "node:tty"
import * as NodeStdio from "@effect/platform-node/NodeStdio"
import * as Cause from "effect/Cause"
import type * as Config from "effect/Config"
import * as ConfigProvider from "effect/ConfigProvider"
import * as Console from "effect/Console"
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Predicate from "effect/Predicate"
import * as References from "effect/References"
import * as Result from "effect/Result"
import * as Runtime from "effect/Runtime"
import * as Schema from "effect/Schema"
import * as Stdio from "effect/Stdio"
import * as Issue from "../node/protocol/Issue.ts"
import * as SetupLog from "../node/runtime/diagnostics/SetupLog.ts"
import { quote } from "../node/text/Shell.ts"
import * as Environment from "./Environment.ts"
import * as Logging from "./Logging.ts"

/** A usage error: exit code 2. The message names the flag or variable and the values that it accepts. */
export class UsageError extends Data.TaggedError("UsageError")<{ readonly message: string }> {
  override readonly [Runtime.errorExitCode] = 2
  /** The message is enough; a stack trace would not help. */
  override readonly [Runtime.errorReported] = false
}

/** A {@link UsageError} with this message. */
export const usage = (message: string): UsageError => new UsageError({ message })

/** The path of this executable, quoted for a shell in the current folder. It is for commands that users copy. */
export const executablePath = (): string => {
  // oxlint-disable-next-line no-restricted-globals -- Effect's Stdio has only the arguments after this one
  const path = resolve(process.argv[1] ?? "maelstrom-gossip")
  const relativePath = relative("", path)
  if (relativePath.startsWith("..")) return quote(path)
  return quote(relativePath.includes("/") ? relativePath : `./${relativePath}`)
}

/** Formats the error of an environment variable, beginning with the variable's name. */
export const formatConfigError = ({ cause }: Config.ConfigError): string =>
  Schema.isSchemaError(cause) ? Issue.format(cause.issue) : cause.message

/** An expected failure with a one-line message: exit code 1. */
export class Failed extends Data.TaggedError("Failed")<{ readonly message: string }> {
  override readonly [Runtime.errorExitCode] = 1
  override readonly [Runtime.errorReported] = false
}

/** A command whose exit code 1 means "no" could not get an answer: exit code 3. */
export class NoResult extends Data.TaggedError("NoResult")<{ readonly message: string }> {
  override readonly [Runtime.errorExitCode] = 3
  override readonly [Runtime.errorReported] = false
}

/** A write to stdout or to the journal failed: exit code 3. A broken pipe on stdout does not count. */
export class OutputFailed extends Data.TaggedError("OutputFailed")<{ readonly message: string }> {
  override readonly [Runtime.errorExitCode] = 3
  override readonly [Runtime.errorReported] = false
}

/** Reports a failure on stderr. The runtime's own report would go to stdout. */
const report = (cause: Cause.Cause<unknown>, format: Logging.Format) => {
  const error = Cause.squash(cause)
  if (
    error instanceof UsageError ||
    error instanceof OutputFailed ||
    error instanceof Failed ||
    error instanceof NoResult
  ) {
    // Escape carriage returns, or a terminal would print the rest of the message over its beginning.
    const message = error.message.replaceAll("\r", "\\r")
    return format === "json" ? Effect.logFatal(message) : Console.error(`maelstrom-gossip: ${message}`)
  }
  return Cause.hasInterruptsOnly(cause) || !Runtime.getErrorReported(error) ? Effect.void : Effect.logFatal(cause)
}

/** Whether a write failed with EPIPE. That is a clean shutdown; any other error is a failure. */
export const isBrokenPipe = (error: unknown): boolean =>
  Predicate.isError(error) && (("code" in error && error.code === "EPIPE") || isBrokenPipe(error.cause))

/**
 * Makes a short write fail if stdout is a file and the disk fills up; Node treats that as a success. The write stays
 * synchronous, like Node's own, so that stdout and stderr keep their order in a shared file.
 */
const failShortWrites = Effect.sync(() => {
  // oxlint-disable-next-line no-restricted-globals -- Effect writes there, too
  const { stdout } = process
  if (fstatSync(stdout.fd).isFile()) {
    stdout._write = (chunk: Uint8Array, _encoding, done) => {
      const written = Result.try({
        try: () => writeFileSync(stdout.fd, chunk),
        catch: (error) => (Predicate.isError(error) ? error : new Error(String(error)))
      })
      done(Result.isFailure(written) ? written.failure : null)
    }
  }
})

/** Waits for a write error on stdout. */
const outputError = Effect.callback<Error>((resume) => {
  const listener = (error: Error) => resume(Effect.succeed(error))
  // oxlint-disable-next-line no-restricted-globals -- Effect's Console does not report write errors
  process.stdout.on("error", listener)
  // oxlint-disable-next-line no-restricted-globals -- see above
  return Effect.sync(() => process.stdout.off("error", listener))
})

/** Completes when stdout is closed. That can only be detected by a write. */
export const outputClosed = Effect.asVoid(outputError)

/** Keeps the program running when stderr is closed: only logs are lost. */
const ignoreStderrErrors = Effect.sync(() => {
  // oxlint-disable-next-line no-restricted-globals -- an error without a listener would end the process
  process.stderr.on("error", constVoid)
})

/** Waits until the stream's write buffer is flushed, or the stream has failed. */
const flush = (stream: "stderr" | "stdout") =>
  Effect.callback<void>((resume) => {
    // oxlint-disable-next-line no-restricted-globals -- Effect's Stdio does not expose the write buffer
    const { [stream]: writable } = process
    if (writable.writableLength === 0) return resume(Effect.void)
    writable.write("", () => resume(Effect.void))
  })

/**
 * How long the process waits for a stalled reader: of stdout after a signal, and of stderr always. Together with an
 * interrupted node's own flush timeout, shutdown takes less than a second.
 */
const flushTimeout = "400 millis"

/** Runs a program and then flushes stdout. Fails if a write failed, for instance because the disk is full. */
const withFlushedOutput = Effect.fnUntraced(function* <E, R>(program: Effect.Effect<void, E, R>) {
  const failure = yield* Effect.forkChild(outputError, { startImmediately: true })
  const exit = yield* Effect.exit(program)
  yield* flush("stdout")
  // Node emits the error event only after the current task.
  yield* Effect.yieldNow
  const error = failure.pollUnsafe()
  if (error?._tag === "Success" && !isBrokenPipe(error.value)) {
    return yield* new OutputFailed({ message: `standard output cannot be written (${error.value.message})` })
  }
  return yield* exit
})

/** Logs Node's own warnings, which it would print as plain text. */
const logWarnings = Effect.map(Effect.context<never>(), (context) => {
  // oxlint-disable-next-line no-restricted-globals -- Effect has no service for these
  process
    .removeAllListeners("warning")
    .on("warning", (warning) => Effect.runForkWith(context)(Effect.logWarning(String(warning))))
})

const toUsageError = (error: Config.ConfigError): UsageError => usage(formatConfigError(error))

/** Sends a program's logs, and the report of its failure, to stderr, as its arguments and the variables say. */
export const withStderrLogging = Effect.fnUntraced(
  function* <A, E, R>(program: Effect.Effect<A, E, R>, args: ReadonlyArray<string> = []) {
    const format = yield* Effect.orElseSucceed(Logging.formatOf(args), (): Logging.Format => "logfmt")
    const logged = format === "json" ? Effect.andThen(logWarnings, program) : program
    const level = Effect.andThen(Logging.formatOf(args), Logging.levelOf(args)).pipe(Effect.mapError(toUsageError))
    return yield* logged.pipe(
      Effect.provideServiceEffect(References.MinimumLogLevel, level),
      Effect.tapCause((cause) => report(cause, format)),
      Effect.provide(Logging.layer(format)),
      Effect.provideService(SetupLog.MutesProvidedLogger, true)
    )
  },
  (logged) => Effect.updateService(logged, ConfigProvider.ConfigProvider, Environment.stripping)
)

const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const

/**
 * Restores the default signal handlers while `work` runs, so that a signal kills the process. This is for long
 * synchronous work with nothing to clean up: Node calls no listener until such work is done.
 */
export const withDefaultSignals = <A, E, R>(work: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> => {
  // oxlint-disable-next-line no-restricted-globals -- Effect has no service for signals
  const self = process
  return Effect.acquireUseRelease(
    Effect.sync(() =>
      signals.flatMap((signal) =>
        self.listeners(signal).map((listener) => {
          self.off(signal, listener)
          return { signal, listener }
        })
      )
    ),
    () => work,
    (removed) => Effect.sync(() => removed.forEach(({ listener, signal }) => self.on(signal, listener)))
  )
}

/** Interrupts the program on a signal, and exits as soon as it has ended, even if handles are still open. */
const runMain = Runtime.makeRunMain(({ fiber, teardown }) => {
  for (const signal of signals) {
    // oxlint-disable-next-line no-restricted-globals -- `NodeRuntime.runMain` does not listen to SIGHUP
    process.on(signal, () => fiber.interruptUnsafe(fiber.id))
  }
  // oxlint-disable-next-line no-restricted-globals -- open stdin or an unread log would keep the process alive
  fiber.addObserver((exit) => teardown(exit, (code) => process.exit(process.exitCode ?? code)))
})

/**
 * Makes `nohup` work. `nohup` sets SIGHUP to be ignored, but Node resets that when it starts. `nohup` also redirects
 * the standard streams away from the terminal, so this ignores SIGHUP if none of them is a terminal.
 */
export const outliveTerminal = (): void => {
  if ([0, 1, 2].some((fd) => isatty(fd))) return
  // oxlint-disable-next-line no-restricted-globals -- Effect has no service for signals
  const self = process
  const listeners = self.listeners("SIGHUP")
  self.on("SIGHUP", constVoid)
  for (const listener of listeners) self.off("SIGHUP", listener)
}

/** Sets the exit code. A finalizer needs this after a signal, because the interruption would replace its error. */
export const setExitCode = (code: number): Effect.Effect<void> =>
  Effect.sync(() => {
    // oxlint-disable-next-line no-restricted-globals -- Effect has no service for the exit code
    process.exitCode = code
  })

/** Sets the exit code to 1. */
export const markFailed: Effect.Effect<void> = setExitCode(1)

// oxlint-disable-next-line no-restricted-globals -- a Config reads only the variables that it names
const unknownVariables = Effect.sync(() => Environment.describeUnknown(process.env))

/** Warns of variables with our prefix that nothing reads. */
export const warnOfUnknownVariables: Effect.Effect<void> = Effect.flatMap(unknownVariables, (messages) =>
  Effect.forEach(messages, (message) => Effect.logWarning(message), { discard: true })
)

/** Refuses such variables. At a node of the service, an ignored variable can leave a port open or lose the data. */
export const refuseUnknownVariables: Effect.Effect<void, UsageError> = Effect.flatMap(unknownVariables, (messages) =>
  messages.length === 0 ? Effect.void : Effect.fail(usage(messages.join("; ")))
)

/** Runs a program as this process. */
export const run = <E>(program: Effect.Effect<void, E, Stdio.Stdio>): void =>
  Effect.all([ignoreStderrErrors, failShortWrites]).pipe(
    Effect.andThen(Stdio.Stdio.use(({ args }) => args)),
    Effect.flatMap((args) => withStderrLogging(withFlushedOutput(program), args)),
    Effect.ensuring(
      Effect.all([flush("stdout"), flush("stderr")], { concurrency: "unbounded" }).pipe(
        Effect.interruptible,
        Effect.timeoutOption(flushTimeout)
      )
    ),
    Effect.provide(NodeStdio.layer),
    runMain({ disableErrorReporting: true })
  )
