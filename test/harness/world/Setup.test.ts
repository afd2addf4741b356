/**
 * The setup of a node after a restart.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { Fault } from "../../../src/harness/history/History.ts"
import { broadcast } from "../../../src/harness/workload/Broadcast.ts"
import { assertMentions } from "../../Mentions.ts"
import * as Stubs from "../drivers/Stubs.ts"

const kill = Fault.Amnesia({ nodes: ["n0"], disks: true })

/** What the second process of n0 does with a message before its default reply, which it gets as `answer`. */
type Restarted = (message: Stubs.Received, answer: () => void, context: Stubs.Context) => void

/**
 * Starts three nodes, of which n1 and n2 write to n0 every 10 ms, and kills n0 from 1 s to 2 s. `log` has what its later
 * processes receive and answer.
 */
const start = Effect.fnUntraced(function* (restarted: Restarted, latency = 0) {
  const log: Array<string> = []
  const stub: Stubs.Stub = (context) => {
    const { after, node, reply, restarts, send } = context
    const gossip = () => {
      send("n0", { type: "gossip" })
      after(10, gossip)
    }
    if (node !== "n0") after(100, gossip)
    return (message) => {
      const { msg_id, type } = message.body
      const answer = () => {
        if (msg_id === undefined) return
        if (restarts > 0) log.push(`${type}_ok`)
        reply(message, type === "read" ? { messages: [] } : {})
      }
      if (restarts === 0) return answer()
      log.push(type)
      restarted(message, answer, context)
    }
  }
  const run = yield* Stubs.start(broadcast, stub, { time_limit: 0, quiet: 40_000, latency })
  const outage = Effect.fnUntraced(function* (fault: Fault, from: number, to: number) {
    yield* run.advance(from)
    const { end } = yield* run.inflict(fault)
    yield* run.advance(to)
    yield* end
  })
  yield* outage(kill, 1000, 2000)
  return { ...run, log, outage }
})

const isSetup = ({ body }: Stubs.Received) => body.type === "init" || body.type === "topology"

const slowSetup =
  (ms: number): Restarted =>
  (message, answer, { after }) =>
    isSetup(message) ? after(ms, answer) : answer()

describe("the setup after a restart", () => {
  it.effect.each([0, 50])(
    "a restarted node answers init and topology before it gets anything else (latency %i)",
    (latency) =>
      Effect.gen(function* () {
        const { ask, log, report } = yield* start(slowSetup(200), latency)
        yield* ask("n0", { type: "broadcast", message: 1 })
        const { history } = yield* report
        assert.deepStrictEqual(log.slice(0, 4), ["init", "init_ok", "topology", "topology_ok"])
        assert.strictEqual(history.operations[0]?.ending, "ok")
        // Nothing that was held back is lost.
        const delivered = history.transmissions.filter(
          ({ fate, sent, type }) => type === "gossip" && sent > 1500 && fate._tag === "Delivered"
        )
        assert.lengthOf(
          log.filter((type) => type === "gossip"),
          delivered.length
        )
      })
  )

  it.effect.each(["lin-kv", "n1"])("a restarted node can wait for a reply from %s before it answers init", (dest) =>
    Effect.gen(function* () {
      let answerInit = () => {}
      const { log, report } = yield* start((message, answer, { send }) => {
        if (message.body.type === "init") {
          answerInit = answer
          send(dest, { type: "read", key: "state", msg_id: 1 })
        } else if (message.body["in_reply_to"] === 1) answerInit()
        else answer()
      })
      assert.isEmpty((yield* report).history.failures)
      assert.include(log, "topology_ok")
    })
  )

  it.effect("a reply to a request that timed out during the setup does not silence the node", () =>
    Effect.gen(function* () {
      const { ask, report } = yield* start(slowSetup(4000))
      yield* ask("n0", { type: "broadcast", message: 1 })
      const { history } = yield* report
      assert.strictEqual(history.operations[0]?.ending, "info")
      assert.isTrue(history.transmissions.some(({ type }) => type === "broadcast_ok"))
      assert.isEmpty(history.silences)
    })
  )

  it.effect("a node that is killed during its setup loses what was held back, and is set up again", () =>
    Effect.gen(function* () {
      const { ask, log, outage, report } = yield* start(slowSetup(200))
      yield* ask("n0", { type: "broadcast", message: 1 })
      yield* outage(kill, 2100, 2150)
      const { history } = yield* report
      assert.deepStrictEqual(log.slice(0, 5), ["init", "init", "init_ok", "init_ok", "topology"])
      assert.deepInclude(history.transmissions.find(({ type }) => type === "broadcast")?.fate, { why: "crash" })
      assert.isEmpty(history.failures)
    })
  )

  it.effect("a node that is paused during its setup does not time out", () =>
    Effect.gen(function* () {
      const { log, outage, report } = yield* start(slowSetup(200))
      yield* outage(Fault.Pause({ nodes: ["n0"] }), 2100, 25_000)
      assert.isEmpty((yield* report).history.failures)
      assert.include(log, "topology_ok")
    })
  )

  it.effect("a restarted node that never answers init fails the run", () =>
    Effect.gen(function* () {
      const { verdict } = yield* (yield* start(() => {})).report
      assert.isFalse(verdict.valid)
      assertMentions(verdict.problems[0], "n0", "restarted", "init")
    })
  )
})
