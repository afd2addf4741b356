/**
 * What every fault has: words for it, the nodes that it names, and what it does to the world. Each kind of fault has a module
 * here.
 */
import type * as Schema from "effect/Schema"
import type { NodeId } from "../../protocol/Message.ts"
import { abbreviate } from "../../text/Words.ts"
import type { Impact } from "./Impact.ts"
import type { Injector, Undo } from "./Injector.ts"

/** A fault that can be done. */
export interface Descriptor {
  /** The name of its kind, as in a scenario. */
  readonly name: string
  /** What exactly it does, in words. */
  readonly detail: string
  /** What was the matter while it was on; undefined if it harmed nobody. */
  readonly impact: Impact | undefined
  /** The nodes that it names. */
  readonly nodes: ReadonlyArray<NodeId>
  /** Why it cannot be done, whatever the cluster; undefined if it can. */
  readonly invalidReason?: string | undefined
  /** Does it, and returns what undoes it. */
  readonly inflict: (injector: Injector) => Undo
}

/** Formats node names for a `detail`, in numeric order (n10 after n9). A long list is cut short. */
export const formatNodes = (names: ReadonlyArray<NodeId>): string =>
  abbreviate(names.toSorted((a, b) => a.length - b.length || (a < b ? -1 : 1)))

/** The type of the faults that a schema describes. */
export type TypeOf<Fault extends Schema.Top> = Fault["Type"]
