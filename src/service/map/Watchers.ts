/**
 * The watchers in this process. One fiber follows the node, and wakes only those whose prefix has changed. So a write
 * costs the watchers of other prefixes nothing.
 */
import * as Effect from "effect/Effect"
import * as FiberHandle from "effect/FiberHandle"
import * as Latch from "effect/Latch"
import type * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import type { Change } from "./data/ChangeLog.ts"
import * as Prefixes from "./data/Prefixes.ts"
import { changesBetween, type Snapshot } from "./data/Views.ts"

/** What a watcher sees of a node at one moment. */
export interface View {
  readonly snapshot: Snapshot
  readonly current: boolean
}

/** A move from one view to a later one. A watcher's first advance has no `from`. */
export interface Advance {
  readonly from: View | undefined
  readonly to: View
}

/**
 * The changes in an advance of the keys with a prefix. It yields undefined for each key that it skips, so that the
 * caller can bound its work.
 */
export const changesOf = ({ from, to }: Advance, prefix: string): Iterable<Change | undefined> =>
  changesBetween(from?.snapshot, to.snapshot, prefix)

/** Says that a watcher has all keys, and whether its node is current. */
export interface Synced {
  readonly type: "synced"
  readonly current: boolean
}

/**
 * Like {@link changesOf}, plus `synced` events. `current: false` comes before the changes of its advance, so that the
 * watcher knows not to trust them. `current: true` comes after the changes, as does a watcher's first `synced`.
 */
export function* eventsOf(advance: Advance, prefix: string): Iterable<Change | Synced | undefined> {
  const { from, to } = advance
  const synced: Synced | undefined = from?.current === to.current ? undefined : { type: "synced", current: to.current }
  const isSyncedLast = from === undefined || to.current
  if (!isSyncedLast) yield synced
  yield* changesOf(advance, prefix)
  if (isSyncedLast) yield synced
}

interface Watcher {
  /**
   * The view just before the first change that the watcher has not consumed. Undefined while the watcher has caught up,
   * so that an idle watcher keeps no old table in memory.
   */
  behindSince: View | undefined
  readonly wakeUp: Latch.Latch
}

/**
 * Makes the function that follows a prefix. `getView` reads the node, and `changes` emits whenever that may have
 * changed. A view is emitted once `fsynced` is done. `fsyncedOrStalled` waits for the same fsync, but also ends if the
 * disk stalls. `prefixes` is the empty index in which it keeps the watched prefixes.
 */
export const make = Effect.fnUntraced(function* (
  getView: () => View,
  changes: Stream.Stream<unknown>,
  fsynced: Effect.Effect<void>,
  fsyncedOrStalled: Effect.Effect<"synced" | "stalled">,
  prefixes: Prefixes.MutablePrefixes = Prefixes.make([])
): Effect.fn.Return<(prefix: string) => Stream.Stream<Advance>, never, Scope.Scope> {
  const byPrefix = new Map<string, Set<Watcher>>()
  let last: View | undefined
  const follower = yield* FiberHandle.make<void, never>()

  /** Reads the node, and wakes the watchers that its changes concern. */
  const refresh = (): View => {
    const before = last
    const view = getView()
    last = view
    const log = view.snapshot.keys.changes
    const logged = before?.current === view.current ? log.since(before.snapshot.keys.changes.next) : undefined
    const woken = [...Prefixes.concernedBy(prefixes, logged)].flatMap((prefix) => [...(byPrefix.get(prefix) ?? [])])
    // A woken watcher runs at once and re-enters `refresh`, so set every `behindSince` before waking any watcher.
    for (const watcher of woken) watcher.behindSince ??= before
    for (const { wakeUp } of woken) wakeUp.openUnsafe()
    return view
  }

  /** The follower runs only while there are watchers. */
  const startOrStopFollower = Effect.suspend(() => {
    if (byPrefix.size > 0) {
      return FiberHandle.run(
        follower,
        Stream.runForEachArray(changes, () => Effect.sync(refresh)),
        { onlyIfMissing: true }
      )
    }
    last = undefined
    return FiberHandle.clear(follower)
  })

  return (prefix) =>
    Stream.unwrap(
      Effect.gen(function* () {
        const watcher: Watcher = { behindSince: undefined, wakeUp: Latch.makeUnsafe() }
        // The first view, until it is emitted.
        let unseen: View | undefined
        // The acquire step must not return the view, or the scope would keep it in memory for as long as the watch
        // lasts.
        yield* Effect.acquireRelease(
          Effect.suspend(() => {
            unseen = refresh()
            byPrefix.getOrInsertComputed(prefix, () => new Set()).add(watcher)
            Prefixes.add(prefixes, prefix)
            return Effect.asVoid(startOrStopFollower)
          }),
          () => {
            byPrefix.get(prefix)?.delete(watcher)
            if (byPrefix.get(prefix)?.size === 0) {
              byPrefix.delete(prefix)
              Prefixes.remove(prefixes, prefix)
            }
            return startOrStopFollower
          }
        )
        const emit = (advance: Advance) => Effect.as(fsynced, [advance] as const)
        /** The changes wait for a stalled disk. But the watcher must learn now that its node is not up to date. */
        const reportStall = (from: View): Advance => {
          const to = { ...from, current: false }
          watcher.behindSince = to
          watcher.wakeUp.openUnsafe()
          return { from, to }
        }
        const next = Effect.flatMap(watcher.wakeUp.await, () => {
          const to = refresh()
          const from = watcher.behindSince ?? to
          watcher.behindSince = undefined
          watcher.wakeUp.closeUnsafe()
          if (!from.current) return emit({ from, to })
          return Effect.map(
            fsyncedOrStalled,
            (outcome) => [outcome === "synced" ? { from, to } : reportStall(from)] as const
          )
        })
        const pull = Effect.suspend(() => {
          const to = unseen
          unseen = undefined
          return to === undefined ? next : emit({ from: undefined, to })
        })
        return Stream.fromPull(Effect.succeed(pull))
      })
    )
})
