/**
 * The Wing-Gong/Lowe linearizability search for one register: is there an order of the steps that explains every reply
 * and respects real time, so that a step that ended precedes every step that began later?
 *
 * The search walks through the history in time order (Lowe 2017, just-in-time linearization). It linearizes a step only
 * when that step, or one that must follow it, ends. {@link findsLinearization} searches depth-first and usually
 * succeeds at once, however many steps are indeterminate. {@link findNonlinearizable} searches breadth-first, advancing
 * all states together until none is left.
 */
import * as Arr from "effect/Array"
import * as Order from "effect/Order"

/** An operation on a register, modelled as a compare-and-set. */
export interface RegisterStep {
  /** The value that the register must have; undefined for an unconditional write. */
  readonly from: string | undefined
  /** The value that the register has after it. */
  readonly to: string
  readonly begin: number
  /** The latest time at which it can take effect; infinite if it is indeterminate and may do so at any time. */
  readonly end: number
  /** Whether it definitely took effect. Otherwise the search may skip it. */
  readonly isDefinite: boolean
  /** For a read: the register must have any value but `from`. This models a compare-and-set that was refused. */
  readonly isNegated?: boolean
}

const isWrite = ({ from }: RegisterStep): boolean => from === undefined

/** Whether a step is a read, or a compare-and-set that leaves the value unchanged. */
export const isRead = ({ from, to }: RegisterStep): boolean => from === to

/** Whether a step can be linearized without changing a register that has this value. */
const isNoOp = ({ from = "", isNegated = false, to }: RegisterStep, value: string): boolean =>
  isNegated ? from !== value : to === value && (from === "" || from === value)

/** A pending step, which has begun and not ended, with the masks of its two bits in a {@link State}. */
interface Pending {
  readonly step: RegisterStep
  /** Set while a definite step still needs a linearization point. */
  readonly owed: bigint
  /** Set once the step has changed the register, so that it cannot do so again. */
  readonly applied: bigint
}

/**
 * A search state: the register's value and the bits of the pending steps. Of two states with the same value, the one
 * whose bits are a subset of the other's dominates it.
 */
interface State {
  readonly value: string
  readonly bits: bigint
}

/** The remaining search budget, counted in steps followed and states compared. It bounds time and memory. */
export interface Budget {
  left: number
}

/** A set of states that drops the dominated ones. */
class StateSet {
  readonly #bits = new Map<string, ReadonlyArray<bigint>>()
  readonly #budget: Budget

  constructor(budget: Budget, states: Iterable<State> = []) {
    this.#budget = budget
    for (const state of states) this.add(state)
  }

  get all(): ReadonlyArray<State> {
    return [...this.#bits].flatMap(([value, all]) => all.map((bits) => ({ value, bits })))
  }

  /** Adds a state and returns true, unless a state in the set dominates it. */
  add({ bits, value }: State): boolean {
    const all = this.#bits.get(value) ?? []
    this.#budget.left -= 1 + all.length
    if (all.some((other) => (other & ~bits) === 0n)) return false
    this.#bits.set(value, [...all.filter((other) => (bits & ~other) !== 0n), bits])
    return true
  }
}

/** Builds the successor function: the states reached when one of the pending steps changes the register. */
const makeSuccessors = (pending: Iterable<Pending>): ((state: State) => ReadonlyArray<State>) => {
  const kinds = new Map<string, Array<Pending>>()
  // For each value, the pending steps that are no-ops once the register has it. A write also linearizes every other
  // pending write, as overwritten just before it.
  const noOps = new Map<string, bigint>()
  // The negated reads: all of them, and for each value those that rule it out.
  let negated = 0n
  const rulingOut = new Map<string, bigint>()
  let writes = 0n
  for (const entry of Arr.sortWith(pending, ({ step }) => step.end, Order.Number)) {
    const { owed, step } = entry
    const { from, to } = step
    if (isWrite(step)) writes |= owed
    if (step.isNegated === true) {
      negated |= owed
      rulingOut.set(to, (rulingOut.get(to) ?? 0n) | owed)
    }
    if (isNoOp(step, to)) noOps.set(to, (noOps.get(to) ?? 0n) | owed)
    if (isRead(step)) continue
    // An optional step must not substitute for a definite one that ends later.
    const kind = `${from} ${to} ${!step.isDefinite && step.end < Infinity}`
    kinds.getOrInsert(kind, []).push(entry)
  }
  return ({ bits, value }) =>
    Array.from(kinds.values(), (same): ReadonlyArray<State> => {
      // Among equivalent steps, linearize the one with the earliest deadline first.
      const next = same.find(({ applied }) => (bits & applied) === 0n)
      if (next === undefined || (next.step.from !== undefined && next.step.from !== value)) return []
      const { to } = next.step
      const satisfied = (noOps.get(to) ?? 0n) | (negated & ~(rulingOut.get(to) ?? 0n))
      const linearized = satisfied | (isWrite(next.step) ? writes : 0n)
      return [{ value: to, bits: (bits | next.applied) & ~(linearized | next.owed) }]
    }).flat()
}

/** The invocation or completion of a step. */
interface Event {
  readonly isEnd: boolean
  readonly entry: Pending
}

/** The events of a history in time order, with a cursor that tracks the pending steps. */
class Timeline {
  readonly events: ReadonlyArray<Event>
  readonly #pending = new Set<Pending>()
  #cursor = 0
  #anyOwed = 0n

