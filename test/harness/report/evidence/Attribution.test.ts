/**
 * Which messages belong to which operation.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Programs from "../../../../src/harness/programs/Programs.ts"
import * as Calls from "../../../../src/harness/history/Calls.ts"
import { attribute } from "../../../../src/harness/report/evidence/Attribution.ts"
import { deliveredAt, lost, Script } from "./Script.ts"

/** For each operation, the types of its messages among servers. */
const attributed = (script: Script) => {
  const history = script.history()
  const { messagesOf } = attribute(history, Calls.find(history))
  return history.operations.map((operation) =>
    messagesOf(operation).flatMap(({ dest, src, type }) => ([src, dest].includes(operation.client) ? [] : [type]))
  )
}

const add = { type: "add" }
const ok = { type: "add_ok" }

describe("attribution", () => {
  it("calls to a service are attributed to the right request if two requests interleave at one node", () => {
    const script = new Script()
      .ask("n0", add, ok, [0, 70])
      .ask("n0", add, ok, [1, 45])
      .send("n0", "lin-kv", { type: "a1", msg_id: 1 }, 2)
      .send("n0", "lin-kv", { type: "b1", msg_id: 2 }, 2)
      .send("lin-kv", "n0", { type: "b1_ok", in_reply_to: 2 }, 3, deliveredAt(20))
      .send("lin-kv", "n0", { type: "a1_ok", in_reply_to: 1 }, 3, deliveredAt(50))
      .send("n0", "lin-kv", { type: "b2", msg_id: 3 }, 21)
      .send("n0", "lin-kv", { type: "a2", msg_id: 4 }, 51)
    assert.deepStrictEqual(attributed(script), [
      ["a1", "a1_ok", "a2"],
      ["b1", "b1_ok", "b2"]
    ])
  })

  it("a call to a service is attributed to the pending request that has the same key", () => {
    const script = new Script()
      .ask("n0", { type: "add", key: "a" }, ok, [0, 70])
      .ask("n0", { type: "add", key: "b" }, ok, [1, 70])
      .send("n0", "lin-kv", { type: "write", key: "b", msg_id: 1 }, 2)
    assert.deepStrictEqual(attributed(script), [[], ["write"]])
  })

  it("a request is followed through a node that it is forwarded to, and on to a service", () => {
    const script = new Script()
      .ask("n1", add, ok, [0, 40])
      .send("n1", "n0", { type: "pass", msg_id: 90 }, 1, deliveredAt(10))
      .call("n0", "lin-kv", { type: "write" }, { type: "write_ok" }, 11)
      .send("n0", "n1", { type: "pass_ok", in_reply_to: 90 }, 30)
    assert.deepStrictEqual(attributed(script), [["pass", "write", "write_ok", "pass_ok"]])
  })

  it("gossip after a reply, and its retransmission, is attributed to the request, but a heartbeat is not", () => {
    const script = new Script()
      .ask("n0", add, ok, [0, 1])
      .send("n0", "n1", { type: "tell", msg_id: 1 }, 2, lost(2))
      .send("n0", "n2", { type: "tell", msg_id: 2 }, 2, lost(2))
      .send("n0", "n1", { type: "heartbeat" }, 300)
      .send("n0", "n1", { type: "tell", msg_id: 1 }, 500)
    assert.deepStrictEqual(attributed(script), [["tell", "tell", "tell"]])
  })

  it.effect("in a simulation with pauses, each call that a proxy forwards is attributed to the right request", () =>
    Effect.gen(function* () {
      const scenario = {
        ...Scenario.defaults,
        rate: 50,
        latency: 20,
        nemesis: ["pause" as const],
        nemesis_interval: 500
      }
      const { history } = yield* Programs.simulate("lin-kv", scenario, {
        profile: "default",
        settings: {},
        peers: "all"
      })
      const { messagesOf } = attribute(history, Calls.find(history))
      const answered = history.operations.filter(({ ending }) => ending === "ok")
      assert.isAbove(answered.length, 100)
      const wrong = answered.filter((operation) => {
        const calls = messagesOf(operation).filter(({ dest }) => dest === "lin-kv")
        const { body } = JSON.parse(calls[0]?.text ?? '{"body": {}}')
        return calls.length !== 1 || Object.entries(operation.request).some(([name, value]) => body[name] !== value)
      })
      assert.deepStrictEqual(wrong, [])
    })
  )
})
