/** Work that outlives a request: `Rpc.send`, and the fibers that a handler forks. */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Layer from "effect/Layer"
import * as Schedule from "effect/Schedule"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import { replyTo, TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import { body } from "../../../src/node/protocol/Message.ts"
import type { Envelope } from "../../../src/node/protocol/Wire.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as Rpc from "../../../src/node/runtime/loop/Rpc.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import { assertMentions } from "../../Mentions.ts"
import { read } from "./Calls.ts"
import { defectOf, init, lines, message, type Parts } from "./Cluster.ts"
import { runNode, slowDisk, yieldToOthers } from "./SlowDisk.ts"

const Ping = body("ping", { seen: Schema.ReadonlySet(Schema.Int) })
const ping = Rpc.send("n2", { type: "ping", seen: new Set([7]) }, { sends: Ping })
const pingOnWire = { type: "ping", seen: [7] }

const go = message({ type: "go", msg_id: 2 })

/** A handler that runs `work`, and then replies. */
const onGo = <R>(work: Effect.Effect<unknown, never, R>) =>
  Handler.layer({
    request: body("go", {}),
    sends: [body("go_ok", {})],
    handle: (_, { reply }) => Effect.as(work, [reply({ type: "go_ok" })])
  })

const inBackground = <A, R>(work: Effect.Effect<A, never, R>) => Layer.effectDiscard(Effect.forkScoped(work))
const node = (parts: Parts) => TestNode.layer(parts, { seed: 1 })
const typesOf = (sent: ReadonlyArray<Pick<Envelope, "body">>) => sent.map((one) => one.body["type"])

describe("Rpc.send", () => {
  it.effect("Rpc.send sends the JSON form with an ordinary msg_id, and waits for no reply", () =>
    Effect.gen(function* () {
      const [, sent, reply] = yield* (yield* TestNode).send(init(2), go)
      assert.deepStrictEqual(sent, message({ ...pingOnWire, msg_id: 1 }, "n1", "n2"))
      assert.deepInclude(reply?.body, { type: "go_ok", msg_id: 2 })
    }).pipe(Effect.provide(node(onGo(ping))))
  )

  it.effect("Rpc.send waits until the node is active", () =>
    Effect.gen(function* () {
      const { send } = yield* TestNode
      assert.deepStrictEqual(typesOf(yield* send(init(2))), ["init_ok"])
      assert.sameMembers(typesOf(yield* send(go)), ["ping", "go_ok"])
    }).pipe(Effect.provide(node(Layer.merge(inBackground(ping), onGo(Effect.void)))))
  )

  it.effect("a node that handles no type of message is active from its init on", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(typesOf(yield* (yield* TestNode).send(init(2))), ["init_ok", "ping"])
    }).pipe(Effect.provide(node(inBackground(ping))))
  )

  it.effect("Rpc.send sends nothing until the journal has synced the earlier changes", () =>
    Effect.gen(function* () {
      const disk = slowDisk()
      const { sent, write } = yield* runNode(disk.journal, onGo(Effect.forkScoped(Effect.delay(ping, 1))))
      yield* write(init(1), go)
      yield* disk.sync
      assert.deepStrictEqual(typesOf(yield* sent), ["init_ok", "go_ok"])
      yield* write(message({ type: "broadcast", message: 7 }))
      yield* TestClock.adjust(1)
      assert.isEmpty(yield* sent)
      yield* disk.sync
      assert.deepStrictEqual(typesOf(yield* sent), ["ping"])
    })
  )

  it.effect("a slow transport slows down fibers that send in a loop, and the node still ends with its input", () =>
    Effect.gen(function* () {
      let startedCount = 0
      const loop = Effect.forever(
        Effect.andThen(
          Effect.sync(() => startedCount++),
          ping
        )
      )
      const transport = Transport.of({
        incoming: Stream.concat(Stream.fromArray(lines(init(2), go).lines), Stream.fromEffectDrain(Effect.sleep(1000))),
        send: ([first]) => (first?.body.type === "ping" ? Effect.sleep(100) : Effect.void)
      })
      // One of the two loops is always in the middle of a send.
      const loops = Effect.all([loop, Effect.delay(loop, 20)], { concurrency: 2 })
      const running = yield* Node.run(onGo(Effect.forkScoped(loops))).pipe(
        Effect.provideService(Transport, transport),
        Effect.forkChild
      )
      yield* yieldToOthers
      yield* TestClock.adjust(950)
      assert.strictEqual(startedCount, 20)
      yield* TestClock.adjust(500)
      assert.isDefined(running.pollUnsafe())
      yield* Fiber.join(running)
    })
  )

  it.effect("a message of Rpc.send that does not fit its schema, or that JSON cannot hold, is a defect", () =>
    Effect.gen(function* () {
      const unfit = Rpc.send("n2", { type: "ping", seen: new Set([0.5]) }, { sends: Ping })
      assertMentions(yield* defectOf(unfit), "seen")
      const noJson = Rpc.send("n2", { type: "any", value: NaN }, { sends: body("any", { value: Schema.Unknown }) })
      assertMentions(yield* defectOf(noJson), "NaN")
      // @ts-expect-error -- the type is misspelt
      assert.isDefined(yield* defectOf(Rpc.send("n2", { type: "pnig", seen: new Set<number>() }, { sends: Ping })))
    }).pipe(Effect.provide(Rpc.Rpc.layerTest(() => Effect.never)))
  )

  it.effect("the stub of Rpc.layerTest gets a message of Rpc.send, and may take its time", () => {
    const seen: Array<unknown> = []
    const stub = Rpc.Rpc.layerTest((dest, sent) =>
      Effect.sleep(5000).pipe(
        Effect.map(() => seen.push([dest, sent])),
        Effect.andThen(Effect.never)
      )
    )
    return Effect.gen(function* () {
      yield* ping
      yield* TestClock.adjust(5000)
      assert.deepStrictEqual(seen, [["n2", pingOnWire]])
    }).pipe(Effect.provide(stub))
  })

  it.effect("a defect in the stub of Rpc.layerTest reaches the caller of Rpc.send", () =>
    Effect.gen(function* () {
      const stub = Rpc.Rpc.layerTest(() => Effect.die("unexpected"))
      assertMentions(yield* defectOf(Effect.provide(ping, stub)), "unexpected")
    })
  )

  it.effect("an Rpc service with only ask gets a message of Rpc.send as a call that gives up at once", () =>
    Effect.gen(function* () {
      const { send, sent } = yield* TestNode
      assert.deepStrictEqual(typesOf(yield* send(init(2), go)), ["init_ok", "ping", "go_ok"])
      assert.isEmpty(yield* sent)
    }).pipe(Effect.provide(node(onGo(Effect.updateService(ping, Rpc.Rpc, ({ ask }) => ({ ask }))))))
  )
})

