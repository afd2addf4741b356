/**
 * One `read` of many integers, from the request line to the bytes of the reply, with a new value between any two reads.
 */
import * as Effect from "effect/Effect"
import * as Core from "./Core.ts"
import type { Figure } from "./Figure.ts"
import * as Lines from "./Lines.ts"

const count = 100_000
const encoder = new TextEncoder()

const timed = (action: () => Uint8Array): number => {
  const start = performance.now()
  const bytes = action()
  const elapsed = performance.now() - start
  if (bytes.length < count) throw new Error(`a reply of ${bytes.length} bytes`)
  return elapsed
}

/** The figure, measured in this process. */
export const make = Effect.gen(function* () {
  const node = yield* Core.makeNode
  const set = new Set<number>()
  let next = 0
  node([Lines.init])
  for (; next < count; next++) {
    node([Lines.broadcast(next)])
    set.add(next)
  }
  const ours = Effect.sync(() => {
    node([Lines.broadcast(next++)])
    return timed(() => node([Lines.read]))
  })
  const baseline = Effect.sync(() => {
    set.add(next)
    return timed(() => encoder.encode(JSON.stringify([...set])))
  })
  const figure: Figure<never> = { name: "read of 100,000 integers", unit: "ms", limit: 0.75, runs: 51, ours, baseline }
  return figure
})
