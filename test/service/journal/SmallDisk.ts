/** A simulated machine whose disk has little free space. */
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { intercepting, Machine, path } from "./Machine.ts"
import { errnos, Quota } from "./Quota.ts"
import { draftPath, openTable, rowsOf } from "./Rows.ts"

/**
 * A machine with this journal and this much room beside it. A write to the draft takes 3 ms, and its fsync 30 ms more.
 */
export const machineWith = (
  journal: Buffer,
  freeBytes: number,
  { errno = errnos.ENOSPC, isVisible = false, seed = 1 } = {}
) => {
  const machine = new Machine(seed).write(journal)
  const quota = new Quota(journal.length + freeBytes, { [path]: journal.length }, errno)
  const slowDraft = intercepting((operation, name) =>
    name === draftPath ? Effect.sleep({ write: 3, sync: 30 }[operation] ?? 0) : Effect.void
  )
  machine.intercept = (files) => slowDraft(quota.enforce(files))
  if (isVisible) machine.platform = { freeBytes: () => Effect.sync(quota.freeBytes) }
  return { machine, quota }
}

/** The rows that a new process finds, on a disk without limits. */
export const replayRows = (machine: Machine) => {
  machine.intercept = (files) => files
  return rowsOf(Result.getOrThrow(machine.replay()))
}

export const writeRows = Effect.fnUntraced(function* (count: number) {
  const { put, rows } = yield* openTable()
  for (let index = 0; index < count; index++) yield* Effect.delay(put(`key ${index}`, "x".repeat(200)), 2)
  yield* Effect.sleep(200)
  return rows
})
