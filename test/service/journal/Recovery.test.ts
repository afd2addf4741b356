/**
 * Recovery of a journal that is torn, damaged, or of another cluster.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Result from "effect/Result"
import { assertSurvivesPowerCuts, randomBatches, writers, written, writtenByRelease } from "./Journals.ts"
import { Machine, path } from "./Machine.ts"

const zeroed = (file: Buffer, from: number, to: number) => Buffer.from(file).fill(0, from, to)

/** Why a journal is refused. It must stay untouched. */
const refusalOf = (machine: Machine, options = {}): string => {
  const before = machine.read()
  const { message } = Result.getOrThrow(Result.flip(machine.replay(options)))
  assert.isTrue(machine.read().equals(before))
  return message
}

describe("a damaged journal", () => {
  it.each(Object.entries(writers))("a journal with a sector of zeros in its middle is refused: %s", (_, write) => {
    const file = write(randomBatches(1, 30, 100))
    assert.include(refusalOf(new Machine().write(zeroed(file, 1024, 1536))), "is damaged at byte")
  })

  it("without fsync per commit, a zeroed sector after a reboot is a torn write only near the journal's end", () => {
    // Five seconds without a pause, and so without a sync marker.
    const batches = randomBatches(1, 5000, 10)
    const file = written(batches, false, "killed")
    const afterReboot = (share: number) => {
      const sector = 512 * Math.floor((share * file.length) / 512)
      const machine = new Machine().write(zeroed(file, sector, sector + 512))
      machine.powerCycle()
      return machine
    }
    assert.include(refusalOf(afterReboot(0.5)), "is damaged at byte")
    assert.isAbove(Result.getOrThrow(afterReboot(0.98).replay()).length, 0.95 * batches.flat().length)
  })
})

describe("a torn journal", () => {
  it.each([
    ["zeros", "\0".repeat(5000)],
    ["stale blocks", "dear diary,\nnothing happened\n"]
  ])("%s after a journal's last record are moved to a new .torn file, which overwrites no earlier one", (_, tail) => {
    const batches = randomBatches(1, 3, 20)
    const machine = new Machine().write(written(batches, true, "killed"))
    for (const number of [1, 2]) {
      machine.write(Buffer.concat([machine.read(), Buffer.from(`${tail}${number}`)]))
      assert.deepStrictEqual(Result.getOrThrow(machine.replay()), batches.flat())
    }
    assert.strictEqual(machine.read(`${path}.torn.1`).toString(), `${tail}1`)
    assert.strictEqual(machine.read(`${path}.torn.2`).toString(), `${tail}2`)
    assert.include(machine.log.join(), `${path}.torn.2`)
  })

  it.each([true, false])(
    "a journal opens after any power cut, with all that was synced: fsync for each commit %s",
    (syncsEachCommit) => assertSurvivesPowerCuts(syncsEachCommit, 25)
  )
})

describe("the cluster of a journal", () => {
  const batches = randomBatches(1, 2, 20)

  it("a journal belongs to the first cluster that opens it, also one of version 0.2.0", () => {
    for (const machine of [new Machine(), new Machine().write(writtenByRelease(batches, true))]) {
      const records = Result.getOrThrow(machine.replay())
      assert.deepStrictEqual(Result.getOrThrow(machine.replay({ cluster: "staging" })), records)
      machine.powerCycle()
      assert.include(refusalOf(machine, { cluster: "prod" }), 'belongs to the cluster "staging", not to "prod"')
      assert.deepStrictEqual(Result.getOrThrow(machine.replay({ cluster: "staging" })), records)
    }
  })

  it("a node of another cluster refuses a journal, and does not even truncate its torn tail", () => {
    const machine = new Machine().write(written(batches, true, "killed").subarray(0, -10))
    assert.include(refusalOf(machine, { cluster: "prod" }), '"shop"')
  })

  it("a node without a cluster opens a cluster's journal with a warning, and keeps the recorded cluster", () => {
    const machine = new Machine().write(written(batches, true, "closed"))
    assert.deepStrictEqual(Result.getOrThrow(machine.replay()), batches.flat())
    assert.include(machine.log[0], '"shop"')
    assert.include(refusalOf(machine, { cluster: "prod" }), '"shop"')
  })
})
