/** Performs the actions of a step: it writes log lines, starts handlers and calls, and hands replies to callers. */
import * as Cause from "effect/Cause"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import type { RawBody } from "../../protocol/Wire.ts"
import { BadReply, type CallError } from "../contract/CallError.ts"
import type { Calling } from "../contract/Registry.ts"
import * as ConditionLog from "../diagnostics/ConditionLog.ts"
import { Defect, textOf } from "../diagnostics/Defect.ts"
import * as SetupLog from "../diagnostics/SetupLog.ts"
import type { Input } from "../step/Step.ts"
import type { Action, Log } from "../step/Turn.ts"
import { Rpc } from "./Rpc.ts"
import type { Stepper } from "./Stepper.ts"
import type { Tasks } from "./Tasks.ts"

type Dispatch = (input: Input) => Effect.Effect<void>

/** Performs one action. */
export type Perform = (action: Action) => Effect.Effect<unknown>

/** The minimum time between two log lines with the same topic. */
const topicIntervalMs = 10_000

/** Makes the function that writes a line to the log. Each topic is a condition. */
const makeLogger = (): ((line: Log) => Effect.Effect<void>) => {
  /** The topics that have not ended. */
  const topics = new Map<string, ConditionLog.ConditionLog>()
  return ({ endsTopic, level, text, topic }) => {
    if (topic === undefined) return Effect.logWithLevel(level)(text)
    if (endsTopic !== true) {
      return topics
        .getOrInsertComputed(topic, () => ConditionLog.make())
        .warn(text, { intervalMs: topicIntervalMs, level })
    }
    const log = topics.get(topic)
    topics.delete(topic)
    return log?.end(text) ?? Effect.void
  }
}

/**
 * Hands the result of a call to its component. If the reply's schema throws, that is a defect. The call then returns
 * with `BadReply`, so that the component does not wait for it forever.
 */
const returnCall = (
  dispatch: Dispatch,
  calling: Calling,
  result: Result.Result<RawBody, CallError>
): Effect.Effect<void> => {
  const what = `${calling.name}, Returned`
  const returnWith = (outcome: typeof result) =>
    dispatch({ _tag: "LocalEvent", what, step: (slices, env) => calling.step(slices, outcome, env) })
  // Decodes the reply to see whether its schema throws. A component's `step` reuses the memoized value.
  const decoded = Result.try(() => Result.map(result, (reply) => calling.decode?.(reply)))
  if (Result.isSuccess(decoded)) return returnWith(result)
  const text = `the schema of the reply threw ${textOf(decoded.failure)}`
  const badReply = new BadReply({ dest: calling.to, request: calling.body.type, text })
  return Effect.andThen(dispatch(new Defect(what, decoded.failure)), returnWith(Result.fail(badReply)))
}

/** Makes the function that performs the actions of a node. `dispatch` gets the results of the calls. */
export const make = Effect.fnUntraced(function* (
  { supervise }: Stepper,
  tasks: Tasks,
  dispatch: Dispatch
): Effect.fn.Return<Perform, never, Rpc> {
  const { ask } = yield* Rpc
  const context = yield* Effect.context<never>()
  const log = makeLogger()
  const call = (calling: Calling): Effect.Effect<void> =>
    Effect.flatMap(Effect.result(ask(calling.to, calling.body, calling.timeout)), (result) =>
      returnCall(dispatch, calling, result)
    )

  return (action) => {
    switch (action._tag) {
      case "Log":
        return Effect.provideContext(log(action), context)
      case "SetupWarning":
        return Effect.provideContext(SetupLog.warn(action.text), context)
      case "Defect":
        return Effect.logError(`a defect in ${action.where}`, Cause.die(action.thrown))
      case "Deliver":
        return Deferred.succeed(action.waiter, action.answer)
      case "Call":
        return tasks.fork(supervise(call(action)))
      case "Task":
        return tasks.start(action)
    }
  }
})
