/**
 * The checker of grow-only sets, by the rules of Jepsen's `set-full`, and by stricter ones where those are lenient.
 *
 * A value is known from the moment its addition is acknowledged or the first read that shows it completes, whichever is
 * earlier. Of all successful reads, compare the last one that shows the value with the last one that misses it, by the time
 * of their invocation. If the last one that shows it came later, the value is stable. If the last one that misses it came
 * later, and after the value was known, the value is lost. Otherwise it was never read.
 *
 * Maelstrom calls a run valid if no value is lost, even if some nodes miss values. Here a run is also complete if the last
 * read of every node shows every known value exactly once.
 *
 * @module
 * @since 0.1.0
 */
import { key, type Value } from "../../../protocol/Value.ts"
import type { NodeId } from "../../../protocol/Message.ts"
import * as Failures from "../Failures.ts"
import type { History, Operation } from "../../history/History.ts"
import type { ListView } from "../../history/Replies.ts"
import { type Quantiles, quantiles } from "../Quantiles.ts"
import type { Judgement } from "../Verdict.ts"
import * as Words from "../../../text/Words.ts"

/**
 * A known value that is not exactly once in the last read of every node.
 *
 * @category models
 * @since 0.1.0
 */
export interface Incomplete {
  readonly value: Value
  /** The nodes whose last read misses it, shows it more than once, or did not succeed. */
  readonly nodes: ReadonlyArray<string>
}

/**
 * What became of the values of a set. Times in ms.
 *
 * @category models
 * @since 0.1.0
 */
export interface SetFigures {
  readonly attempt_count: number
  readonly acknowledged_count: number
  readonly stable_count: number
  readonly lost_count: number
  readonly lost: ReadonlyArray<Value>
  readonly never_read_count: number
  readonly never_read: ReadonlyArray<Value>
  /** The values that were neither read nor acknowledged: no node has promised to keep them. */
  readonly unacknowledged_count: number
  readonly unacknowledged: ReadonlyArray<Value>
  readonly stale_count: number
  readonly duplicated_count: number
  readonly duplicated: ReadonlyArray<Value>
  readonly incomplete_count: number
  readonly incomplete: ReadonlyArray<Incomplete>
  /** Values that some read shows although no client added them. */
  readonly unexpected: ReadonlyArray<Value>
  /** From the moment a value was known to the last read that missed it, in whole ms; null if no value is stable. */
  readonly stable_latencies: Quantiles | null
}

/**
 * What the checker says: valid if no value is lost, unknown if no value is stable either; complete if the last read of every
 * node succeeded and shows every known value exactly once.
 *
 * @category models
 * @since 0.1.0
 */
export interface SetJudgement extends Judgement {
  readonly set: SetFigures
}

/**
 * How the operations of a workload add to a set and read it. Each is undefined for all other operations.
 *
 * @category models
 * @since 0.1.0
 */
export interface SetOperations<Op extends Operation> {
  /** The value that an operation adds, whether it succeeded or not. */
  readonly added: (operation: Op) => Value | undefined
  /** The values that a successful read shows. */
  readonly shown: (operation: Op) => ReadonlyArray<Value> | ListView<Value> | undefined
}

/** A value that was added or that reads show, and what is known of it. Times in ms since the start. */
interface Element {
  readonly value: Value
  /** Whether a client added it. */
  readonly isAdded: boolean
  acknowledged: boolean
  /** When it became known; infinite if it never did. */
  known: number
  /** When the last read that shows it was invoked; −∞ if there is none. */
  shown: number
  /** When the last read that misses it was invoked; −∞ if there is none. */
  missed: number
  /** The place of the latest list that has it, while lists are gone through in order; −1 before the first. */
  lister: number
}

/** Equal for two values that are equal as JSON. A number stands for itself, because making a text of it takes longer. */
const identity = (value: Value): number | string => (typeof value === "number" ? value : key(value))

/** A successful read. */
interface Read extends Pick<Operation, "node" | "invoked" | "completed"> {
  readonly shown: ListView<Value>
}

