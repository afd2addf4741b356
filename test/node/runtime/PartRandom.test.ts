import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Random from "effect/Random"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import type { Envelope, Outgoing } from "../../../src/node/protocol/Wire.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"

const always = (double: number) =>
  Layer.succeed(Random.Random, { nextDoubleUnsafe: () => double, nextIntUnsafe: () => 0 })

const Drawn = Message.body("drawn", { numbers: Schema.Array(Schema.Finite) })
const { call, reply } = Output.of<typeof Drawn.Type>()
const drawn = (...numbers: Array<number>) => ({ type: "drawn" as const, numbers })

/** Answers with a number from its context, and one from Effect's `Random`. */
const handler = (type: string) =>
  Handler.layer({
    request: Message.body(type, {}),
    sends: [Drawn],
    handle: (_, { random }) => Effect.map(Random.next, (next) => [reply(drawn(random.nextDoubleUnsafe(), next))])
  })

/** Answers with two numbers from `env.random`. */
const component = (type: string) =>
  Component.layer({
    name: type,
    requests: Message.union(Message.body(type, {})),
    sends: Message.union(Drawn),
    initial: null,
    step: (state, { _tag }, { random }) => [
      state,
      _tag === "Received" ? [reply(drawn(random.nextDoubleUnsafe(), random.nextDoubleUnsafe()))] : []
    ]
  })

const init = (node_ids = ["n1"]) => ({ src: "c0", dest: "n1", body: { type: "init", node_id: "n1", node_ids } })
const request = (body: Envelope["body"]) => ({ src: "c1", dest: "n1", body: { msg_id: 1, ...body } })

type Parts = Layer.Layer<never, never, Node.Provided>

/** Runs a node on these messages, and returns what it has sent. */
const run = Effect.fnUntraced(function* (parts: Parts, messages: Array<Envelope>) {
  const sent: Array<Outgoing> = []
  yield* Effect.provideService(Node.run(parts), Transport, {
    incoming: Stream.fromArray(messages.map((message) => JSON.stringify(message))),
    send: (outgoing) => Effect.sync(() => sent.push(...outgoing))
  })
  return sent
})

/** For each way to run a node: the numbers with which these parts answer a request. */
const hosts = {
  "Node.run": (parts: Parts, type: string) =>
    Effect.map(run(parts, [init(), request({ type })]), (sent) => sent.at(-1)?.body["numbers"]).pipe(
      Random.withSeed(1)
    ),
  TestNode: (parts: Parts, type: string) =>
    TestNode.use((node) => node.send(init(), request({ type }))).pipe(
      Effect.map((sent) => sent.at(-1)?.body["numbers"]),
      Effect.provide(TestNode.layer(parts, { seed: 1 }))
    ),
  TestCluster: (parts: Parts, type: string) =>
    TestCluster.use(({ ask }) => ask("n1", { type })).pipe(
      Effect.map(({ numbers }) => numbers),
      Effect.provide(TestCluster.layer(parts, { nodes: 2, seed: 1 }))
    )
}

const cases = Object.entries<(parts: Parts, type: string) => Effect.Effect<unknown, { readonly _tag: string }>>(
  hosts
).flatMap(([host, ask]) =>
  Object.entries({ component, handler }).map(([kind, part]) => [kind, host, part, ask] as const)
)

describe.each(cases)("a %s under %s", (_kind, _host, part, ask) => {
  it.effect("a part uses the Random provided to its layer, while other parts keep the node's Random", () =>
    Effect.gen(function* () {
      const parts = Layer.merge(Layer.provide(part("a"), always(0.25)), part("b"))
      assert.deepStrictEqual(yield* ask(parts, "a"), [0.25, 0.25])
      assert.deepStrictEqual(yield* ask(parts, "b"), yield* ask(part("b"), "b"))
      assert.notDeepEqual(yield* ask(parts, "b"), [0.25, 0.25])
    })
  )

  it.effect("a part uses a Random that Layer.merge or Layer.provideMerge gives to the whole node", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* ask(Layer.merge(part("a"), always(0.25)), "a"), [0.25, 0.25])
      assert.deepStrictEqual(yield* ask(Layer.provideMerge(part("a"), always(0.25)), "a"), [0.25, 0.25])
    })
  )

  it.effect("a part prefers the Random of its layer to the Random of the whole node", () =>
    Effect.gen(function* () {
      const parts = Layer.mergeAll(Layer.provide(part("a"), always(0.25)), part("b"), always(0.5))
      assert.deepStrictEqual(yield* ask(parts, "a"), [0.25, 0.25])
      assert.deepStrictEqual(yield* ask(parts, "b"), [0.5, 0.5])
    })
  )
})

