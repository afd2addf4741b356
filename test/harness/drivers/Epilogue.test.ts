/** The third rule of `complete`: every node still works. Probes after the run check it. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Report from "../../../src/harness/checker/Report.ts"
import type * as Driver from "../../../src/harness/drivers/Driver.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { play } from "../../../src/harness/drivers/Script.ts"
import { Fault } from "../../../src/harness/history/History.ts"
import * as Figures from "../../../src/harness/report/Figures.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import { broadcast } from "../../../src/harness/workload/Broadcast.ts"
import { gCounter } from "../../../src/harness/workload/Counter.ts"
import { echo } from "../../../src/harness/workload/Echo.ts"
import { gSet } from "../../../src/harness/workload/GSet.ts"
import { linKv } from "../../../src/harness/workload/LinKv.ts"
import { uniqueIds } from "../../../src/harness/workload/UniqueIds.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"
import * as Stubs from "./Stubs.ts"

type Behaviour = (context: Stubs.Context, request: Stubs.Received, answer: () => void, count: number) => void

/** Correct nodes, except that n1 handles its requests after the first three with `later`, which counts them from 0. */
const nodes =
  (later: Behaviour): Stubs.Stub =>
  (context) => {
    const { node, reply } = context
    let id = 0
    let count = -3
    return (request) => {
      const { echo: text, type } = request.body
      const answer = () => reply(request, type === "echo" ? { echo: text } : { id: `${node} ${++id}` })
      if (type === "init") reply(request)
      else if (node !== "n1" || count++ < 0) answer()
      else later(context, request, answer, count - 1)
    }
  }

const hangs: Behaviour = () => {}
const refuses =
  (code: number): Behaviour =>
  ({ send }, { body, src }) =>
    send(src, { type: "error", code, in_reply_to: body.msg_id })
const once =
  (behaviour: Behaviour): Behaviour =>
  (context, request, answer, count) =>
    count === 0 ? behaviour(context, request, answer, count) : answer()
const answersAfter =
  (ms: number): Behaviour =>
  ({ after }, _, answer) =>
    after(ms, answer)

const halfMinute = { time_limit: 30_000, quiet: 0 }
const partitions = { nemesis: ["partition"] } as const
const isolation = Fault.Partition({ groups: [["n1"]] })
const run = (behaviour: Behaviour, scenario: Partial<Driver.Scenario> = {}) =>
  Stubs.run(uniqueIds, nodes(behaviour), { ...halfMinute, ...scenario })
const outcomeOf = ({ verdict: { complete, signature, valid } }: Report.Report) => ({ valid, complete, signature })
const passed = { valid: true, complete: true, signature: [] }
const stuck = { valid: true, complete: false, signature: ["stuck"] }

it.effect.each<{ readonly what: string; readonly behaviour: Behaviour }>([
  { what: "stops answering", behaviour: hangs },
  { what: "answers error 13 for ever", behaviour: refuses(13) },
  { what: "answers error 0 for ever", behaviour: refuses(0) },
  { what: "sends only malformed replies", behaviour: ({ reply }, request) => reply(request, { name: 1 }) },
  {
    what: "answers no request in its messages",
    behaviour: ({ send }, { src }) => send(src, { type: "generate_ok", id: 0 })
  }
])("a node that $what is stuck, also after faults, and its run stays valid", ({ behaviour }) =>
  Effect.gen(function* () {
    const report = yield* run(behaviour, partitions)
    assert.deepStrictEqual(outcomeOf(report), stuck)
    assertMentions(account(report, { evidence: true }).join("\n"), "n1", "Maelstrom would pass", "NOT COMPLETE")
  })
)

it.effect("probes change no operation, message or figure of their run", () =>
  Effect.gen(function* () {
    const probed = yield* run(hangs, partitions)
    const plain = yield* run(hangs, { ...partitions, probes: false })
    assert.deepStrictEqual(outcomeOf(plain), passed)
    assert.deepStrictEqual(probed.history.operations, plain.history.operations)
    assert.deepStrictEqual(probed.history.transmissions, plain.history.transmissions)
    assert.deepStrictEqual(Figures.of(probed), Figures.of(plain))
  })
)

