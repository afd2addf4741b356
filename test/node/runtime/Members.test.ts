/** A node that gets its membership from its transport instead of from `init`. */
import { assert, describe, it } from "@effect/vitest"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Layer from "effect/Layer"
import * as Queue from "effect/Queue"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import type { Identity } from "../../../src/node/runtime/step/State.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import { print } from "../../../src/node/protocol/JsonText.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import type { Outgoing } from "../../../src/node/protocol/Wire.ts"
import { layerRandom } from "../../../src/harness/drivers/testing/TestNode.ts"
import { layerLog, message, type Parts } from "./Cluster.ts"

/** Runs a node of these parts, and returns the test's end of its transport. */
const runNode = Effect.fnUntraced(function* (parts: Parts) {
  const members = yield* Queue.unbounded<Identity>()
  const incoming = yield* Queue.unbounded<string>()
  const sent = yield* Queue.unbounded<Outgoing>()
  const transport = Transport.of({
    members: Stream.fromQueue(members),
    incoming: Stream.fromQueue(incoming),
    send: (messages) => Queue.offerAll(sent, messages)
  })
  const node = yield* Node.run(parts).pipe(
    Effect.provideService(Transport, transport),
    Effect.provide(layerRandom(1)),
    Effect.forkScoped
  )
  return {
    node,
    setMembers: (...nodes: ReadonlyArray<string>) => Queue.offer(members, { self: "n1", nodes }),
    write: (body: Parameters<typeof message>[0]) => Queue.offer(incoming, print(message(body))),
    next: Queue.take(sent)
  }
})

const Seen = Message.body("seen", { nodes: Schema.Array(Schema.String) })
const { send } = Output.of<typeof Seen.Type>()

/** Sends c1 the members on every membership update. */
const reporter = Component.layer({
  name: "telling",
  requests: Message.union(Message.body("ping", {})),
  sends: Message.union(Seen),
  initial: 0,
  step: (state) => [state, []],
  members: (state, { nodes }) => [state + 1, [send("c1", { type: "seen", nodes })]]
})

describe("a node whose transport reports the membership", () => {
  it.effect("a node that gets its name from its transport needs no init, and its parts may send at once", () =>
    Effect.gen(function* () {
      const adding = Layer.effectDiscard(Effect.forkScoped(Gossip.use(({ add }) => add("x"))))
      const { setMembers, next } = yield* runNode(Layer.provideMerge(adding, Gossip.layer))
      yield* setMembers("n1", "n2")
      const sent = [yield* next, yield* next]
      assert.deepStrictEqual(
        sent.map(({ body, dest }) => [dest, body["messages"]]),
        // It first compares digests with the peer, to find what it has missed.
        [
          ["n2", []],
          ["n2", ["x"]]
        ]
      )
    })
  )

  it.effect("a node reads nothing until its transport has reported its identity, and answers then", () =>
    Effect.gen(function* () {
      const { setMembers, next, write } = yield* runNode(Gossip.layer)
      yield* write({ type: "read", msg_id: 5 })
      yield* Effect.yieldNow
      yield* setMembers("n1")
      assert.deepInclude(yield* next, { dest: "c1", in_reply_to: 5 })
    })
  )

  it.effect("a node notifies its components of each membership change", () =>
    Effect.gen(function* () {
      const { setMembers, next } = yield* runNode(reporter)
      for (const nodes of [["n1"], ["n1", "n2"], ["n1", "n3"]]) {
        yield* setMembers(...nodes)
        assert.deepInclude((yield* next).body, { nodes })
      }
    })
  )

  it.effect("a node keeps running after a component throws on a membership change", () =>
    Effect.gen(function* () {
      const failing = Component.layer({
        name: "failing",
        requests: Message.union(Message.body("fail", {})),
        sends: Message.union(Seen),
        initial: 0,
        step: (state) => [state, []],
        members: () => {
          throw new Error("no")
        }
      })
      const log: Array<string> = []
      const { setMembers, next } = yield* Effect.provide(runNode(Layer.merge(failing, reporter)), layerLog(log))
      yield* setMembers("n1", "n2")
      assert.deepInclude((yield* next).body, { nodes: ["n1", "n2"] })
      assert.match(log.join(), /failing, Members\n.*no/s)
    })
  )

  it.effect("a node ends with its input, even if the membership stream is still open", () =>
    Effect.gen(function* () {
      const transport = Transport.of({
        members: Stream.concat(Stream.succeed({ self: "n1", nodes: ["n1"] }), Stream.never),
        incoming: Stream.empty,
        send: () => Effect.void
      })
      const node = yield* Effect.forkChild(
        Effect.provideService(Node.run(Gossip.layer), Transport, transport).pipe(Effect.provide(layerRandom(1)))
      )
      yield* Fiber.join(node)
    })
  )

  it.effect("a node derives its message ids from its clock, so that it reuses none of an earlier process", () =>
    Effect.gen(function* () {
      yield* TestClock.setTime(5000)
      const { setMembers, next, write } = yield* runNode(Gossip.layer)
      yield* setMembers("n1")
      yield* write({ type: "read", msg_id: 5 })
      assert.strictEqual((yield* next).msg_id, 500_000)
      yield* write({ type: "read", msg_id: 6 })
      assert.strictEqual((yield* next).msg_id, 500_001)
    })
  )

  it.effect("an interrupted node takes its last step and flushes only if its transport gives a grace period", () =>
    Effect.gen(function* () {
      const parting = Component.layer({
        name: "parting",
        requests: Message.union(Message.body("ping", {})),
        sends: Message.union(Seen),
        initial: 0,
        step: (state, { _tag }, { nodes }) => [state, _tag === "Ended" ? [send("c1", { type: "seen", nodes })] : []]
      })
      const sentOnShutdown = Effect.fnUntraced(function* (farewell: "1 second" | undefined) {
        const sent: Array<Outgoing> = []
        const started = yield* Deferred.make<void>()
        const transport = Transport.of({
          members: Stream.succeed({ self: "n1", nodes: ["n1"] }),
          incoming: Stream.fromEffect(Deferred.succeed(started, undefined)).pipe(
            Stream.drain,
            Stream.concat(Stream.never)
          ),
          send: (messages) => Effect.sync(() => sent.push(...messages)),
          ...(farewell === undefined ? {} : { farewell })
        })
        const node = yield* Effect.forkChild(
          Effect.provideService(Node.run(parting), Transport, transport).pipe(Effect.provide(layerRandom(1)))
        )
        yield* Deferred.await(started)
        yield* Fiber.interrupt(node)
        return sent.map(({ body }) => body.type)
      })
      assert.deepStrictEqual(yield* sentOnShutdown("1 second"), ["seen"])
      assert.deepStrictEqual(yield* sentOnShutdown(undefined), [])
    })
  )
})
