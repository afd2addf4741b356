/**
 * What every start of the executable has in common: standard input and output, logs and errors on standard error, the
 * exit code.
 */
import { fstatSync, writeFileSync } from "node:fs"
import { relative, resolve } from "node:path"
import * as NodeStdio from "@effect/platform-node/NodeStdio"
import * as Cause from "effect/Cause"
import type * as Config from "effect/Config"
import * as Console from "effect/Console"
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Logger from "effect/Logger"
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import * as Runtime from "effect/Runtime"
import * as Schema from "effect/Schema"
import type * as Stdio from "effect/Stdio"
import * as Issue from "../protocol/Issue.ts"
import { quote } from "../text/Shell.ts"

/** The executable cannot be started like this: exit code 2. The message names the flag or variable and what it takes. */
export class UsageError extends Data.TaggedError("UsageError")<{ readonly message: string }> {
  override readonly [Runtime.errorExitCode] = 2
  /** The message says it all; a stack would not help. */
  override readonly [Runtime.errorReported] = false
}

/** How to call the executable again from the same folder, for a shell. */
export const executablePath = (): string => {
  // oxlint-disable-next-line no-restricted-globals -- Effect's Stdio has only the arguments after this one
  const path = resolve(process.argv[1] ?? "maelstrom-gossip")
  const near = relative("", path)
  if (near.startsWith("..")) return quote(path)
  return quote(near.includes("/") ? near : `./${near}`)
}

/** What is wrong with an environment variable. The sentence begins with the variable's name. */
export const formatConfigError = ({ cause }: Config.ConfigError): string =>
  Schema.isSchemaError(cause) ? Issue.format(cause.issue) : cause.message

/** A command has failed, for a reason that its message says in one line: exit code 1. */
export class Failed extends Data.TaggedError("Failed")<{ readonly message: string }> {
  override readonly [Runtime.errorExitCode] = 1
  override readonly [Runtime.errorReported] = false
}

/** A command whose exit code 1 means "no" could not find out: exit code 3. */
export class NoResult extends Data.TaggedError("NoResult")<{ readonly message: string }> {
  override readonly [Runtime.errorExitCode] = 3
  override readonly [Runtime.errorReported] = false
}

/** What a process has to write cannot be written: exit code 3. For standard output, that does not include that its reader has left. */
export class OutputFailed extends Data.TaggedError("OutputFailed")<{ readonly message: string }> {
  override readonly [Runtime.errorExitCode] = 3
  override readonly [Runtime.errorReported] = false
}

/** Reports on standard error why a program failed. The runtime's own report would go to standard output. */
const report = (cause: Cause.Cause<unknown>) => {
  const error = Cause.squash(cause)
  if (
    error instanceof UsageError ||
    error instanceof OutputFailed ||
    error instanceof Failed ||
    error instanceof NoResult
  ) {
    return Console.error(`maelstrom-gossip: ${error.message}`)
  }
  return Cause.hasInterruptsOnly(cause) || !Runtime.getErrorReported(error) ? Effect.void : Effect.logFatal(cause)
}

/** Whether a write has failed because its reader has left. That is an orderly end; any other reason is a failure. */
export const isReaderGone = (error: unknown): boolean =>
  Predicate.isError(error) && (("code" in error && error.code === "EPIPE") || isReaderGone(error.cause))

/**
 * Lets a write to a file fail if the disk has room only for its beginning. Node's own way to write standard output takes that for
 * a success. The write is done at once, as that is, so that what standard error says next stands behind it in a file for both.
 */
const writeWhole = Effect.sync(() => {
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

/** Waits for an error of a write to standard output. */
const outputError = Effect.callback<Error>((resume) => {
  const listener = (error: Error) => resume(Effect.succeed(error))
  // oxlint-disable-next-line no-restricted-globals -- Effect's Console does not tell
  process.stdout.on("error", listener)
  // oxlint-disable-next-line no-restricted-globals -- see above
  return Effect.sync(() => process.stdout.off("error", listener))
})

/** Ends when standard output takes nothing any more. This shows only when something is written there. */
export const outputClosed = Effect.asVoid(outputError)

/** Lets the program go on when nobody reads standard error any more: only logs are lost. */
const surviveClosedStandardError = Effect.sync(() => {
  // oxlint-disable-next-line no-restricted-globals -- an error without a listener would end the process
  process.stderr.on("error", constVoid)
})

/** Waits until everything that was written to a stream has been taken, or cannot be. */
const taken = (stream: "stderr" | "stdout") =>
  Effect.callback<void>((resume) => {
    // oxlint-disable-next-line no-restricted-globals -- Effect's Stdio does not tell
    const { [stream]: writable } = process
    if (writable.writableLength === 0) return resume(Effect.void)
    writable.write("", () => resume(Effect.void))
  })

/**
 * How long the process stays for a reader that takes nothing, after a signal, and always for one of standard error. With the
 * time that an interrupted node gives its reader, this is less than a second.
 */
const patience = "400 millis"

/**
 * Ends a program only when its output has been taken. Then it fails if that was impossible, for instance because the disk is
 * full.
 */
const delivered = Effect.fnUntraced(function* <E, R>(program: Effect.Effect<void, E, R>) {
  const failure = yield* Effect.forkChild(outputError, { startImmediately: true })
  const exit = yield* Effect.exit(program)
  yield* taken("stdout")
  // Node tells of an error only after what it was doing.
  yield* Effect.yieldNow
  const error = failure.pollUnsafe()
  if (error?._tag === "Success" && !isReaderGone(error.value)) {
    return yield* new OutputFailed({ message: `standard output cannot be written (${error.value.message})` })
  }
  return yield* exit
})

/** Logs a program, and tells why it failed, on standard error. */
export const withStderrLogging = <A, E, R>(program: Effect.Effect<A, E, R>) =>
  program.pipe(Effect.tapCause(report), Effect.provide(Logger.layer([Logger.withConsoleError(Logger.formatLogFmt)])))

const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const

/**
 * Lets a signal kill the process while this runs. That is for long synchronous work with nothing to clean up: Node calls
 * no listener until such work is done.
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

/** Interrupts the program at a signal, and ends the process when the program has ended, whatever else is still open. */
const runMain = Runtime.makeRunMain(({ fiber, teardown }) => {
  for (const signal of signals) {
    // oxlint-disable-next-line no-restricted-globals -- `NodeRuntime.runMain` does not listen to SIGHUP
    process.on(signal, () => fiber.interruptUnsafe(fiber.id))
  }
  // oxlint-disable-next-line no-restricted-globals -- an open standard input or an unread log would keep the process
  fiber.addObserver((exit) => teardown(exit, (code) => process.exit(process.exitCode ?? code)))
})

/** Makes the exit code 1. A finalizer needs this after a signal, because its error would be replaced by the interruption. */
export const markFailed: Effect.Effect<void> = Effect.sync(() => {
  // oxlint-disable-next-line no-restricted-globals -- Effect has no service for the exit code
  process.exitCode = 1
})

/** Runs a program as this process. */
export const run = <E>(program: Effect.Effect<void, E, Stdio.Stdio>): void =>
  Effect.all([surviveClosedStandardError, writeWhole]).pipe(
    Effect.andThen(delivered(program)),
    withStderrLogging,
    Effect.ensuring(
      Effect.all([taken("stdout"), taken("stderr")], { concurrency: "unbounded" }).pipe(
        Effect.interruptible,
        Effect.timeoutOption(patience)
      )
    ),
    Effect.provide(NodeStdio.layer),
    runMain({ disableErrorReporting: true })
  )