it.effect("a run in which every node has answered its last request gets no probes", () =>
  Effect.map(run(once(hangs), partitions), ({ history }) => assert.isUndefined(history.epilogue))
)

/** n1 drops every request until this long after the workload has ended. */
const recoversAfter =
  (ms: number, timeLimitMs: number): Stubs.Stub =>
  (context) => {
    let hasRecovered = false
    context.after(timeLimitMs + ms, () => (hasRecovered = true))
    return nodes((_context, _request, answer) => hasRecovered && answer())(context)
  }

it.effect.each([
  { time_limit: 10_000, ms: 18_000, expected: passed },
  { time_limit: 10_000, ms: 28_000, expected: stuck },
  { time_limit: 60_000, ms: 58_000, expected: passed },
  { time_limit: 60_000, ms: 68_000, expected: stuck }
])("after a workload of $time_limit ms, a node that recovers $ms ms later has $expected.signature", (row) =>
  Effect.gen(function* () {
    const scenario = { ...partitions, nemesis_interval: 2000, time_limit: row.time_limit, quiet: 0 }
    const report = yield* Stubs.run(uniqueIds, recoversAfter(row.ms, row.time_limit), scenario)
    assert.deepStrictEqual(outcomeOf(report), row.expected)
  })
)

it.effect("a node that drops nine of ten requests is not stuck", () =>
  Effect.gen(function* () {
    const report = yield* run((_context, _request, answer, count) => count % 10 === 9 && answer(), partitions)
    assert.isDefined(report.history.epilogue)
    assert.deepStrictEqual(outcomeOf(report), passed)
  })
)

it.effect("no probes are sent while a scripted fault is active", () =>
  Effect.gen(function* () {
    const runUntil = Effect.fnUntraced(function* (to: number) {
      const scenario = {
        ...Scenario.defaults,
        ...halfMinute,
        node_count: 3,
        faults: [{ from: 0, to, fault: isolation }]
      }
      const history = yield* play(yield* Stubs.start(uniqueIds, nodes(hangs), scenario), scenario)
      return outcomeOf(Report.assess(scenario, uniqueIds, history))
    }, Effect.scoped)
    assert.deepStrictEqual([yield* runUntil(30_000), yield* runUntil(1e6)], [stuck, passed])
  })
)

/** One node, and only scripted requests. The probes then begin exactly at the time limit. */
const scripted = { ...Scenario.defaults, ...halfMinute, node_count: 1, rate: 0 }

const answersOnce: Stubs.Stub = ({ reply }) => {
  let count = 0
  return (request) => {
    if (request.body.type === "init") reply(request)
    else if (count++ === 0) reply(request, { id: 0 })
  }
}

it.effect.each([
  { from: 0, to: 30_000, expected: stuck },
  { from: 0, to: 30_001, expected: passed },
  { from: 30_000, to: 30_001, expected: passed },
  { from: 30_001, to: 1e6, expected: { ...stuck, signature: ["stuck", "unanswered: timeout"] } }
])("if probes are due at 30,000 ms, a hang with a fault from $from to $to ms has $expected.signature", (row) =>
  Effect.gen(function* () {
    const requests = [1, 2].map((at) => ({ at, node: "n0", request: { type: "generate" } }))
    const faults = [{ from: row.from, to: row.to, fault: Fault.Partition({ groups: [["n0"]] }) }]
    const scenario = { ...scripted, requests, faults }
    const history = yield* play(yield* Stubs.start(uniqueIds, answersOnce, scenario), scenario)
    assert.deepStrictEqual(outcomeOf(Report.assess(scenario, uniqueIds, history)), row.expected)
  })
)

it.effect(
  "a scripted fault that is due to end prevents no probes, even if its script heals it late, as in real time",
  () =>
    Effect.gen(function* () {
      const faults = [{ from: 0, to: 30_000, fault: isolation }]
      const { inflict, report } = yield* Stubs.start(uniqueIds, nodes(hangs), { ...halfMinute, faults })
      yield* inflict(isolation)
      assert.deepStrictEqual(outcomeOf(yield* report), stuck)
    })
)