describe("a fiber that a handler forks", () => {
  it.effect("a handler's fiber of forkScoped retries after the reply, and the node needs no Scope", () =>
    Effect.gen(function* () {
      const { send, sent } = yield* TestNode
      assert.deepStrictEqual(typesOf(yield* send(init(2), go)), ["init_ok", "go_ok", "read"])
      yield* TestClock.adjust(1100)
      const [retry = assert.fail("no retry")] = yield* sent
      yield* send(replyTo(retry, { type: "read_ok", value: 1 }))
      yield* TestClock.adjust("1 minute")
      assert.isEmpty(yield* sent)
    }).pipe(Effect.provide(node(onGo(Effect.forkScoped(Effect.retry(read("x"), Schedule.spaced(100)))))))
  )

  it.effect("the pending calls of fibers that have outlived their handlers do not raise the limit on handlers", () => {
    let runningCount = 0
    const stays = Handler.layer({
      request: body("stay", {}),
      handle: () =>
        Effect.andThen(
          Effect.sync(() => runningCount++),
          Effect.sleep(1)
        )
    })
    return Effect.gen(function* () {
      const { send } = yield* TestNode
      yield* send(init(2), go, go, go)
      const stay = message({ type: "stay" })
      yield* Effect.forkChild(send(stay, ...Arr.replicate(stay, 1030)))
      yield* Effect.repeat(yieldToOthers, { until: () => runningCount >= 1024 })
      yield* yieldToOthers
      assert.strictEqual(runningCount, 1024)
    }).pipe(Effect.provide(node(Layer.merge(stays, onGo(Effect.forkScoped(read("x")))))))
  })
})
