/**
 * What waits for the fsync where the transport batches, and what else the dispatcher does with a step's effects.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import type { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import { connected } from "../gossip/transitions/ScriptedNode.ts"
import { init, layerLog, message, type Parts } from "./Cluster.ts"
import { runNode, slowDisk, yieldToOthers } from "./SlowDisk.ts"

/** A peer's list, which a node stores without a word. */
const list = (value: number) => message({ type: "gossip", messages: [value], meeting: 0, wait: 0 }, "n2")

/** An awake node whose journal is on disk. */
const started = Effect.fnUntraced(function* (parts: Parts = Layer.empty, options: Partial<Transport["Service"]> = {}) {
  const disk = slowDisk()
  const node = yield* runNode(disk.journal, parts, { batches: true, ...options })
  yield* node.write(init(2), list(0))
  yield* disk.sync
  yield* node.sent
  return { ...disk, ...node }
})

describe("a node whose transport batches", () => {
  it.effect("a step that starts a handler but sends nothing waits for the fsync", () =>
    Effect.gen(function* () {
      let runs = 0
      const handler = Handler.layer({ request: Message.body("act", {}), handle: () => Effect.sync(() => void runs++) })
      const { sync, write } = yield* started(handler)
      yield* write(list(1), message({ type: "act" }))
      assert.strictEqual(runs, 0)
      yield* sync
      assert.strictEqual(runs, 1)
    })
  )

  it.effect("a reply waits for the fsync of what earlier, silent steps have stored", () =>
    Effect.gen(function* () {
      const { sent, sync, write } = yield* started()
      yield* write(list(1))
      yield* write(message({ type: "read", msg_id: 2 }))
      assert.isEmpty(yield* sent)
      yield* sync
      assert.lengthOf(yield* sent, 1)
    })
  )

  it.effect.each([
    { batches: true, steps: 33 },
    { batches: false, steps: 1 }
  ])(
    "with batches: $batches, a node takes $steps steps that send nothing before it waits for an fsync",
    ({ batches, steps }) =>
      Effect.gen(function* () {
        const { records, write } = yield* started(Layer.empty, { batches })
        for (let value = 1; value <= 40; value++) yield* write(list(value))
        assert.lengthOf(records, 1 + steps)
      })
  )

  it.effect("lines that a step has left unread because its replies were large are handled next, in order", () =>
    Effect.gen(function* () {
      const { sent, sync, write } = yield* started()
      yield* write(message({ type: "broadcast", message: "x".repeat(900_000) }))
      yield* sync
      yield* sent
      const ids = [1, 2, 3, 4, 5, 6, 7, 8]
      yield* write(...ids.map((msg_id) => message({ type: "read", msg_id })))
      yield* yieldToOthers
      assert.deepStrictEqual(
        (yield* sent).map(({ in_reply_to }) => in_reply_to),
        ids
      )
    })
  )
})

/** It logs the topic of each message, and its health is that topic. */
const complainer = Component.layer({
  name: "complainer",
  requests: Message.union(Message.body("complain", { topic: Schema.String })),
  sends: Message.union(Message.body("unused", {})),
  initial: "",
  step: (state, input) =>
    input._tag === "Received"
      ? [input.message.topic, [{ _tag: "Note", level: "Warn", text: input.message.topic, topic: input.message.topic }]]
      : [state, []],
  health: (topic) => ({ notCurrent: topic || undefined, undelivered: 0, isDraining: false })
})

it.effect("a topic is logged at most once in ten seconds, and suppresses no other", () => {
  const log: Array<string> = []
  return Effect.gen(function* () {
    yield* TestClock.adjust(60_000)
    const { write } = yield* started(complainer)
    for (const [waitMs, topic] of [
      [20_000, "a"],
      [0, "b"],
      [9999, "a"],
      [1, "b"]
    ] as const) {
      yield* TestClock.adjust(waitMs)
      yield* write(message({ type: "complain", topic }))
    }
    assert.deepStrictEqual(log, ["a", "b", "b"])
  }).pipe(Effect.provide(layerLog(log)))
})

it.effect("the transport is told each change of the node's health, and which components report health", () =>
  Effect.gen(function* () {
    const told: Array<unknown> = []
    const idle = Handler.layer({ request: Message.body("act", {}), handle: () => Effect.void })
    const { sync, write } = yield* started(Layer.merge(complainer, idle), {
      members: Stream.concat(Stream.make({ self: "n1", nodes: ["n1"], link: connected }), Stream.never),
      onHealth: ({ notCurrent }, components) => void told.push([notCurrent, components.toSorted()])
    })
    yield* Effect.andThen(sync, sync)
    told.length = 0
    yield* write(message({ type: "complain", topic: "ill" }))
    yield* write(message({ type: "act" }))
    assert.deepStrictEqual(told, [["ill", ["complainer", "gossip"]]])
  }).pipe(Effect.provide(layerLog([])))
)
