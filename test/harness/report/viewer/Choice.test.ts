/**
 * What is chosen in the viewer, and what clicks and keys do to it, without a browser.
 */
import { assert, describe, it } from "@effect/vitest"
import { record } from "../../../../src/harness/report/recording/Recorder.ts"
import * as Choice from "../../../../src/harness/report/viewer/Choice.ts"
import { Fault } from "../../../../src/harness/history/History.ts"
import { happened, message } from "../page/Runs.ts"

/** The values 0, 1 and 2, which take 20, 4020 and 30 ms until both nodes have them; value 3 reaches n0 alone. */
const transmissions = [
  message(0, ["c0", "n0"], "broadcast", 0),
  message(20, ["n0", "n1"], "gossip", 0),
  message(1000, ["c0", "n0"], "broadcast", 1),
  message(1010, ["n0", "n1"], "gossip", 1, { _tag: "Dropped", at: 1010, why: "partition" }),
  message(5020, ["n0", "n1"], "gossip", 1),
  message(6000, ["c0", "n0"], "broadcast", 2),
  message(6030, ["n0", "n1"], "gossip", 2)
]
const faults = [{ fault: Fault.Partition({ groups: [["n0"], ["n1"]] }), from: 900, to: 5000 }]
const recording = record(happened({ transmissions, faults }))

describe("what is chosen in a run", () => {
  it("the slowest value is chosen at first, or without faults one that took as long as most", () => {
    assert.strictEqual(Choice.first(recording).dot, 1)
    assert.strictEqual(Choice.first(record(happened({ transmissions }))).dot, 2)
  })

  it("a value that some node never had is chosen before any other", () => {
    const never = [...transmissions, message(7000, ["c0", "n0"], "broadcast", 3)]
    assert.strictEqual(Choice.first(record(happened({ transmissions: never }))).dot, 3)
  })

  it("a step chooses the next value, and the same one at either end", () => {
    const at = (dot: number, by: 1 | -1) => Choice.step(recording, Choice.choose(recording, { speed: 1 }, dot), by).dot
    assert.deepStrictEqual([at(1, 1), at(1, -1), at(2, 1), at(0, -1)], [2, 0, 2, 0])
  })

  it("a chosen value comes with the messages that taught the value, and those that were lost with it", () => {
    const { scene } = Choice.choose(recording, { speed: 1 }, 1)
    assert.deepStrictEqual(
      scene.messages.map(({ place, role }) => [place, role]),
      [
        [2, "taught"],
        [3, "lost"],
        [4, "taught"]
      ]
    )
  })

  it("the moment moves from event to event, the end of a fault among them, and from the last one to the first", () => {
    let choice = Choice.seek(Choice.choose(recording, { speed: 1 }, 1), 0)
    const moments = Array.from({ length: 6 }, () => (choice = Choice.next(choice)).moment)
    assert.deepStrictEqual(moments, [1_010_000, 1_020_000, 5_000_000, 5_020_000, 5_030_000, 1_010_000])
  })

  it("time plays to the end and no further, and then from the beginning", () => {
    const start = Choice.toggle(Choice.seek(Choice.choose(recording, { speed: 1 }, 1), 1_010_000))
    const later = Choice.elapse(start, 1)
    assert.isTrue(later.isPlaying)
    assert.isAbove(later.moment, start.moment)
    const over = Choice.elapse(later, 1e6)
    assert.isFalse(over.isPlaying)
    assert.strictEqual(Choice.elapse(over, 1), over)
    assert.isBelow(Choice.toggle(over).moment, start.moment)
  })

  it("the same value stays chosen when another one before it is taken back, and the first choice if it is taken back itself", () => {
    const chosen = Choice.choose(recording, { speed: 2 }, 2)
    const [withoutFirst, withoutLast] = [transmissions.slice(2), transmissions.slice(0, 5)].map((all) =>
      record(happened({ transmissions: all }))
    )
    const renewed = Choice.renew(withoutFirst ?? recording, { ...chosen, message: 5 }, recording)
    assert.deepStrictEqual([renewed.dot, renewed.speed, renewed.message], [1, 2, undefined])
    assert.strictEqual(Choice.renew(withoutLast ?? recording, chosen, recording).dot, 0)
  })

  it("the time that keys choose is at most the whole run, and never nothing", () => {
    for (const run of [recording, record(happened({ transmissions: [] }))]) {
      for (const by of [1, -1] as const) {
        let choice = Choice.first(run)
        for (let presses = 0; presses < 50; presses++) choice = Choice.widen(run, choice, by)
        const [from = NaN, to = NaN] = choice.range ?? []
        assert.isBelow(from, to)
        assert.isAtMost(to, Choice.lengthOf(run))
      }
    }
  })

  it("time goes on from a moment on the way of a value, or else through all messages that follow", () => {
    const chosen = Choice.choose(recording, { speed: 1 }, 1)
    const during = Choice.resume(recording, chosen, 3_000_000)
    assert.deepStrictEqual([during.moment, during.range], [3_000_000, undefined])
    const after = Choice.resume(recording, chosen, 5_500_000)
    assert.deepStrictEqual([after.moment, after.range], [5_500_000, [5_040_000, 6_040_000]])
    assert.isAbove(Choice.elapse(Choice.toggle(after), 0.1).moment, 5_500_000)
    assert.deepStrictEqual(Choice.resume(recording, chosen, 0).range, [0, 1_000_000])
  })

  it("a drag over a time chooses all its messages", () => {
    const { range, scene } = Choice.over(recording, Choice.first(recording), 0, 1_005_000)
    assert.deepStrictEqual(range, [0, 1_005_000])
    assert.deepStrictEqual(
      scene.messages.map(({ place }) => place),
      [0, 1, 2]
    )
  })
})
