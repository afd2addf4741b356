/**
 * Collects messages about the lines of an input in bounded memory, since there may be millions.
 */
import * as Effect from "effect/Effect"
import * as Words from "../../../node/text/Words.ts"
import * as Output from "../Output.ts"

/** Counts notes, and keeps the first few. Mutable. */
export class Notes {
  readonly #first: Array<string> = []
  count = 0

  add(note: string): void {
    if (this.count++ < Words.maxListed) this.#first.push(note)
  }

  /** Writes the first ones to standard error, and how many more there are. */
  print(): Effect.Effect<void> {
    const more = this.count - this.#first.length
    const rest = more > 0 ? [`and ${Words.number(more)} more like these`] : []
    return Effect.forEach([...this.#first, ...rest], Output.note, { discard: true })
  }
}
