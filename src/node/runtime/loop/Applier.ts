/**
 * Applies the effects of a step: persist, then send. Counters and the node's health are updated at once. The messages,
 * the actions and the timer wait until the journal has synced the step's records.
 */
import * as Effect from "effect/Effect"
import * as PubSub from "effect/PubSub"
import type * as Scope from "effect/Scope"
import type { Resolved } from "../contract/Registry.ts"
import * as Journal from "../persistence/Journal.ts"
import { awakeSince } from "../step/Step.ts"
import * as PlainData from "../transport/PlainData.ts"
import { Transport } from "../transport/Transport.ts"
import type { Perform } from "./Actions.ts"
import { Observer } from "../step/Observer.ts"
import * as ReadinessLogger from "../cluster/ReadinessLogger.ts"
import { Self } from "./Self.ts"
import type { Stepper, Taken } from "./Stepper.ts"
import type { Timer } from "./Timer.ts"

/**
 * Applies the effects of a step. With `awaitsJournal: false`, it does not wait for the fsync. It sends only `messages`,
 * by default all messages of the step.
 */
export type Apply = (taken: Taken, awaitsJournal?: boolean, messages?: Taken["turn"]["messages"]) => Effect.Effect<void>

const wakes = ({ after, before }: Taken): boolean => awakeSince(after) !== awakeSince(before)

/** Whether a step has moved the next tick earlier. The timer must then be set again. */
export const movesTickEarlier = ({ after, before }: Taken): boolean => after.alarm < before.alarm

/** Whether the subscribers of `Self.changed` must hear of a step. */
const isChange = (taken: Taken): boolean => {
  const { after, before } = taken
  // The replay of the journal changes the slices outside any step. The restarted node wakes in the next step, so that
  // step announces the change.
  const followsReplay = before.awake !== undefined && wakes(taken)
  return after.slices !== before.slices || after.availability !== before.availability || followsReplay
}

/** Makes the function that applies the steps of a node. It runs `signalAwake` after the step that wakes the node. */
export const make = Effect.fnUntraced(function* (
  parts: Resolved,
  { nowMs, supervise }: Stepper,
  timer: Timer,
  perform: Perform,
  signalAwake: Effect.Effect<unknown>
): Effect.fn.Return<Apply, never, Scope.Scope | Self | Transport> {
  const { changed } = yield* Self
  const transport = yield* Transport
  const observe = yield* Observer
  const journal = yield* Journal.Journal
  const context = yield* Effect.context<never>()
  const components = parts.parts.flatMap(({ hooks, name }) => (hooks?.health === undefined ? [] : [name]))
  const logHealth = yield* ReadinessLogger.make(nowMs)

  const afterSend = Effect.fnUntraced(function* (taken: Taken) {
    if (wakes(taken)) yield* signalAwake
    for (const action of taken.turn.actions) yield* perform(action)
    if (movesTickEarlier(taken)) yield* timer.restart
  })

  return (taken, awaitsJournal = true, messages = taken.turn.messages) => {
    const { after, before, turn } = taken
    observe(before, turn, after, parts)
    // The counters are updated directly, not through one Effect each, because nearly every message between nodes
    // increments a counter.
    for (const { by, metric } of turn.counts) metric.updateUnsafe(by, context)
    if (after.health !== before.health && after.health !== undefined) {
      logHealth(after.health)
      transport.onHealth?.(after.health, components)
    }
    // A failed `send` stops the node even under a `tell`, because the state already treats the messages as sent.
    const sent = messages.length === 0 ? Effect.void : supervise(PlainData.send(transport, messages))
    const isOnlySend = turn.actions.length === 0 && !wakes(taken) && !movesTickEarlier(taken)
    const applied = isOnlySend ? sent : Effect.andThen(sent, afterSend(taken))
    const durable = journal === Journal.none || !awaitsJournal ? applied : Effect.andThen(journal.synced, applied)
    // `publishUnsafe` is the fast path. It fails while any subscriber has not taken the previous notification. In that
    // case `publish` replaces that notification, so that a slow subscriber does not delay the others.
    const isNotified = !isChange(taken) || PubSub.publishUnsafe(changed, undefined)
    return isNotified ? durable : Effect.andThen(PubSub.publish(changed, undefined), durable)
  }
})
