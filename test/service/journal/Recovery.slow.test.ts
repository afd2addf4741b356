/**
 * Recovery of a journal after damage at every byte, and after many power cuts.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Result from "effect/Result"
import * as Records from "../../../src/service/journal/Records.ts"
import { assertSurvivesDamage, assertSurvivesPowerCuts, randomBatches, writers, writtenByRelease } from "./Journals.ts"
import { Machine, path } from "./Machine.ts"

it.each(Object.entries(writers))(
  "a journal with any one byte changed, lost or added is refused untouched, or opens with all its records: %s",
  (name, write) => assertSurvivesDamage(name, write, () => true)
)

it.each([true, false])(
  "a journal opens after 600 power cuts, with all that was synced: fsync for each commit %s",
  (syncsEachCommit) => assertSurvivesPowerCuts(syncsEachCommit, 150)
)

describe("a damaged journal", () => {
  it.each(Object.entries(writers))(
    "a journal with a byte changed, lost or added around a line feed is refused untouched, or opens with all its records: %s",
    (name, write) =>
      assertSurvivesDamage(name, write, (file, offset) =>
        file.subarray(offset - 1, offset + 2).includes(Records.lineFeed)
      )
  )
})

describe("a torn journal", () => {
  it("a journal truncated at any byte opens with its complete records, and the torn tail is saved to a file", () => {
    const batches = randomBatches(1, 3, 20)
    const file = writtenByRelease(batches, true)
    for (let size = Records.header.length; size < file.length; size++) {
      const machine = new Machine().write(file.subarray(0, size))
      // A record that lacks only its line feed counts as complete.
      const whole = file.lastIndexOf("\n", size) + 1
      const count = file.subarray(0, whole).toString().split('"kind"').length - 1
      assert.deepStrictEqual(Result.getOrThrow(machine.replay()), batches.flat().slice(0, count))
      assert.deepStrictEqual(machine.read(`${path}.torn.1`), file.subarray(whole, size))
      assert.lengthOf(Result.getOrThrow(machine.replay()), count)
      assert.isFalse(machine.exists(`${path}.torn.2`))
    }
  })
})
