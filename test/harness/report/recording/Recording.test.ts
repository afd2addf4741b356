/**
 * The recording of a run: the columnar encoding is lossless, and the deliveries agree with the checker's.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { key } from "../../../../src/node/protocol/Value.ts"
import { record } from "../../../../src/harness/report/recording/Recorder.ts"
import { type Columns, pack, truncate, unpack } from "../../../../src/harness/report/recording/Recording.ts"
import { firstDeliveries } from "../../../../src/harness/report/recording/ValueTrace.ts"
import { broadcast, read } from "../../checker/Histories.ts"
import { happened, message, simulated } from "../page/Runs.ts"

const faulty = simulated({
  node_count: 7,
  rate: 30,
  time_limit: 5000,
  latency: 20,
  latency_dist: "exponential",
  nemesis: ["partition", "loss", "duplicate", "crash", "amnesia"],
  nemesis_interval: 1000
})

const printed = (columns: Columns): Columns => JSON.parse(JSON.stringify(columns))

describe("the recording of a run", () => {
  it("a text is truncated between code points, and only if it is too long", () => {
    assert.strictEqual(truncate("🐘".repeat(5), 5), "🐘".repeat(5))
    assert.strictEqual(truncate("🐘".repeat(6), 5), `${"🐘".repeat(5)}…`)
    assert.strictEqual(truncate(`a${"🐘".repeat(5)}`, 5), `a${"🐘".repeat(4)}…`)
  })

  it.effect("a recording is the same after a round trip through columns and JSON", () =>
    Effect.gen(function* () {
      const recording = record(yield* faulty)
      assert.isNotEmpty(recording.messages)
      assert.isNotEmpty(recording.faults)
      assert.deepStrictEqual(unpack(printed(pack(recording))), recording)
    })
  )

  it.effect("a recording says of each value who learned it when, from whom and how, as the checker does", () =>
    Effect.gen(function* () {
      const result = yield* faulty
      const recording = record(result)
      const { messages, names, types, values } = unpack(printed(pack(recording)))
      assert.strictEqual(values.length, result.courses.byKey.size)
      for (const value of values) {
        const recorded = firstDeliveries(recording, value).map(({ hop, message: { ended, from, to, type } }) => ({
          node: names[to],
          from: names[from],
          at: ended,
          hop,
          how: types[type]
        }))
        const lessons = [...(result.courses.byKey.get(value.text)?.lessons.values() ?? [])]
        assert.deepStrictEqual(
          recorded,
          lessons.map((delivery) => ({ ...delivery, at: Math.round(1000 * delivery.at) }))
        )
        for (const delivery of value.deliveries)
          assert.include(messages[delivery]?.carried ?? [], values.indexOf(value))
      }
    })
  )

  it("a recording shows long values truncated between code points", () => {
    const long = "👋".repeat(100)
    const { values } = pack(record(happened({ transmissions: [message(0, ["c0", "n0"], "broadcast", long)] })))
    assert.strictEqual(values[0]?.text, `"${"👋".repeat(59)}…`)
  })

  it("a recording has the values that messages carried, and no request of a client", () => {
    const transmissions = [
      message(0, ["c0", "n0"], "broadcast", "a"),
      message(10, ["n0", "n1"], "gossip", "a"),
      message(20, ["n0", "c0"], "broadcast_ok", "a")
    ]
    const { isReadable, messages, operations, values } = record(happened({ transmissions }))
    assert.isTrue(isReadable)
    assert.deepStrictEqual(operations, [])
    assert.deepStrictEqual(
      messages.map(({ carried, id }) => ({ carried, id })),
      [
        { carried: [0], id: 0 },
        { carried: [0], id: 10 }
      ]
    )
    assert.deepStrictEqual(values, [{ text: key("a"), missing: [], losses: [], deliveries: [0, 1], sentAt: 0 }])
  })

  it("a recording marks the spread as untraceable if a non-final read shows a value that no message delivered", () => {
    const recordRead = (shown: ReadonlyArray<number>) =>
      record(
        happened({
          operations: [broadcast(1, [0, 10]), read(shown, 100, { node: "n1" })],
          transmissions: [message(0, ["c0", "n0"], "broadcast", 1)]
        })
      )
    assert.isFalse(recordRead([1]).isReadable)
    assert.deepStrictEqual(recordRead([]).values[0]?.missing, [])
  })

  it("a recording has the requests of clients if messages do not explain what reads show", () => {
    const operations = [
      broadcast(1, [0, 10]),
      read([1], 100, { final: true }),
      read([1], 100, { node: "n1", final: true })
    ]
    const request = message(0, ["c0", "n0"], "broadcast", 1)
    const hidden = {
      ...message(10, ["n0", "n1"], "mystery", 1),
      text: '{"src":"n0","dest":"n1","body":{"type":"mystery"}}'
    }
    const explained = record(happened({ operations, transmissions: [request, message(10, ["n0", "n1"], "gossip", 1)] }))
    assert.isTrue(explained.isReadable)
    const mysterious = record(happened({ operations, transmissions: [request, hidden] }))
    assert.isFalse(mysterious.isReadable)
    assert.deepStrictEqual(mysterious.operations[0], {
      type: mysterious.types.indexOf("broadcast"),
      node: 0,
      from: 0,
      to: 10_000,
      reason: -1,
      isTimedOut: false,
      content: '{"message": 1}'
    })
    // The final reads are among them, and the recording lasts until they end.
    assert.deepStrictEqual([mysterious.operations.length, mysterious.end], [3, 100_000])
  })
})