describe("a user's Random", () => {
  it.effect("a user's Random decides which peers gossip chooses, wherever it is provided", () =>
    Effect.gen(function* () {
      const nodes = Array.from({ length: 30 }, (_, index) => `n${index + 1}`)
      const messages = [init(nodes), request({ type: "broadcast", message: 42 })]
      const runs = [
        run(Layer.provide(Gossip.layer, always(0.999)), messages),
        run(Layer.provideMerge(Gossip.layer, always(0.999)), messages),
        run(Layer.merge(Gossip.layer, always(0.999)), messages),
        Effect.provide(run(Gossip.layer, messages), always(0.999))
      ]
      for (const sent of yield* Effect.all(runs)) {
        const peers = sent.filter(({ body }) => body.type === "gossip").map(({ dest }) => dest)
        assert.deepStrictEqual(peers, ["n2", "n3"])
      }
    })
  )

  it.effect.each(["TestNode", "TestCluster"] as const)(
    "a Random that is provided outside a %s does not override its seed",
    (host) =>
      Effect.gen(function* () {
        const numbers: Effect.Effect<unknown, { readonly _tag: string }> = hosts[host](component("a"), "a")
        assert.deepStrictEqual(yield* Effect.provide(numbers, always(0.25)), yield* numbers)
      })
  )

  it.effect("a user's Random reaches a component's ticks, returned calls, membership updates and shutdown", () =>
    Effect.gen(function* () {
      const draws: Record<string, number> = {}
      const note = (input: string, hasTicked: boolean, { random }: Component.Env) => {
        draws[input] = random.nextDoubleUnsafe()
        return [hasTicked, input === "Tick" ? [call("n2", drawn())] : []] as const
      }
      const Recorder = Component.layer({
        name: "recorder",
        requests: Message.union(Message.body("start", {})),
        sends: Message.union(Drawn),
        returns: Message.union(Drawn),
        initial: false,
        due: (hasTicked, awake) => (hasTicked ? undefined : awake + 1),
        step: (_, { _tag }, env) => note(_tag, true, env),
        members: (state, env) => note("members", state, env),
        drain: (state, env) => note("drain", state, env)
      })
      yield* Node.run(Layer.provide(Recorder, always(0.25))).pipe(
        Effect.provideService(Transport, {
          incoming: Stream.never,
          members: Stream.make({ self: "n1", nodes: ["n1", "n2"] }),
          send: () => Effect.void,
          farewell: "1 second"
        }),
        Effect.raceFirst(TestClock.adjust("5 seconds"))
      )
      assert.include(draws, { members: 0.25, Tick: 0.25, Returned: 0.25, drain: 0.25 })
    })
  )

  // A part's Random may repeat itself in every process. Ids from it would then collide after a restart.
  it.effect("a Random that is provided to one part changes neither env.entropy nor the ids of calls", () =>
    Effect.gen(function* () {
      const Caller = Component.layer({
        name: "caller",
        requests: Message.union(Message.body("start", {})),
        sends: Message.union(Drawn),
        returns: Message.union(Drawn),
        initial: null,
        step: (state, { _tag }, { entropy }) => [
          state,
          _tag === "Received" ? [call("n2", drawn(entropy?.nextDoubleUnsafe() ?? assert.fail("no entropy")))] : []
        ]
      })
      const callOf = (parts: Parts) =>
        TestNode.use((node) => node.send(init(["n1", "n2"]), request({ type: "start" }))).pipe(
          Effect.map((sent) => sent.at(-1)),
          Effect.provide(TestNode.layer(parts, { seed: 1 }))
        )
      const withOwnRandom = yield* callOf(Layer.provide(Caller, always(0.25)))
      assert.strictEqual(withOwnRandom?.dest, "n2")
      assert.deepStrictEqual(withOwnRandom, yield* callOf(Caller))
    })
  )
})
