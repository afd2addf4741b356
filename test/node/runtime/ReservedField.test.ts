/** A journal record's own field `set` must not replace the name of its component. */
import { assert, it } from "@effect/vitest"
import * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Latch from "effect/Latch"
import * as Stream from "effect/Stream"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import * as Journal from "../../../src/node/runtime/persistence/Journal.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import { assertMentions } from "../../Mentions.ts"
import { init, message } from "./Cluster.ts"

const Ok = Message.body("ok", {})
const { call, reply } = Output.of<typeof Ok.Type>()

/** A node whose component makes one record with this `set`, on the input `trigger`. Its snapshot has `set: "other"`. */
const setUp = (set: string, trigger: string, afterInput: Stream.Stream<never>, farewell?: "1 minute") => {
  const [written, sent, sources]: [Array<Journal.Entry>, Array<string>, Array<Journal.SnapshotSource>] = [[], [], []]
  const inputs: Array<string> = []
  const parts = Component.layer({
    name: "tags",
    requests: Message.union(Message.body("add", {})),
    sends: Message.union(Ok),
    returns: Message.union(Ok),
    initial: 0,
    due: (_, awake) => (trigger === "Tick" ? awake : undefined),
    step: (count, { _tag }) => {
      inputs.push(_tag)
      if (_tag === trigger) return [count + 1, _tag === "Received" ? [reply({ type: "ok" })] : []]
      return [count, trigger === "Returned" ? [call("n2", { type: "ok" }, { timeout: 0 })] : []]
    },
    persistence: {
      perStep: false,
      added: () => [{ kind: "size", at: 0, set }],
      restore: (count) => count + 1,
      without: () => 0,
      snapshot: () => [{ kind: "size", at: 0, set: "other" }],
      liveBytes: () => 0
    }
  })
  const lines = [init(2), message({ type: "add", msg_id: 2 })].map((one) => JSON.stringify(one))
  const run = Node.run(parts).pipe(
    Effect.provideService(Transport, {
      incoming: Stream.concat(Stream.fromArray(lines), afterInput),
      ...(farewell && { farewell }),
      send: (all) => Effect.sync(() => sent.push(...all.map(({ dest }) => dest)))
    }),
    Effect.provideService(Journal.Journal, {
      ...Journal.none,
      note: (entries) => written.push(...entries),
      enableCompaction: (all) => sources.push(...all)
    })
  )
  return { run, inputs, written, sent, sources }
}

it.live.each(["Received", "Tick", "Returned", "Ended"])(
  "a record with a field `set` after %s stops the node before it is written or acknowledged",
  (trigger) =>
    Effect.gen(function* () {
      const { run, sent, written } = setUp("colours", trigger, trigger === "Ended" ? Stream.empty : Stream.never)
      assertMentions(Cause.pretty(yield* Effect.flip(Effect.sandbox(run))), "tags", "size", "set")
      assert.isEmpty(written)
      assert.notInclude(sent, "c1")
    })
)

it.live("a record with a field `set` stops a node at once, although it would shut down gracefully on a signal", () =>
  Effect.gen(function* () {
    const { inputs, run } = setUp("colours", "Tick", Stream.never, "1 minute")
    assertMentions(Cause.pretty(yield* Effect.flip(Effect.sandbox(run))), "tags", "size", "set")
    assert.deepStrictEqual(inputs, ["Received", "Tick"])
  })
)

it.effect("a record whose `set` is its component's name is written and acknowledged", () =>
  Effect.gen(function* () {
    const { run, sent, written } = setUp("tags", "Received", Stream.empty)
    yield* run
    assert.deepStrictEqual(written, [{ set: "tags", kind: "size", at: 0 }])
    assert.include(sent, "c1")
  })
)

it.effect("a snapshot fails at a record with a field `set`, and names its component", () =>
  Effect.gen(function* () {
    const { run, sources } = setUp("tags", "Received", Stream.empty)
    yield* run
    assert.throws(() => sources.flatMap(({ snapshot }) => [...snapshot()]), /tags.*set/)
  })
)

it.live("a record with a field `set` during a graceful shutdown ends the node with its error", () =>
  Effect.gen(function* () {
    const hasRead = yield* Latch.make()
    const { run } = setUp("colours", "Ended", Stream.fromEffect(Effect.andThen(hasRead.open, Effect.never)), "1 minute")
    const node = yield* Effect.forkChild(run)
    yield* Effect.andThen(hasRead.await, Fiber.interrupt(node))
    assertMentions(Cause.pretty(yield* Effect.flip(Effect.sandbox(Fiber.join(node)))), "tags", "size", "set")
  })
)
