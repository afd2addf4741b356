/**
 * Circles in a graph that says which requests come before which. Requests in a circle have no order.
 *
 * The search is linear in the size of the graph (Tarjan 1972). To keep the graph small, an edge may lead to its end by way of
 * other nodes, which stand for no request: see {@link Edge}.
 */

/**
 * Why one transaction comes before another: the later one overwrites the value of the earlier one (`ww`), reads it (`wr`), or
 * overwrites what the earlier one has read (`rw`); or the earlier one had ended before the later one began (`time`).
 */
export type Kind = "ww" | "wr" | "rw" | "time"

/** An edge, kept with the node where it begins. */
export interface Edge<Why> {
  readonly to: number
  /** Undefined if this is the rest of the edge that led here. Only nodes that stand for no request have such edges. */
  readonly kind: Kind | undefined
  readonly why: Why | undefined
}

/** The edges of each node. */
export type Graph<Why> = ReadonlyArray<ReadonlyArray<Edge<Why>>>

/** Which circles count. */
export interface Rule {
  readonly kinds: ReadonlyArray<Kind>
  /** Whether a circle may have two `rw` in a row. */
  readonly adjacent: boolean
}

/** A part of a circle. */
export interface Link<Why> {
  readonly from: number
  readonly to: number
  readonly kind: Kind
  readonly why: Why | undefined
}

/** A place in a walk: a node, and whether an `rw` led there that none may follow. */
type Place = number

/** Where an edge leads from a place; undefined if the rule excludes it. */
const follower =
  ({ adjacent, kinds }: Rule) =>
  (from: Place, { kind, to }: Edge<unknown>): Place | undefined => {
    if (kind === undefined) return 2 * to + (from % 2)
    if (!kinds.includes(kind) || (kind === "rw" && from % 2 === 1)) return undefined
    return 2 * to + (kind === "rw" && !adjacent ? 1 : 0)
  }

interface Visit {
  readonly place: Place
  readonly edges: ReadonlyArray<Edge<unknown>>
  /** How many edges have been followed. */
  followed: number
  readonly order: number
  /** The lowest order of any place that can be reached from here and is still open. */
  lowest: number
  /** Whether it is not known yet which places can be reached from each other here. */
  isOpen: boolean
}

/** The places that can be reached from each other, group by group; those that are alone are left out. */
const knots = (graph: Graph<unknown>, rule: Rule): ReadonlyArray<ReadonlyArray<Place>> => {
  const follow = follower(rule)
  const visits: Array<Visit | undefined> = Array.from({ length: 2 * graph.length })
  let count = 0
  const path: Array<Visit> = []
  const open: Array<Visit> = []
  const found: Array<ReadonlyArray<Place>> = []
  const visit = (place: Place) => {
    const order = count++
    const edges = graph[place >> 1] ?? []
    const made: Visit = { place, edges, followed: 0, order, lowest: order, isOpen: true }
    visits[place] = made
    path.push(made)
    open.push(made)
  }
  for (let node = 0; node < graph.length; node++) {
    if (visits[2 * node] === undefined) visit(2 * node)
    for (let last = path.at(-1); last !== undefined; last = path.at(-1)) {
      const edge = last.edges[last.followed++]
      if (edge !== undefined) {
        const to = follow(last.place, edge)
        if (to === undefined) continue
        const seen = visits[to]
        if (seen === undefined) visit(to)
        else if (seen.isOpen) last.lowest = Math.min(last.lowest, seen.order)
        continue
      }
      path.pop()
      const before = path.at(-1)
      if (before !== undefined) before.lowest = Math.min(before.lowest, last.lowest)
      if (last.lowest < last.order) continue
      const group = open.splice(open.lastIndexOf(last))
      for (const member of group) member.isOpen = false
      if (group.length > 1) found.push(group.map(({ place }) => place))
    }
  }
  return found
}

/** From how many places of a knot a short circle is sought. */
const starts = 20

/** The shortest walk from a place back to it that stays among the members of its knot. */
const shortest = <Why>(
  graph: Graph<Why>,
  rule: Rule,
  start: Place,
  members: ReadonlySet<Place>
): ReadonlyArray<Link<Why>> => {
  const follow = follower(rule)
  const cameBy = new Map<Place, { readonly from: Place; readonly edge: Edge<Why> }>()
  const line = [start]
  for (const from of line) {
    for (const edge of graph[from >> 1] ?? []) {
      const to = follow(from, edge)
      if (to === undefined || !members.has(to) || cameBy.has(to)) continue
      cameBy.set(to, { from, edge })
      line.push(to)
    }
    if (cameBy.has(start)) break
  }
  const links: Array<Link<Why>> = []
  let place = start
  let end = start >> 1
  do {
    const step = cameBy.get(place)
    if (step === undefined) return []
    const { edge, from } = step
    if (edge.kind !== undefined) {
      links.unshift({ from: from >> 1, to: end, kind: edge.kind, why: edge.why })
      end = from >> 1
    }
    place = from
  } while (place !== start)
  return links
}

/**
 * A short circle out of each knot, that is, of each group of nodes that can be reached from each other. `isRequest` tells nodes
 * that stand for requests from the others.
 */
export const find = <Why>(
  graph: Graph<Why>,
  rule: Rule,
  isRequest: (node: number) => boolean
): ReadonlyArray<ReadonlyArray<Link<Why>>> =>
  knots(graph, rule).map((knot) => {
    const members = new Set(knot)
    return knot
      .filter((place) => isRequest(place >> 1))
      .slice(0, starts)
      .map((start) => shortest(graph, rule, start, members))
      .reduce((best, circle) => (circle.length < best.length ? circle : best))
  })

/** The nodes that are in a knot. */
export const tied = (graph: Graph<unknown>, rule: Rule): ReadonlyArray<number> =>
  knots(graph, rule).flatMap((knot) => knot.map((place) => place >> 1))
