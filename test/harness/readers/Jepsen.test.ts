/**
 * Jepsen's invocations and completions become operations.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { timedOut } from "../../../src/harness/history/OperationCause.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"
import { event, maelstromHistory, ok, read } from "./Fixtures.ts"

const timed = (process: number, type: string, timeNs: number | bigint) =>
  event(process, type, "generate", `${process}`, `:time ${timeNs}`)

const intervals = (history: string) =>
  Effect.map(read(history), ({ operations }) => operations.map(({ completed, invoked }) => [invoked, completed]))

describe("a Jepsen history", () => {
  it.effect("completions are paired by process, around the nemesis, and an open invocation is indeterminate", () =>
    Effect.gen(function* () {
      const { operations } = yield* read(
        [
          event(":nemesis", "info", "start-partition", '[:isolated {"n1" #{"n2"}}]'),
          event(0, "invoke", "write", "[7 1]"),
          event(1, "invoke", "cas", "[7 [1 2]]"),
          event(2, "invoke", "write", "[7 3]"),
          event(":nemesis", "invoke", "kill", "nil"),
          event(1, "fail", "cas", "[7 [1 2]]", ':error [:precondition-failed "has\\n0"]'),
          event(0, "info", "write", "[7 1]", ":error :net-timeout"),
          ok(3, "read", "[7 nil]", "[7 3]")
        ].join("")
      )
      assert.deepStrictEqual<unknown>(
        operations.map((one) => [one.client, one.request, one.invoked, one.completed, one.ending, one.reply]),
        [
          ["c0", { type: "write", key: 7, value: 1 }, 0, 4, "info", undefined],
          ["c1", { type: "cas", key: 7, from: 1, to: 2 }, 1, 3, "fail", undefined],
          ["c2", { type: "write", key: 7, value: 3 }, 2, 6, "info", undefined],
          ["c3", { type: "read", key: 7 }, 5, 6, "ok", { type: "read_ok", value: 3 }]
        ]
      )
      assert.deepStrictEqual(
        operations.slice(0, 2).map(({ reason }) => reason),
        [timedOut, "precondition-failed: has 0"]
      )
    })
  )

  it.effect("a Jepsen process that replaces a crashed one is assigned to the same node", () =>
    Effect.gen(function* () {
      const history = [0, 2, 3, 6].map((process) => ok(process, "generate", "nil", `${process}`)).join("")
      const { operations } = yield* read(history, { cluster: { nodes: ["a", "b"], concurrency: 3 } })
      assert.strictEqual(operations.map(({ node }) => node).join(), "a,a,a,a")
      const wider = yield* read(history, { cluster: { nodes: ["a", "b", "c"], concurrency: 6 } })
      assert.strictEqual(wider.operations.map(({ node }) => node).join(), "a,c,a,a")
    })
  )

  it.effect("times are converted from ns, and ns since 1970 keep their order", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* intervals(timed(0, "invoke", 1_500_000) + timed(0, "ok", 4e6)), [[1.5, 4]])
      const epoch = 1798223268526000001n
      assert.deepStrictEqual(yield* intervals(timed(0, "invoke", epoch) + timed(0, "ok", epoch + 2n)), [[0, 2e-6]])
    })
  )

  it.effect("the order of the file overrides equal or jittering times, and a large step back draws a warning", () =>
    Effect.gen(function* () {
      const history = (laterNs: number) =>
        timed(0, "invoke", 5e9) + timed(0, "ok", 5e9) + timed(1, "invoke", laterNs) + timed(1, "ok", 6e9)
      const times = (yield* intervals(history(4.9e9))).flat()
      assert.deepStrictEqual(
        times,
        [...new Set(times)].toSorted((a, b) => a - b)
      )
      assert.isEmpty((yield* read(history(4.9e9))).warnings)
      assertEachMentions((yield* read(history(0))).warnings, ["line 3", "5.0 s"])
    })
  )

  it.effect("the reads of a g-set after the wait for recovery are final, though Maelstrom does not mark them", () =>
    Effect.map(read(maelstromHistory("g-set-33")), ({ operations }) => {
      assert.deepStrictEqual(
        operations.filter(({ final }) => final),
        operations.slice(-1)
      )
    })
  )

  it.effect.each([
    { workload: "broadcast", history: ok(0, "read", "nil") + ok(0, "broadcast", "1") },
    { workload: "g-set", history: ok(0, "add", "1") + ok(0, "read", "nil", "#{1}") },
    { workload: "g-counter", history: ok(0, "add", "1") + ok(0, "read", "nil", "1") },
    { workload: "pn-counter", history: ok(0, "add", "-1") + ok(0, "read", "nil", "-1") },
    { workload: "lin-kv", history: ok(0, "read", "nil") + ok(0, "cas", "[1 2]") },
    { workload: "kafka", history: ok(0, "assign", "[1]") + ok(0, "poll", "[[:poll]]", "[[:poll {1 nil}]]") },
    { workload: "txn-list-append", history: ok(0, "txn", "[[:r :x nil]]") + ok(0, "txn", "[[:append :x 1]]") },
    { workload: "txn-rw-register", history: ok(0, "txn", "[[:w :x 1]]").replaceAll(":f :txn,", "") }
  ])("the operations show that the workload is $workload", ({ history, workload }) =>
    Effect.map(read(history), (restored) => assert.strictEqual(restored.workload, workload))
  )

  it.effect.each([
    {
      what: "a completion before its invocation",
      history: timed(0, "ok", 2) + timed(0, "invoke", 1),
      facts: ["line 1", "process 0", "invocation"]
    },
    {
      what: "a completion with an earlier time than its invocation",
      history: timed(0, "invoke", 100) + timed(0, "ok", 2),
      facts: ["line 2", "before", "line 1"]
    },
    {
      what: "two open operations of one process",
      history: timed(0, "invoke", 1) + timed(0, "invoke", 2),
      facts: ["line 2", "process 0", "line 1"]
    },
    {
      what: "the completion of another function",
      history: event(0, "invoke", "read", "nil") + event(0, "ok", "add", "1"),
      facts: ["line 2", "add", "line 1", "read"]
    },
    {
      what: "a value of the wrong shape",
      history: ok(0, "write", "[1 2]") + ok(0, "read", "[1 nil]", "2"),
      facts: ["line 4", "[key value]", "line 3", "lin-kv"]
    },
    { what: "a workload of another test", history: ok(0, "transfer", "{}"), facts: ["line 1", "transfer", "kafka"] },
    {
      what: "a sum beyond 2^53",
      history: ok(0, "add", "1") + ok(0, "read", "nil", "1") + ok(0, "read", "nil", "9007199254740993"),
      facts: ["line 6", "2^53"]
    },
    {
      what: "additions whose sum would be rounded",
      history: ok(0, "read", "nil", "0") + ok(0, "add", "9007199254740991") + ok(0, "add", "2"),
      facts: ["line 5", "2^53"]
    }
  ])("$what is refused with its line", ({ facts, history }) =>
    Effect.map(Effect.flip(read(history)), (error) => assertMentions(error, ...facts))
  )
})