it.effect("no probes are sent until a fault that was injected by hand has been ended", () =>
  Effect.gen(function* () {
    const outcomeIf = Effect.fnUntraced(function* (isEnded: boolean) {
      const { advance, inflict, report } = yield* Stubs.start(uniqueIds, nodes(hangs), halfMinute)
      const { end } = yield* inflict(isolation)
      yield* advance(1000)
      if (isEnded) yield* end
      return outcomeOf(yield* report)
    }, Effect.scoped)
    assert.deepStrictEqual([yield* outcomeIf(true), yield* outcomeIf(false)], [stuck, passed])
  })
)

it.effect("a node whose output is no longer read is exempt", () =>
  Effect.gen(function* () {
    const report = yield* Stubs.run(echo, nodes(answersAfter(7000)), halfMinute)
    assert.lengthOf(report.history.silences ?? [], 1)
    assert.deepStrictEqual(outcomeOf(report), passed)
  })
)

it.effect("a workload whose requests may block gets probes only with a liveness timeout", () =>
  Effect.gen(function* () {
    const blocking = { ...uniqueIds, neverBlocks: false, answersAll: false }
    const outcomeWith = (scenario: object) =>
      Effect.map(Stubs.run(blocking, nodes(hangs), { ...halfMinute, ...scenario }), outcomeOf)
    assert.deepStrictEqual([yield* outcomeWith({}), yield* outcomeWith({ liveness_timeout: 5000 })], [passed, stuck])
  })
)

it.effect.each<{ readonly what: string; readonly behaviour: Behaviour; readonly signature: ReadonlyArray<string> }>([
  { what: "drops one request", behaviour: once(hangs), signature: ["unanswered: timeout"] },
  { what: "answers one request with error 11", behaviour: once(refuses(11)), signature: ["unanswered: error"] },
  { what: "answers one request with error 0", behaviour: once(refuses(0)), signature: [] },
  { what: "answers one request after the run", behaviour: once(answersAfter(45_000)), signature: [] },
  {
    what: "answers one request long after the run",
    behaviour: once(answersAfter(65_000)),
    signature: ["unanswered: timeout"]
  },
  { what: "answers every request late", behaviour: answersAfter(7000), signature: [] }
])("without faults, a node that $what has the findings $signature", ({ behaviour, signature }) =>
  Effect.map(run(behaviour), (report) =>
    assert.deepStrictEqual(outcomeOf(report), { valid: true, complete: signature.length === 0, signature })
  )
)

it.effect.each([partitions, { fates: [{ fate: "lost", cause: 1, src: "n0", dest: "n1", type: "tell" }] } as const])(
  "with %j, a node may drop a request",
  (scenario) => Effect.map(run(once(hangs), scenario), (report) => assert.deepStrictEqual(outcomeOf(report), passed))
)

/** The only node of its cluster, for echo and the sets. It drops the fifth message that it receives. */
const dropsFifth =
  (readField = "value"): Stubs.Stub =>
  ({ reply }) => {
    const values: Array<unknown> = []
    let count = 0
    return (request) => {
      const { echo: text, element, message, type } = request.body
      if (++count === 5) return
      if (type === "add" || type === "broadcast") values.push(element ?? message)
      reply(request, type === "read" ? { [readField]: values } : { echo: text })
    }
  }

const alone = { node_count: 1, time_limit: 10_000, quiet: 0 }

it.effect.each<{ readonly name: string; readonly report: Effect.Effect<Report.Report> }>([
  { name: "echo", report: Stubs.run(echo, dropsFifth(), alone) },
  { name: "g-set", report: Stubs.run(gSet, dropsFifth(), alone) },
  { name: "broadcast", report: Stubs.run(broadcast, dropsFifth("messages"), alone) }
])("in $name without faults, one dropped request makes the run not complete", ({ report }) =>
  Effect.map(report, (one) =>
    assert.deepStrictEqual(outcomeOf(one), { valid: true, complete: false, signature: ["unanswered: timeout"] })
  )
)

