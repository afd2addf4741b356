/**
 * The test cluster: control over the messages between nodes, and determinism.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Cause from "effect/Cause"
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Metric from "effect/Metric"
import * as Ref from "effect/Ref"
import * as Schema from "effect/Schema"
import * as TestClock from "effect/testing/TestClock"
import { InvalidOptions } from "../../../../src/harness/world/ClusterError.ts"
import * as Component from "../../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../../src/node/runtime/parts/Handler.ts"
import * as Output from "../../../../src/node/runtime/contract/Output.ts"
import { RequestError } from "../../../../src/node/runtime/contract/RequestError.ts"
import * as Rpc from "../../../../src/node/runtime/loop/Rpc.ts"
import { TestCluster } from "../../../../src/harness/drivers/testing/TestCluster.ts"
import { body, union } from "../../../../src/node/protocol/Message.ts"
import type { Envelope } from "../../../../src/node/protocol/Wire.ts"
import { LinKv } from "../../../../src/node/kv/LinKv.ts"
import { LinTso } from "../../../../src/node/kv/LinTso.ts"
import { LwwKv } from "../../../../src/node/kv/LwwKv.ts"
import * as Kv from "../../../../src/node/kv/Kv.ts"
import { SeqKv } from "../../../../src/node/kv/SeqKv.ts"
import { layerLog } from "../../../node/runtime/Cluster.ts"
import { assertEachMentions, assertMentions } from "../../../Mentions.ts"

// A register that replicates each write to every other node once, without waiting for acknowledgements.
const Write = body("write", { value: Schema.Int })
const Copy = body("copy", { value: Schema.Int })
const Read = body("read", {})
const WriteOk = body("write_ok", {})
const RegisterOk = body("read_ok", { values: Schema.Array(Schema.Int) })

const Request = union(Write, Copy, Read)
const Sent = union(Copy, WriteOk, RegisterOk)
type Sent = typeof Sent.Type
const { reply, send } = Output.of<Sent>()
type Step = Component.Step<ReadonlyArray<number>, Sent>

const register = Component.layer({
  name: "register",
  requests: Request,
  sends: Sent,
  initial: [],
  recover: (values) => values,
  step: (values, input: Component.Input<typeof Request.Type>, { nodes, self }): Step => {
    if (input._tag !== "Received") return [values, []]
    return Request.match(input.message, {
      write: ({ value }): Step => [
        [...values, value],
        [
          ...nodes.filter((node) => node !== self).map((node) => send(node, { type: "copy", value })),
          reply({ type: "write_ok" })
        ]
      ],
      copy: ({ value }): Step => [[...values, value], []],
      read: (): Step => [values, [reply({ type: "read_ok", values })]]
    })
  }
})

const layer = (options: { readonly nodes?: number; readonly latency?: number } = {}) =>
  TestCluster.layer(register, { nodes: 3, seed: 1, ...options })

const write = (value: number) => ({ type: "write", value })

/** The values that each node has stored, in arrival order. */
const stored = Effect.gen(function* () {
  const { ask, nodes } = yield* TestCluster
  return yield* Effect.forEach(nodes, (node) => Effect.map(ask(node, { type: "read" }, RegisterOk), (ok) => ok.values))
})

const to =
  (node: string) =>
  ({ dest }: Envelope): boolean =>
    dest === node

