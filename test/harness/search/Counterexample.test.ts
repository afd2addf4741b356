/**
 * What a `Counterexample` tells a person about a wrong answer.
 */
import { inspect } from "node:util"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { failures } from "../../../src/harness/report/page/Findings.ts"
import { pageData } from "../../../src/harness/report/page/PageData.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import * as Search from "../../../src/harness/search/Search.ts"
import * as LinKv from "../../../src/harness/workload/LinKv.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import { assertMentions } from "../../Mentions.ts"
import { counterexampleOf } from "./Subjects.ts"

const sends = Message.union(LinKv.ReadOk, LinKv.WriteOk)
const { reply } = Output.of<typeof sends.Type>()

/** A register of which each node has its own copy. */
const parts = Component.layer({
  name: "register",
  initial: 0,
  requests: Message.union(LinKv.Read, LinKv.Write),
  sends,
  step: (value: number, input) => {
    if (input._tag !== "Received") return [value, []]
    return input.message.type === "read"
      ? [value, [reply({ type: "read_ok", value })]]
      : [Number(input.message.value), [reply({ type: "write_ok" })]]
  },
  describe: (value) => `leader with ${value}`
})

const write = (value: number) => ({ type: "write", key: 0, value })

/** n1 writes 1, and n0 writes up to 8. Then n1 reads its stale 1, and makes the `later` writes. */
const replay = (...later: ReadonlyArray<number>) => {
  const bodies = [...[1, 2, 3, 4, 5, 6, 7, 8].map(write), { type: "read", key: 0 }, ...later.map(write)]
  const requests = bodies.map((request, index) => ({
    at: 10 * index + 10,
    node: index === 0 || index >= 8 ? "n1" : "n0",
    client: 0,
    request
  }))
  const script = { workload: "lin-kv", nodes: ["n0", "n1", "n2"], time_limit: 200, requests, faults: [], fates: [] }
  return counterexampleOf(Search.replay({ parts, workload: LinKv.linKv, script }))
}

it.effect("a counterexample counts the events that it leaves out only if there are at least two", () =>
  Effect.gen(function* () {
    const { message } = yield* replay()
    assertMentions(message, "n1 gets read")
    assert.notMatch(message, /and \d+ more/)
    assertMentions((yield* replay(9)).message, "and 2 more")
  })
)

it.effect("counterexample, text report and page describe the nodes at the time of the wrong answer", () =>
  Effect.gen(function* () {
    const { message, run } = yield* replay(9)
    for (const text of [message, account(run, { evidence: true }).join("\n"), failures(pageData(run, ""))]) {
      for (const line of ["n0: leader with 8", "n1: leader with 1", "n2: leader with 0"]) assertMentions(text, line)
      assert.notInclude(text, "leader with 9")
    }
  })
)

it.effect("Node.js prints the message of a counterexample as text, so that its script can be pasted", () =>
  Effect.gen(function* () {
    const error = yield* replay()
    assert.include(inspect(error), error.message)
  })
)
