/**
 * Builds a table from the records of a journal. The records change only the dots, which drop a version as soon as its
 * removal arrives. The versions that are left at the end are indexed by hash, key and deadline in bulk.
 */
import * as Iterable from "effect/Iterable"
import * as Deltas from "./Deltas.ts"
import { Dots } from "./Dots.ts"
import type { Parts } from "./Draft.ts"
import { Keys } from "./Keys.ts"

/** The mutable contents of a table that is being replayed. */
export class Builder {
  readonly #base: Parts
  readonly #dots: Dots
  /** Undefined until the versions of all records so far have been indexed. */
  #keys: Keys | undefined
  uptimeMs: number

  /** Starts with the stored contents of `base`, which do not include its masks and announcements. */
  constructor(base: Parts, uptimeMs: number) {
    this.#base = base
    this.#dots = new Dots(base.dots, false)
    this.uptimeMs = uptimeMs
  }

  /** Applies the deltas of a record that was written at this uptime. */
  add(values: ReadonlyArray<unknown>, uptimeMs: number): void {
    this.uptimeMs = Math.max(this.uptimeMs, uptimeMs)
    this.#keys = undefined
    for (const value of values) {
      if (!Deltas.isDelta(value)) continue
      if (value.range !== undefined) this.#dots.remove(Deltas.decodeRange(value.range), Infinity)
      for (const range of Deltas.removedBy(value)) this.#dots.remove(range, Infinity)
      const version = Deltas.decodeVersion(value, this.uptimeMs)
      if (version !== undefined) this.#dots.addVersion(version)
    }
  }

  /** Does the long part of `build` in advance. It yields after each slice of work, so that the caller can pause. */
  *index(): Generator<void, void> {
    this.#keys ??= yield* Keys.load(yield* this.#dots.loadTrie(), this.#base.keys.changes, this.uptimeMs)
  }

  /** Returns the parts of the table as a copy-on-write copy, which further records do not change. */
  build(): Parts {
    Iterable.forEach(this.index(), () => {})
    const { pendingRemovals, pendingWriteCount } = this.#base
    return { dots: new Dots(this.#dots), keys: new Keys(this.#keys), pendingRemovals, pendingWriteCount }
  }
}
