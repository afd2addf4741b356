/**
 * The viewer's state transitions, without a browser.
 */
import { assert, describe, it } from "@effect/vitest"
import { record } from "../../../../src/harness/report/recording/Recorder.ts"
import { kindOf } from "../../../../src/harness/report/viewer/Dots.ts"
import * as ViewState from "../../../../src/harness/report/viewer/ViewState.ts"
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

const initial = (run: typeof recording) => ViewState.selectDot(run, { speed: 1 }, ViewState.defaultDot(run))

describe("the viewer's state", () => {
  it("the slowest value is selected at first, or without faults the median one", () => {
    assert.strictEqual(initial(recording).dot, 1)
    assert.strictEqual(initial(record(happened({ transmissions }))).dot, 2)
  })

  it("a value that some node never had is selected before any other", () => {
    const never = [...transmissions, message(7000, ["c0", "n0"], "broadcast", 3)]
    assert.strictEqual(initial(record(happened({ transmissions: never }))).dot, 3)
  })

  it("a value that reached no node has a dot that can be selected, but is not selected at first", () => {
    const dropped = message(7000, ["c0", "n0"], "broadcast", 3, { _tag: "Dropped", at: 7000, why: "crash" })
    const run = record(happened({ transmissions: [...transmissions, dropped], faults }))
    assert.deepStrictEqual(kindOf(run).dots(run)[3], { from: 7_000_000, to: Infinity, tone: "failed" })
    assert.strictEqual(initial(run).dot, 1)
    assert.strictEqual(ViewState.stepDot(run, ViewState.selectDot(run, { speed: 1 }, 2), 1).dot, 3)
  })

  it("the scene of a broadcast that waits at a paused node begins when the client sent it", () => {
    const waiting = message(100, ["c0", "n0"], "broadcast", 1, { _tag: "Delivered", at: 100, read: 5000 })
    const run = record(happened({ transmissions: [waiting, message(5000, ["n0", "n1"], "gossip", 1)] }))
    assert.deepStrictEqual(initial(run).scene.span, [100_000, 5_010_000])
    assert.deepStrictEqual(kindOf(run).dots(run), [{ from: 100_000, to: 5_010_000, tone: "plain" }])
  })

  it("a step selects the next value, and the same one at either end", () => {
    const at = (dot: number, by: 1 | -1) =>
      ViewState.stepDot(recording, ViewState.selectDot(recording, { speed: 1 }, dot), by).dot
    assert.deepStrictEqual([at(1, 1), at(1, -1), at(2, 1), at(0, -1)], [2, 0, 2, 0])
  })

  it("selecting a value shows the messages that delivered it, and the lost messages that carried it", () => {
    const { scene } = ViewState.selectDot(recording, { speed: 1 }, 1)
    assert.deepStrictEqual(
      scene.messages.map(({ index, role }) => [index, role]),
      [
        [2, "delivery"],
        [3, "lost"],
        [4, "delivery"]
      ]
    )
  })

  it("stepping moves the playhead to the next event or end of a fault, and wraps around after the last", () => {
    let state = ViewState.seek(ViewState.selectDot(recording, { speed: 1 }, 1), 0)
    const moments = Array.from({ length: 6 }, () => (state = ViewState.nextEvent(state)).moment)
    assert.deepStrictEqual(moments, [1_010_000, 1_020_000, 5_000_000, 5_020_000, 5_030_000, 1_010_000])
  })

  it("playback stops at the end, and restarts from the beginning", () => {
    const start = ViewState.togglePlayback(ViewState.seek(ViewState.selectDot(recording, { speed: 1 }, 1), 1_010_000))
    const later = ViewState.advance(start, 1)
    assert.isTrue(later.isPlaying)
    assert.isAbove(later.moment, start.moment)
    const over = ViewState.advance(later, 1e6)
    assert.isFalse(over.isPlaying)
    assert.strictEqual(ViewState.advance(over, 1), over)
    assert.isBelow(ViewState.togglePlayback(over).moment, start.moment)
  })

  it("playback and stepping pause once at a breakpoint, and then go on", () => {
    const start = ViewState.seek(ViewState.selectDot(recording, { speed: 1 }, 1), 1_020_000)
    for (let breakpoint = 3_000_000; breakpoint < 3_000_020; breakpoint++) {
      const paused = ViewState.advance(ViewState.togglePlayback(start), 1e6, breakpoint)
      assert.deepStrictEqual([paused.moment, paused.isPlaying], [breakpoint, false])
      // No time has passed at the first frame.
      const resumed = ViewState.advance(ViewState.togglePlayback(paused), 0, breakpoint)
      assert.isAbove(ViewState.advance(resumed, 0.1, breakpoint).moment, breakpoint)
    }
    const stepped = ViewState.nextEvent(start, 3_000_000)
    assert.deepStrictEqual([stepped.moment, ViewState.nextEvent(stepped, 3_000_000).moment], [3_000_000, 5_000_000])
  })

  it("a value stays selected if an earlier broadcast is undone, but not if its own broadcast is undone", () => {
    const selected = ViewState.selectDot(recording, { speed: 2 }, 2)
    const [withoutFirst, withoutLast] = [transmissions.slice(2), transmissions.slice(0, 5)].map((all) =>
      record(happened({ transmissions: all }))
    )
    const renewed = ViewState.carryOver(withoutFirst ?? recording, { ...selected, message: 5 }, recording)
    assert.deepStrictEqual([renewed.dot, renewed.speed, renewed.message], [1, 2, undefined])
    assert.strictEqual(ViewState.carryOver(withoutLast ?? recording, selected, recording).dot, 0)
  })

  it("a time range that is resized with the keyboard stays within the run, and is never empty", () => {
    for (const run of [recording, record(happened({ transmissions: [] }))]) {
      for (const by of [1, -1] as const) {
        let state = initial(run)
        for (let presses = 0; presses < 50; presses++) state = ViewState.resizeRange(run, state, by)
        const [from = NaN, to = NaN] = state.range ?? []
        assert.isBelow(from, to)
        assert.isAtMost(to, ViewState.lengthOf(run))
      }
    }
  })

  it("playback resumes within a value's trace, or else in the time range that follows", () => {
    const selected = ViewState.selectDot(recording, { speed: 1 }, 1)
    const during = ViewState.resume(recording, selected, 3_000_000)
    assert.deepStrictEqual([during.moment, during.range], [3_000_000, undefined])
    const after = ViewState.resume(recording, selected, 5_500_000)
    assert.deepStrictEqual([after.moment, after.range], [5_500_000, [5_040_000, 6_040_000]])
    assert.isAbove(ViewState.advance(ViewState.togglePlayback(after), 0.1).moment, 5_500_000)
    assert.deepStrictEqual(ViewState.resume(recording, selected, 0).range, [0, 1_000_000])
  })

  it("a drag over a time range selects all its messages", () => {
    const { range, scene } = ViewState.selectRange(recording, initial(recording), 0, 1_005_000)
    assert.deepStrictEqual(range, [0, 1_005_000])
    assert.deepStrictEqual(
      scene.messages.map(({ index }) => index),
      [0, 1, 2]
    )
  })
})
