/**
 * Nodes of a simulated cluster, paused and crashed manually.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as References from "effect/References"
import * as Result from "effect/Result"
import * as Scheduler from "effect/Scheduler"
import * as Schema from "effect/Schema"
import { message } from "../checker/Histories.ts"
import { infectAndDie } from "../drivers/simulation/Programs.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as Metrics from "../../../src/node/runtime/diagnostics/Metrics.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Wire from "../../../src/node/protocol/Wire.ts"
import { Nodes } from "../../../src/harness/world/nodes/Nodes.ts"
import * as LayerNodes from "../../../src/harness/world/nodes/LayerNodes.ts"
import { VirtualTime } from "../../../src/harness/world/time/VirtualTime.ts"

const nodes = ["n0", "n1", "n2", "n3"]

/** Answers `nap` after 100 ms. */
const layerNap = Handler.layer({
  request: Message.body("nap", {}),
  sends: [Message.body("nap_ok", {})],
  handle: (_, { reply }) => Effect.as(Effect.sleep(100), [reply({ type: "nap_ok" })])
})

/** Answers `counters` with the node's metrics. */
const layerCounters = Handler.layer({
  request: Message.body("counters", {}),
  sends: [Message.body("counters_ok", { counters: Schema.Record(Schema.String, Schema.Unknown) })],
  handle: (_, { reply }) => Effect.map(Metrics.report, (counters) => [reply({ type: "counters_ok", counters })])
})

/** A cluster without processes, and a way to send messages to n0. */
const make = Effect.gen(function* () {
  const time = new VirtualTime()
  const sent: Array<Wire.Envelope & { readonly at: number }> = []
  const programs = yield* LayerNodes.make({
    nodes,
    parts: Layer.mergeAll(infectAndDie(2), layerNap, layerCounters),
    seed: 1,
    time,
    observe: () => () => {},
    clock: (_, gate) => time.clock(gate)
  }).pipe(
    Effect.provideService(Scheduler.Scheduler, time.scheduler),
    Effect.provideService(References.MinimumLogLevel, "None")
  )
  // Fibers on the virtual scheduler need a `settle` to finish after the interrupt.
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => nodes.forEach(cluster.crash)).pipe(Effect.andThen(Effect.sync(() => time.settle())))
  )
  const cluster = new Nodes(nodes, time, programs.start, ({ text }) =>
    sent.push({ ...Result.getOrThrow(Wire.envelope(text)), at: time.now })
  )
  let asked = 0
  /** Delivers a message to n0. Returns whether the node was up. */
  const deliver = (body: Message.WireBody, src = "c0") => {
    time.settle()
    const isTaken = cluster.receive(message(src, "n0", { ...body, msg_id: asked++ }, 0))
    time.settle()
    return isTaken
  }
  const init = () => deliver({ type: "init", node_id: "n0", node_ids: nodes })
  return { cluster, init, sent, deliver, time }
})

type Sent = ReadonlyArray<Wire.Envelope>

const ids = (sent: Sent) => sent.map(({ body }) => body["msg_id"])
const types = (sent: Sent) => sent.map(({ body }) => body["type"])
const shown = (sent: Sent) => sent.findLast(({ body }) => body["type"] === "read_ok")?.body["messages"]
const gossiped = (sent: Sent, value: number) =>
  sent.filter(({ body }) => body["type"] === "gossip" && JSON.stringify(body["messages"]) === `[${value}]`)

describe("metrics", () => {
  it.effect("every process of a node has counters of its own", () =>
    Effect.gen(function* () {
      const { cluster, init, sent, deliver } = yield* make
      cluster.start("n0", false)
      init()
      deliver({ type: "nonsense" })
      deliver({ type: "counters" })
      assert.deepStrictEqual(sent.at(-1)?.body["counters"], { node_errors_replied: 1 })
      cluster.crash("n0")
      cluster.start("n0", true)
      init()
      deliver({ type: "counters" })
      assert.deepStrictEqual(sent.at(-1)?.body["counters"], {})
    })
  )
})

