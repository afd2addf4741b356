/**
 * Consistency models for transactions, defined by the anomalies that they forbid (Adya 1999).
 *
 * A model forbids some dependency cycles, and some anomalies that need no cycle. All have Jepsen's names.
 */
import * as Record from "effect/Record"
import type { Rule } from "./Cycles.ts"

/** A consistency model. */
export interface Model {
  /** Which cycles are forbidden. */
  readonly rule: Rule
  /** Which other anomalies are forbidden. */
  readonly forbids: ReadonlyArray<string>
  /**
   * Which time edges the graph has: real-time order among all transactions, process order within each client, or none.
   */
  readonly time: "all" | "client" | undefined
}

const dirtyAnomalies = ["G1a", "G1b", "incompatible-order", "dirty-update", "future-read"]

const model = (kinds: Rule["kinds"], allowsAdjacentRw: boolean, forbids: ReadonlyArray<string>): Model => ({
  rule: { kinds, allowsAdjacentRw },
  forbids: ["cyclic-versions", "duplicate-elements", ...forbids],
  time: undefined
})

const readUncommitted = model(["ww"], true, [])
const readCommitted = model(["ww", "wr"], true, dirtyAnomalies)
const snapshotIsolation = model(["ww", "wr", "rw"], false, [...dirtyAnomalies, "lost-update", "internal"])
const serializable = model(["ww", "wr", "rw"], true, [
  ...dirtyAnomalies,
  "lost-update",
  "internal",
  "no-writer-of-value"
])

/** Adds real-time or process order to a model. */
const strong = ({ forbids, rule }: Model, time: "all" | "client"): Model => ({
  rule: { ...rule, kinds: [...rule.kinds, "time"] },
  forbids,
  time
})

/** Each model by its name. */
export const models = {
  "read-uncommitted": readUncommitted,
  "read-committed": readCommitted,
  "monotonic-atomic-view": readCommitted,
  "read-atomic": model(["ww", "wr"], true, [...dirtyAnomalies, "internal"]),
  "cursor-stability": model(["ww", "wr"], true, [...dirtyAnomalies, "lost-update"]),
  "repeatable-read": model(["ww", "wr", "rw"], true, [...dirtyAnomalies, "lost-update"]),
  "snapshot-isolation": snapshotIsolation,
  serializable,
  "strong-session-read-uncommitted": strong(readUncommitted, "client"),
  "strong-session-read-committed": strong(readCommitted, "client"),
  "strong-session-snapshot-isolation": strong(snapshotIsolation, "client"),
  "strong-session-serializable": strong(serializable, "client"),
  "strong-read-uncommitted": strong(readUncommitted, "all"),
  "strong-read-committed": strong(readCommitted, "all"),
  "strong-snapshot-isolation": strong(snapshotIsolation, "all"),
  "strict-serializable": strong(serializable, "all")
} satisfies Readonly<Record<string, Model>>

/** The name of a model. */
export type Name = keyof typeof models

/** The names of all models. */
export const names = Record.keys(models)
