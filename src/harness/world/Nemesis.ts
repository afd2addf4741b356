/**
 * The nemesis: starts and heals faults at random while the workload runs.
 *
 * Each kind of fault is scheduled independently. As in Jepsen, it starts together with the workload, toggles at
 * intervals uniform in 0 … 2 · mean, and is healed when the workload ends. Each occurrence is first generated as data,
 * and then injected.
 */
import type * as Random from "effect/Random"
import type { NodeId } from "../../protocol/Message.ts"
import type { Severity } from "../faults/Sampling.ts"
import * as Fault from "../faults/Fault.ts"
import type { Undo } from "../faults/Injector.ts"
import type { Time } from "./Time.ts"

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
  /** Schedules `run` after a random interval, unless that is past `until`. Returns whether it was scheduled. */
  const scheduleNext = (run: () => void): boolean => {
    const at = time.now + random.nextDoubleUnsafe() * 2 * severity.nemesis_interval
    if (at < until) time.at(at, run)
    return at < until
  }
  const startFault = () => {
    const undo = inflict(Fault.draw(kind, random, nodes, severity))
    const healsBeforeEnd = scheduleNext(() => {
      undo()
      scheduleNext(startFault)
    })
    if (!healsBeforeEnd) time.at(until, undo)
  }
  startFault()
}
