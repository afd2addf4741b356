/**
 * Keeps the latest state of the map that is in the journal, for reads that cannot wait for a commit.
 *
 * Every write, and every other read, waits for `Journal.synced` before it completes. So this module wraps `synced`, and
 * records the state that each such wait covers before the waiting fiber goes on. A synchronous read then sees all that
 * its program has seen, and the node commits no more often for it.
 */
import * as Effect from "effect/Effect"
import * as Ref from "effect/Ref"
import type * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import { changesOf, running, Self } from "../../node/runtime/loop/Self.ts"
import * as Journal from "../../node/runtime/persistence/Journal.ts"
import type { State as Node } from "../../node/runtime/step/State.ts"
import type { Snapshot } from "../map/data/Views.ts"
import { snapshotAt, stateIn } from "../map/Reader.ts"
import type { State } from "../map/State.ts"

/** The least time between two commits of peers' writes that nothing else waits for. */
const commitSpacing = "50 millis"

/** The committed state of one node's map. */
export interface Committed {
  /** Wraps the node's journal, if it has one. */
  readonly wrap: (journal: Journal.Keeper) => Journal.Keeper
  /** Runs in the node, and returns the function that reads the committed map, without the expired keys. */
  readonly follow: Effect.Effect<() => Snapshot, never, Scope.Scope | Self>
}

/** `node` is the state of the node. */
export const make = (node: Ref.Ref<Node>): Committed => {
  const getLatest = (): State | undefined => stateIn(Ref.getUnsafe(node))
  let committed: { readonly state: State | undefined; readonly wait: number } = { state: undefined, wait: 0 }
  let waits = 0
  return {
    wrap: (journal) => ({
      ...journal,
      synced: Effect.suspend(() => {
        waits++
        const covered = { state: getLatest(), wait: waits }
        // Fibers that wait for the same commit may go on in any order.
        return Effect.map(journal.synced, () => {
          if (covered.wait > committed.wait) committed = covered
        })
      })
    }),
    follow: Effect.gen(function* () {
      const self = yield* Self
      const journal = yield* Journal.Journal
      const { nowMs } = yield* running(self, "a read of the map")
      if (journal === Journal.none) return () => snapshotAt(getLatest(), nowMs())
      yield* journal.synced
      // The node commits a peer's write only when something waits for it, or after a second.
      const commit = Effect.andThen(journal.synced, Effect.sleep(commitSpacing))
      yield* Effect.forkScoped(Stream.runForEachArray(changesOf(self), () => commit))
      return () => snapshotAt(committed.state, nowMs())
    })
  }
}
