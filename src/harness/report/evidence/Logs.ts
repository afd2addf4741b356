/**
 * Evidence from the nodes' logs.
 */
import * as Arr from "effect/Array"
import { abbreviate } from "../../../node/text/Words.ts"
import type { Case } from "./Case.ts"

/** How many different crashes get a note. */
const maxNotes = 3

/**
 * Notes the crashes in the nodes' logs, starting with the node of the finding. A crashed thread is usually the cause of
 * the failure, even if its process kept running.
 */
export const noteCrashes = ({ finding: { event }, notes, run }: Case): void => {
  const crashes = Object.entries(run.history.crashes ?? {}).toSorted(
    ([a], [b]) => Number(b === event?.node) - Number(a === event?.node)
  )
  const groups = Object.values(Arr.groupBy(crashes, ([, text]) => `crash ${text}`))
  const namesOf = (some: typeof crashes) =>
    abbreviate(
      some.map(([node]) => node),
      ", "
    )
  for (const same of groups.slice(0, maxNotes)) notes.push(`${namesOf(same)} logged a crash: ${same[0][1]}`)
  if (groups.length > maxNotes) notes.push(`${namesOf(groups.slice(maxNotes).flat())} logged other crashes`)
}