interface Gathered {
  readonly attempts: number
  /** The values that were added. */
  readonly added: ReadonlyArray<Element>
  /** The values that reads show although no client added them. */
  readonly unexpected: ReadonlyArray<Element>
  /** The values that some read lists more than once. */
  readonly duplicated: ReadonlySet<Element>
  /** What the last read of each node lists. */
  readonly lastReads: ReadonlyMap<NodeId, ReadonlyArray<Element>>
}

/** When the last of some reads was invoked that are in this order. */
const lastOf = (reads: ReadonlyArray<Read>): number => reads.at(-1)?.invoked ?? -Infinity

/** For each of these reads: when the first of it and those behind it completed, and when the last was invoked. */
const together = (reads: ReadonlyArray<Read>) => {
  let [known, shown] = [Infinity, -Infinity]
  return reads
    .toReversed()
    .map(({ completed, invoked }) => {
      known = Math.min(known, completed)
      shown = Math.max(shown, invoked)
      return { known, shown }
    })
    .toReversed()
}

const gather = <Op extends Operation>(
  operations: ReadonlyArray<Op>,
  { added: addedBy, shown: shownBy }: SetOperations<Op>
): Gathered => {
  const elements = new Map<number | string, Element>()
  const elementOf = (value: Value, isAdded: boolean): Element => {
    const id = identity(value)
    const before = elements.get(id)
    if (before !== undefined) return before
    const nothing = { acknowledged: false, known: Infinity, shown: -Infinity, missed: -Infinity, lister: -1 }
    const element: Element = { value, isAdded, ...nothing }
    elements.set(id, element)
    return element
  }

  let attempts = 0
  for (const operation of operations) {
    const value = addedBy(operation)
    if (value === undefined) continue
    attempts++
    const element = elementOf(value, true)
    if (operation.ending !== "ok") continue
    element.acknowledged = true
    element.known = Math.min(element.known, operation.completed)
  }
  // A plain list may have been made for this call alone. To keep all of them would take the square of a run's memory.
  const again = (operation: Op) => (): ReadonlyArray<Value> => {
    const values = shownBy(operation) ?? []
    return "source" in values ? values.get() : values
  }
  const lists = new Map<object, Array<Read>>()
  const finals = new Map<NodeId, Read>()
  for (const operation of operations.toSorted((a, b) => a.invoked - b.invoked)) {
    const values = shownBy(operation)
    if (values === undefined) continue
    const shown = "source" in values ? values : { source: operation, length: values.length, get: again(operation) }
    const { completed, final, invoked, node } = operation
    const read = { node, invoked, completed, shown }
    const same = lists.get(shown.source)
    if (same === undefined) lists.set(shown.source, [read])
    else same.push(read)
    if (final) finals.set(node, read)
  }
  // A long run has many reads, and each may list everything. So nothing here has what all of them list at once, and reads that show the
  // beginnings of one list are gone through together.
  const lastReads = new Map<NodeId, ReadonlyArray<Element>>()
  const duplicated = new Set<Element>()
  let place = -1
  let before = -Infinity
  for (const reads of [...lists.values()].toSorted((a, b) => lastOf(a) - lastOf(b))) {
    place++
    const growing = reads.toSorted((a, b) => a.shown.length - b.shown.length)
    const listed = (growing.at(-1)?.shown.get() ?? []).map((value) => elementOf(value, false))
    const since = together(growing)
    let from = 0
    let missed = -Infinity
    for (const [
      index,
      {
        invoked,
        shown: { length }
      }
    ] of growing.entries()) {
      const { known = Infinity, shown = -Infinity } = since[index] ?? {}
      for (const element of listed.slice(from, length)) {
        if (element.lister === place) {
          duplicated.add(element)
          continue
        }
        element.missed = Math.max(element.missed, missed, element.lister === place - 1 ? -Infinity : before)
        element.lister = place
        element.shown = Math.max(element.shown, shown)
        element.known = Math.min(element.known, known)
      }
      from = length
      missed = Math.max(missed, invoked)
    }
    for (const read of reads) {
      if (finals.get(read.node) === read) lastReads.set(read.node, listed.slice(0, read.shown.length))
    }
    before = lastOf(reads)
  }
  const all = [...elements.values()]
  for (const element of all) if (element.lister !== place) element.missed = Math.max(element.missed, before)
  const added = all.filter(({ isAdded }) => isAdded)
  return { attempts, added, unexpected: all.filter(({ isAdded }) => !isAdded), duplicated, lastReads }
}

