/**
 * Cycle search in a transaction dependency graph. The transactions of a cycle have no serial order.
 *
 * Tarjan's algorithm (1972) finds the strongly connected components in time linear in the size of the graph. A
 * breadth-first search then finds a short cycle in each. To keep the graph small, an edge may pass through auxiliary
 * vertices, which represent no transaction: see {@link Edge}.
 */

/**
 * The kind of a dependency, in Adya's terms. The later transaction overwrites the earlier one's write (`ww`), reads it
 * (`wr`), or overwrites what the earlier one read (`rw`, an anti-dependency); or it began after the earlier one ended
 * (`time`).
 */
export type Kind = "ww" | "wr" | "rw" | "time"

/** An edge in the adjacency list of its source vertex. */
export interface Edge<Why> {
  readonly to: number
  /** Undefined if this continues the edge that led here. Only auxiliary vertices have such edges. */
  readonly kind: Kind | undefined
  readonly why: Why | undefined
}

/** A graph as adjacency lists, indexed by vertex. */
export type Graph<Why> = ReadonlyArray<ReadonlyArray<Edge<Why>>>

/** Which cycles to search for. */
export interface Rule {
  readonly kinds: ReadonlyArray<Kind>
  /** Whether a cycle may have two consecutive `rw` edges. */
  readonly allowsAdjacentRw: boolean
}

/** An edge of a cycle, from one transaction to the next. */
export interface Link<Why> {
  readonly from: number
  readonly to: number
  readonly kind: Kind
  readonly why: Why | undefined
}

/** A search state: 2 × vertex, plus 1 if an `rw` edge led there and the rule forbids another one next. */
type State = number

/**
 * Builds the transition function of a rule: the state that an edge leads to, or undefined if the rule excludes the
 * edge.
 */
const makeTransition =
  ({ allowsAdjacentRw, kinds }: Rule) =>
  (from: State, { kind, to }: Edge<unknown>): State | undefined => {
    if (kind === undefined) return 2 * to + (from % 2)
    if (!kinds.includes(kind) || (kind === "rw" && from % 2 === 1)) return undefined
    return 2 * to + (kind === "rw" && !allowsAdjacentRw ? 1 : 0)
  }

interface Visit {
  readonly state: State
  readonly edges: ReadonlyArray<Edge<unknown>>
  /** How many edges have been followed. */
  followed: number
  readonly index: number
  /** Tarjan's lowlink: the lowest index of any state on the stack that is reachable from here. */
  lowlink: number
  /** Whether the state is still on Tarjan's stack, not yet assigned to a component. */
  isOnStack: boolean
}

/** Strongly connected components with more than one state (iterative Tarjan). */
const stronglyConnectedComponents = (graph: Graph<unknown>, rule: Rule): ReadonlyArray<ReadonlyArray<State>> => {
  const follow = makeTransition(rule)
  const visits: Array<Visit | undefined> = Array.from({ length: 2 * graph.length })
  let count = 0
  const path: Array<Visit> = []
  const stack: Array<Visit> = []
  const found: Array<ReadonlyArray<State>> = []
  const visit = (state: State) => {
    const index = count++
    const edges = graph[state >> 1] ?? []
    const entry: Visit = { state, edges, followed: 0, index, lowlink: index, isOnStack: true }
    visits[state] = entry
    path.push(entry)
    stack.push(entry)
  }
  for (let vertex = 0; vertex < graph.length; vertex++) {
    if (visits[2 * vertex] === undefined) visit(2 * vertex)
    for (let last = path.at(-1); last !== undefined; last = path.at(-1)) {
      const edge = last.edges[last.followed++]
      if (edge !== undefined) {
        const to = follow(last.state, edge)
        if (to === undefined) continue
        const seen = visits[to]
        if (seen === undefined) visit(to)
        else if (seen.isOnStack) last.lowlink = Math.min(last.lowlink, seen.index)
        continue
      }
      path.pop()
      const parent = path.at(-1)
      if (parent !== undefined) parent.lowlink = Math.min(parent.lowlink, last.lowlink)
      if (last.lowlink < last.index) continue
      const component = stack.splice(stack.lastIndexOf(last))
      for (const member of component) member.isOnStack = false
      if (component.length > 1) found.push(component.map(({ state }) => state))
    }
  }
  return found
}

/** From how many states of a component the search for a short cycle starts. */
const maxStarts = 20

/** Finds the shortest cycle through `start` within its component, by breadth-first search. */
const shortestCycle = <Why>(
  graph: Graph<Why>,
  rule: Rule,
  start: State,
  members: ReadonlySet<State>
): ReadonlyArray<Link<Why>> => {
  const follow = makeTransition(rule)
  const predecessors = new Map<State, { readonly from: State; readonly edge: Edge<Why> }>()
  const queue = [start]
  for (const from of queue) {
    for (const edge of graph[from >> 1] ?? []) {
      const to = follow(from, edge)
      if (to === undefined || !members.has(to) || predecessors.has(to)) continue
      predecessors.set(to, { from, edge })
      queue.push(to)
    }
    if (predecessors.has(start)) break
  }
  const links: Array<Link<Why>> = []
  let state = start
  let end = start >> 1
  do {
    const step = predecessors.get(state)
    if (step === undefined) return []
    const { edge, from } = step
    if (edge.kind !== undefined) {
      links.unshift({ from: from >> 1, to: end, kind: edge.kind, why: edge.why })
      end = from >> 1
    }
    state = from
  } while (state !== start)
  return links
}

/** Finds one short cycle in each strongly connected component. `isTransaction` is false for auxiliary vertices. */
export const findCycles = <Why>(
  graph: Graph<Why>,
  rule: Rule,
  isTransaction: (vertex: number) => boolean
): ReadonlyArray<ReadonlyArray<Link<Why>>> =>
  stronglyConnectedComponents(graph, rule).map((component) => {
    const members = new Set(component)
    return component
      .filter((state) => isTransaction(state >> 1))
      .slice(0, maxStarts)
      .map((start) => shortestCycle(graph, rule, start, members))
      .reduce((best, cycle) => (cycle.length < best.length ? cycle : best))
  })

/** The vertices that lie on some cycle. */
export const verticesOnCycles = (graph: Graph<unknown>, rule: Rule): ReadonlyArray<number> =>
  stronglyConnectedComponents(graph, rule).flatMap((component) => component.map((state) => state >> 1))
