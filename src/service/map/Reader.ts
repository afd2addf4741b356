/**
 * Gives code in this process direct access to the stored map, without copying values. A read waits for the journal, so
 * that it never returns a write that has not been committed.
 */
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as Ref from "effect/Ref"
import * as Stream from "effect/Stream"
import { mapName } from "../../node/api/Replicas.ts"
import { Journal } from "../../node/runtime/persistence/Journal.ts"
import { isCurrent } from "../../node/runtime/cluster/Readiness.ts"
import { changesOf, running, Self } from "../../node/runtime/loop/Self.ts"
import * as Placement from "../../node/runtime/setup/Placement.ts"
import * as Slices from "../../node/runtime/contract/Slices.ts"
import { NodeState, readiness, type State as Node } from "../../node/runtime/step/State.ts"
import { emptyTable } from "./data/Table.ts"
import * as Views from "./data/Views.ts"
import { type State, tableOf, timeOf } from "./State.ts"
import * as Watchers from "./Watchers.ts"
import { awaitSyncedOrStalled } from "../../node/runtime/loop/AvailabilityNow.ts"

/** Reads of the local map. `snapshot` and `follow` both wait until the node has started. */
export interface Reader {
  readonly snapshot: Effect.Effect<Views.Snapshot>
  /** Emits the map as it is now, and again whenever a key with the prefix changes. */
  readonly follow: (prefix: string) => Stream.Stream<Watchers.Advance>
}

/** The state of a node's map; undefined before its first step. */
export const stateIn = ({ slices }: Node): State | undefined =>
  Slices.get<State | undefined>(slices, { name: mapName, initial: undefined })

/** The map with its uptime advanced to `nowMs`, because keys may have expired since its last step. */
export const snapshotAt = (state: State | undefined, nowMs: number | undefined): Views.Snapshot => {
  if (state === undefined) return emptyTable
  const uptimeMs = state.process === undefined || nowMs === undefined ? 0 : Math.floor(nowMs) - timeOf(state, 0)
  return Views.snapshotOf(tableOf(state).at(uptimeMs))
}

/** Makes a reader of the local node's map. */
export const make = Effect.gen(function* () {
  const self = yield* Self
  const node = yield* NodeState
  const clock = yield* Clock.Clock
  const journal = yield* Placement.bindLate(Journal)
  let nowMs: (() => number) | undefined
  const started = Effect.map(running(self, "a read of the map"), (found) => (nowMs = found.nowMs))

  const getSnapshot = (): Views.Snapshot => snapshotAt(stateIn(Ref.getUnsafe(node)), nowMs?.())
  const getView = (): Watchers.View => ({
    snapshot: getSnapshot(),
    current: isCurrent(readiness(Ref.getUnsafe(node), nowMs?.(), clock.currentTimeMillisUnsafe()))
  })
  const follow = yield* Watchers.make(
    getView,
    changesOf(self),
    Effect.suspend(() => journal().synced),
    Effect.suspend(() => awaitSyncedOrStalled(self, node, journal()))
  )

  return {
    snapshot: Effect.flatMap(started, () => Effect.as(journal().synced, getSnapshot())),
    follow: (prefix) => Stream.unwrap(Effect.map(started, () => follow(prefix)))
  } satisfies Reader
})
