/**
 * Collects messages about the lines of an input in bounded memory, since there may be millions.
 */
import * as Effect from "effect/Effect"
import * as Words from "../../../node/text/Words.ts"
import * as Output from "../Output.ts"

/** Writes lines to standard error. */
export const print = (lines: ReadonlyArray<string>): Effect.Effect<void> =>
  Effect.forEach(lines, Output.note, { discard: true })

/** Counts notes, and keeps the first few. Mutable. */
export class Notes {
  readonly #first: Array<string> = []
  count = 0

  add(note: string): void {
    if (this.count++ < Words.maxListed) this.#first.push(note)
  }

  /** The first notes, and how many more there are. */
  lines(): ReadonlyArray<string> {
    const more = this.count - this.#first.length
    return more > 0 ? [...this.#first, `and ${Words.number(more)} more like these`] : this.#first
  }
}
