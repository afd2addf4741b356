/**
 * The interface that every kind of fault implements: its description, the nodes it names, and how to inject it.
 */
import type * as Schema from "effect/Schema"
import type { NodeId } from "../../node/protocol/Message.ts"
import { abbreviate } from "../../node/text/Words.ts"
import type { Impact } from "./Impact.ts"
import type { Injector, Undo } from "./Injector.ts"

/** Describes one fault, and injects it. */
export interface Descriptor {
  /** The kind of fault, as `--nemesis` names it. */
  readonly name: string
  /** Its parameters, formatted for reports. */
  readonly detail: string
  /** The lines that name all nodes, of which `detail` may leave out some. Default: one line with the `nodes`. */
  readonly listNodes?: () => ReadonlyArray<string>
  /** A short summary for labels and headlines; undefined if it affects no node. */
  readonly impact: Impact | undefined
  /** The nodes that it names, which must all belong to the cluster. */
  readonly nodes: ReadonlyArray<NodeId>
  /** Why its parameters are invalid in any cluster; undefined if they are valid. */
  readonly invalidReason?: string | undefined
  /**
   * Set only if the fault stops processes: the nodes lose the state of their last `lostMs` ms. It is 0 for a crash, and
   * infinite for amnesia.
   */
  readonly lostMs?: number
  /** Whether its nodes never return. Default: false. */
  readonly isPermanent?: boolean
  /** Starts the fault, and returns a function that heals it. */
  readonly inflict: (injector: Injector) => Undo
}

/** Orders node names numerically: n10 comes after n9. */
export const compareNodes = (a: NodeId, b: NodeId): number => a.length - b.length || (a < b ? -1 : 1)

/** Formats node names for a `detail`. A long list is cut short. */
export const formatNodes = (names: ReadonlyArray<NodeId>): string => abbreviate(names.toSorted(compareNodes))

/** Formats node names, however many they are. */
export const formatAllNodes = (names: ReadonlyArray<NodeId>): string => names.toSorted(compareNodes).join(", ")

/** The decoded type of a schema. */
export type TypeOf<Fault extends Schema.Top> = Fault["Type"]

/** The `invalidReason` of a fault that affects each message with the probability `share`. */
export const invalidShareReason = (share: number): string | undefined =>
  share >= 0 && share <= 1 ? undefined : `share is ${share}; it must be from 0 to 1`

/** The `invalidReason` of a fault with a field that is a duration. */
export const invalidDurationReason = (field: string, ms: number): string | undefined =>
  ms > 0 && ms < Infinity ? undefined : `${field} is ${ms} ms; it must be a number above 0`
