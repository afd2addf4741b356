/**
 * Maelstrom's counters: handwritten histories, and nodes that keep their rule or break it.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Programs from "../../../src/harness/programs/Programs.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import {
  Add,
  AddOk,
  type CounterOperation,
  gCounter,
  pnCounter,
  Read,
  ReadOk
} from "../../../src/harness/workload/Counter.ts"
import { seeded } from "../../node/gossip/Seeded.ts"
import { answered, happened, unanswered } from "./Operations.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"

const nodes = ["n0", "n1"]

const added = (delta: number) => answered({ type: "add", delta }, { type: "add_ok" })
const inDoubt = (delta: number) => unanswered({ type: "add", delta }, "info")
const failed = (delta: number) => unanswered({ type: "add", delta }, "fail")
const shown = (value: number, node: string, final = true) =>
  answered({ type: "read" }, { type: "read_ok", value }, { node, final })

/** Checks these operations, followed by final reads that show `values`. */
const judge = (operations: ReadonlyArray<CounterOperation>, ...values: ReadonlyArray<number>) =>
  gCounter.check(happened([...operations, ...values.map((value, index) => shown(value, `n${index}`))], nodes))

const Request = Message.union(Add, Read)
const Sent = Message.union(AddOk, ReadOk, Message.ErrorReply)
const { reply } = Output.of<typeof Sent.Type>()

/** Nodes that sum up their own additions and never replicate. `answer` gives the reply to an addition. */
const isolated = (answer: (delta: number) => typeof AddOk.Type | typeof Message.ErrorReply.Type) =>
  Component.layer({
    name: "lonely",
    requests: Request,
    sends: Sent,
    initial: 0,
    step: (sum, input) => {
      if (input._tag !== "Received") return [sum, []]
      const { message } = input
      return message.type === "add"
        ? [sum + message.delta, [reply(answer(message.delta))]]
        : [sum, [reply({ type: "read_ok", value: sum })]]
    }
  })

const scenario: Scenario.Scenario = {
  ...Scenario.defaults,
  latency: 20,
  nemesis: ["partition", "crash", "loss"],
  nemesis_interval: 2000
}

describe("the requests of a counter", () => {
  it.effect("the requests of pn-counter are reads and additions of −5 to 4, half and half", () =>
    Effect.gen(function* () {
      const source = pnCounter.requests(yield* seeded("workload"))
      const bodies = Array.from({ length: 5000 }, () => source.next().value.body)
      const deltas = bodies.filter(({ type }) => type === "add").map((body) => body["delta"])
      assert.approximately(deltas.length / 5000, 1 / 2, (3 * 0.5) / Math.sqrt(5000))
      assert.sameMembers([...new Set(deltas)], [-5, -4, -3, -2, -1, 0, 1, 2, 3, 4])
    })
  )

  it.effect("the requests of g-counter are those of pn-counter without negative numbers: a third adds 0 to 4", () =>
    Effect.gen(function* () {
      const source = gCounter.requests(yield* seeded("workload"))
      const bodies = Array.from({ length: 5000 }, () => source.next().value.body)
      const deltas = bodies.filter(({ type }) => type === "add").map((body) => body["delta"])
      assert.approximately(deltas.length / 5000, 1 / 3, (3 * Math.sqrt(2 / 9)) / Math.sqrt(5000))
      assert.sameMembers([...new Set(deltas)], [0, 1, 2, 3, 4])
      assert.deepStrictEqual(gCounter.final?.body, { type: "read" })
    })
  )
})

