/**
 * Copies of stored values. Each reader gets arrays and objects of its own. Strings cannot be changed, so readers of a
 * large value share them: otherwise one write would take its size again for every watcher.
 */
import * as Packed from "../../../node/gossip/data/Packed.ts"
import { isComposite, type Value } from "../../../node/protocol/Value.ts"
import type { Version } from "./Version.ts"

/** Values with a shorter text are not cached, but parsed again for each reader. */
const minSharedLength = 16 * 1024

/** Caches parsed values. Keys and values are both held weakly, so that the cache keeps nothing in memory. */
const parsed = new WeakMap<Version, WeakRef<{ readonly value: Value }>>()

const clone = (value: Value): Value => {
  if (!isComposite(value)) return value
  if (Array.isArray(value)) return value.map(clone)
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, clone(member)]))
}

/** A copy of the value of a version. */
export const valueOf = (version: Version): Value => {
  const { packed } = version
  if (typeof packed !== "string" || packed.length < minSharedLength) return Packed.unpack(packed)
  // A value that is larger parsed than as text is mostly arrays and objects, so sharing its strings gains little.
  if (Packed.heapBytes(packed) > Packed.textHeapBytes(packed)) return Packed.unpack(packed)
  const original = parsed.get(version)?.deref() ?? { value: Packed.unpack(packed) }
  parsed.set(version, new WeakRef(original))
  return clone(original.value)
}
