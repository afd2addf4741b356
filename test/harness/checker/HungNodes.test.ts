/** A node that stops answering for good makes a run incomplete, and a node that is slow or disturbed does not. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as HungNodes from "../../../src/harness/checker/HungNodes.ts"
import * as Report from "../../../src/harness/checker/Report.ts"
import type * as Driver from "../../../src/harness/drivers/Driver.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import { echo } from "../../../src/harness/workload/Echo.ts"
import { uniqueIds } from "../../../src/harness/workload/UniqueIds.ts"
import { assertMentions } from "../../Mentions.ts"
import * as Stubs from "../drivers/Stubs.ts"
import { Script } from "../report/evidence/Script.ts"

type Behaviour = (context: Stubs.Context, request: Stubs.Received, answer: () => void) => void

/** Correct nodes, except that n1 handles its requests after the first `answered` with `later`. */
const nodes =
  (later: Behaviour, answered = 3): Stubs.Stub =>
  (context) => {
    const { node, reply, send } = context
    let count = 0
    let left = answered
    return (request) => {
      const { client, echo: text, id, type } = request.body
      const answer = () => reply(request, type === "echo" ? { echo: text } : { id: `${node} ${++count}` })
      if (type === "init") reply(request)
      else if (type === "forward") send(String(client), { type: "error", code: 11, in_reply_to: id })
      else if (node !== "n1" || left-- > 0) answer()
      else later(context, request, answer)
    }
  }

const hangs: Behaviour = () => {}
const minute = { time_limit: 60_000, quiet: 0 }
const run = (stub: Stubs.Stub, scenario: Partial<Driver.Scenario> = {}) =>
  Stubs.run(uniqueIds, stub, { ...minute, ...scenario })
const outcomeOf = ({ verdict: { complete, signature, valid } }: Report.Report) => ({ valid, complete, signature })
const passed = { valid: true, complete: true, signature: [] }

it.effect("a node that stops answering leaves a run valid, but not complete, and two timeouts prove it", () =>
  Effect.gen(function* () {
    const report = yield* run(nodes(hangs))
    assert.deepStrictEqual(outcomeOf(report), { valid: true, complete: false, signature: ["hung-node"] })
    const { operations = [] } = report.verdict.findings?.[0] ?? {}
    const requests = report.history.operations.filter(({ node }) => node === "n1")
    assert.deepStrictEqual(
      operations.map(({ invoked }) => invoked),
      requests.slice(3, 5).map(({ invoked }) => invoked)
    )
    assertMentions(report.verdict.problems.join(), "n1", "stopped answering")
    assertMentions(account(report, { evidence: true }).join("\n"), "hung-node", "n1 received #1", "NOT COMPLETE")
  })
)

it.effect("a message to a client that answers none of its requests is no sign of life", () =>
  Effect.gen(function* () {
    const report = yield* run(nodes(({ send }, { src }) => send(src, { type: "generate_ok", id: 0 })))
    assert.deepStrictEqual(report.verdict.signature, ["hung-node"])
  })
)

it.effect.each<{ readonly what: string; readonly behaviour: Behaviour }>([
  { what: "answers after its clients have given up", behaviour: ({ after }, _, answer) => after(7000, answer) },
  {
    what: "refuses every request",
    behaviour: ({ send }, { body, src }) => send(src, { type: "error", code: 11, in_reply_to: body.msg_id })
  },
  {
    what: "lets another node answer, too late",
    behaviour: ({ after, send }, { body, src }) =>
      after(7000, () => send("n0", { type: "forward", client: src, id: body.msg_id }))
  }
])("a node that $what does not hang", ({ behaviour }) =>
  Effect.map(run(nodes(behaviour)), (report) => assert.deepStrictEqual(outcomeOf(report), passed))
)

it.effect("a node that never answered only gets a warning", () =>
  Effect.gen(function* () {
    const report = yield* run(nodes(hangs, 0))
    assert.deepStrictEqual(outcomeOf(report), passed)
    assert.deepInclude(report.verdict.findings?.[0], { kind: "unresponsive-node", fails: false })
  })
)

