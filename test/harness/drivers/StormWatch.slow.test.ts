/** Which runs in virtual time are a message storm, and what becomes of them. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type { Report } from "../../../src/harness/checker/Report.ts"
import type * as Driver from "../../../src/harness/drivers/Driver.ts"
import { page } from "../../../src/harness/report/RunPage.ts"
import { outline } from "../../../src/harness/report/Summary.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import { outcomeOf } from "../../../src/harness/search/Trial.ts"
import { Fault } from "../../../src/harness/history/History.ts"
import { broadcast } from "../../../src/harness/workload/Broadcast.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"
import { layerLog } from "../../node/runtime/Cluster.ts"
import { Script } from "../report/evidence/Script.ts"
import * as Stubs from "./Stubs.ts"

/** What a node does with the client's broadcast, and with each message of a peer. */
type Gossip = (context: Stubs.Context) => (message: Stubs.Received) => void

/** Runs three nodes on one broadcast to n0. They share their values, so any run that ends by itself is valid. */
const run = Effect.fnUntraced(function* (gossip: Gossip, changes: Partial<Driver.Scenario> = {}) {
  const log: Array<string> = []
  const messages: Array<unknown> = []
  const stub: Stubs.Stub = (context) => {
    const handle = gossip(context)
    return (message) => {
      const { message: value, type } = message.body
      if (type === "broadcast") messages.push(value)
      if (!context.peers.includes(message.src)) context.reply(message, type === "read" ? { messages } : {})
      if (type === "broadcast" || context.peers.includes(message.src)) handle(message)
    }
  }
  const scenario = { rate: 0, time_limit: 100, quiet: 2000, network: "ideal" as const, ...changes }
  const report = yield* Effect.gen(function* () {
    const started = yield* Stubs.start(broadcast, stub, scenario)
    // This fault changes no message, but a search then treats the run as one with faults.
    yield* started.inflict(Fault.Reorder({ jitter: 0 }))
    yield* started.ask("n0", { type: "broadcast", message: 7 })
    return yield* started.report
  }).pipe(Effect.scoped, Effect.provide(layerLog(log)))
  return { log, report }
})

/** The findings, without the warning that these nodes share their values. */
const findingsOf = ({ verdict }: Report) => (verdict.findings ?? []).filter(({ kind }) => kind !== "shared-state")

const forwardAlways: Gossip = ({ peers, send }) => {
  let id = 0
  return () => peers.forEach((peer) => send(peer, { type: "rumor", message: 7, msg_id: id++, in_reply_to: null }))
}

it.effect.each([0, 50])("a value that is forwarded whenever it arrives aborts the run (latency %d ms)", (latency) =>
  Effect.gen(function* () {
    const { log, report } = yield* run(forwardAlways, { latency })
    assertEachMentions(log, [
      "message storm",
      "broadcast",
      "n0",
      "537 copies",
      "rumor",
      "7",
      "Ctrl-C",
      "new",
      "resend",
      "pause",
      "error"
    ])
    assert.strictEqual(log.join().includes("stands still"), latency === 0)
    assert.isFalse(report.verdict.valid)
    assert.isBelow(report.history.transmissions.length, 25_000)
    assertMentions(account(report, { evidence: true })[2], "message storm", "broadcast", "n0")
    assertEachMentions(report.verdict.signature ?? [], ["message storm"])
    assert.isUndefined(report.history.stormWarning)
    assertMentions(outline(report).storm, "copies", "rumor", "in flight")
    if (latency === 0) assertMentions(page(report), "message storm")
    // A search excuses too many messages in a run with a fault, but not a storm.
    assertMentions(outcomeOf(report).failure?.kind, "message storm")
  })
)

it.each([true, false])("the report of an aborted run still shows a wrong answer, with evidence: %s", (evidence) => {
  const failures = [{ node: "n0", at: 30, text: "started a message storm", hasRun: true }]
  const report = new Script()
    .ask("n0", { type: "broadcast", message: 7 }, { type: "broadcast_ok" }, [9, 10])
    .ask("n0", { type: "read" }, { type: "read_ok", messages: [7, 7] }, [20, 21])
    .ask("n1", { type: "read" }, { type: "read_ok", messages: [] }, [22, 23])
    .report(broadcast, { failures, storm: "many copies" })
  const text = account(report, { evidence }).join(" ")
  assertMentions(text, "message storm", "duplicated", "7")
  assert.notInclude(text, "lost")
})

const passToken: Gossip =
  ({ peers, node, send }) =>
  () =>
    send(peers.find((peer) => peer > node) ?? "n0", { type: "token" })

const answerWithErrors: Gossip =
  ({ send }) =>
  ({ body, src }) =>
    body.type === "broadcast"
      ? send("n1", { type: "rumor", msg_id: 1 })
      : send(src, { type: "error", code: 10, msg_id: 1, in_reply_to: 1 })

