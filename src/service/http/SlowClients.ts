/**
 * Bounds the memory that slow clients use. An unsent response keeps its values in memory (pins them), even after their
 * keys are overwritten. If these old values exceed one limit for all clients together, the clients that are furthest
 * behind are disconnected.
 */
import * as Effect from "effect/Effect"
import * as Latch from "effect/Latch"
import * as Ref from "effect/Ref"
import { mapIn } from "../../node/api/Replicas.ts"
import { maxPeerHeapBytes } from "../../node/gossip/Admission.ts"
import { NodeState } from "../../node/runtime/step/State.ts"
import { asTable } from "../map/data/Table.ts"
import { limits } from "./Limits.ts"
import { garbageBytesOf, type Pin } from "./Texts.ts"

/** A response, or a batch of events, that has not been written yet. */
export interface Waiting extends Pin {
  readonly disconnect: () => void
}

/** Tracks a response as waiting, until the returned function is called. */
export type Track = (waiting: Waiting) => () => void

/**
 * The oldest pins that must be dropped so that the rest fit into `roomBytes`. The memory that some pins retain is at
 * most the smaller of:
 *
 * - the sum of their `maxBytes`
 * - the garbage that the map has produced since the oldest of them was taken
 */
export const findExcess = <A extends Pin>(
  pins: Iterable<A>,
  garbageBytes: number,
  roomBytes: number
): ReadonlyArray<A> => {
  let bytes = 0
  const excess: Array<A> = []
  for (const pin of [...pins].toSorted((a, b) => b.sinceBytes - a.sinceBytes)) {
    bytes += pin.maxBytes
    if (Math.min(bytes, garbageBytes - pin.sinceBytes) > roomBytes) excess.push(pin)
  }
  return excess
}

/** Short enough that a node overwrites only a few megabytes between two checks. */
const checkInterval = "20 millis"

/** Checks the waiting responses until the scope closes. */
export const make = Effect.gen(function* () {
  const node = yield* NodeState
  const all = new Set<Waiting>()
  const someWait = Latch.makeUnsafe()
  const check = (): void => {
    if (all.size === 0) return void someWait.closeUnsafe()
    const map = mapIn(Ref.getUnsafe(node))?.gossip
    if (map === undefined) return
    const roomBytes = Math.max(limits.minOldValueBytes, maxPeerHeapBytes(map) - map.store.heapBytes)
    for (const { disconnect } of findExcess(all, garbageBytesOf(asTable(map.store)), roomBytes)) disconnect()
  }
  yield* Effect.forkScoped(
    Effect.forever(Effect.andThen(someWait.await, Effect.delay(Effect.sync(check), checkInterval)))
  )
  return ((waiting) => {
    all.add(waiting)
    someWait.openUnsafe()
    return () => void all.delete(waiting)
  }) satisfies Track
})
