/** A key of `lin-kv` that is missing after an acknowledged write makes a run incomplete. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type * as Driver from "../../../../src/harness/drivers/Driver.ts"
import { play } from "../../../../src/harness/drivers/Script.ts"
import * as Report from "../../../../src/harness/checker/Report.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import { Fault } from "../../../../src/harness/history/History.ts"
import { account } from "../../../../src/harness/report/TextReport.ts"
import { linKv } from "../../../../src/harness/workload/LinKv.ts"
import { assertEachMentions, assertMentions } from "../../../Mentions.ts"
import * as Stubs from "../../drivers/Stubs.ts"
import * as Proxy from "../Proxy.ts"

interface Quirks {
  /** The reply to a read of a missing key. Default: error 20. */
  readonly missing?: object
  /** How long the acknowledgement of a write takes. */
  readonly ackMs?: number
}

/** Nodes that keep their keys in memory, each for itself. */
const store =
  ({ ackMs = 0, missing }: Quirks = {}): Stubs.Stub =>
  ({ after, reply, send }) => {
    const values = new Map<unknown, unknown>()
    return (request) => {
      const { from, key, msg_id, to, type, value } = request.body
      const refuse = (code: number) => send(request.src, { type: "error", code, text: "no", in_reply_to: msg_id })
      if (type === "init") return reply(request)
      if (type === "read" && values.has(key)) return reply(request, { value: values.get(key) })
      if (type === "read" && missing !== undefined) return reply(request, missing)
      if (type !== "write" && !values.has(key)) return refuse(20)
      if (type === "cas" && values.get(key) !== from) return refuse(22)
      values.set(key, type === "cas" ? to : value)
      after(ackMs, () => reply(request))
    }
  }

const ask = (at: number, node: string, type: string, fields: object = {}) => ({
  at,
  node,
  request: { type, key: 7, ...fields }
})
const write = ask(10, "n0", "write", { value: 1 })
/** One request of each type succeeds, as a valid run needs. */
const opening = [write, ask(20, "n0", "read"), ask(30, "n0", "cas", { from: 1, to: 2 })]

const run = Effect.fnUntraced(function* (stub: Stubs.Stub, changes: Partial<Driver.Scenario>) {
  const scenario = { ...Scenario.defaults, node_count: 3, rate: 0, time_limit: 3000, quiet: 0, ...changes }
  return Report.assess(scenario, linKv, yield* play(yield* Stubs.start(linKv, stub, scenario), scenario))
}, Effect.scoped)

const kill = { from: 100, to: 200, fault: Fault.Crash({ nodes: ["n0"] }) }

it.effect.each([
  { what: "a read after a kill gets error 20", last: ask(900, "n0", "read"), faults: [kill] },
  { what: "a read at another node gets error 20", last: ask(900, "n1", "read") },
  { what: "a cas at another node gets error 20", last: ask(900, "n1", "cas", { from: 2, to: 3 }) },
  { what: "a read at another node shows null", last: ask(900, "n1", "read"), quirks: { missing: { value: null } } }
])("if $what, the run is valid, but has lost the key", ({ faults = [], last, quirks }) =>
  Effect.gen(function* () {
    const report = yield* run(store(quirks), { requests: [...opening, last], faults })
    assert.deepInclude(report.verdict, { valid: true, complete: false, signature: ["lost-key"] })
    assertMentions(account(report, { evidence: true }).join("\n"), "lost-key", "key 7", "#1 n0", `#2 ${last.node}`)
  })
)

it.effect.each([
  { what: "began before the write", requests: [ask(5, "n0", "read"), write] },
  { what: "began before the write was acknowledged", requests: [write, ask(50, "n1", "read")], quirks: { ackMs: 100 } },
  { what: "follows a write that timed out", requests: [write, ask(2000, "n1", "read")], quirks: { ackMs: 1500 } },
  { what: "is of another key", requests: [write, ask(50, "n0", "read", { key: "7" })] },
  {
    what: "shows the null that was written",
    requests: [ask(10, "n0", "write", { value: null }), ask(50, "n0", "read")]
  }
])("a read without a value proves no loss if it $what", ({ quirks, requests }) =>
  Effect.map(run(store(quirks), { requests }), ({ verdict }) => assert.isTrue(verdict.complete))
)

it.effect("a lost key leaves a run valid if that run allows that no read succeeded", () =>
  Effect.gen(function* () {
    const { verdict } = yield* run(store(), { requests: [write, ask(50, "n1", "read")], allow_inconclusive: true })
    assert.deepInclude(verdict, { valid: true, complete: false, signature: ["lost-key"] })
    assertEachMentions(verdict.problems, ["key 7"])
  })
)

it.effect("a repeated error 20 for an earlier request is not taken for the answer to a later one", () =>
  Effect.gen(function* () {
    const stutters: Stubs.Stub = (context) => {
      const handle = store()(context)
      return (request) => {
        if (request.body.type === "cas") context.send(request.src, { type: "error", code: 20, in_reply_to: 0 })
        handle(request)
      }
    }
    const { history, verdict } = yield* run(stutters, { requests: [write, ask(50, "n0", "cas", { from: 4, to: 2 })] })
    assert.strictEqual(history.operations.at(-1)?.errorCode, 22)
    assert.isTrue(verdict.complete)
  })
)

it.effect.each([1, 2, 3])("a linearizable store loses no key, although its first reads find none (seed %i)", (seed) =>
  Effect.gen(function* () {
    const { report } = yield* Proxy.run("lin-kv", { scenario: { seed, rate: 300, latency_dist: "exponential" } })
    assert.isTrue(report.history.operations.some(({ errorCode }) => errorCode === 20))
    assert.deepInclude(report.verdict, { valid: true, complete: true })
  })
)
