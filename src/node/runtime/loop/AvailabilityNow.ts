/**
 * The availability of a running node at this moment, rather than at its last step. After the process was paused or the
 * machine was suspended, a request may be answered before the node has taken another step. The availability in the
 * state may be out of date by then.
 */
import * as Clock from "effect/Clock"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Ref from "effect/Ref"
import type * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import { Journal, type Keeper } from "../persistence/Journal.ts"
import type { Availability } from "../cluster/Availability.ts"
import { changesOf, type Running, Self } from "./Self.ts"
import { availability, NodeState, type State } from "../step/State.ts"

/** Makes the function that returns the node's availability at the time of the call. */
export const make: Effect.Effect<() => Availability, never, NodeState | Scope.Scope | Self> = Effect.gen(function* () {
  const state = yield* NodeState
  const self = yield* Self
  const clock = yield* Clock.Clock
  const journal = yield* Journal
  let nowMs: Running["nowMs"] | undefined
  yield* Effect.forkScoped(Effect.map(Deferred.await(self.awake), (running) => (nowMs = running.nowMs)))
  // The node counts as readable only once the end of its initial sync is on disk. Otherwise it could pass the probe
  // `/readablez`, crash, and be back in its initial sync after the restart.
  const stored = yield* Effect.forkScoped(
    Effect.andThen(
      until(self, state, ({ isInitialSyncDone }) => isInitialSyncDone),
      journal.synced
    )
  )
  return () => {
    const found = availability(Ref.getUnsafe(state), nowMs?.(), clock.currentTimeMillisUnsafe())
    return stored.pollUnsafe() === undefined ? { ...found, isReadable: false } : found
  }
})

/** Waits until the node's availability satisfies a condition. */
export const until = (
  self: Self["Service"],
  state: Ref.Ref<State>,
  holds: (found: Availability) => boolean
): Effect.Effect<void> =>
  Stream.runDrain(Stream.takeUntil(changesOf(self), () => holds(availability(Ref.getUnsafe(state)))))

/**
 * Waits for the fsync of the node's present state, but no longer than until the node's availability shows a stalled
 * disk. It is for reports on the node's health, which must not hang with the disk.
 */
export const awaitSyncedOrStalled = (
  self: Self["Service"],
  state: Ref.Ref<State>,
  { stalls, synced }: Keeper
): Effect.Effect<"synced" | "stalled"> => {
  const whenSynced = Effect.as(synced, "synced" as const)
  if (stalls === undefined) return whenSynced
  // `until` wakes at every step, so it begins only when the journal has reported a stall.
  const stalled = Effect.andThen(
    stalls.awaitStalled,
    until(self, state, ({ isDiskStalled }) => isDiskStalled === true)
  )
  return Effect.raceFirst(whenSynced, Effect.as(stalled, "stalled" as const))
}
