/**
 * The nemesis: starts and heals faults at random while the workload runs.
 *
 * Each kind of fault is scheduled independently. As in Jepsen, it toggles at intervals uniform in 0 … 2 · mean, and is
 * healed when the workload ends.
 *
 * In a short run a fault may occur only once, and with Jepsen's schedule that occurrence may be too brief or too early
 * to test anything. So there are two more rules:
 *
 * - At least one occurrence lasts half a mean interval, or as long as the workload allows.
 * - The first outage starts late, so that the nodes have state to lose. It ends by the middle of the workload, so that
 *   clients see how they recover.
 */
import type * as Random from "effect/Random"
import type { NodeId } from "../../node/protocol/Message.ts"
import type { Severity } from "../faults/Sampling.ts"
import * as Fault from "../faults/Fault.ts"
import type { Undo } from "../faults/Injector.ts"
import type { TimedFault } from "../history/Inputs.ts"
import type { Time } from "./time/Time.ts"

/**
 * The faults that take nodes out of service. `join` is left out, so that its first occurrence is not delayed: the nodes
 * that will join must be absent from the start.
 */
const outages: ReadonlySet<Fault.Kind> = new Set(["pause", "crash", "amnesia", "kill", "restore", "leave"])

/** The faults whose nodes never return. Each occurs once, at any time, and lasts to the end. */
const permanent: ReadonlySet<Fault.Kind> = new Set(["die", "scale-down"])

/** Generates random faults of one kind for a workload of `workloadMs`. It is lazy, because a run may have no end. */
export const plan = function* (options: {
  readonly kind: Fault.Kind
  readonly random: Random.Random
  readonly severity: Severity
  readonly nodes: ReadonlyArray<NodeId>
  readonly workloadMs: number
}): Generator<TimedFault, undefined> {
  const { kind, nodes, random, severity, workloadMs } = options
  if (permanent.has(kind)) {
    const from = random.nextDoubleUnsafe() * workloadMs
    return void (yield { from, to: workloadMs, fault: Fault.draw(kind, random, nodes, severity, from) })
  }
  const { nemesis_interval: meanMs } = severity
  const minDurationMs = meanMs / 2
  const drawIntervalMs = () => random.nextDoubleUnsafe() * 2 * meanMs
  let [from, latestEnd] = outages.has(kind) ? [Math.min(meanMs, workloadMs) / 4, workloadMs / 2] : [0, workloadMs]
  let hasLastedLong = false
  do {
    const fault = Fault.draw(kind, random, nodes, severity, from)
    const drawnMs = drawIntervalMs()
    const gapMs = drawIntervalMs()
    const isLastChance: boolean = !hasLastedLong && from + drawnMs + gapMs + minDurationMs > workloadMs
    const to = Math.min(from + Math.max(drawnMs, isLastChance ? minDurationMs : 0), latestEnd)
    hasLastedLong ||= isLastChance || to - from >= minDurationMs
    yield { from, to, fault }
    from = to + gapMs
    latestEnd = workloadMs
  } while (from < workloadMs)
}

/** Injects and heals faults one after another. Their times count from now. */
export const schedule = (
  faults: Iterator<TimedFault, undefined>,
  time: Time,
  inflict: (timed: TimedFault) => Undo
): void => {
  const begunAt = time.now
  const scheduleNext = (): void => {
    const { value: timed } = faults.next()
    if (timed === undefined) return
    time.act(begunAt + timed.from, () => {
      time.act(begunAt + timed.to, inflict(timed))
      scheduleNext()
    })
  }
  scheduleNext()
}
