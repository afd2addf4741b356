/**
 * Persist, then send: nothing that a node has learned is visible outside before the fsync, and the next process replays
 * it.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Queue from "effect/Queue"
import * as Ref from "effect/Ref"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Journal from "../../../src/node/runtime/persistence/Journal.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import { print } from "../../../src/node/protocol/JsonText.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import type { Value } from "../../../src/node/protocol/Value.ts"
import * as State from "../../../src/node/runtime/step/State.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { init, layerLog, lines, message, runIn } from "./Cluster.ts"
import { runNode, slowDisk, yieldToOthers } from "./SlowDisk.ts"

const broadcast = (value: Value) => message({ type: "broadcast", message: value, msg_id: 2 })
const read = message({ type: "read", msg_id: 3 })

const added = (values: ReadonlyArray<Value>, at = 0): Journal.Entry => ({ set: "gossip", kind: "add", at, values })

describe("a node with a disk", () => {
  it.effect("a node with a journal answers a broadcast when the value is on disk, not before", () =>
    Effect.gen(function* () {
      const { journal, records, sync } = slowDisk()
      const { sent, write } = yield* runNode(journal)
      yield* write(init(2), broadcast("x"))
      assert.deepStrictEqual(records, [added(["x"])])
      assert.deepStrictEqual(yield* sent, [])
      yield* sync
      assert.deepStrictEqual(
        (yield* sent).map(({ body }) => body.type),
        ["init_ok", "gossip", "broadcast_ok"]
      )
    })
  )

  it.effect("a node with a journal notifies its other parts of a value when it is on disk, not before", () =>
    Effect.gen(function* () {
      const learned: Array<Value> = []
      const listening = Layer.effectDiscard(
        Gossip.use((gossip) =>
          Effect.forkScoped(Stream.runForEach(gossip.learned, (value) => Effect.sync(() => learned.push(value))))
        )
      )
      const { journal, sync } = slowDisk()
      const { write } = yield* runNode(journal, listening)
      yield* write(init(1), broadcast("x"))
      assert.deepStrictEqual(learned, [])
      yield* sync
      assert.deepStrictEqual(learned, ["x"])
    })
  )

  it.effect("a node replays the journal of its name, and continues its message ids from the last record's time", () =>
    Effect.gen(function* () {
      const other: Journal.Entry = { set: "another", kind: "unheard-of", at: 7000 }
      const { journal, opened } = slowDisk([added(["a", "b"], 5000), other, added(["c"], 6000)])
      const { sent, write } = yield* runNode(journal)
      yield* write(read, init(1), read, broadcast("a"))
      assert.deepStrictEqual(opened, ["n1"])
      const [refused, welcome, answer] = yield* sent
      assert.deepInclude(refused?.body, { code: 11 })
      assert.strictEqual(welcome?.body.type, "init_ok")
      assert.include(print(answer?.body), `["a", "b", "c"]`)
      // The wall clock shows 0, but the previous process of this name reached 7000.
      assert.deepStrictEqual([refused?.msg_id, answer?.msg_id], [700_000, 700_002])
    })
  )

  it.effect("replay discards a component's records before a reset record", () =>
    Effect.gen(function* () {
      const { journal } = slowDisk([added(["a"]), { set: "gossip", kind: Journal.anew, at: 0 }, added(["b"])])
      const { sent, write } = yield* runNode(journal)
      yield* write(init(1), read)
      assert.include(print((yield* sent)[1]?.body), `["b"]`)
    })
  )

  it.effect("a node journals a value once, however often it arrives", () =>
    Effect.gen(function* () {
      const { journal, records, sync } = slowDisk()
      const { write } = yield* runNode(journal)
      yield* write(init(2), broadcast("x"), broadcast("x"))
      yield* sync
      yield* TestClock.adjust("1 second")
      yield* write(message({ type: "gossip", messages: ["x", "y"] }, "n2"))
      assert.deepStrictEqual(records, [added(["x"]), added(["y"], 1000)])
    })
  )
})

describe("a tick that waits for the fsync", () => {
  it.effect("the messages of a tick are sent even if another step resets the timer before the fsync", () =>
    Effect.gen(function* () {
      const Rang = Message.body("rang", {})
      const alarmClock = Component.layer({
        name: "alarm-clock",
        requests: Message.union(Message.body("set", { at: Schema.Int })),
        sends: Message.union(Rang),
        initial: Infinity,
        step: (_, input) =>
          input._tag === "Received"
            ? [input.message.at, []]
            : [Infinity, [Output.of<typeof Rang.Type>().send("c1", { type: "rang" })]],
        due: (at) => at
      })
      const disk = slowDisk()
      const node = yield* runNode(disk.journal, alarmClock)
      yield* node.write(init(1), message({ type: "set", at: 10 }))
      const gate = Deferred.makeUnsafe<void>()
      disk.hold(gate)
      yield* TestClock.adjust(10)
      disk.hold(undefined)
      yield* node.write(message({ type: "set", at: 20 }))
      yield* Deferred.succeed(gate, undefined)
      yield* yieldToOthers
      assert.include(
        (yield* node.sent).map(({ body }) => body.type),
        "rang"
      )
    })
  )
})

it.live("a node ends with its input if its journal syncs in a child fiber of `open`", () =>
  Effect.gen(function* () {
    const waiters = yield* Queue.unbounded<Deferred.Deferred<void>>()
    const syncer = Effect.forever(Effect.flatMap(Queue.take(waiters), (done) => Deferred.succeed(done, undefined)))
    const journal: Journal.Keeper = {
      ...Journal.none,
      open: (_, start) => Effect.as(Effect.forkChild(syncer), start),
      synced: Effect.flatMap(Deferred.make<void>(), (done) =>
        Effect.andThen(Queue.offer(waiters, done), Deferred.await(done))
      )
    }
    const node = runIn(yield* Ref.make(State.initial), Gossip.layer, lines(init(1), broadcast(7)))
    assert.include((yield* Effect.provideService(node, Journal.Journal, journal)).join(), "broadcast_ok")
  })
)

it.effect.each([
  { sets: ["old-name", "old-name", "map"], warnings: [['"old-name"', '"map"']] },
  { sets: ["initial-sync", "$peers"], warnings: [] }
])("at its start, a node with records of $sets names those that no component claims", ({ sets, warnings }) =>
  Effect.gen(function* () {
    const log: Array<string> = []
    const { journal } = slowDisk([added(["a"]), ...sets.map((set) => ({ set, kind: "any", at: 0 }))])
    const { write } = yield* Effect.provide(runNode(journal), layerLog(log))
    yield* write(init(1), read)
    assertEachMentions(log, ...warnings)
  })
)
