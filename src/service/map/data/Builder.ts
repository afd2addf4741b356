/**
 * Builds a table from the records of a journal, by mutating it in place. Copying tree nodes for every record would take
 * longer than all the rest of the replay.
 *
 * A journal has its keys in no order. Their updates are applied in sorted runs, because most of the time would
 * otherwise go to cache misses in the tree of keys.
 */
import * as Deltas from "./Deltas.ts"
import { Draft, type Parts } from "./Draft.ts"
import type { Update } from "./Keys.ts"
import * as SortedMap from "./SortedMap.ts"

/** How many updates are sorted at once. They take about a fifth of a second. */
const maxDeferred = 50_000

/** The mutable contents of a table that is being replayed. */
export class Builder extends Draft {
  #deferred: Array<{ readonly key: string; readonly update: Update }> = []

  protected override updateKey(key: string, update: Update): void {
    if (this.#deferred.push({ key, update }) === maxDeferred) this.#flush()
  }

  /** The sort is stable, so the updates of one key keep their order. */
  #flush(): void {
    const sorted = this.#deferred.toSorted((a, b) => SortedMap.ascending(a.key, b.key))
    this.#deferred = []
    for (const { key, update } of sorted) super.updateKey(key, update)
  }

  /** Applies the deltas of a record that was written at this uptime. */
  add(values: ReadonlyArray<unknown>, uptimeMs: number): void {
    this.uptimeMs = Math.max(this.uptimeMs, uptimeMs)
    for (const value of values) {
      if (!Deltas.isDelta(value)) continue
      const removed = Deltas.removedBy(value)
      const ranges = value.range === undefined ? removed : [Deltas.decodeRange(value.range), ...removed]
      this.write(ranges, Deltas.decodeVersion(value, this.uptimeMs), undefined)
    }
  }

  /** Returns the parts of the table as a copy-on-write copy, which further records do not change. */
  build(): Parts {
    this.#flush()
    return new Draft(this, this.uptimeMs, 0)
  }
}
