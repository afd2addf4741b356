/**
 * Whether what was done to a register has an order that explains every reply and keeps to time: what had ended comes before what
 * began later.
 *
 * The search follows time (Lowe 2017, just-in-time linearization). A step has its effect only when it, or another that had to come
 * after it, ends. {@link exists} tries one way after the other, and mostly finds an order at once, however many steps are in
 * doubt. {@link contradiction} follows all ways together, until none is left.
 */
import * as Arr from "effect/Array"
import * as Order from "effect/Order"

/** What a request does to a register. */
export interface Step {
  /** The value that the register must have; undefined if any will do. */
  readonly from: string | undefined
  /** The value that the register has after it. */
  readonly to: string
  readonly begin: number
  /** When it had its effect at the latest; infinite if it may still have one at any time. */
  readonly end: number
  /** Whether it certainly had its effect. */
  readonly isSure: boolean
}

const isWrite = ({ from }: Step): boolean => from === undefined

/** Whether a step only reads, or does what comes to the same. */
export const isRead = ({ from, to }: Step): boolean => from === to

/** Whether a step can have its effect without being noticed while the register has this value. */
const isIdle = ({ from = "", to }: Step, value: string): boolean => to === value && (from === "" || from === value)

/** A step while it may have its effect, with its two bits in a {@link State}. */
interface Open {
  readonly step: Step
  /** Set while nothing explains when a step had its effect that must have one. */
  readonly owed: bigint
  /** Set when the step has changed the register, and cannot do so again. */
  readonly spent: bigint
}

/** A state in which the register may be. Of two with the same value, the one whose bits are all set in the other is as good. */
interface State {
  readonly value: string
  readonly bits: bigint
}

/** How much may still be tried, in steps that are followed and states that are compared. It bounds time and memory. */
export interface Effort {
  left: number
}

/** States, without those that are no better than another. */
class States {
  readonly #bits = new Map<string, ReadonlyArray<bigint>>()
  readonly #effort: Effort

  constructor(effort: Effort, states: Iterable<State> = []) {
    this.#effort = effort
    for (const state of states) this.add(state)
  }

  get all(): ReadonlyArray<State> {
    return [...this.#bits].flatMap(([value, all]) => all.map((bits) => ({ value, bits })))
  }

  /** Adds a state and returns true, unless one that is there is as good. */
  add({ bits, value }: State): boolean {
    const all = this.#bits.get(value) ?? []
    this.#effort.left -= 1 + all.length
    if (all.some((other) => (other & ~bits) === 0n)) return false
    this.#bits.set(value, [...all.filter((other) => (bits & ~other) !== 0n), bits])
    return true
  }
}

/** Says which states can come after a state, if one of the open steps changes the register. */
const changing = (open: Iterable<Open>): ((state: State) => ReadonlyArray<State>) => {
  const kinds = new Map<string, Array<Open>>()
  // Steps that nobody notices if the register gets this value. Before a write, all other writes can have happened, too.
  const idle = new Map<string, bigint>()
  let writes = 0n
  for (const one of Arr.sortWith(open, ({ step }) => step.end, Order.Number)) {
    const { owed, step } = one
    const { from, to } = step
    if (isWrite(step)) writes |= owed
    if (isIdle(step, to)) idle.set(to, (idle.get(to) ?? 0n) | owed)
    if (isRead(step)) continue
    // A step that may be left out must not stand in for one that ends later and may not.
    const kind = `${from} ${to} ${!step.isSure && step.end < Infinity}`
    const same = kinds.get(kind)
    if (same === undefined) kinds.set(kind, [one])
    else same.push(one)
  }
  return ({ bits, value }) =>
    Array.from(kinds.values(), (same): ReadonlyArray<State> => {
      // Of steps that do the same, whichever must have its effect first comes first.
      const next = same.find(({ spent }) => (bits & spent) === 0n)
      if (next === undefined || (next.step.from !== undefined && next.step.from !== value)) return []
      const { to } = next.step
      const explained = (idle.get(to) ?? 0n) | (isWrite(next.step) ? writes : 0n)
      return [{ value: to, bits: (bits | next.spent) & ~(explained | next.owed) }]
    }).flat()
}

/** A step begins or ends. */
interface Event {
  readonly isEnd: boolean
  readonly one: Open
}

/** When steps begin and end, and which are open in between. */
class Course {
  readonly events: ReadonlyArray<Event>
  readonly #open = new Set<Open>()
  #place = 0
  #anyOwed = 0n

