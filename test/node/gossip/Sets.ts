/**
 * Sets, items and digests of given values.
 */
import type { Digest } from "../../../src/node/gossip/data/Digest.ts"
import { GSet } from "../../../src/node/gossip/data/GSet.ts"
import type { Side } from "../../../src/node/gossip/data/Reconciliation.ts"
import type { Item } from "../../../src/node/gossip/data/Replica.ts"
import type { Value } from "../../../src/node/protocol/Value.ts"

/** A set with these values added. */
export const addTo = (set: GSet, values: ReadonlyArray<Value>): GSet => set.merge(values).replica

/** The set of these values. */
export const setOf = (values: ReadonlyArray<Value>): GSet => addTo(GSet.empty, values)

/** These values as items, each once. */
export const itemsOf = (values: ReadonlyArray<Value>): ReadonlyArray<Item> => GSet.empty.merge(values).fresh

/** The digest of the set of these values. */
export const digestOf = (values: ReadonlyArray<Value>): Digest => setOf(values).digest

/** One side of a reconciliation, with nothing in flight. */
export const sideOf = (values: ReadonlyArray<Value>): Side => ({ replica: setOf(values), excluded: new Set() })

/** Objects of about 60 bytes, as a blocklist has them. */
export const blocklist = (from: number, to: number): ReadonlyArray<Value> =>
  Array.from({ length: to - from }, (_, index) => {
    const n = from + index
    return { block: `10.${n >> 16}.${(n >> 8) & 255}.${n & 255}`, why: "abuse", at: 1_798_222_628_437 + n }
  })