describe("crashes", () => {
  it.effect("a node takes messages only while it has a process", () =>
    Effect.gen(function* () {
      const { cluster, init, sent, deliver } = yield* make
      assert.isFalse(init())
      assert.isTrue(cluster.start("n0", false))
      assert.isTrue(init())
      cluster.crash("n0")
      assert.isFalse(deliver({ type: "read" }))
      assert.deepStrictEqual(types(sent), ["init_ok"])
    })
  )

  it.effect("a node that restarts with its state keeps its values, settings and message ids, and needs an init", () =>
    Effect.gen(function* () {
      const { cluster, init, sent, deliver } = yield* make
      cluster.start("n0", false)
      init()
      deliver({ type: "configure", fanout: 1 })
      deliver({ type: "broadcast", message: 7 })
      cluster.crash("n0")
      cluster.start("n0", true)
      deliver({ type: "read" })
      assert.strictEqual(sent.at(-1)?.body["code"], Message.ErrorCode.temporarilyUnavailable)
      init()
      deliver({ type: "read" })
      assert.deepStrictEqual(shown(sent), [7])
      deliver({ type: "broadcast", message: 8 })
      deliver({ type: "read" })
      assert.deepStrictEqual(shown(sent), [7, 8])
      assert.lengthOf(gossiped(sent, 8), 1)
      assert.deepStrictEqual(
        ids(sent),
        sent.map((_, index) => index)
      )
    })
  )

  it.effect("a node that restarts without state has no values, default settings and message ids from 0", () =>
    Effect.gen(function* () {
      const { cluster, init, sent, deliver } = yield* make
      cluster.start("n0", false)
      init()
      deliver({ type: "configure", fanout: 1 })
      deliver({ type: "broadcast", message: 7 })
      cluster.crash("n0")
      sent.length = 0
      cluster.start("n0", false)
      init()
      deliver({ type: "read" })
      assert.deepStrictEqual(shown(sent), [])
      deliver({ type: "broadcast", message: 8 })
      assert.lengthOf(gossiped(sent, 8), 2)
      assert.deepStrictEqual(
        ids(sent),
        sent.map((_, index) => index)
      )
    })
  )

  it.effect("a running handler is killed with its process", () =>
    Effect.gen(function* () {
      const { cluster, init, sent, deliver, time } = yield* make
      cluster.start("n0", false)
      init()
      deliver({ type: "nap" })
      cluster.crash("n0")
      cluster.start("n0", true)
      while (!time.isIdle) time.step()
      assert.deepStrictEqual(types(sent), ["init_ok"])
    })
  )

  it.effect(
    "a node that crashed twice starts once, when both crashes are over, and has no state if either was amnesia",
    () =>
      Effect.gen(function* () {
        const { cluster, init, sent, deliver } = yield* make
        cluster.start("n0", false)
        init()
        deliver({ type: "broadcast", message: 7 })
        cluster.crash("n0")
        cluster.crash("n0")
        assert.isFalse(cluster.start("n0", false))
        assert.isFalse(init())
        assert.isTrue(cluster.start("n0", true))
        assert.isTrue(init())
        deliver({ type: "read" })
        assert.deepStrictEqual(shown(sent), [])
        deliver({ type: "broadcast", message: 8 })
        cluster.crash("n0")
        assert.isTrue(cluster.start("n0", true))
        init()
        deliver({ type: "read" })
        assert.deepStrictEqual(shown(sent), [8])
      })
  )
})

describe("pauses", () => {
  it.effect("a paused node handles nothing, and everything in order once it resumes", () =>
    Effect.gen(function* () {
      const { cluster, init, sent, deliver, time } = yield* make
      cluster.start("n0", false)
      init()
      cluster.pause("n0")
      sent.length = 0
      const values = [5, 3, 4, 1]
      for (const value of values) assert.isTrue(deliver({ type: "gossip", messages: [value] }, "n1"))
      deliver({ type: "read" })
      assert.lengthOf(sent, 0)
      time.at(500, () => cluster.resume("n0"))
      while (!time.isIdle) time.step()
      assert.deepStrictEqual(shown(sent), values)
      assert.isTrue(sent.every(({ at }) => at === 500))
    })
  )

  it.effect("a timer fires when its node resumes, or at its own time if that is later", () =>
    Effect.gen(function* () {
      const { cluster, init, sent, deliver, time } = yield* make
      cluster.start("n0", false)
      init()
      time.at(0, () => deliver({ type: "nap" }))
      time.at(80, () => cluster.pause("n0"))
      time.at(150, () => cluster.resume("n0"))
      time.at(200, () => deliver({ type: "nap" }))
      time.at(220, () => cluster.pause("n0"))
      time.at(250, () => cluster.resume("n0"))
      while (!time.isIdle) time.step()
      const naps = sent.filter(({ body }) => body["type"] === "nap_ok").map(({ at }) => at)
      assert.deepStrictEqual(naps, [150, 300])
    })
  )

  it.effect("a node that crashes while paused loses its queued messages", () =>
    Effect.gen(function* () {
      const { cluster, init, sent, deliver } = yield* make
      cluster.start("n0", false)
      init()
      cluster.pause("n0")
      deliver({ type: "broadcast", message: 1 })
      cluster.crash("n0")
      cluster.start("n0", true)
      init()
      cluster.resume("n0")
      deliver({ type: "read" })
      assert.deepStrictEqual(shown(sent), [])
    })
  )

  it.effect("a message queued for a paused process counts as dropped if that process crashes", () =>
    Effect.gen(function* () {
      const { cluster, init, time } = yield* make
      const receive = () => {
        const waiting = message("n1", "n0", { type: "gossip", messages: [1] }, 0)
        cluster.receive(waiting)
        return waiting
      }
      cluster.start("n0", false)
      init()
      cluster.pause("n0")
      const unread = receive()
      cluster.crash("n0")
      cluster.start("n0", true)
      const read = receive()
      time.at(500, () => cluster.resume("n0"))
      while (!time.isIdle) time.step()
      assert.deepStrictEqual(unread.fate, { _tag: "Dropped", at: 500, why: "crash" })
      assert.deepStrictEqual(read.fate, { _tag: "Delivered", at: 0, read: 500 })
    })
  )
})