describe("the judgement on a counter", () => {
  it("a counter is valid and complete if every final read shows the sum of what was acknowledged", () => {
    const { complete, figures, problems, valid } = judge(
      [added(3), added(-1), failed(100), shown(0, "n0", false)],
      2,
      2
    )
    assert.deepStrictEqual([valid, complete, problems], [true, true, []])
    assert.deepStrictEqual(figures, { additions: 3, acknowledged: 2, in_doubt: 0, sum: 2 })
  })

  it("a counter is not valid if a final read shows another sum, and the judgement says what it should be", () => {
    const { complete, problems, valid } = judge([added(3), added(4)], 7, 3)
    assert.deepStrictEqual([valid, complete], [false, false])
    assertEachMentions(problems, ["n1", "3", "7"], ["7", "n0", "3", "n1"])
  })

  it.each([
    { value: 6, valid: false },
    { value: 7, valid: true },
    { value: 9, valid: true },
    { value: 11, valid: false },
    { value: 12, valid: true },
    { value: 14, valid: true },
    { value: 15, valid: false }
  ])(
    "a counter of 7 with indeterminate additions of 2 and 5 has valid: $valid if a read shows $value",
    ({ valid, value }) => {
      const judgement = judge([added(7), inDoubt(2), inDoubt(5)], value, value)
      assert.strictEqual(judgement.valid, valid)
      assert.isTrue(judgement.complete)
      if (valid) return
      assertMentions(judgement.problems[0], "n0", String(value), "7", "2", "7, 9, 12 or 14")
    }
  )

  it("a counter is valid but not complete if only some nodes have applied an indeterminate addition", () => {
    const { complete, problems, valid } = judge([added(7), inDoubt(2)], 7, 9)
    assert.deepStrictEqual([valid, complete], [true, false])
    assertEachMentions(problems, ["7", "n0", "9", "n1"])
  })

  it("a counter is not complete if the final read of a node did not succeed, and unknown if none did", () => {
    const one = judge([added(7), unanswered({ type: "read" }, "fail", { node: "n1", final: true })], 7)
    assert.deepStrictEqual([one.valid, one.complete], [true, false])
    assertEachMentions(one.problems, ["n1", "no reply"])
    const none = judge([added(7), shown(9, "n0", false)])
    assert.deepStrictEqual([none.valid, none.complete], ["unknown", false])
  })

  it("the judgement on a counter is unknown if too many sums are possible to try them all", () => {
    const doubts = Array.from({ length: 30 }, (_, power) => inDoubt(10 * 3 ** power))
    assert.strictEqual(judge([added(1), ...doubts], 8, 8).valid, "unknown")
    assert.strictEqual(judge([added(1), ...doubts], 0, 0).valid, false)
  })
})

describe("counters under faults", () => {
  it.live.each(["g-counter", "pn-counter"] as const)("the workload %s holds for the built-in nodes", (name) =>
    Effect.gen(function* () {
      const node = { profile: "default" as const, settings: {}, peers: "all" as const }
      const { history, verdict } = yield* Programs.simulate(name, scenario, node)
      assert.isNotEmpty(history.faults)
      assert.deepStrictEqual([verdict.valid, verdict.complete, verdict.problems], [true, true, []])
      assert.isAbove(verdict.figures["acknowledged"] ?? 0, 10)
    })
  )

  it.live("a run is not valid if nodes do not replicate additions", () =>
    Effect.gen(function* () {
      const parts = isolated(() => ({ type: "add_ok" }))
      const { verdict } = yield* Simulation.simulate({ scenario, parts, workload: pnCounter })
      assert.deepStrictEqual([verdict.valid, verdict.complete], [false, false])
      assertMentions(verdict.problems[0], "read", "acknowledged", String(verdict.counter.sum))
    })
  )

  it.live(
    "a run is valid if a node applies additions that it answers with an error, because Maelstrom treats those as indeterminate",
    () =>
      Effect.gen(function* () {
        const parts = isolated((delta) =>
          delta % 2 === 0 ? { type: "add_ok" } : { type: "error", code: 11, text: "no" }
        )
        const alone = { ...Scenario.defaults, node_count: 1 }
        const { verdict } = yield* Simulation.simulate({ scenario: alone, parts, workload: pnCounter })
        assert.deepStrictEqual([verdict.valid, verdict.problems], [true, []])
        assert.isAbove(verdict.counter.doubtful_count, 3)
      })
  )
})
