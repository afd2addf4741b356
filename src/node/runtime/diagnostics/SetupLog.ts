/**
 * Logs a warning about a node's setup so that the user sees it, and sees it once.
 *
 * Users swap services in tests and simulations, and both hide the log: `it.effect` captures it in a `TestConsole`, and
 * a simulation turns it off by default. Both also build the same layers again for every node, restart and trial.
 */
import * as Console from "effect/Console"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import { memoize } from "effect/Function"
import * as Logger from "effect/Logger"
import * as LogLevel from "effect/LogLevel"
import * as References from "effect/References"

/** The services outside {@link muteOtherLogs}. Undefined where the log is not muted. */
const Unmuted = Context.Reference<Context.Context<never> | undefined>("maelstrom-gossip/node/SetupLog/Unmuted", {
  defaultValue: () => undefined
})

/** Whether {@link muteOtherLogs} also mutes a `Logger` that the program has provided, as the commands need. */
export const MutesProvidedLogger = Context.Reference<boolean>("maelstrom-gossip/node/SetupLog/MutesProvidedLogger", {
  defaultValue: () => false
})

/**
 * Turns off the log of an effect, unless the program has provided a `Logger`. The effect's setup warnings still go to
 * the caller's loggers, at the caller's log level.
 */
export const muteOtherLogs = <A, E, R>(effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.contextWith((outside: Context.Context<never>) => {
    const hasLogger = Context.getOrUndefined(outside, Logger.CurrentLoggers) !== undefined
    if (hasLogger && !Context.get(outside, MutesProvidedLogger)) return effect
    return effect.pipe(
      Effect.provideService(References.MinimumLogLevel, "None"),
      Effect.provideService(Unmuted, outside)
    )
  })

/** The topics of the warnings that a log has had. A test with a console or loggers of its own starts with none. */
const loggedTo = memoize((_console: Console.Console) => memoize((_loggers: object) => new Set<string>()))

/** The texts that have been emitted as process warnings. */
const emitted = new Set<string>()

/** Emits a process warning, which Node prints on standard error. A browser has no `process`. */
const emitOnce = (text: string): void => {
  const host: { readonly emitWarning?: (text: string) => void } | undefined = Reflect.get(globalThis, "process")
  if (!emitted.has(text)) host?.emitWarning?.(text)
  emitted.add(text)
}

/** Makes a `TestConsole` call `onCapture` when a logger writes to it. Any other console is returned as it is. */
const tapTestConsole = (output: Console.Console, onCapture: () => void): Console.Console => {
  if (!("errorLines" in output)) return output
  const tap =
    (method: "error" | "log" | "warn") =>
    (...parts: ReadonlyArray<unknown>): void => {
      output[method](...parts)
      onCapture()
    }
  return { ...output, error: tap("error"), log: tap("log"), warn: tap("warn") }
}

const logOnce = Effect.fnUntraced(function* (text: string, topic: string) {
  const logged = loggedTo(yield* Console.Console)(yield* Logger.CurrentLoggers)
  if (logged.has(topic) || !(yield* LogLevel.isEnabled("Warn"))) return
  logged.add(topic)
  yield* Effect.logWarning(text).pipe(
    // Effect's default logger would use standard output, which is for messages.
    Effect.provideService(References.LogToStderr, true),
    Effect.updateService(Console.Console, (output) => tapTestConsole(output, () => emitOnce(text)))
  )
})

/**
 * Logs a warning, unless the same log has already had a warning on this topic. It takes the calling fiber the same
 * steps in both cases, so a replay of a simulation is scheduled exactly as the first run was.
 */
export const warn = (text: string, topic: string = text): Effect.Effect<void> =>
  Effect.flatMap(Effect.context<never>(), (context) =>
    Effect.runSyncExitWith(Context.get(context, Unmuted) ?? context)(logOnce(text, topic))
  )