/** The direct cause of each copy is a reply, whose ids differ. */
const forwardAfterCall: Gossip = ({ peers, node, reply, send }) => {
  const next = peers.find((peer) => peer > node) ?? "n0"
  let id = 0
  return (message) => {
    const { type } = message.body
    if (type === "store") reply(message)
    else if (type === "store_ok") send(next, { type: "rumor" })
    else send(next, { type: "store", msg_id: ++id })
  }
}

it.effect("a value that is forwarded only after the reply to a call gets the warning", () =>
  Effect.gen(function* () {
    const { log } = yield* run(forwardAfterCall, { latency: 1 })
    assertEachMentions(log, ["message storm", "537 copies"])
  })
)

it.effect("the warning quotes the token that circles, although its acknowledgements are the first to be too many", () =>
  Effect.gen(function* () {
    const acknowledgeAndPass: Gossip = (context) => (message) => {
      if (message.body.type === "ack") return
      if (message.body.type === "token") context.send(message.src, { type: "ack" })
      passToken(context)(message)
    }
    const { log } = yield* run(acknowledgeAndPass, { latency: 1 })
    assertEachMentions(log, ["message storm", '"ack"', '"token"'])
  })
)

it.effect.each<[string, Gossip]>([
  ["token", passToken],
  ["error", answerWithErrors]
])("a single %s that circles forever gets the warning, and the run passes", ([type, gossip]) =>
  Effect.gen(function* () {
    const { log, report } = yield* run(gossip, { latency: 1, quiet: 12_000 })
    assertEachMentions(log, ["message storm", type])
    assert.isAbove(report.history.transmissions.length, 12_000)
    assert.isTrue(report.verdict.valid)
    assert.isUndefined(report.history.storm)
    assertMentions(account(report).join(" "), "stable", "warning", "message storm", type, "valid, complete")
    assert.deepInclude(findingsOf(report)[0], { kind: "message-storm", fails: false })
  })
)

it.effect("a run that a token takes to its limit of messages has the warning of the storm too", () =>
  Effect.gen(function* () {
    const { report } = yield* run(passToken, { max_messages: 1000 })
    assertEachMentions(report.verdict.signature ?? [], ["kept sending"])
    assertMentions(account(report).join(" "), "kept sending", "warning", "message storm", "token")
  })
)

const repeat = (count: number, act: (index: number) => void) => {
  for (let index = 0; index < count; index++) act(index)
}

it.effect.each<[string, Gossip]>([
  [
    "a flood with a hop limit, although 16,384 copies of its last body are in flight",
    ({ peers, send }) =>
      ({ body: { ttl = 14 } }) =>
        ttl === 0 ? undefined : peers.forEach((peer) => send(peer, { type: "rumor", ttl: Number(ttl) - 1 }))
  ],
  [
    "many different rows",
    ({ send }) =>
      ({ body }) =>
        repeat(body.type === "broadcast" ? 2000 : 0, (row) => send("n1", { type: "row", row }))
  ],
  [
    "a request that is repeated at each reply, and never comes back",
    ({ node, reply, send }) =>
      (message) =>
        node === "n0" ? send("n1", { type: "poll", msg_id: 1 }) : reply(message)
  ],
  [
    "equal replies to different requests",
    ({ reply, send }) =>
      (message) => {
        const { count = 0, type } = message.body
        if (type === "next") reply(message)
        if (type !== "next_ok") {
          send(type === "next" ? message.src : "n1", { type: "next", count: Number(count) + 1, msg_id: 1 })
        }
      }
  ],
  [
    "a constant acknowledgement without in_reply_to, for each of many rows that the nodes forward once",
    ({ peers, send }) => {
      const seen = new Set<unknown>()
      const learn = (row: unknown) => {
        if (!seen.has(row)) for (const peer of peers) send(peer, { type: "row", row })
        seen.add(row)
      }
      return ({ body: { row, type }, src }) => {
        if (type === "broadcast") repeat(4000, learn)
        if (type !== "row") return
        send(src, { type: "ack" })
        learn(row)
      }
    }
  ],
  [
    "retries of one body at a timer",
    ({ after, peers, send }) => {
      const retry = () => {
        for (const peer of peers) send(peer, { type: "retry" })
        after(5, retry)
      }
      let isRetrying = false
      return () => {
        if (!isRetrying) retry()
        isRetrying = true
      }
    }
  ]
])("no storm is %s", ([, gossip]) =>
  Effect.gen(function* () {
    const { log, report } = yield* run(gossip, { latency: 1 })
    assert.isAbove(report.history.transmissions.length, 2000)
    assert.isEmpty(log)
    assert.isEmpty(findingsOf(report))
    assert.isTrue(report.verdict.valid)
  })
)
