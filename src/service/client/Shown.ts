/**
 * The keys that `watch` has printed, with their versions but not their values. Replies are diffed against them, so that
 * only changes are printed.
 */
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as SortedMap from "../map/data/SortedMap.ts"
import type { Change } from "../map/Messages.ts"

/** The keys above `after`, up to and including `last`. Undefined is no bound. */
export interface KeyRange {
  readonly after: string | undefined
  readonly last: string | undefined
}

/** The time in ms of a monotonic clock. */
export const monotonicMs = Effect.map(Clock.monotonicTimeNanos, (ns) => Number(ns) / 1e6)

/** Mutable. Times are those of {@link monotonicMs}. */
export class Shown {
  readonly #versions = SortedMap.make<string, string>(SortedMap.ascending)
  readonly #deadlinesMs = new Map<string, number>()

  /** Records a change, and returns whether it is new to the reader. */
  apply(change: Change, nowMs: number): boolean {
    const { key } = change
    if (change.type === "put" && this.#versions.get(key) === change.version) return false
    this.#deadlinesMs.delete(key)
    if (change.type !== "put") return this.#versions.delete(key)
    this.#versions.set(key, change.version)
    if (change.ttl_ms !== undefined) this.#deadlinesMs.set(key, nowMs + change.ttl_ms)
    return true
  }

  /**
   * Forgets the keys of a range that are not in `keys`, and returns a change for each: `expire` if its TTL has run out,
   * and otherwise `remove`.
   */
  retain({ after, last }: KeyRange, keys: ReadonlySet<string>, nowMs: number): ReadonlyArray<Change> {
    const changes: Array<Change> = []
    for (const key of this.#versions.keys(after)) {
      if (last !== undefined && key > last) break
      if (key === after || keys.has(key)) continue
      changes.push({ type: (this.#deadlinesMs.get(key) ?? Infinity) <= nowMs ? "expire" : "remove", key })
    }
    return changes.filter((change) => this.apply(change, nowMs))
  }
}
