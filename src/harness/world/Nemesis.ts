/**
 * The nemesis: switches faults on and off at random while clients are at work.
 *
 * Each kind of fault comes and goes independently of the others. As in Jepsen, it is on as soon as the clients begin. It is
 * then switched at intervals uniform in 0..2 · mean, and it is off when the clients stop. Each time, what the fault does is
 * first drawn at random, as data, and then done.
 */
import type * as Random from "effect/Random"
import type { NodeId } from "../../protocol/Message.ts"
import type { Strength } from "../faults/Sampling.ts"
import * as Fault from "../faults/Fault.ts"
import type { Undo } from "../faults/Injector.ts"
import type { Time } from "./Time.ts"

/** Switches faults of one kind on and off from now until `until`, in ms since the start. */
export const schedule = (options: {
  readonly kind: Fault.Kind
  readonly random: Random.Random
  readonly strength: Strength
  readonly nodes: ReadonlyArray<NodeId>
  readonly time: Time
  readonly until: number
  readonly inflict: (fault: Fault.Fault) => Undo
}): void => {
  const { inflict, kind, nodes, random, strength, time, until } = options
  /** Runs a function after an interval unless `until` comes first; says whether it will. */
  const next = (run: () => void): boolean => {
    const at = time.now + random.nextDoubleUnsafe() * 2 * strength.nemesis_interval
    if (at < until) time.at(at, run)
    return at < until
  }
  const switchOn = () => {
    const undo = inflict(Fault.draw(kind, random, nodes, strength))
    const isEndedInTime = next(() => {
      undo()
      next(switchOn)
    })
    if (!isEndedInTime) time.at(until, undo)
  }
  switchOn()
}
