/**
 * Recovery of a journal after damage at every byte, and after many power cuts.
 */
import { it } from "@effect/vitest"
import { assertSurvivesDamage, assertSurvivesPowerCuts, writers } from "./Journals.ts"

it.each(Object.entries(writers))(
  "a journal with any one byte changed, lost or added is refused untouched, or opens with all its records: %s",
  (name, write) => assertSurvivesDamage(name, write, () => true)
)

it.each([true, false])(
  "a journal opens after 600 power cuts, with all that was synced: fsync for each commit %s",
  (syncsEachCommit) => assertSurvivesPowerCuts(syncsEachCommit, 150)
)
