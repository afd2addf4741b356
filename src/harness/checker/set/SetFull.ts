/**
 * The grow-only set checker: Jepsen's `set-full`, plus stricter rules where that is lenient.
 *
 * A value is known once its addition is acknowledged or a read that shows it completes, whichever is earlier. Among the
 * successful reads, the checker takes the last read that shows the value and the last read that misses it, and compares
 * when they began:
 *
 * - If the read that shows the value began later, the value is **stable**.
 * - If the read that misses the value began later, and began after the value was known, the value is **lost**.
 * - Otherwise the value counts as **never read**.
 *
 * Maelstrom calls a run valid if no value is lost, even if some nodes lack values. So this checker adds a second
 * result: a run is complete if the final read of every node shows every known value exactly once.
 *
 * @module
 * @since 0.1.0
 */
import { key, type Value } from "../../../node/protocol/Value.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import * as Completeness from "../Completeness.ts"
import * as Failures from "../Failures.ts"
import * as Problems from "../Problems.ts"
import * as SetFindings from "./SetFindings.ts"
import { survivors } from "../../faults/Fault.ts"
import type { History, Operation } from "../../history/History.ts"
import type { ListView } from "../../history/Replies.ts"
import { type Quantiles, quantiles } from "../Quantiles.ts"
import type { Judgement } from "../Judgement.ts"

/**
 * A known value that does not appear exactly once in the final read of every node.
 *
 * @category models
 * @since 0.1.0
 */
export interface Incomplete {
  readonly value: Value
  /** The nodes whose final read misses it, shows it more than once, or did not succeed. */
  readonly nodes: ReadonlyArray<string>
}

/**
 * The set checker's statistics, as in Jepsen's `set-full`. Times in ms.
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
  /**
   * Stable latencies: from when a value was known to the last read that missed it, rounded down to ms; null if no value
   * is stable.
   */
  readonly stable_latencies: Quantiles | null
}

/**
 * The set checker's result. `valid` is false if a value is lost. Otherwise it is true if some value is stable, and
 * `"unknown"` if none is. `complete` is true if the final read of every node succeeded and shows every known value
 * exactly once, and no read shows a number or `null` that no client had begun to add.
 *
 * @category models
 * @since 0.1.0
 */
export interface SetJudgement extends Judgement {
  readonly set: SetFigures
}

/**
 * Adapts a workload's operations to set additions and reads. Each function returns undefined for other operations.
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

/** The checker's state for one value that was added or read. Times in ms since the start. */
interface Element {
  readonly value: Value
  /** When a client first began to add it; infinite if no client did. */
  addedAt: number
  acknowledged: boolean
  /** When it became known; infinite if it never did. */
  known: number
  /** When the last read that shows it was invoked; −∞ if there is none. */
  shown: number
  /** When the last read that misses it was invoked; −∞ if there is none. */
  missed: number
  /** The index of the latest list that contains it, during the scan of the lists; −1 before the first. */
  lastList: number
}

/**
 * A map key that is equal for values that are equal as JSON. A number is its own key, because serializing it is slower.
 */
const mapKey = (value: Value): number | string => (typeof value === "number" ? value : key(value))

/** A successful read. */
interface Read<Op extends Operation = Operation> extends Pick<Operation, "node" | "invoked" | "completed"> {
  readonly operation: Op
  readonly shown: ListView<Value>
}

interface Scan<Op = Operation> {
  readonly attempts: number
  /** The values that were added. */
  readonly added: ReadonlyArray<Element>
  /** The values that reads show although no client added them. */
  readonly unexpected: ReadonlyArray<Element>
  /** The values that some read lists more than once, each with such a read. */
  readonly duplicated: ReadonlyMap<Element, Op>
  /** The contents of each node's final read. */
  readonly finalReads: ReadonlyMap<NodeId, ReadonlyArray<Element>>
}

const isAdded = ({ addedAt }: Element): boolean => addedAt < Infinity

/** The invocation time of the last of these reads, which are sorted by invocation. */
const lastInvoked = (reads: ReadonlyArray<Read>): number => reads.at(-1)?.invoked ?? -Infinity

