/**
 * Rewrites the composite faults of a run as the simple ones that they consist of, so that the other modules have fewer
 * kinds to know.
 */
import { Fault, type FaultPeriod } from "../../history/History.ts"

/** Later than the end of any run, but finite, so that durations can be summed. */
const neverMs = 1e12

const simplifyOne = (period: FaultPeriod): ReadonlyArray<FaultPeriod> => {
  const { fault, from, to } = period
  switch (fault._tag) {
    case "Stutter": {
      const cycleMs = fault.pause + fault.run
      return Array.from({ length: Math.floor((to - from) / cycleMs) + 1 }, (_, index) => ({
        fault: Fault.Pause({ nodes: fault.nodes }),
        from: from + index * cycleMs,
        to: Math.min(to, from + index * cycleMs + fault.pause)
      }))
    }
    case "Die":
      return [{ fault: Fault.Amnesia({ nodes: fault.nodes }), from, to: neverMs }]
    case "ScaleDown":
      return [{ fault: Fault.Join({ nodes: fault.nodes }), from, to: neverMs }]
    // The nodes are cut off only until they move to another NATS server. They must cope with old messages that arrive
    // later.
    case "Failover":
      return [
        { fault: Fault.Flap({ nodes: fault.nodes, bytes: 0, down: 1 }), from, to: Math.min(to, from + fault.after) }
      ]
    default:
      return [period]
  }
}

/** The same faults without `Stutter`, `Die`, `ScaleDown` and `Failover`. */
export const simplify = (faults: ReadonlyArray<FaultPeriod>): ReadonlyArray<FaultPeriod> => faults.flatMap(simplifyOne)
