/**
 * Announcements that last as long as their scopes.
 *
 * A node announces one value for a key, but several callers may announce the same key, for example while a service
 * restarts. The key has the value of the latest caller. When that caller's scope closes, the previous caller's value is
 * announced again. So the key exists for as long as any caller holds it.
 */
import * as Effect from "effect/Effect"
import type * as Scope from "effect/Scope"
import * as Semaphore from "effect/Semaphore"

/** What a caller wants announced. */
export interface Claim<E> {
  /** Announces the caller's value, and returns the new version. */
  readonly announce: Effect.Effect<string, E>
  /** Runs if the hold ends early: the node refuses to announce the value again, or somebody has withdrawn the key. */
  readonly onLost: (error: E) => Effect.Effect<void>
}

/** A caller's hold on a key. */
interface Holder<E> extends Claim<E> {
  version: string
}

/** The announcements of a node. */
export interface Announcer<Withdrawn, E> {
  /** Announces a key until the scope closes, and returns its first version. */
  readonly hold: (key: string, claim: Claim<E>) => Effect.Effect<string, E, Scope.Scope>
  /** Withdraws a key regardless of who holds it, and calls each holder's `onLost` with the reason. */
  readonly end: (key: string, reason: E) => Effect.Effect<Withdrawn, E>
}

/** Makes the announcer of a node. Given a version, `withdraw` must do nothing if that version has been replaced. */
export const make = <Withdrawn, E>(
  withdraw: (key: string, version?: string) => Effect.Effect<Withdrawn, E>
): Announcer<Withdrawn, E> => {
  /** The holders of each key, oldest first. */
  const stacks = new Map<string, Array<Holder<E>>>()
  const mutex = Semaphore.makeUnsafe(1)

  const acquire = Effect.fnUntraced(function* (key: string, claim: Claim<E>) {
    const holder: Holder<E> = { ...claim, version: yield* claim.announce }
    stacks.getOrInsert(key, []).push(holder)
    return holder
  })

  /** Announces the value of the latest holder. If the node refuses it, drops that holder and tries the previous one. */
  const announceLatest = Effect.fnUntraced(function* (stack: Array<Holder<E>>) {
    for (let holder = stack.pop(); holder !== undefined; holder = stack.pop()) {
      const again = yield* Effect.result(holder.announce)
      if (again._tag === "Success") {
        holder.version = again.success
        stack.push(holder)
        return
      }
      yield* holder.onLost(again.failure)
    }
  })

  const release = Effect.fnUntraced(function* (key: string, holder: Holder<E>) {
    const stack = stacks.get(key) ?? []
    const index = stack.lastIndexOf(holder)
    if (index === -1) return
    stack.splice(index, 1)
    if (index < stack.length) return
    // Overwrite the value without withdrawing it first, so that watchers never see the key disappear in between.
    yield* announceLatest(stack)
    if (stack.length > 0) return
    stacks.delete(key)
    yield* withdraw(key, holder.version)
  })

  const end = Effect.fnUntraced(function* (key: string, reason: E) {
    const withdrawn = yield* withdraw(key)
    const stack = stacks.get(key) ?? []
    stacks.delete(key)
    for (const { onLost } of stack) yield* onLost(reason)
    return withdrawn
  }, Effect.uninterruptible)

  return {
    hold: (key, claim) =>
      Effect.acquireRelease(mutex.withPermit(acquire(key, claim)), (holder) =>
        // The release is interrupted if the node has stopped. That is harmless: its announcements have ended with it.
        Effect.exit(mutex.withPermit(release(key, holder)))
      ).pipe(Effect.map(({ version }) => version)),
    end: (key, reason) => mutex.withPermit(end(key, reason))
  }
}