/** For each suffix of `reads`: the earliest completion (`known`) and the latest invocation (`shown`). */
const suffixBounds = (reads: ReadonlyArray<Read>) => {
  let known = Infinity
  let shown = -Infinity
  return reads
    .toReversed()
    .map(({ completed, invoked }) => {
      known = Math.min(known, completed)
      shown = Math.max(shown, invoked)
      return { known, shown }
    })
    .toReversed()
}

/** Scans the history once, and computes for every value when it was known, last shown and last missed. */
const scanHistory = <Op extends Operation>(
  operations: ReadonlyArray<Op>,
  { added: addedBy, shown: shownBy }: SetOperations<Op>
): Scan<Op> => {
  const elements = new Map<number | string, Element>()
  const nothing = {
    addedAt: Infinity,
    acknowledged: false,
    known: Infinity,
    shown: -Infinity,
    missed: -Infinity,
    lastList: -1
  }
  const elementOf = (value: Value): Element =>
    elements.getOrInsertComputed(mapKey(value), () => ({ value, ...nothing }))

  let attempts = 0
  for (const operation of operations) {
    const value = addedBy(operation)
    if (value === undefined) continue
    attempts++
    const element = elementOf(value)
    element.addedAt = Math.min(element.addedAt, operation.invoked)
    if (operation.ending !== "ok") continue
    element.acknowledged = true
    element.known = Math.min(element.known, operation.completed)
  }
  // A plain array may have been allocated for this call. Keeping them all would take memory quadratic in the run's
  // length, so fetch each one again when it is needed.
  const refetch = (operation: Op) => (): ReadonlyArray<Value> => {
    const values = shownBy(operation) ?? []
    return "source" in values ? values.get() : values
  }
  const lists = new Map<object, Array<Read<Op>>>()
  const finals = new Map<NodeId, Read>()
  for (const operation of operations.toSorted((a, b) => a.invoked - b.invoked)) {
    const values = shownBy(operation)
    if (values === undefined) continue
    const shown = "source" in values ? values : { source: operation, length: values.length, get: refetch(operation) }
    const { completed, final, invoked, node } = operation
    const read = { operation, node, invoked, completed, shown }
    lists.getOrInsert(shown.source, []).push(read)
    if (final) finals.set(node, read)
  }
  // A long run has many reads, and each may list every value. So only one list is held at a time, and reads that show
  // prefixes of the same list are scanned together.
  const finalReads = new Map<NodeId, ReadonlyArray<Element>>()
  const duplicated = new Map<Element, Op>()
  let listIndex = -1
  let previousInvoked = -Infinity
  for (const reads of [...lists.values()].toSorted((a, b) => lastInvoked(a) - lastInvoked(b))) {
    listIndex++
    const byLength = reads.toSorted((a, b) => a.shown.length - b.shown.length)
    const listed = (byLength.at(-1)?.shown.get() ?? []).map((value) => elementOf(value))
    const bounds = suffixBounds(byLength)
    let from = 0
    let missed = -Infinity
    for (const [index, { invoked, operation, shown: view }] of byLength.entries()) {
      const { length } = view
      const { known = Infinity, shown = -Infinity } = bounds[index] ?? {}
      for (const element of listed.slice(from, length)) {
        if (element.lastList === listIndex) {
          duplicated.getOrInsert(element, operation)
          continue
        }
        element.missed = Math.max(
          element.missed,
          missed,
          element.lastList === listIndex - 1 ? -Infinity : previousInvoked
        )
        element.lastList = listIndex
        element.shown = Math.max(element.shown, shown)
        element.known = Math.min(element.known, known)
      }
      from = length
      missed = Math.max(missed, invoked)
    }
    for (const read of reads) {
      if (finals.get(read.node) === read) finalReads.set(read.node, listed.slice(0, read.shown.length))
    }
    previousInvoked = lastInvoked(reads)
  }
  const all = [...elements.values()]
  for (const element of all)
    if (element.lastList !== listIndex) element.missed = Math.max(element.missed, previousInvoked)
  const added = all.filter(isAdded)
  return { attempts, added, unexpected: all.filter((element) => !isAdded(element)), duplicated, finalReads }
}

const isStable = ({ missed, shown }: Element): boolean => shown > missed
const isLost = ({ known, missed, shown }: Element): boolean => known < Infinity && missed > shown && missed > known

