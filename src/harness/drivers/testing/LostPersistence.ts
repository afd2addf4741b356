/**
 * Warns if a restart in a test cluster has reset state that a disk would have kept. The cluster's nodes have no
 * journal, so a durable component that resets its memory in `recover` seems to lose acknowledged writes.
 */
import * as Effect from "effect/Effect"
import * as Equal from "effect/Equal"
import * as Result from "effect/Result"
import type { Part, Resolved } from "../../../node/runtime/contract/Registry.ts"
import * as SetupLog from "../../../node/runtime/diagnostics/SetupLog.ts"
import * as Slices from "../../../node/runtime/contract/Slices.ts"

/** Whether the persistent state of a part is blank after the restart, and was not blank at the crash. */
const isReset = ({ persistence, name }: Part, crashed: Slices.Slices, restarted: Slices.Slices): boolean => {
  if (persistence === undefined) return false
  const sliceOf = (slices: Slices.Slices): unknown => Slices.get(slices, { name, initial: undefined })
  const isBlank = (slices: Slices.Slices): boolean =>
    Equal.equals(sliceOf(slices), sliceOf(persistence.without(slices)))
  // `without` may also reset state that is not journaled, so only `added` can tell whether records are missing.
  const checked = Result.try(
    () => persistence.added(restarted, crashed).length > 0 && isBlank(restarted) && !isBlank(crashed)
  )
  // No node calls `added` across a restart, so an exception here is no defect of the component.
  return Result.getOrElse(checked, () => false)
}

/** Compares the slices at a crash with those after the restart, and warns once for each component that was reset. */
export const warn = ({ parts }: Resolved, crashed: Slices.Slices, restarted: Slices.Slices): Effect.Effect<void> =>
  Effect.forEach(
    parts.filter((part) => isReset(part, crashed, restarted)),
    ({ name }) =>
      SetupLog.warn(
        `a restart has reset the persistent state of the component ${name}. The nodes of a TestCluster have no ` +
          "disks, so `recover` alone decides what survives. To test `persistence`, use a simulation with disks: " +
          '`Simulation.simulate` with `nemesis: ["crash"]`'
      ),
    { discard: true }
  )
