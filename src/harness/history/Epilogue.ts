/**
 * Splits a history where Maelstrom would end the run, and joins it again. `History.Epilogue` says what follows there.
 */
import type { History, Operation, Transmission } from "./History.ts"

/** A message that is in flight gets another `fate` later, so it is copied. */
const freezeMessage = (message: Transmission): Transmission =>
  message.fate._tag === "InFlight" ? { ...message } : message

/** A copy of a history that does not change while its run goes on. */
export const freeze = <Op extends Operation>(history: History<Op>): History<Op> => {
  const { defects, descriptions, failures, inputs, readiness, silences, transmissions } = history
  return {
    ...history,
    transmissions: transmissions.map(freezeMessage),
    defects: [...defects],
    ...(descriptions && { descriptions: [...descriptions] }),
    ...(failures && { failures: [...failures] }),
    ...(inputs && { inputs: { ...inputs, fates: [...inputs.fates] } }),
    ...(readiness && { readiness: [...readiness] }),
    ...(silences && { silences: [...silences] })
  }
}

/** Adds to a frozen history what has happened since. `now` is the present history of the same run. */
export const append = <Op extends Operation>(
  frozen: History<Op>,
  now: History<Op>,
  reads: ReadonlyArray<Operation>
): History<Op> => {
  const { crashTimes, crashes, defects, failures = [], logs, transmissions } = now
  return {
    ...frozen,
    // A log has no figures, and its last lines may say why a node did not answer a probe.
    ...(logs && { logs }),
    ...(crashes && { crashes }),
    ...(crashTimes && { crashTimes }),
    epilogue: { transmissions, defects: defects.slice(frozen.defects.length), failures, reads }
  }
}

/** The history with the messages, defects and failures of its epilogue. Evidence needs them; no figure counts them. */
export const include = <Op extends Operation>(history: History<Op>): History<Op> => {
  const { defects, epilogue, failures = [] } = history
  if (epilogue === undefined) return history
  return {
    ...history,
    transmissions: epilogue.transmissions,
    defects: [...defects, ...epilogue.defects],
    failures: [...failures, ...epilogue.failures],
    isAbortedEarly: false,
    epilogue: { ...epilogue, defects: [], failures: [] }
  }
}
