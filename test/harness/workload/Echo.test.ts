/**
 * Maelstrom's echo workload: handwritten histories, and nodes that keep its rule or break it.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import type { Value } from "../../../src/node/protocol/Value.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { Echo, echo, EchoOk } from "../../../src/harness/workload/Echo.ts"
import { seeded } from "../../node/gossip/Seeded.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"
import { answered, happened, unanswered } from "./Operations.ts"

const echoed = (question: Value, answer: Value, node = "n0") =>
  answered({ type: "echo", echo: question }, { type: "echo_ok", echo: answer }, { node, at: 1000 })

const silent = unanswered({ type: "echo", echo: "a" }, "info")

/** Nodes that reply with the result of `answer`. */
const answering = (answer: (question: Value, self: string) => Value) =>
  Handler.layer({
    request: Echo,
    sends: [EchoOk],
    handle: ({ echo: question }, { reply, self }) =>
      Effect.succeed([reply({ type: "echo_ok", echo: answer(question, self) })])
  })

describe("echo", () => {
  it.effect("the workload echo asks nodes to repeat one of 128 texts", () =>
    Effect.gen(function* () {
      const source = echo.requests(yield* seeded("workload"))
      const bodies = Array.from({ length: 2000 }, () => JSON.stringify(source.next().value.body))
      assert.strictEqual(new Set(bodies).size, 128)
      for (const body of bodies) assert.match(body, /^\{"type":"echo","echo":"Please echo \d+"\}$/)
    })
  )

  it("the workload echo is valid if every answer equals its question as JSON, and some request was answered", () => {
    const judgement = echo.check(happened([echoed("a", "a"), echoed({ a: 1, b: [2] }, { b: [2], a: 1 }), silent]))
    assert.deepStrictEqual(judgement, {
      valid: true,
      complete: true,
      findings: [],
      problems: [],
      figures: { answered: 2, wrong: 0 }
    })
  })

  it("the workload echo is not valid if an answer differs, and says who answered what", () => {
    const { problems, valid } = echo.check(happened([echoed("a", "a"), echoed("b", "B", "n3")]))
    assert.strictEqual(valid, false)
    assertEachMentions(problems, ["n3", '"b"', "1,000 ms", '"B"'])
  })

  it("the workload echo is not valid if a node replies with a definite error", () => {
    const refused = unanswered({ type: "echo", echo: "a" }, "fail")
    assert.strictEqual(echo.check(happened([echoed("a", "a"), refused])).valid, false)
  })

  it("the workload echo lists the first wrong answers, and how many there are", () => {
    const { problems } = echo.check(happened(Array.from({ length: 12 }, (_, index) => echoed(index, null))))
    assert.lengthOf(problems, 3)
    assertMentions(problems[2], "one of 12")
  })

  it("the workload echo is unknown if nobody answered", () => {
    assert.strictEqual(echo.check(happened([silent])).valid, "unknown")
  })

  it.live("the workload echo holds for nodes that echo", () =>
    Effect.gen(function* () {
      const parts = answering((question) => question)
      const { verdict } = yield* Simulation.simulate({ scenario: Scenario.defaults, parts, workload: echo })
      assert.strictEqual(verdict.valid, true)
      assert.isAbove(verdict.figures["answered"] ?? 0, 30)
      assert.strictEqual(verdict.availability, 1)
    })
  )

  it.live("the workload echo is not valid if a node answers in capitals", () =>
    Effect.gen(function* () {
      const parts = answering((question, self) => (self === "n3" ? String(question).toUpperCase() : question))
      const { verdict } = yield* Simulation.simulate({ scenario: Scenario.defaults, parts, workload: echo })
      assert.strictEqual(verdict.valid, false)
      for (const problem of verdict.problems.slice(0, 10)) assertMentions(problem, "n3", "Please echo", "PLEASE ECHO")
    })
  )
})
