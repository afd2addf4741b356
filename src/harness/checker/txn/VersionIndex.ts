/**
 * The versions of all keys, while a checker infers them.
 */
import { key as canonical, type Value } from "../../../node/protocol/Value.ts"
import type { Version } from "./Transactions.ts"

/** A version whose writer, readers and overwriters are still being found. */
interface MutableVersion extends Version {
  writer: number | undefined
  readonly readers: Array<number>
  readonly overwriters: Array<number>
}

/** An index from key and value to a version. The value of a list's version is its last element. */
export class VersionIndex {
  readonly #versions = new Map<string, MutableVersion>()

  /** Finds a version, or creates it. */
  get(key: Value, value: Value): MutableVersion {
    const name = `${canonical(key)} ${canonical(value)}`
    return this.#versions.getOrInsert(name, { key, value, writer: undefined, readers: [], overwriters: [] })
  }

  /** All versions, in the order of their creation. */
  all(): ReadonlyArray<Version> {
    return [...this.#versions.values()]
  }
}
