/**
 * When each value reached the nodes that stay in the cluster. A node that has left for good cannot learn later values,
 * and the verdict does not ask it to. So coverage, spread times and curves leave it out.
 */
import { survivors } from "../../faults/Fault.ts"
import type { History } from "../../history/History.ts"
import { Arrivals, type Curve } from "./Curve.ts"
import { type Courses, started } from "./Propagation.ts"

/** How one value reached some nodes. Times in ms since the start of the run. */
export interface Reach {
  /** When any node first had the value. */
  readonly start: number
  /** When each of these nodes learned it, ascending. */
  readonly times: ReadonlyArray<number>
}

/** How the values of a run reached some nodes, and how many such nodes there are. */
export interface Reaches {
  readonly reaches: ReadonlyArray<Reach>
  readonly nodeCount: number
}

/** How each value that reached any node reached the nodes that stay. */
export const ofSurvivors = (courses: Courses, { faults, nodes }: History): Reaches => {
  const staying = new Set(survivors(nodes, faults))
  const reaches = started(courses).map(({ lessons, start }) => ({
    start,
    times: [...lessons.values()].filter(({ node }) => staying.has(node)).map(({ at }) => at)
  }))
  return { reaches, nodeCount: Math.max(1, staying.size) }
}

/** The infection curve; undefined if there is no value. */
export const toCurve = ({ nodeCount, reaches }: Reaches): Curve | undefined => {
  const arrivals = new Arrivals()
  for (const { start, times } of reaches) for (const at of times) arrivals.add(at - start)
  return reaches.length === 0 ? undefined : arrivals.toCurve(nodeCount * reaches.length)
}
