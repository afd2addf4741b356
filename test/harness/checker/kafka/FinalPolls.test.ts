/** The final polls reach the end of a long log, and end even if the log does not. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Record from "effect/Record"
import * as Report from "../../../../src/harness/checker/Report.ts"
import { kafka } from "../../../../src/harness/workload/Kafka.ts"
import { assertMentions } from "../../../Mentions.ts"
import { event, ok, read } from "../../readers/Fixtures.ts"
import * as Proxy from "../Proxy.ts"

const workload = kafka({ keyCount: 1, maxWritesPerKey: 100_000 })

/** Runs a cluster that changes the messages of each key in its replies to polls. */
const runWith = Effect.fnUntraced(function* (change: (messages: Array<[number, unknown]>) => Array<unknown>) {
  const { history, scenario } = yield* Proxy.runWith(workload, {
    scenario: { rate: 200, latency: 0 },
    bug: (reply) => (reply.type === "poll_ok" ? { ...reply, msgs: Record.map(reply.msgs, change) } : reply)
  })
  const polls = history.operations.filter(({ f, final }) => final && f === "poll")
  return { ...Report.assess(scenario, workload, history), polls }
})

it.effect("a node that returns one message per poll is valid, although its log is longer than 50 polls", () =>
  Effect.gen(function* () {
    const { verdict } = yield* runWith((messages) => messages.slice(0, 1))
    assert.isAbove(verdict.figures["acknowledged"] ?? 0, 70)
    assert.deepInclude(verdict, { valid: true, complete: true, findings: [] })
  })
)

it.effect("a client whose final polls bring nothing new waits between them", () =>
  Effect.gen(function* () {
    const { polls, verdict } = yield* runWith(() => [])
    assert.deepStrictEqual(verdict.signature, ["unseen"])
    assert.isAtMost(polls.length, 6 * 50)
  })
)

it.effect.each([
  { what: "makes up a new message for each of them", msgAt: (offset: number) => -offset },
  { what: "repeats a message under ever new offsets", msgAt: () => 1 }
])("the final polls keep their interval if a node $what", ({ msgAt }) =>
  Effect.gen(function* () {
    let next = 0
    const { history, scenario } = yield* Proxy.runWith(workload, {
      scenario: { latency: 0 },
      bug: (reply) => {
        if (reply.type === "send_ok") return { ...reply, offset: reply.offset + 1e15 }
        if (reply.type !== "poll_ok") return reply
        return { ...reply, msgs: Record.map(reply.msgs, () => [[++next, msgAt(next)]]) }
      }
    })
    assert.isAtMost(history.operations.filter(({ f, final }) => final && f === "poll").length, 6 * 51)
    assert.notStrictEqual(Report.assess(scenario, workload, history).verdict.valid, true)
  })
)

it.effect("if Maelstrom's client has waited between fast final polls, the finding does not call them slow", () =>
  Effect.gen(function* () {
    const sends = [0, 1, 2].map((at) => ok(0, "send", `[[:send "k" ${at}]]`, `[[:send "k" [${at} ${at}]]]`))
    const polls = [0, 1].map(
      (at) =>
        event(1, "invoke", "poll", "[[:poll]]", `:final? true, :time ${(10_000 + 200 * at) * 1e6}`) +
        event(1, "ok", "poll", `[[:poll {"k" [[${at} ${at}]]}]]`, `:time ${(10_001 + 200 * at) * 1e6}`)
    )
    const { check } = yield* read([...sends, ...polls].join(""))
    const { problems } = check(
      {},
      { nodes: [], services: [], transmissions: [], faults: [], defects: [], lastRequestsAt: 0 }
    )
    assertMentions(problems.join(), "too few", "message 2")
  })
)
