/**
 * Consistency models of transactions, by what they forbid.
 *
 * A model forbids circles of dependencies, and some things that show without a circle. All are named as Jepsen names them.
 */
import * as Record from "effect/Record"
import type { Rule } from "./Cycles.ts"

/** A consistency model. */
export interface Model {
  /** Which circles are forbidden. */
  readonly rule: Rule
  /** Which other anomalies are forbidden. */
  readonly forbids: ReadonlyArray<string>
  /** Whose order in time counts: that of all transactions, of each client's own, or none. */
  readonly time: "all" | "client" | undefined
}

const dirty = ["G1a", "G1b", "incompatible-order", "dirty-update", "future-read"]

const model = (kinds: Rule["kinds"], adjacent: boolean, forbids: ReadonlyArray<string>): Model => ({
  rule: { kinds, adjacent },
  forbids: ["cyclic-versions", "duplicate-elements", ...forbids],
  time: undefined
})

const readUncommitted = model(["ww"], true, [])
const readCommitted = model(["ww", "wr"], true, dirty)
const snapshotIsolation = model(["ww", "wr", "rw"], false, [...dirty, "lost-update", "internal"])
const serializable = model(["ww", "wr", "rw"], true, [...dirty, "lost-update", "internal", "no-writer-of-value"])

/** The model with the order in time added. */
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
  "read-atomic": model(["ww", "wr"], true, [...dirty, "internal"]),
  "cursor-stability": model(["ww", "wr"], true, [...dirty, "lost-update"]),
  "repeatable-read": model(["ww", "wr", "rw"], true, [...dirty, "lost-update"]),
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
