/**
 * Writes the lines of `ReadinessLog` to a node's log, each when it is due.
 */
import * as Clock from "effect/Clock"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as LogLevel from "effect/LogLevel"
import * as Option from "effect/Option"
import * as Queue from "effect/Queue"
import type * as Scope from "effect/Scope"
import { logEnd } from "../diagnostics/ConditionLog.ts"
import type { Health } from "./Link.ts"
import * as ReadinessLog from "./ReadinessLog.ts"

/**
 * The clock of the logger's timer. Default: the node's clock. A simulated node's clock draws a random delay for each
 * sleep, so with that clock, turning the log on would change the run.
 */
export const LogClock = Context.Reference<Clock.Clock | undefined>("maelstrom-gossip/node/LogClock", {
  defaultValue: () => undefined
})

/** Makes the function that takes each new health of a node. The logger starts only if warnings are logged. */
export const make = Effect.fnUntraced(function* (
  nowMs: () => number
): Effect.fn.Return<(health: Health) => void, never, Scope.Scope> {
  if (!(yield* LogLevel.isEnabled("Warn"))) return constVoid
  const changes = yield* Queue.unbounded<ReadinessLog.Condition>()
  const awaitChange = ({ dueMs }: ReadinessLog.ReadinessLog) =>
    dueMs === Infinity
      ? Effect.asSome(Queue.take(changes))
      : Effect.timeoutOption(Queue.take(changes), Math.max(0, Math.ceil(dueMs - nowMs())))
  const run = Effect.gen(function* () {
    for (let log = ReadinessLog.initial; ;) {
      const change = yield* awaitChange(log)
      if (Option.isSome(change)) log = ReadinessLog.observe(log, change.value, nowMs())
      const [lines, next] = ReadinessLog.flush(log, nowMs())
      log = next
      for (const { level, text } of lines) yield* level === "End" ? logEnd(text) : Effect.logWithLevel(level)(text)
    }
  })
  yield* Effect.forkScoped(Effect.provideService(run, Clock.Clock, (yield* LogClock) ?? (yield* Clock.Clock)))
  let last = ReadinessLog.initial.condition
  return (health) => {
    // The health changes with almost every write, and the condition seldom does.
    const condition = ReadinessLog.conditionOf(health)
    if (condition._tag !== last._tag || condition.reason !== last.reason) Queue.offerUnsafe(changes, condition)
    last = condition
  }
})
