/**
 * Evidence from the nodes' logs.
 */
import * as Arr from "effect/Array"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { abbreviate } from "../../../node/text/Words.ts"
import type { Case } from "./Case.ts"

/** How many different crashes get a note. */
const maxNotes = 3

type Crash = readonly [node: NodeId, text: string]

const describe = (crashes: ReadonlyArray<Crash>, verb: string): ReadonlyArray<string> => {
  const groups = Object.values(Arr.groupBy(crashes, ([, text]) => `crash ${text}`))
  const namesOf = (some: ReadonlyArray<Crash>) =>
    abbreviate(
      some.map(([node]) => node),
      ", "
    )
  return [
    ...groups.slice(0, maxNotes).map((same) => `${namesOf(same)} ${verb} a crash: ${same[0][1]}`),
    ...(groups.length > maxNotes ? [`${namesOf(groups.slice(maxNotes).flat())} ${verb} other crashes`] : [])
  ]
}

/**
 * Notes the crashes in the nodes' logs, starting with the node of the finding. A crashed thread is easy to miss if its
 * process kept running. Returns the sentences for the crashes that were logged only after the
 * finding: they are not its cause.
 */
export const noteCrashes = ({ finding: { event }, notes, provenAt, run }: Case): ReadonlyArray<string> => {
  const { crashes = {}, crashTimes = {} } = run.history
  const all = Object.entries(crashes).toSorted(([a], [b]) => Number(b === event?.node) - Number(a === event?.node))
  // The log of a process may be read only after the process has exited.
  const isEarlier = ([node]: Crash): boolean => node === event?.node || (crashTimes[node] ?? 0) <= provenAt
  notes.push(...describe(all.filter(isEarlier), "logged"))
  return describe(
    all.filter((crash) => !isEarlier(crash)),
    "later logged"
  )
}
