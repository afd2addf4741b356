/**
 * Tracks the cursors of `map_watch`. A reply does not say when its changes happened. But they happened after its
 * request's cursor was issued, which gives a lower bound.
 */
import * as HashMap from "effect/HashMap"
import type { NodeId } from "../../../node/protocol/Message.ts"

/** What is known at each cursor. `Shown` is what a watcher was last told of a key. */
export class Cursors<Shown> {
  readonly #sinceMs = new Map<string, number>()
  readonly #views = new Map<string, HashMap.HashMap<string, Shown>>()

  /** The changes after a cursor have happened after this time, in ms since the start. */
  sinceMs(node: NodeId, cursor: string): number {
    return this.#sinceMs.get(`${node} ${cursor}`) ?? -Infinity
  }

  /** Notes that the changes after a cursor have happened after this time. */
  advance(node: NodeId, cursor: string, sinceMs: number): void {
    this.#sinceMs.set(`${node} ${cursor}`, Math.max(sinceMs, this.sinceMs(node, cursor)))
  }

  /** What a watcher of this prefix knows about each key, after it has received all changes up to this cursor. */
  viewAt(node: NodeId, prefix: string, cursor: string): HashMap.HashMap<string, Shown> {
    return this.#views.get(`${node} ${cursor} ${prefix}`) ?? HashMap.empty()
  }

  setView(node: NodeId, prefix: string, cursor: string, view: HashMap.HashMap<string, Shown>): void {
    this.#views.set(`${node} ${cursor} ${prefix}`, view)
  }
}
