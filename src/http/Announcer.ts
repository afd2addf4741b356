/**
 * Announcements that last as long as their connections.
 *
 * A node announces one value for a key, but several connections may hold it, as while a service restarts. The latest shows. When that one
 * closes, the one before is announced again, so the key stays for as long as any of them is open.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import type * as Scope from "effect/Scope"
import * as Semaphore from "effect/Semaphore"
import type { Value } from "../protocol/Value.ts"
import type { Announcement, Backend } from "./Backend.ts"
import * as Problems from "./Problems.ts"

/** A connection's hold on a key. */
interface Holder {
  readonly value: Value
  announcement: Announcement
  /** Done if the node has refused to announce the value again. */
  readonly lost: Deferred.Deferred<void>
}

/** Announces a key until the scope closes. */
export type Announce = (
  key: string,
  value: Value
) => Effect.Effect<Readonly<Holder>, Problems.WriteProblem, Scope.Scope>

/** Makes the announcer of a server. */
export const make = (backend: Backend): Announce => {
  /** By key, the latest last. */
  const holders = new Map<string, ReadonlyArray<Holder>>()
  const mutex = Semaphore.makeUnsafe(1)
  const announce = (key: string, value: Value) => Problems.write(() => backend.announce(key, value))

  const acquire = Effect.fnUntraced(function* (key: string, value: Value) {
    const holder: Holder = { value, announcement: yield* announce(key, value), lost: yield* Deferred.make<void>() }
    holders.set(key, [...(holders.get(key) ?? []), holder])
    return holder
  })

  const release = Effect.fnUntraced(function* (key: string, holder: Holder) {
    const before = holders.get(key) ?? []
    const rest = before.filter((other) => other !== holder)
    if (rest.length === 0) holders.delete(key)
    else holders.set(key, rest)
    const successor = before.at(-1) === holder ? rest.at(-1) : undefined
    // First the successor, so that watchers see no gap.
    if (successor !== undefined) {
      const again = yield* Effect.option(announce(key, successor.value))
      if (Option.isSome(again)) successor.announcement = again.value
      else yield* Deferred.succeed(successor.lost, undefined)
    }
    yield* Effect.promise(holder.announcement.withdraw)
  })

  return (key, value) =>
    Effect.acquireRelease(mutex.withPermit(acquire(key, value)), (holder) => mutex.withPermit(release(key, holder)))
}
