/**
 * Looks at the states of all running nodes: it calls the `describe` and `clusterViolations` of their components.
 *
 * A node counts as running from the first step of its process until that process is killed.
 */
import * as Result from "effect/Result"
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { Inspection, Resolved } from "../../../node/runtime/contract/Registry.ts"
import type { Slices } from "../../../node/runtime/contract/Slices.ts"
import { stackOf, textOf } from "../../../node/runtime/diagnostics/Defect.ts"
import { oneLine } from "../../../node/text/Untrusted.ts"
import { number } from "../../../node/text/Words.ts"
import type { Defect, Description } from "../../history/History.ts"
import type { Time } from "../time/Time.ts"

/** A defect, without the node and the time at which it showed. */
export type DefectDetails = Pick<Defect, "stack" | "text" | "where">

/** The defect for a violated invariant. */
export const violation = (text: string): DefectDetails => ({ where: "an invariant is broken", text, stack: [] })

/** The defect for an exception. */
export const exception = (where: string, thrown: unknown): DefectDetails => ({
  where,
  text: textOf(thrown),
  stack: stackOf(thrown)
})

/** What is known about one component in the whole cluster. */
interface Tracked {
  readonly states: Map<NodeId, unknown>
  /** The latest result of `describe` at each running node. */
  readonly lines: Map<NodeId, Result.Result<string, unknown>>
  /** The texts of the defects that the latest call of `clusterViolations` found. */
  violated: ReadonlySet<string>
}

/** How many nodes a defect describes. */
const maxDescribedNodes = 12

/** The inspector of one run. */
export class Inspector {
  /** Every change of a node's line, in order of time. */
  readonly descriptions: Array<Description> = []
  readonly #nodes: ReadonlyArray<NodeId>
  readonly #time: Time
  readonly #components = new Map<string, Tracked>()
  /** The line of each node that has run. */
  readonly #lines = new Map<NodeId, string>()

  constructor(nodes: ReadonlyArray<NodeId>, time: Time) {
    this.#nodes = nodes
    this.#time = time
  }

  /** Takes a node's states after a step. Returns the defects that have appeared, and not those that still hold. */
  onStep(node: NodeId, slices: Slices, { parts }: Resolved): ReadonlyArray<DefectDetails> {
    const defects: Array<DefectDetails> = []
    let hasChanged = false
    for (const { inspection, name } of parts) {
      if (inspection === undefined) continue
      const tracked = this.#components.getOrInsertComputed(name, () => ({
        states: new Map(),
        lines: new Map(),
        violated: new Set()
      }))
      const state = inspection.stateIn(slices)
      if (tracked.states.has(node) && Object.is(tracked.states.get(node), state)) continue
      tracked.states.set(node, state)
      defects.push(
        ...checkCluster(name, inspection, tracked, this.#nodes),
        ...describeNode(name, inspection, tracked, node)
      )
      hasChanged = true
    }
    if (hasChanged) this.#updateLine(node)
    return defects
  }

  /** Forgets the states of a node whose process was killed. */
  onKill(node: NodeId): void {
    for (const { lines, states } of this.#components.values()) {
      states.delete(node)
      lines.delete(node)
    }
    if (this.#lines.has(node)) this.#setLine(node, "(down)")
  }

  /** The present lines of the nodes, for a defect. In a large cluster, the nodes that it names have priority. */
  linesFor(node: NodeId, text: string): Pick<Defect, "states"> {
    if (this.#lines.size === 0) return {}
    const named = text.split(/[^\w-]+/).filter((word) => this.#lines.has(word))
    const count = this.#nodes.length === maxDescribedNodes + 1 ? Infinity : maxDescribedNodes
    const shown = new Set([...new Set([node, ...named, ...this.#nodes])].slice(0, count))
    const lines = this.#nodes.flatMap((one) => (shown.has(one) ? [`${one}: ${this.#lines.get(one) ?? "(down)"}`] : []))
    const omitted = this.#nodes.length - shown.size
    return { states: omitted === 0 ? lines : [...lines, `and ${number(omitted)} more nodes`] }
  }

  #updateLine(node: NodeId): void {
    const described = [...this.#components].flatMap(([name, { lines }]) => {
      const line = lines.get(node)
      return line === undefined ? [] : [{ name, text: Result.getOrElse(line, () => "(describe threw)") }]
    })
    const texts = described.map(({ name, text }) => (described.length === 1 ? text : `${name}: ${text}`))
    if (texts.length > 0) this.#setLine(node, texts.join("; "))
  }

  #setLine(node: NodeId, text: string): void {
    if (this.#lines.get(node) === text) return
    this.#lines.set(node, text)
    this.descriptions.push({ node, at: this.#time.now, text })
  }
}

const checkCluster = (
  name: string,
  { clusterViolations }: Inspection,
  tracked: Tracked,
  nodes: ReadonlyArray<NodeId>
): ReadonlyArray<DefectDetails> => {
  if (clusterViolations === undefined) return []
  // In the order of the cluster, so that a restart does not turn "n0 and n1 lead" into a new sentence.
  const states = new Map<NodeId, unknown>()
  for (const node of nodes) if (tracked.states.has(node)) states.set(node, tracked.states.get(node))
  const found = Result.getOrElse(
    Result.try(() => clusterViolations(states).map((text) => violation(`${name}: ${text}`))),
    (thrown) => [exception(`${name}, clusterViolations`, thrown)]
  )
  const before = tracked.violated
  tracked.violated = new Set(found.map(({ text }) => text))
  return found.filter(({ text }) => !before.has(text))
}

const describeNode = (
  name: string,
  { describe }: Inspection,
  tracked: Tracked,
  node: NodeId
): ReadonlyArray<DefectDetails> => {
  if (describe === undefined) return []
  const hasThrown = tracked.lines.get(node)?._tag === "Failure"
  const line = Result.try(() => oneLine(describe(tracked.states.get(node))))
  tracked.lines.set(node, line)
  return Result.isFailure(line) && !hasThrown ? [exception(`${name}, describe`, line.failure)] : []
}
