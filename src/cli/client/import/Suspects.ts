/**
 * The summary of addresses that are valid, and are imported, but are probably not meant.
 */
import * as Effect from "effect/Effect"
import * as Words from "../../../node/text/Words.ts"
import * as Output from "../Output.ts"
import { hasHostBits, isLocal, kindOf } from "./Addresses.ts"

interface Suspicion {
  readonly what: string
  readonly applies: (address: string) => boolean
}

const suspicions: ReadonlyArray<Suspicion> = [
  { what: "with loopback or private addresses, whose block may lock out your own proxy", applies: isLocal },
  { what: "with bits beyond the prefix, so that the network may be wider than intended", applies: hasHostBits },
  {
    what: "with capitals or a final dot, which a lookup of the usual spelling will miss",
    applies: (address) => /\p{Lu}|\.$/u.test(address) && kindOf(address) !== "ip"
  }
]

/** Counts the addresses under each suspicion, and keeps the first. Mutable. */
export class Suspects {
  readonly #found = new Map<Suspicion, { count: number; readonly example: string }>()

  add(address: string, place: string): void {
    for (const suspicion of suspicions) {
      if (!suspicion.applies(address)) continue
      const found = this.#found.get(suspicion) ?? { count: 0, example: `${Output.json(address)} on ${place}` }
      found.count++
      this.#found.set(suspicion, found)
    }
  }

  /** Writes the summary to standard error, unless it is empty. */
  print(): Effect.Effect<void> {
    const lines = [...this.#found].map(
      ([{ what }, { count, example }]) => `  ${Words.plural(count, "entry", "entries")} ${what}, such as ${example}`
    )
    const heading = "warning: these are taken as they are written, but may not be meant:"
    return lines.length === 0 ? Effect.void : Effect.forEach([heading, ...lines], Output.note, { discard: true })
  }
}
