/**
 * The states of a node's components. The state of one component is called its slice, and is stored in its own slot.
 *
 * Only its component reads or writes a slot, so a node can hold any components without knowing their state types. Slots
 * are keyed by name rather than by object identity, because a node that restarts after a crash creates new component
 * objects.
 */

/** The key under which a component's state is stored. */
export interface Slot<Slice> {
  /** Unique among the components of a node. */
  readonly name: string
  /** The state before the first step. */
  readonly initial: Slice
  /** Whether a simulated crash keeps any of the state: the component has `persistence` or `recover`. Default: false. */
  readonly survivesCrash?: boolean
}

interface Filled<Slice> {
  readonly slot: Slot<Slice>
  readonly slice: Slice
  readonly others: Slices
}

/** The states of all components of a node, as an immutable linked list: {@link set} returns a new one. */
export type Slices = Filled<unknown> | typeof empty

/** No components. */
export const empty = "empty"

// Slots of the same name hold the same state type: they belong to the same component, or to the object that replaces it
// after a crash.
const isIn = <Slice>(filled: Filled<unknown>, slot: Slot<Slice>): filled is Filled<Slice> =>
  filled.slot.name === slot.name

/** The state in a slot; its initial state if the slot was never filled. */
export const get = <Slice>(slices: Slices, slot: Slot<Slice>): Slice => {
  if (slices === empty) return slot.initial
  return isIn(slices, slot) ? slices.slice : get(slices.others, slot)
}

/** Whether a slot was filled. */
export const has = (slices: Slices, slot: Slot<unknown>): boolean => {
  if (slices === empty) return false
  return slices.slot.name === slot.name || has(slices.others, slot)
}

/** Empties the slots that do not survive a crash. */
export const afterCrash = (slices: Slices): Slices => {
  if (slices === empty) return empty
  const others = afterCrash(slices.others)
  return slices.slot.survivesCrash === true ? { ...slices, others } : others
}

/** Returns the slices with `slice` in the slot. */
export const set = <Slice>(slices: Slices, slot: Slot<Slice>, slice: Slice): Slices => {
  if (slices === empty) return { slot, slice, others: empty }
  return isIn(slices, slot)
    ? { slot, slice, others: slices.others }
    : { slot: slices.slot, slice: slices.slice, others: set(slices.others, slot, slice) }
}