  constructor(steps: ReadonlyArray<Step>) {
    const free: Array<bigint> = []
    const open = new Map<Step, Open>()
    const begin = (step: Step): Event => {
      const owed = free.pop() ?? 1n << BigInt(2 * open.size)
      const one = { step, owed, spent: owed << 1n }
      this.#anyOwed |= owed
      open.set(step, one)
      return { isEnd: false, one }
    }
    this.events = steps
      .flatMap((step) => [
        { at: step.begin, isEnd: false, step },
        ...(step.end === Infinity ? [] : [{ at: step.end, isEnd: true, step }])
      ])
      // What begins and ends at the same time is concurrent.
      .toSorted((a, b) => a.at - b.at || Number(a.isEnd) - Number(b.isEnd))
      .map(({ step }) => {
        const one = open.get(step)
        if (one === undefined) return begin(step)
        open.delete(step)
        free.push(one.owed)
        return { isEnd: true, one }
      })
  }

  /** The steps that are open before the event at this place. */
  #openAt(place: number): ReadonlySet<Open> {
    const pass = (event: Event | undefined, isForward: boolean) => {
      if (event === undefined) return
      if (event.isEnd === isForward) this.#open.delete(event.one)
      else this.#open.add(event.one)
    }
    while (this.#place < place) pass(this.events[this.#place++], true)
    while (this.#place > place) pass(this.events[--this.#place], false)
    return this.#open
  }

  /** The states in which a register may be after the event at this place, given those before. */
  after(place: number, states: ReadonlyArray<State>, effort: Effort): ReadonlyArray<State> {
    effort.left -= states.length
    const event = this.events[place]
    if (event === undefined) return states
    const { owed, spent, step } = event.one
    if (!event.isEnd) {
      if (!step.isSure) return states
      return states.map((state) => (isIdle(step, state.value) ? state : { ...state, bits: state.bits | owed }))
    }
    if (isRead(step) && states.every(({ bits }) => (bits & owed) === 0n)) return states
    const after = new States(effort)
    const seen = new States(effort, states)
    const line = [...states]
    let change: ReturnType<typeof changing> | undefined
    for (const state of line) {
      const isOwed = (state.bits & owed) !== 0n
      if (!isOwed) after.add({ ...state, bits: state.bits & ~spent })
      if (isRead(step) ? !isOwed : (state.bits & spent) !== 0n) continue
      if (effort.left < 0) break
      change ??= changing(this.#openAt(place))
      const reached = change(state)
      // If the step alone explains everything, nothing is won by others before it.
      const alone = reached.find(({ bits }) => (bits & spent) !== 0n && (bits & this.#anyOwed) === 0n)
      for (const next of alone === undefined ? reached : [alone]) if (seen.add(next)) line.push(next)
    }
    return after.all
  }
}

/** Whether an order is found if the register had this value at first. False if there is none, or if that would take more than this effort. */
export const exists = (steps: ReadonlyArray<Step>, value: string, effort: Effort): boolean => {
  const course = new Course(steps)
  const tried = new Map<number, States>()
  const left = [{ place: 0, state: { value, bits: 0n } }]
  for (let next = left.pop(); next !== undefined && effort.left >= 0; next = left.pop()) {
    let { place, state }: { place: number; state: State } = next
    for (;;) {
      if (place === course.events.length) return true
      const [first, ...others] = course.after(place++, [state], effort)
      if (first === undefined) break
      state = first
      if (others.length === 0) continue
      const before = tried.get(place) ?? new States(effort)
      tried.set(place, before)
      for (const other of others.toReversed()) if (before.add(other)) left.push({ place, state: other })
      if (!before.add(first)) break
    }
  }
  return false
}

/**
 * The first step that cannot have had its effect in time if the register had one of these values at first; undefined if there is
 * none, and unknown if that would take more than this effort.
 */
export const contradiction = <One extends Step>(
  steps: ReadonlyArray<One>,
  values: Iterable<string>,
  effort: Effort
): One | "unknown" | undefined => {
  effort.left -= steps.length
  if (effort.left < 0) return "unknown"
  const course = new Course(steps)
  let states: ReadonlyArray<State> = Array.from(values, (value) => ({ value, bits: 0n }))
  for (const [place, { one }] of course.events.entries()) {
    states = course.after(place, states, effort)
    if (effort.left < 0) return "unknown"
    if (states.length === 0) return steps.find((step) => step === one.step)
  }
  return undefined
}
