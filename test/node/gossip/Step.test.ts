/**
 * The step of gossip is pure: the same state, input and seed give the same outputs and an equal state, and the given
 * state is not mutated.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as Gossip from "../../../src/node/api/Gossip.ts"
import type { Request, Sent } from "../../../src/node/replication/Messages.ts"
import { violations } from "../../../src/node/gossip/State.ts"
import { updateGossip } from "../../../src/node/replication/State.ts"
import type { Input } from "../../../src/node/runtime/parts/Component.ts"
import { names } from "../runtime/Cluster.ts"
import { assertRepeatable, initialState, snapshotState, takeStep, walk } from "./Steps.ts"

const received = (message: Request, from = "c1"): Input<Request> => ({
  _tag: "Received",
  from,
  to: "n1",
  id: 7,
  isReply: false,
  message
})

/** The `kind` of a `gossip`, or else the type of the message. */
const kindOf = (body: Request | Sent): string => (body.type === "gossip" ? body.kind : body.type)

const env = { self: "n1", nodes: names(5), now: 1000 }

describe("the step of gossip", () => {
  it.effect("a broadcast that is handled twice from the same state sends the same messages twice", () =>
    Effect.gen(function* () {
      const state = yield* initialState({ fanout: 2 })
      const seen = snapshotState(state)
      const once = takeStep(state, received({ type: "broadcast", message: "v" }), env, "seed")
      const twice = takeStep(state, received({ type: "broadcast", message: "v" }), env, "seed")
      assert.deepStrictEqual(
        once.outputs.map(({ _tag }) => _tag),
        ["Send", "Send", "Reply"]
      )
      assert.deepStrictEqual(twice.outputs, once.outputs)
      assert.deepStrictEqual(snapshotState(twice.after), snapshotState(once.after))
      assert.deepStrictEqual(snapshotState(state), seen)
      assert.deepStrictEqual(snapshotState(state).store.values, [])
    })
  )

  it.effect("different broadcasts from the same state do not see each other", () =>
    Effect.gen(function* () {
      const state = yield* initialState()
      const a = takeStep(state, received({ type: "broadcast", message: "a" }), env, "seed")
      const b = takeStep(state, received({ type: "broadcast", message: "b" }), env, "seed")
      assert.deepStrictEqual([snapshotState(a.after).store.values, snapshotState(b.after).store.values], [["a"], ["b"]])
      const both = takeStep(a.after, received({ type: "broadcast", message: "b" }), env, "seed")
      assert.deepStrictEqual(snapshotState(both.after).store.values, ["a", "b"])
    })
  )

  it.effect("gossip_stats reports no messages per operation when there were no operations", () =>
    Effect.gen(function* () {
      const state = updateGossip(yield* initialState(), { statistics: { broadcasts: 0, gossipSent: 4 } })
      const { after, outputs } = takeStep(state, received({ type: "gossip_stats" }), env, "seed")
      assert.strictEqual(after.gossip.store, state.gossip.store)
      assert.deepStrictEqual(after.gossip.statistics, state.gossip.statistics)
      assert.deepStrictEqual(outputs, [
        {
          _tag: "Reply",
          body: {
            type: "gossip_stats_ok",
            broadcasts_received: 0,
            gossip_messages_sent: 4,
            messages_per_op: 0,
            unique_messages: 0
          }
        }
      ])
    })
  )

  it.effect("gossip_stats divides messages by operations", () =>
    Effect.gen(function* () {
      const state = updateGossip(yield* initialState(), { statistics: { broadcasts: 4, gossipSent: 6 } })
      const { outputs } = takeStep(state, received({ type: "gossip_stats" }), env, "seed")
      const [answer] = outputs
      assert.include(answer?._tag === "Reply" ? answer.body : {}, { type: "gossip_stats_ok", messages_per_op: 1.5 })
    })
  )
})

/** Random runs, made once for all tests. */
const walks = Effect.runSync(Effect.cached(Effect.forEach(Arr.range(1, 150), (seed) => walk(seed, 80))))

describe("in random runs of the step of gossip", () => {
  it.effect(
    "any step can be repeated with the same result, whatever steps were taken from its state or later ones meanwhile",
    () =>
      Effect.gen(function* () {
        for (const taken of (yield* walks).slice(0, 5)) assertRepeatable(taken)
      })
  )

  it.effect("no step violates an invariant", () =>
    Effect.gen(function* () {
      const broken = (yield* walks)
        .flat()
        .flatMap(({ after, before, seed }) =>
          violations(before.gossip, after.gossip).map((violation) => `${seed}: ${violation}`)
        )
      assert.deepStrictEqual(broken, [])
    })
  )

  it.effect("after a tick, the next one is due later, whatever fractions of a ms clocks and messages have", () =>
    Effect.gen(function* () {
      for (const { after, seed, env: at, input } of (yield* walks).flat())
        if (input._tag === "Tick") assert.isAbove(Gossip.due(after, 1000) ?? Infinity, at.now, seed)
    })
  )

  it.effect("the random runs cover all messages, meetings, comparisons, and the flush at the end of input", () =>
    Effect.gen(function* () {
      const kinds = new Map<string, number>()
      for (const { input, outputs } of (yield* walks).flat()) {
        const what = input._tag === "Received" ? kindOf(input.message) : input._tag
        for (const output of outputs) {
          const name = `${what} ${"body" in output ? kindOf(output.body) : output._tag.toLowerCase()}`
          kinds.set(name, (kinds.get(name) ?? 0) + 1)
        }
      }
      for (const name of [
        "topology topology_ok",
        "broadcast forward",
        "broadcast broadcast_ok",
        "read read_ok",
        "forward forward",
        "arrival count",
        "list gossip_sketch",
        "compare gossip_sketch",
        "gossip_sketch gossip_sketch",
        "gossip_sketch gossip_repair",
        "gossip_repair gossip_repair",
        "gossip_repair list",
        "gossip_stats gossip_stats_ok",
        "configure configure_ok",
        "Tick arrival",
        "Tick list",
        "Tick compare",
        "Ended arrival",
        "Ended list"
      ])
        assert.isAtLeast(kinds.get(name) ?? 0, 5, name)
    })
  )
})
