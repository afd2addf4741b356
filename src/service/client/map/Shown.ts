/**
 * The keys that `watch` has printed, with their versions but not their values. Replies are diffed against them, so that
 * only changes are printed.
 */
import * as SortedMap from "../../map/data/SortedMap.ts"
import type { Change, Entry } from "../../map/Messages.ts"

/** The keys above `after`, up to and including `last`. Undefined is no bound. */
export interface KeyRange {
  readonly after: string | undefined
  readonly last: string | undefined
}

/** Mutable. Times are in ms of a monotonic clock. */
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

  /** Records that a range has these entries and no others, and returns the changes. A missing key has expired if its time is up. */
  replace({ after, last }: KeyRange, entries: ReadonlyMap<string, Entry>, nowMs: number): ReadonlyArray<Change> {
    const changes: Array<Change> = []
    for (const key of this.#versions.keys(after)) {
      if (last !== undefined && key > last) break
      if (key === after || entries.has(key)) continue
      changes.push({ type: (this.#deadlinesMs.get(key) ?? Infinity) <= nowMs ? "expire" : "remove", key })
    }
    for (const entry of entries.values()) changes.push({ type: "put", ...entry })
    return changes.filter((change) => this.apply(change, nowMs))
  }
}