// As in Maelstrom: the value was missing up to and including the instant of that read, counted in ns and rounded down
// to ms.
const stableLatencyMs = ({ known, missed }: Element): number =>
  missed === -Infinity ? 0 : Math.floor(Math.max(0, Math.round((missed - known) * 1e6) + 1) / 1e6)

/** The elements that occur exactly once in a list. */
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

/** The known values that some successful final read misses, each with the nodes of those reads. */
const absentFrom = (
  all: ReadonlyArray<NodeId>,
  finalReads: Scan["finalReads"],
  added: ReadonlyArray<Element>
): ReadonlyArray<Incomplete> => {
  const contents = all
    .filter((node) => finalReads.has(node))
    .map((node) => ({ node, elements: new Set(finalReads.get(node)) }))
  return added.flatMap((element) => {
    const nodes = contents.filter(({ elements }) => !elements.has(element)).map(({ node }) => node)
    return element.known === Infinity || nodes.length === 0 ? [] : [{ value: element.value, nodes }]
  })
}

/** Why no value is stable or lost. */
const explainUnknown = (added: ReadonlyArray<Element>): string => {
  if (added.length === 0) return "no value was added, so there was nothing to check"
  return added.every(({ known }) => known === Infinity)
    ? "no value was acknowledged or read, so there was nothing to check"
    : "no read that succeeded began after a value had been acknowledged, so there was nothing to check"
}

/**
 * Whether a value is a number, as the clients of Maelstrom's workloads add, or `null`, as a missing field gives. A node
 * may add other values itself, such as an announcement of its name.
 */
const isLikeAdded = ({ value }: Element): boolean => typeof value === "number" || value === null

const valueOf = ({ value }: Element): Value => value

/**
 * Checks a history whose operations add to a set and read it.
 *
 * @category validation
 * @since 0.1.0
 */
export const check = <Op extends Operation>(
  { faults, nodes: all, operations }: History<Op>,
  set: SetOperations<Op>
): SetJudgement => {
  const nodes = survivors(all, faults)
  const { added, attempts, duplicated, finalReads, unexpected } = scanHistory(operations, set)
  const stable = added.filter(isStable)
  const lost = added.filter(isLost)
  const neverRead = added.filter((element) => !isStable(element) && !isLost(element))
  const unacknowledged = neverRead.filter(({ known }) => known === Infinity)
  const latencies = stable.map(stableLatencyMs)

  const shownLast = new Map([...finalReads].map(([node, listed]) => [node, listedOnce(listed)]))
  const incomplete = added.flatMap((element): ReadonlyArray<Incomplete> => {
    if (element.known === Infinity) return []
    const without = nodes.filter((node) => shownLast.get(node)?.has(element) !== true)
    return without.length === 0 ? [] : [{ value: element.value, nodes: without }]
  })
  const unread = nodes.filter((node) => !finalReads.has(node))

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
    duplicated: [...duplicated.keys()].map(valueOf),
    incomplete_count: incomplete.length,
    incomplete,
    unexpected: unexpected.map(valueOf),
    stable_latencies: quantiles(latencies)
  }
  const provenLost = SetFindings.provenLost({ nodes, operations }, lost)
  const missing = incomplete.length === 0 ? [] : absentFrom(nodes, finalReads, added)
  const result = Problems.derive({
    valid: lost.length > 0 ? false : stable.length === 0 ? "unknown" : true,
    ...(lost.length + stable.length === 0 && { unknown_reason: explainUnknown(added) }),
    complete: incomplete.length === 0 && unread.length === 0,
    findings: [
      ...SetFindings.find(operations, set, {
        lost: provenLost,
        unexpected: unexpected.filter((element) => !isLikeAdded(element)),
        duplicated: [...duplicated].map(([{ value }, read]) => ({ value, read })),
        missing,
        isFinalReadDuplicated: [...finalReads].some(([node, { length }]) => shownLast.get(node)?.size !== length)
      }),
      ...Failures.findFailedFinalReads(unread, operations)
    ],
    figures: {
      added: figures.attempt_count,
      acknowledged: figures.acknowledged_count,
      stable: figures.stable_count,
      lost: figures.lost_count,
      never_read: figures.never_read_count
    },
    set: figures
  })
  const unwritten = [...unexpected, ...added.filter(({ addedAt, known }) => known < addedAt)].filter(isLikeAdded)
  return Completeness.add(result, SetFindings.findUnwritten(operations, set, unwritten))
}