const isStable = ({ missed, shown }: Element): boolean => shown > missed
const isLost = ({ known, missed, shown }: Element): boolean => known < Infinity && missed > shown && missed > known

// As Maelstrom does: the value was missing up to and including the moment of that read, counted in ns, rounded down to ms.
const staleness = ({ known, missed }: Element): number =>
  missed === -Infinity ? 0 : Math.floor(Math.max(0, Math.round((missed - known) * 1e6) + 1) / 1e6)

/** Those that are listed exactly once. */
const listedOnce = (listed: ReadonlyArray<Element>): ReadonlySet<Element> => {
  const once = new Set(listed)
  if (once.size === listed.length) return once
  const seen = new Set<Element>()
  for (const element of listed) {
    if (seen.has(element)) once.delete(element)
    seen.add(element)
  }
  return once
}

const valueOf = ({ value }: Element): Value => value

/** What is wrong with a set, in sentences. `unread` are those about last reads that did not succeed. */
const problems = (set: SetFigures, unread: ReadonlyArray<string>): ReadonlyArray<string> => {
  const about = (values: ReadonlyArray<Value>, one: string, several: string): ReadonlyArray<string> =>
    values.length === 0 ? [] : [`${Words.shortList(values.map(key))} ${values.length === 1 ? one : several}`]
  return [
    ...about(set.lost, "is lost: a later read misses it", "are lost: later reads miss them"),
    ...about(set.duplicated, "is shown twice by a read", "are shown twice by a read"),
    ...about(
      set.unexpected,
      "is shown by a read, but no client added it",
      "are shown by reads, but no client added them"
    ),
    ...Words.truncateLines(
      set.incomplete.map(
        ({ nodes, value }) => `${key(value)} is not exactly once in the last read of ${Words.shortList(nodes)}`
      ),
      "values that are not exactly once in every last read"
    ),
    ...unread
  ]
}

/**
 * Judges a history whose operations add to a set and read it.
 *
 * @category validation
 * @since 0.1.0
 */
export const check = <Op extends Operation>(
  { nodes, operations }: History<Op>,
  set: SetOperations<Op>
): SetJudgement => {
  const { added, attempts, duplicated, lastReads, unexpected } = gather(operations, set)
  const stable = added.filter(isStable)
  const lost = added.filter(isLost)
  const neverRead = added.filter((element) => !isStable(element) && !isLost(element))
  const unacknowledged = neverRead.filter(({ known }) => known === Infinity)
  const latencies = stable.map(staleness)

  const shownLast = new Map([...lastReads].map(([node, listed]) => [node, listedOnce(listed)]))
  const incomplete = added.flatMap((element): ReadonlyArray<Incomplete> => {
    if (element.known === Infinity) return []
    const without = nodes.filter((node) => shownLast.get(node)?.has(element) !== true)
    return without.length === 0 ? [] : [{ value: element.value, nodes: without }]
  })
  const unread = nodes.filter((node) => !lastReads.has(node))

  const figures: SetFigures = {
    attempt_count: attempts,
    acknowledged_count: added.filter(({ acknowledged }) => acknowledged).length,
    stable_count: stable.length,
    lost_count: lost.length,
    lost: lost.map(valueOf),
    never_read_count: neverRead.length,
    never_read: neverRead.map(valueOf),
    unacknowledged_count: unacknowledged.length,
    unacknowledged: unacknowledged.map(valueOf),
    stale_count: latencies.filter((latency) => latency > 0).length,
    duplicated_count: duplicated.size,
    duplicated: [...duplicated].map(valueOf),
    incomplete_count: incomplete.length,
    incomplete,
    unexpected: unexpected.map(valueOf),
    stable_latencies: quantiles(latencies)
  }
  return {
    valid: lost.length > 0 ? false : stable.length === 0 ? "unknown" : true,
    complete: incomplete.length === 0 && unread.length === 0,
    problems: problems(figures, Failures.unread(unread, operations)),
    figures: {
      added: figures.attempt_count,
      acknowledged: figures.acknowledged_count,
      stable: figures.stable_count,
      lost: figures.lost_count,
      never_read: figures.never_read_count
    },
    set: figures
  }
}
