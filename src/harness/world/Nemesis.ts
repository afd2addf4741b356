/**
 * The nemesis: starts and heals faults at random while the workload runs.
 *
 * Each kind of fault is scheduled independently. As in Jepsen, it toggles at intervals uniform in 0 … 2 · mean, and is
 * healed when the workload ends. Each occurrence is first generated as data, and then injected.
 *
 * A short run may have room for one occurrence only, and Jepsen's may be too brief or too early to test anything. So:
 *
 * - At least one occurrence lasts half a mean interval, or as long as the workload allows.
 * - The first outage starts late, so that the nodes have state to lose. It ends by the middle of the workload, so that
 *   clients see how they recover.
 */
import type * as Random from "effect/Random"
import type { NodeId } from "../../protocol/Message.ts"
import type { Severity } from "../faults/Sampling.ts"
import * as Fault from "../faults/Fault.ts"
import type { Undo } from "../faults/Injector.ts"
import type { Time } from "./Time.ts"

/** The faults that take nodes out of service. */
const outages: ReadonlySet<Fault.Kind> = new Set(["pause", "crash", "amnesia", "kill"])

/** Toggles faults of one kind from now until `until`, in ms since the start. */
export const schedule = (options: {
  readonly kind: Fault.Kind
  readonly random: Random.Random
  readonly severity: Severity
  readonly nodes: ReadonlyArray<NodeId>
  readonly time: Time
  readonly until: number
  readonly inflict: (fault: Fault.Fault) => Undo
}): void => {
  const { inflict, kind, nodes, random, severity, time, until } = options
  const { nemesis_interval: meanMs } = severity
  const minDurationMs = meanMs / 2
  const drawIntervalMs = () => random.nextDoubleUnsafe() * 2 * meanMs
  let hasLastedLong = false
  const startFault = (latestEnd: number) => {
    const undo = inflict(Fault.draw(kind, random, nodes, severity))
    const [drawnMs, gapMs] = [drawIntervalMs(), drawIntervalMs()]
    const isLastChance = !hasLastedLong && time.now + drawnMs + gapMs + minDurationMs > until
    const end = Math.min(time.now + Math.max(drawnMs, isLastChance ? minDurationMs : 0), latestEnd)
    hasLastedLong ||= isLastChance || end - time.now >= minDurationMs
    time.at(end, () => {
      undo()
      if (end + gapMs < until) time.at(end + gapMs, () => startFault(until))
    })
  }
  if (!outages.has(kind)) return startFault(until)
  const { now } = time
  const workloadMs = until - now
  time.at(now + Math.min(meanMs, workloadMs) / 4, () => startFault(now + workloadMs / 2))
}