it.effect("a node whose output is no longer read does not count as hung", () =>
  Effect.gen(function* () {
    const late = nodes(({ after }, _, answer) => after(7000, answer))
    const report = yield* Stubs.run(echo, late, minute)
    assert.lengthOf(report.history.silences ?? [], 1)
    assert.deepStrictEqual(outcomeOf(report), passed)
  })
)

it.effect("a run with a fault, a fate or an overloaded machine is not judged for hung nodes", () =>
  Effect.gen(function* () {
    assert.deepStrictEqual(outcomeOf(yield* run(nodes(hangs), { nemesis: ["partition"] })), passed)
    const fates = [{ fate: "lost", cause: 1, src: "n0", dest: "n1", type: "tell" } as const]
    assert.deepStrictEqual(outcomeOf(yield* run(nodes(hangs), { fates })), passed)
    const { history, scenario } = yield* run(nodes(hangs))
    const overloaded = { ...history, overload: "the machine was overloaded" }
    assert.deepStrictEqual(outcomeOf(Report.assess(scenario, uniqueIds, overloaded)), passed)
  })
)

it.effect("with a liveness timeout a hung node is stuck instead, and a convergence timeout does not excuse it", () =>
  Effect.gen(function* () {
    assert.deepStrictEqual((yield* run(nodes(hangs), { liveness_timeout: 5000 })).verdict.signature, ["stuck"])
    assert.deepStrictEqual((yield* run(nodes(hangs), { convergence_timeout: 5000 })).verdict.signature, ["hung-node"])
  })
)

type Period = readonly [invoked: number, completed: number]

it.each<{
  readonly what: string
  readonly timeouts: ReadonlyArray<Period>
  readonly endAt: number
  readonly isHung: boolean
}>([
  {
    what: "two timeouts in a row in 10 s",
    timeouts: [
      [200, 1200],
      [1200, 2200]
    ],
    endAt: 10_100,
    isHung: true
  },
  {
    what: "two timeouts in a row in less than 10 s",
    timeouts: [
      [200, 1200],
      [1200, 2200]
    ],
    endAt: 10_099,
    isHung: false
  },
  { what: "one timeout", timeouts: [[200, 1200]], endAt: 30_000, isHung: false },
  {
    what: "two timeouts that overlap",
    timeouts: [
      [200, 1200],
      [1199, 2199]
    ],
    endAt: 30_000,
    isHung: false
  },
  {
    what: "one timeout after an earlier one",
    timeouts: [
      [0, 50],
      [200, 1200]
    ],
    endAt: 30_000,
    isHung: false
  }
])("if a node's last reply is followed by $what, it is $isHung that it hangs", ({ endAt, isHung, timeouts }) => {
  const script = new Script().ask("n1", { type: "generate" }, { type: "generate_ok", id: 1 }, [90, 100])
  for (const period of timeouts) script.ask("n1", { type: "generate" }, undefined, period)
  assert.strictEqual(script.report(uniqueIds, { lastRequestsAt: endAt }).verdict.complete, !isHung)
})

it.effect("a quiet period without requests is no evidence against a node that dropped its last few requests", () =>
  Effect.gen(function* () {
    const report = yield* run(nodes(hangs, 0), { node_count: 2 })
    const timeout = report.history.operations.find(({ node }) => node === "n1")
    const answered = report.history.operations.find(({ ending }) => ending === "ok")
    assert.isDefined(timeout)
    assert.isDefined(answered)
    const historyWith = (lastReplyAt: number) => ({
      ...report.history,
      transmissions: [],
      lastRequestsAt: 40_000,
      operations: [
        { ...answered, node: "n1", invoked: lastReplyAt - 1, completed: lastReplyAt },
        ...[28_000, 29_000].map((invoked) => ({ ...timeout, invoked, completed: invoked + 1000 }))
      ]
    })
    assert.isEmpty(HungNodes.find(historyWith(27_000)))
    assert.lengthOf(HungNodes.find(historyWith(19_000)), 1)
  })
)