it.effect("a node that hangs on one type of request is stuck, although it has answered its very last request", () =>
  Effect.gen(function* () {
    const hangsOnAdd: Stubs.Stub = ({ reply }) => {
      let value = 0
      let addCount = 0
      return (request) => {
        const { delta = 0, type } = request.body
        if (type === "add" && ++addCount > 3) return
        value += Number(delta)
        reply(request, type === "read" ? { value } : {})
      }
    }
    const report = yield* Stubs.run(gCounter, hangsOnAdd, alone)
    assert.deepInclude(report.history.operations.at(-1), { f: "read", ending: "ok" })
    assert.deepStrictEqual(outcomeOf(report), stuck)
  })
)

it.effect("probes have only the types of request that the run has used", () =>
  Effect.gen(function* () {
    const knowsOnlyWrite: Stubs.Stub = ({ reply }) => {
      let writeCount = 0
      return (request) => {
        const { type } = request.body
        if (type === "init" || (type === "write" && ++writeCount !== 2)) reply(request)
      }
    }
    const requests = [1, 2].map((at) => ({ at, node: "n0", request: { type: "write", key: 0, value: at } }))
    const scenario = { ...scripted, requests }
    const history = yield* play(yield* Stubs.start(linKv, knowsOnlyWrite, scenario), scenario)
    assert.isDefined(history.epilogue)
    assert.deepStrictEqual(outcomeOf(Report.assess(scenario, linKv, history)), passed)
  })
)

it.effect("a node that exits during the probes has failed, and is not called stuck", () =>
  Effect.gen(function* () {
    const { verdict } = yield* run(({ after, exit }, _request, _answer, count) => count === 0 && after(45_000, exit))
    assert.deepInclude(verdict, { valid: true, complete: false })
    assertEachMentions(verdict.signature ?? [], ["node-failed"])
  })
)

it.effect("each late reply extends the wait for the other outstanding replies", () =>
  Effect.gen(function* () {
    const delaysMs = [45_000, 65_000]
    const report = yield* run(({ after }, _request, answer, count) => after(delaysMs[count] ?? 0, answer))
    assert.deepStrictEqual(outcomeOf(report), passed)
  })
)

/** The probes begin 10 to 15 s after the start, and give up after 20 s without progress. */
const shortWithFaults = { ...partitions, nemesis_interval: 2000, time_limit: 10_000, quiet: 0 }

it.effect("each node that recovers extends the probes for the other nodes", () =>
  Effect.gen(function* () {
    const recoverInTurn: Stubs.Stub = (context) => {
      const handle = nodes((_context, _request, answer) => answer())(context)
      let isHanging = false
      context.after(3000, () => (isHanging = true))
      context.after(context.node === "n0" ? 28_000 : 44_000, () => (isHanging = false))
      return (request) => isHanging || handle(request)
    }
    assert.deepStrictEqual(outcomeOf(yield* Stubs.run(uniqueIds, recoverInTurn, shortWithFaults)), passed)
  })
)

/** n1 answers one request of the workload during the probes, and no other request until `recoveryMs`. */
const hasBacklog =
  (recoveryMs: number): Stubs.Stub =>
  (context) => {
    let hasRecovered = false
    context.after(recoveryMs, () => (hasRecovered = true))
    return nodes((_context, _request, answer, count) => {
      if (count === 0) context.after(26_000, answer)
      else if (hasRecovered) answer()
    })(context)
  }

it.effect("a node that works off a backlog gets more time to answer its probes", () =>
  Effect.map(Stubs.run(uniqueIds, hasBacklog(44_000), shortWithFaults), (report) =>
    assert.deepStrictEqual(outcomeOf(report), passed)
  )
)

it.effect("during the probes, a reply to a client that has timed out does not make the tester ignore its node", () =>
  Effect.map(Stubs.run(echo, hasBacklog(30_000), shortWithFaults), (report) =>
    assert.deepStrictEqual(outcomeOf(report), passed)
  )
)

it.effect("with probes: false, a run waits for no late reply and blames no timeout, but still blames an error", () =>
  Effect.gen(function* () {
    const dropped = yield* run(once(hangs), { probes: false })
    assert.isUndefined(dropped.history.epilogue)
    assert.deepStrictEqual(outcomeOf(dropped), passed)
    const refused = yield* run(once(refuses(11)), { probes: false })
    assert.deepStrictEqual(refused.verdict.signature, ["unanswered: error"])
  })
)