describe("TestCluster", () => {
  it.effect("a message between nodes arrives before the request that has caused it returns", () =>
    Effect.gen(function* () {
      const { ask, nodes } = yield* TestCluster
      assert.deepStrictEqual(nodes, ["n0", "n1", "n2"])
      assert.deepStrictEqual(yield* ask("n0", write(1)), { type: "write_ok", in_reply_to: 3, msg_id: 3 })
      assert.deepStrictEqual(yield* stored, [[1], [1], [1]])
    }).pipe(Effect.provide(layer()))
  )

  it.effect("a message arrives when its latency has passed", () =>
    Effect.gen(function* () {
      const { ask, inFlight } = yield* TestCluster
      yield* ask("n0", write(1))
      yield* TestClock.adjust(9)
      assert.lengthOf(yield* inFlight, 2)
      assert.deepStrictEqual(yield* stored, [[1], [], []])
      yield* TestClock.adjust(1)
      assert.deepStrictEqual(yield* stored, [[1], [1], [1]])
    }).pipe(Effect.provide(layer({ latency: 10 })))
  )

  // Forwards a message to the next node, appending its arrival time.
  const Pass = body("pass", { times: Schema.Array(Schema.Int) })
  const pass = Component.layer({
    name: "pass",
    requests: union(Pass),
    sends: union(Pass),
    initial: null,
    step: (state, input, { nodes, now, self }) => {
      if (input._tag !== "Received") return [state, []]
      const after = nodes[nodes.indexOf(self) + 1] ?? "c0"
      return [
        state,
        [Output.of<typeof Pass.Type>().send(after, { ...input.message, times: [...input.message.times, now] })]
      ]
    }
  })

  it.effect("a chain of messages takes one latency per hop, even if time advances in one jump", () =>
    Effect.gen(function* () {
      const { request, sent } = yield* TestCluster
      yield* request("n0", { type: "pass", times: [] })
      yield* TestClock.adjust("1 minute")
      assert.deepStrictEqual((yield* sent).at(-1)?.body["times"], [0, 10, 20, 30, 40, 50, 60, 70])
    }).pipe(Effect.provide(TestCluster.layer(pass, { nodes: 8, seed: 1, latency: 10 })))
  )

  it.effect("concurrent requests are all answered", () =>
    Effect.gen(function* () {
      const { ask } = yield* TestCluster
      yield* Effect.all([ask("n0", write(1)), ask("n1", write(2)), ask("n2", write(3))], { concurrency: "unbounded" })
      assert.deepStrictEqual(yield* stored, [
        [1, 2, 3],
        [1, 2, 3],
        [1, 2, 3]
      ])
    }).pipe(Effect.provide(layer()))
  )

  it.effect("`TestCluster.sent` returns each message once, in the order sent", () =>
    Effect.gen(function* () {
      const { ask, sent } = yield* TestCluster
      yield* sent
      yield* ask("n0", write(1))
      assert.deepStrictEqual(
        (yield* sent).map(({ body: { type }, dest, src }) => [src, dest, type]),
        [
          ["n0", "n1", "copy"],
          ["n0", "n2", "copy"],
          ["n0", "c0", "write_ok"]
        ]
      )
      assert.deepStrictEqual(yield* sent, [])
    }).pipe(Effect.provide(layer()))
  )

  it.effect("held messages can be delivered manually, in any order", () =>
    Effect.gen(function* () {
      const { ask, deliver, hold, inFlight } = yield* TestCluster
      yield* hold
      yield* ask("n0", write(1))
      yield* ask("n1", write(2))
      assert.deepStrictEqual(
        (yield* inFlight).map(({ dest, src }) => [src, dest]),
        [
          ["n0", "n1"],
          ["n0", "n2"],
          ["n1", "n0"],
          ["n1", "n2"]
        ]
      )
      const delivered = yield* deliver(({ dest, src }) => src === "n1" && dest === "n2")
      assert.strictEqual(delivered.body["value"], 2)
      yield* deliver()
      yield* deliver(to("n2"))
      assert.deepStrictEqual(yield* stored, [[1], [2, 1], [2, 1]])
      assert.lengthOf(yield* inFlight, 1)
    }).pipe(Effect.provide(layer()))
  )

  it.effect("released messages are delivered in order, and later ones at once", () =>
    Effect.gen(function* () {
      const { ask, hold, release } = yield* TestCluster
      yield* hold
      yield* ask("n0", write(1))
      yield* ask("n1", write(2))
      yield* release
      yield* ask("n2", write(3))
      assert.deepStrictEqual(yield* stored, [
        [1, 2, 3],
        [2, 1, 3],
        [1, 2, 3]
      ])
    }).pipe(Effect.provide(layer()))
  )

  it.effect("`deliverAll` delivers every message in flight, due or not", () =>
    Effect.gen(function* () {
      const { ask, deliver, deliverAll, inFlight } = yield* TestCluster
      yield* ask("n0", write(1))
      assert.lengthOf(yield* deliverAll, 2)
      assert.deepStrictEqual(yield* inFlight, [])
      assert.deepStrictEqual(yield* stored, [[1], [1], [1]])
      const error = yield* Effect.flip(deliver())
      assertMentions(error.message, "no message", "in flight")
      yield* ask("n0", write(2))
      assertMentions((yield* Effect.flip(deliver(to("n0")))).message, "no message", "n0 → n1 copy", "n0 → n2 copy")
      yield* TestClock.adjust(10)
      assert.deepStrictEqual(yield* stored, [
        [1, 2],
        [1, 2],
        [1, 2]
      ])
    }).pipe(Effect.provide(layer({ latency: 10 })))
  )

  it.effect("matching messages are dropped until the rule is ended, and the rule lists them", () =>
    Effect.gen(function* () {
      const { ask, drop } = yield* TestCluster
      const rule = yield* drop(to("n2"))
      yield* ask("n0", write(1))
      yield* ask("n1", write(2))
      yield* rule.end
      assert.deepStrictEqual(
        (yield* rule.met).map((lost) => lost.body["value"]),
        [1, 2]
      )
      yield* ask("n0", write(3))
      assert.deepStrictEqual(yield* stored, [[1, 2, 3], [1, 2, 3], [3]])
    }).pipe(Effect.provide(layer()))
  )

  it.effect("a rule with `times: 1` drops only the first matching message", () =>
    Effect.gen(function* () {
      const { ask, drop } = yield* TestCluster
      const rule = yield* drop(to("n2"), { times: 1 })
      yield* ask("n0", write(1))
      yield* ask("n0", write(2))
      assert.deepStrictEqual(yield* stored, [[1, 2], [1, 2], [2]])
      assert.lengthOf(yield* rule.met, 1)
    }).pipe(Effect.provide(layer()))
  )

  it.effect("a new drop rule also drops a matching message that is already in flight", () =>
    Effect.gen(function* () {
      const { ask, drop, inFlight } = yield* TestCluster
      yield* ask("n0", write(1))
      yield* drop(to("n2"), { times: 1 })
      assert.lengthOf(yield* inFlight, 1)
      yield* ask("n0", write(2))
      yield* TestClock.adjust(10)
      assert.deepStrictEqual(yield* stored, [[1, 2], [1, 2], [2]])
    }).pipe(Effect.provide(layer({ latency: 10 })))
  )

  it.effect("a delayed message is overtaken by those sent after it", () =>
    Effect.gen(function* () {
      const { ask, delay } = yield* TestCluster
      yield* delay(to("n2"), "1 second", { times: 1 })
      yield* ask("n0", write(1))
      yield* ask("n0", write(2))
      yield* TestClock.adjust(1009)
      assert.deepStrictEqual(yield* stored, [[1, 2], [1, 2], [2]])
      yield* TestClock.adjust(1)
      assert.deepStrictEqual(yield* stored, [
        [1, 2],
        [1, 2],
        [2, 1]
      ])
    }).pipe(Effect.provide(layer({ latency: 10 })))
  )

  it.effect("a partition drops messages between groups until it heals", () =>
    Effect.gen(function* () {
      const { ask, heal, partition } = yield* TestCluster
      const { met } = yield* partition([["n0"], ["n1", "n2"]])
      yield* ask("n0", write(1))
      yield* ask("n1", write(2))
      assert.deepStrictEqual(yield* stored, [[1], [2], [2]])
      yield* heal
      yield* ask("n0", write(3))
      assert.lengthOf(yield* met, 3)
      assert.deepStrictEqual(yield* stored, [
        [1, 3],
        [2, 3],
        [2, 3]
      ])
    }).pipe(Effect.provide(layer()))
  )

  it.effect("a partition drops messages in flight, and the next partition replaces it", () =>
    Effect.gen(function* () {
      const { ask, partition } = yield* TestCluster
      yield* ask("n0", write(1))
      yield* partition([["n0"]])
      yield* partition([["n2"]])
      yield* ask("n1", write(2))
      yield* TestClock.adjust(10)
      assert.deepStrictEqual(yield* stored, [[1, 2], [2], []])
    }).pipe(Effect.provide(layer({ latency: 10 })))
  )

  it.effect("a crashed node receives nothing, and restarts with its recovered state", () =>
    Effect.gen(function* () {
      const { ask, crash, restart } = yield* TestCluster
      yield* ask("n0", write(1))
      yield* crash("n2")
      yield* ask("n0", write(2))
      const error = yield* Effect.flip(ask("n2", { type: "read" }))
      assert.strictEqual(error._tag, "NoReply")
      assert.include(error.message, "n2 has not answered read. Down: n2.")
      yield* restart("n2")
      yield* ask("n0", write(3))
      assert.deepStrictEqual(yield* stored, [
        [1, 2, 3],
        [1, 2, 3],
        [1, 3]
      ])
    }).pipe(Effect.provide(layer()))
  )

  it.effect("a reply that does not match its schema is an error that shows the reply", () =>
    Effect.gen(function* () {
      const { ask } = yield* TestCluster
      const error = yield* Effect.flip(ask("n0", { type: "write", value: "one" }, WriteOk))
      assert.strictEqual(error._tag, "WrongReply")
      assert.match(
        error.message,
        /^n0 has replied \{"type": "error", "code": 12, "text": "write: value: .* "msg_id": 1\}/
      )
    }).pipe(Effect.provide(layer()))
  )

  it.effect("using a node name that is not in the cluster is a defect whose message lists the valid names", () =>
    Effect.gen(function* () {
      const { ask, partition } = yield* TestCluster
      for (const effect of [Effect.asVoid(ask("n9", { type: "read" })), Effect.asVoid(partition([["n9"]]))]) {
        const exit = yield* Effect.exit(effect)
        assertMentions(String(exit), "n9", "n0, n1, n2", "seq-kv, lin-kv, lww-kv, lin-tso")
      }
    }).pipe(Effect.provide(layer()))
  )

  describe("with nodes that throw on messages from other nodes", () => {
    const thrown = new Error("no copies today")
    const fragile = Handler.layer({ request: Copy, override: true, handle: () => Effect.die(thrown) })
    const cluster = TestCluster.layer(Layer.merge(register, fragile), { nodes: 3, seed: 1 })
    const writing = Effect.gen(function* () {
      const { ask } = yield* TestCluster
      assert.strictEqual((yield* ask("n0", write(1)))["type"], "write_ok")
    })

    it.effect("a test fails with the first defect of its nodes unless it has fetched them with `defects`", () =>
      Effect.gen(function* () {
        const exit = yield* Effect.exit(Effect.provide(writing, cluster))
        if (exit._tag === "Success") return assert.fail("the defects were not noticed")
        const error = Cause.squash(exit.cause)
        assert.instanceOf(error, Error)
        assertMentions(error.message, "2 defects", "n1", "handler of copy", "Error: no copies today", "`defects`")
        assert.strictEqual(error.cause, thrown)
      })
    )

    it.effect("`TestCluster.defects` returns the defects of the nodes", () =>
      Effect.gen(function* () {
        yield* writing
        const { defects } = yield* TestCluster
        assert.deepStrictEqual(
          (yield* defects).map(({ cause, message }) => [message, cause]),
          ["n1", "n2"].map((node) => [`${node}, handler of copy: Error: no copies today`, thrown])
        )
      }).pipe(Effect.provide(cluster))
    )
  })

  it.effect("a partition with a node in two groups is a defect of the test", () =>
    Effect.gen(function* () {
      const { partition } = yield* TestCluster
      const exit = yield* Effect.exit(partition([["n0"], ["n0", "n1"]]))
      assertMentions(String(exit), "partition", "n0", "twice")
    }).pipe(Effect.provide(layer()))
  )

  it.effect("the nodes of a test cluster can have any names", () =>
    Effect.gen(function* () {
      const { ask, nodes } = yield* TestCluster
      yield* ask("left", write(1))
      assert.deepStrictEqual(nodes, ["left", "right"])
      assert.deepStrictEqual(yield* stored, [[1], [1]])
    }).pipe(Effect.provide(TestCluster.layer(register, { nodes: ["left", "right"], seed: 1 })))
  )
})

describe("TestCluster with handlers and services", () => {
  const Slow = body("slow", {})
  const SlowOk = body("slow_ok", {})
  const slow = Handler.layer({
    request: Slow,
    sends: [SlowOk],
    handle: (_, { reply: answer }) => Effect.as(Effect.sleep(100), [answer({ type: "slow_ok" })])
  })

  it.effect("a handler that sleeps replies once time has advanced", () =>
    Effect.gen(function* () {
      const { ask, request } = yield* TestCluster
      const { reply: answer } = yield* request("n0", { type: "slow" })
      const error = yield* Effect.flip(answer)
      assertMentions(error.message, "n0", "slow", "askWithin", "TestClock.adjust")
      yield* TestClock.adjust(100)
      assert.strictEqual((yield* answer)["type"], "slow_ok")
      assert.strictEqual((yield* Effect.flip(ask("n0", { type: "slow" })))._tag, "NoReply")
    }).pipe(Effect.provide(TestCluster.layer(slow, { nodes: 1, seed: 1 })))
  )

  it.effect("`TestCluster.askWithin` advances time only as far as the handler needs, and at most to its limit", () =>
    Effect.gen(function* () {
      const { askWithin } = yield* TestCluster
      assert.deepInclude(yield* askWithin("1 second", "n0", { type: "slow" }, SlowOk), { type: "slow_ok" })
      assert.strictEqual(yield* Clock.currentTimeMillis, 100)
      assert.strictEqual((yield* Effect.flip(askWithin(99, "n0", { type: "slow" })))._tag, "NoReply")
      assert.strictEqual(yield* Clock.currentTimeMillis, 199)
    }).pipe(Effect.provide(TestCluster.layer(slow, { nodes: 1, seed: 1 })))
  )

  it.live("`TestCluster.askWithin` works on the real clock", () =>
    Effect.gen(function* () {
      const { askWithin } = yield* TestCluster
      assert.deepInclude(yield* askWithin("5 minutes", "n0", { type: "slow" }), { type: "slow_ok" })
    }).pipe(Effect.provide(TestCluster.layer(slow, { nodes: 1, seed: 1 })))
  )

  it.effect("a handler that calls a service answers `TestCluster.askWithin` although messages have a latency", () => {
    const Count = body("count", {})
    const CountOk = body("count_ok", { count: Schema.Int })
    const count = Handler.layer({
      request: Count,
      sends: [CountOk],
      handle: Effect.fnUntraced(function* (_, { reply: answer }) {
        const kv = Kv.schema(yield* LinKv, { key: Schema.String, value: Schema.Int })
        return [answer({ type: "count_ok", count: yield* kv.update("count", (before) => before + 1, { initial: 0 }) })]
      })
    }).pipe(Layer.provide(LinKv.layer))
    return Effect.gen(function* () {
      const { askWithin } = yield* TestCluster
      for (const node of ["n0", "n1", "n0"]) yield* askWithin("1 second", node, { type: "count" })
      assert.strictEqual((yield* askWithin("1 second", "n1", { type: "count" }, CountOk)).count, 4)
      // Each count is a read and a write, so two round trips.
      assert.strictEqual(yield* Clock.currentTimeMillis, 4 * 4 * 20)
    }).pipe(Effect.provide(TestCluster.layer(count, { nodes: 2, seed: 1, latency: 20 })))
  })

  it.effect("each node of a `TestCluster` has its own metrics, which are reset on restart", () => {
    const Visit = body("visit", {})
    const VisitOk = body("visit_ok", {})
    const visits = Metric.counter("visits")
    const visiting = Handler.layer({
      request: Visit,
      sends: [VisitOk],
      handle: (_, { reply: answer }) => Effect.as(Metric.update(visits, 1), [answer({ type: "visit_ok" })])
    })
    return Effect.gen(function* () {
      const { ask, metric, restart } = yield* TestCluster
      const counts = Effect.forEach(["n0", "n1"], (node) => Effect.map(metric(node, visits), ({ count }) => count))
      for (const node of ["n0", "n1", "n0"]) yield* ask(node, { type: "visit" })
      assert.deepStrictEqual(yield* counts, [2, 1])
      yield* restart("n0")
      assert.deepStrictEqual(yield* counts, [0, 1])
    }).pipe(Effect.provide(TestCluster.layer(visiting, { nodes: 2, seed: 1 })))
  })

  const Hop = body("hop", {})
  const HopOk = body("hop_ok", { hops: Schema.Int })
  const hop = Handler.layer({
    request: Hop,
    sends: [HopOk],
    handle: Effect.fnUntraced(function* (_, { reply: answer }) {
      for (let hops = 0; hops < 1000; hops++) yield* Effect.yieldNow
      return [answer({ type: "hop_ok", hops: 1000 })]
    })
  })

  it.effect("`TestCluster.ask` waits for a handler that yields to other fibers many times", () =>
    Effect.gen(function* () {
      const { ask } = yield* TestCluster
      assert.strictEqual((yield* ask("n0", { type: "hop" }))["hops"], 1000)
    }).pipe(Effect.provide(TestCluster.layer(hop, { nodes: 1, seed: 1 })))
  )

  // Asks the service for a fresh number.
  const Next = body("next", {})
  const NextOk = body("next_ok", { n: Schema.Int })
  const Take = body("take", {})
  const Taken = body("taken", { n: Schema.Int })
  const next = Handler.layer({
    request: Next,
    sends: [NextOk],
    handle: (_, { reply: answer }) =>
      Rpc.call("counter", { type: "take" }, { sends: Take, reply: Taken }).pipe(
        Effect.map(({ n }) => [answer({ type: "next_ok", n })])
      )
  })
  type Answer = (message: Envelope) => Effect.Effect<{ readonly [name: string]: unknown }, RequestError>
  const withCounter = (counter: Answer, latency = 0) =>
    TestCluster.layer(next, { nodes: 2, seed: 1, latency, others: { counter } })
  const counting = (latency?: number) =>
    Layer.unwrap(
      Effect.map(Ref.make(0), (count) =>
        withCounter(
          () =>
            Effect.map(
              Ref.updateAndGet(count, (n) => n + 1),
              (n) => ({ type: "taken", n })
            ),
          latency
        )
      )
    )

  it.effect("a stub in `others` answers calls to its name", () =>
    Effect.gen(function* () {
      const { ask } = yield* TestCluster
      assert.strictEqual((yield* ask("n0", { type: "next" }, NextOk)).n, 1)
      assert.strictEqual((yield* ask("n1", { type: "next" }, NextOk)).n, 2)
    }).pipe(Effect.provide(counting()))
  )

  // Replies with a result from each of Maelstrom's services.
  const Visit = body("visit", {})
  const VisitOk = body("visit_ok", { visits: Schema.Array(Schema.Json) })
  const visits = Handler.layer({
    request: Visit,
    sends: [VisitOk],
    handle: Effect.fnUntraced(function* (_, { reply: answer }) {
      const kvs = [yield* LinKv, yield* SeqKv]
      const counts = yield* Effect.forEach(kvs, (kv) => kv.update("visits", (n) => Number(n) + 1, { initial: 0 }))
      const lww = yield* LwwKv
      yield* lww.write("visits", counts[0] ?? null)
      const { next: timestamp } = yield* LinTso
      return [answer({ type: "visit_ok", visits: [...counts, yield* timestamp] })]
    }, Effect.orDie)
  }).pipe(Layer.provide([LinKv.layer, LwwKv.layer, SeqKv.layer, LinTso.layer]))

  it.effect("Maelstrom's services are available, and shared by all nodes", () =>
    Effect.gen(function* () {
      const { ask } = yield* TestCluster
      assert.deepStrictEqual((yield* ask("n0", { type: "visit" }, VisitOk)).visits, [1, 1, 0])
      assert.deepStrictEqual((yield* ask("n1", { type: "visit" }, VisitOk)).visits, [2, 2, 1])
    }).pipe(Effect.provide(TestCluster.layer(visits, { nodes: 2, seed: 1 })))
  )

  it.effect("a stub in `others` replaces the Maelstrom service of the same name", () =>
    Effect.gen(function* () {
      const { ask } = yield* TestCluster
      assert.deepStrictEqual((yield* ask("n0", { type: "visit" }, VisitOk)).visits, [1, 1, 99])
    }).pipe(
      Effect.provide(
        TestCluster.layer(visits, {
          nodes: 1,
          seed: 1,
          others: { "lin-tso": () => Effect.succeed({ type: "ts_ok", ts: 99 }) }
        })
      )
    )
  )

  it.effect("messages to and from services have latency, and cross a partition that does not name the service", () =>
    Effect.gen(function* () {
      const { partition, request } = yield* TestCluster
      yield* partition([["n0"], ["n1"]])
      const first = yield* request("n0", { type: "next" })
      yield* TestClock.adjust(19)
      assert.strictEqual((yield* Effect.flip(first.reply)).inFlight[0]?.src, "counter")
      yield* TestClock.adjust(1)
      assert.strictEqual((yield* first.reply)["n"], 1)
      yield* partition([["n0"], ["n1", "counter"]])
      const cut = yield* request("n0", { type: "next" })
      const connected = yield* request("n1", { type: "next" })
      yield* TestClock.adjust("1 second")
      assert.strictEqual((yield* connected.reply)["n"], 2)
      assert.deepInclude(yield* cut.reply, { type: "error", code: 0 })
    }).pipe(Effect.provide(counting(10)))
  )

  it.effect("if a stub fails, the calling node gets an error reply", () =>
    Effect.gen(function* () {
      const { ask } = yield* TestCluster
      assert.deepInclude(yield* ask("n0", { type: "next" }), {
        type: "error",
        code: 11,
        text: "take to counter failed: busy (code 11)"
      })
    }).pipe(Effect.provide(withCounter(() => Effect.fail(new RequestError({ code: 11, text: "busy" })))))
  )

  it.effect("a request fails if a stub dies", () =>
    Effect.gen(function* () {
      const { request } = yield* TestCluster
      const exit = yield* Effect.exit(request("n0", { type: "next" }))
      assert.include(String(exit), "no number is left")
    }).pipe(Effect.provide(withCounter(() => Effect.die("no number is left"))))
  )

  it.effect("a message to an unknown name is lost, and both the log and the error mention it", () => {
    const log: Array<string> = []
    return Effect.gen(function* () {
      const { inFlight, request } = yield* TestCluster
      const { reply: none } = yield* request("n0", { type: "next" })
      assert.deepStrictEqual(yield* inFlight, [])
      assertMentions((yield* Effect.flip(none)).message, "counter", "seq-kv, lin-kv, lww-kv, lin-tso")
      assertEachMentions(log, ["n0 → counter take", "lost", "`others`"])
    }).pipe(Effect.provide(TestCluster.layer(next, { nodes: 1, seed: 1 }).pipe(Layer.provide(layerLog(log)))))
  })

  // Calls all other nodes, one after another.
  const Sum = body("sum", {})
  const SumOk = body("sum_ok", { sum: Schema.Int })
  const One = body("one", {})
  const OneOk = body("one_ok", {})
  const sums = Layer.mergeAll(
    Handler.layer({
      request: Sum,
      sends: [SumOk],
      handle: (_, { nodes, reply: answer, self }) =>
        Effect.forEach(
          nodes.filter((node) => node !== self),
          (node) => Rpc.call(node, { type: "one" }, { sends: One, reply: OneOk })
        ).pipe(Effect.map((ones) => [answer({ type: "sum_ok", sum: ones.length })]))
    }),
    Handler.layer({
      request: One,
      sends: [OneOk],
      handle: (_, { reply: answer }) => Effect.as(Effect.yieldNow, [answer({ type: "one_ok" })])
    })
  )

  it.effect("`TestCluster.ask` waits for a handler that calls all nodes, but not for a call to one that is down", () =>
    Effect.gen(function* () {
      const { ask, crash, request } = yield* TestCluster
      assert.strictEqual((yield* ask("n0", { type: "sum" }, SumOk)).sum, 19)
      yield* crash("n7")
      const { reply: late } = yield* request("n0", { type: "sum" })
      yield* TestClock.adjust("1 second")
      assert.deepInclude(yield* late, { type: "error", code: 0 })
    }).pipe(Effect.provide(TestCluster.layer(sums, { nodes: 20, seed: 1 })))
  )

  it.effect.each([
    { nodes: ["n0", "c0"], facts: ["c0", "client"] },
    { nodes: ["a", "b", "a"], facts: ["two", "a"] },
    { nodes: ["n0", "lin-kv"], facts: ["lin-kv", "service"] },
    { nodes: ["n0", "clock"], facts: ["clock", "service"] },
    { nodes: ["n0", ""], facts: ["empty"] },
    { nodes: [], facts: ["at least one"] },
    { nodes: 0, facts: ["0", "1 or more"] },
    { nodes: 2.5, facts: ["2.5", "1 or more"] }
  ])("a cluster with the nodes $nodes is rejected with the reason", ({ facts, nodes }) =>
    Effect.gen(function* () {
      const others = { clock: () => Effect.succeed({ type: "time" }) }
      const error = yield* Effect.flip(Layer.build(TestCluster.layer(visits, { nodes, seed: 1, others })))
      assert.instanceOf(error, InvalidOptions)
      assertMentions(error.message, "nodes:", ...facts)
    })
  )

  it.effect("a cluster fails to start if two parts handle the same message type", () =>
    Effect.gen(function* () {
      const error = yield* Effect.flip(
        Layer.build(TestCluster.layer(Layer.merge(slow, Layer.fresh(slow)), { nodes: 2, seed: 1 }))
      )
      assert.strictEqual(error._tag, "DuplicateHandler")
    })
  )
})