  constructor(steps: ReadonlyArray<RegisterStep>) {
    const free: Array<bigint> = []
    const pending = new Map<RegisterStep, Pending>()
    const begin = (step: RegisterStep): Event => {
      const owed = free.pop() ?? 1n << BigInt(2 * pending.size)
      const entry = { step, owed, applied: owed << 1n }
      this.#anyOwed |= owed
      pending.set(step, entry)
      return { isEnd: false, entry }
    }
    this.events = steps
      .flatMap((step) => [
        { at: step.begin, isEnd: false, step },
        ...(step.end === Infinity ? [] : [{ at: step.end, isEnd: true, step }])
      ])
      // Invocations sort first, so steps that touch at one instant count as concurrent.
      .toSorted((a, b) => a.at - b.at || Number(a.isEnd) - Number(b.isEnd))
      .map(({ step }) => {
        const entry = pending.get(step)
        if (entry === undefined) return begin(step)
        pending.delete(step)
        free.push(entry.owed)
        return { isEnd: true, entry }
      })
  }

  /** Moves the cursor to just before the event at `index`, and returns the steps pending there. */
  #pendingAt(index: number): ReadonlySet<Pending> {
    const moveOver = (event: Event | undefined, isForward: boolean) => {
      if (event === undefined) return
      if (event.isEnd === isForward) this.#pending.delete(event.entry)
      else this.#pending.add(event.entry)
    }
    while (this.#cursor < index) moveOver(this.events[this.#cursor++], true)
    while (this.#cursor > index) moveOver(this.events[--this.#cursor], false)
    return this.#pending
  }

  /** Advances the possible states past the event at `index`. */
  after(index: number, states: ReadonlyArray<State>, budget: Budget): ReadonlyArray<State> {
    budget.left -= states.length
    const event = this.events[index]
    if (event === undefined) return states
    const { owed, applied, step } = event.entry
    if (!event.isEnd) {
      if (!step.isDefinite) return states
      return states.map((state) => (isNoOp(step, state.value) ? state : { ...state, bits: state.bits | owed }))
    }
    if (isRead(step) && states.every(({ bits }) => (bits & owed) === 0n)) return states
    const after = new StateSet(budget)
    const seen = new StateSet(budget, states)
    const queue = [...states]
    let successors: ReturnType<typeof makeSuccessors> | undefined
    for (const state of queue) {
      const isOwed = (state.bits & owed) !== 0n
      if (!isOwed) after.add({ ...state, bits: state.bits & ~applied })
      if (isRead(step) ? !isOwed : (state.bits & applied) !== 0n) continue
      if (budget.left < 0) break
      successors ??= makeSuccessors(this.#pendingAt(index))
      const reached = successors(state)
      // If linearizing this step alone leaves no other step owing, linearizing others before it gains nothing.
      const alone = reached.find(({ bits }) => (bits & applied) !== 0n && (bits & this.#anyOwed) === 0n)
      for (const next of alone === undefined ? reached : [alone]) if (seen.add(next)) queue.push(next)
    }
    return after.all
  }
}

/**
 * Searches depth-first for a linearization from this initial value. Returns false if there is none, or if the budget
 * runs out.
 */
export const findsLinearization = (steps: ReadonlyArray<RegisterStep>, value: string, budget: Budget): boolean => {
  const timeline = new Timeline(steps)
  const visited = new Map<number, StateSet>()
  const stack = [{ index: 0, state: { value, bits: 0n } }]
  for (let next = stack.pop(); next !== undefined && budget.left >= 0; next = stack.pop()) {
    let { index, state }: { index: number; state: State } = next
    for (;;) {
      if (index === timeline.events.length) return true
      const [first, ...others] = timeline.after(index++, [state], budget)
      if (first === undefined) break
      state = first
      if (others.length === 0) continue
      const before = visited.getOrInsertComputed(index, () => new StateSet(budget))
      for (const other of others.toReversed()) if (before.add(other)) stack.push({ index, state: other })
      if (!before.add(first)) break
    }
  }
  return false
}

/**
 * Searches breadth-first from all these initial values, and returns the first step that cannot be linearized; undefined
 * if there is none, and unknown if the budget runs out.
 */
export const findNonlinearizable = <One extends RegisterStep>(
  steps: ReadonlyArray<One>,
  values: Iterable<string>,
  budget: Budget
): One | "unknown" | undefined => {
  budget.left -= steps.length
  if (budget.left < 0) return "unknown"
  const timeline = new Timeline(steps)
  let states: ReadonlyArray<State> = Array.from(values, (value) => ({ value, bits: 0n }))
  for (const [index, { entry }] of timeline.events.entries()) {
    states = timeline.after(index, states, budget)
    if (budget.left < 0) return "unknown"
    if (states.length === 0) return steps.find((step) => step === entry.step)
  }
  return undefined
}
