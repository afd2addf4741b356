/** A defect in a fiber that nobody joins fails the node. An exception that a caller can handle does not. */
import { assert, describe, it } from "@effect/vitest"
import * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Latch from "effect/Latch"
import * as Layer from "effect/Layer"
import * as Queue from "effect/Queue"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import { SharesSteps } from "../../../src/node/runtime/loop/Batcher.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import { Rpc } from "../../../src/node/runtime/loop/Rpc.ts"
import * as Journal from "../../../src/node/runtime/persistence/Journal.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import { connected } from "../gossip/transitions/ScriptedNode.ts"
import { assertMentions } from "../../Mentions.ts"
import { defectOf, init, layerLog, message, type Parts } from "./Cluster.ts"
import { yieldToOthers } from "./SlowDisk.ts"

const bug = new Error("NoSuchLease")
const throwIf = (isDue: boolean | undefined) => {
  if (isDue === true) throw bug
}

const Ok = Message.body("ok", {})
const { call, reply } = Output.of<typeof Ok.Type>()

/**
 * A component that ticks every second, calls a peer at each request, and never finishes its drain. Its `added` throws
 * after the event `trigger`, and its health names its last event. A handler of `relay` tells it the event "Told",
 * which moves its next tick forward to 500 ms.
 */
const ledger = (trigger: string, events: Array<string> = [], sharesSteps = false, perStep = false): Parts =>
  Component.register({
    name: "ledger",
    requests: Message.union(Message.body("note", { event: Schema.String })),
    sends: Message.union(Ok),
    returns: Message.union(Ok),
    initial: { event: "", ticks: 0 },
    due: ({ event, ticks }, awake) => awake + (event === "Told" ? 500 : 1000 * (ticks + 1)),
    step: ({ ticks }, input) => {
      const event = input._tag === "Received" ? input.message.event : input._tag
      events.push(event)
      return [
        { event, ticks: event === "Tick" ? ticks + 1 : ticks },
        input._tag === "Received" ? [reply({ type: "ok" }), call("n2", { type: "ok" }, { timeout: 100 })] : []
      ]
    },
    drain: (state) => [{ ...state, event: "Drain" }, []],
    health: ({ event }) => ({ notCurrent: event, undelivered: 0, isDraining: true }),
    persistence: {
      perStep,
      added: (_, { event }) => {
        throwIf(event === trigger)
        return []
      },
      restore: (state) => state,
      without: (state) => state
    }
  }).pipe(
    Effect.map(({ tell }) =>
      Handler.layer({
        request: Message.body("relay", {}),
        handle: () => Effect.provideService(tell({ type: "note", event: "Told" }), SharesSteps, sharesSteps)
      })
    ),
    Layer.unwrap
  )

/** Starts a node that shuts down gracefully, and whose input never ends. By default it has a journal. */
const start = Effect.fnUntraced(function* (
  parts: Parts,
  journal: Journal.Keeper = { ...Journal.none },
  transport: Partial<Transport["Service"]> = {}
) {
  const incoming = yield* Queue.unbounded<string, Cause.Done>()
  const replies: Array<unknown> = []
  const fiber = yield* Node.run(parts).pipe(
    Effect.provideService(Transport, {
      incoming: Stream.fromQueue(incoming),
      members: Stream.make({ self: "n1", nodes: ["n1", "n2"], link: connected }),
      farewell: "3 seconds",
      send: (all) =>
        Effect.sync(() => {
          for (const { body, dest } of all) if (dest === "c1") replies.push(body["code"] ?? body.type)
        }),
      ...transport
    }),
    Effect.provideService(Journal.Journal, journal),
    Effect.provide(layerLog([])),
    Effect.forkDetach
  )
  yield* Effect.addFinalizer(() => Queue.end(incoming))
  yield* yieldToOthers
  return {
    replies,
    write: (type: string) =>
      Effect.andThen(
        Queue.offer(incoming, JSON.stringify(message({ type, event: "Received", msg_id: 1 }))),
        yieldToOthers
      ),
    interrupt: Effect.andThen(
      Effect.sync(() => fiber.interruptUnsafe()),
      yieldToOthers
    ),
    /** Lets time pass, and returns "running", "stopped", or the node's defect. */
    outcomeAfter: Effect.fnUntraced(function* (ms: number) {
      yield* Effect.andThen(TestClock.adjust(ms), yieldToOthers)
      const exit = fiber.pollUnsafe()
      if (exit === undefined) return "running"
      return Exit.isFailure(exit) && Cause.hasDies(exit.cause) ? Cause.squash(exit.cause) : "stopped"
    })
  }
})

describe.each([false, true])("with perStep: %s", (perStep) => {
  it.effect.each(["Received", "Tick", "Returned"])("a node fails at once if `added` throws after %s", (trigger) =>
    Effect.gen(function* () {
      const events: Array<string> = []
      const { outcomeAfter, write } = yield* start(ledger(trigger, events, false, perStep))
      yield* write("note")
      assert.strictEqual(yield* outcomeAfter(1000), bug)
      assert.strictEqual(events.at(-1), trigger)
    })
  )

  it.effect.each(["Drain", "Received", "Tick", "Returned", "Ended"])(
    "a node in a graceful shutdown fails at once if `added` throws after %s",
    (trigger) =>
      Effect.gen(function* () {
        const events: Array<string> = []
        const { interrupt, outcomeAfter, write } = yield* start(ledger(trigger, events, false, perStep))
        yield* Effect.andThen(interrupt, write("note"))
        assert.strictEqual(yield* outcomeAfter(trigger === "Ended" ? 3000 : 1000), bug)
        assert.strictEqual(events.includes("Ended"), trigger === "Ended")
      })
  )

  it.effect("a node that is interrupted with a timer and a pending call takes its last step, and does not fail", () =>
    Effect.gen(function* () {
      const events: Array<string> = []
      const { interrupt, outcomeAfter, write } = yield* start(ledger("never", events, false, perStep))
      yield* Effect.andThen(write("note"), interrupt)
      assert.strictEqual(yield* outcomeAfter(3000), "stopped")
      assert.strictEqual(events.at(-1), "Ended")
    })
  )

  it.effect.each([false, true])(
    "if `added` throws under a `tell`, its caller gets the exception, and the node goes on (batched: %s)",
    (sharesSteps) =>
      Effect.gen(function* () {
        const events: Array<string> = []
        const { outcomeAfter, replies, write } = yield* start(ledger("Told", events, sharesSteps, perStep))
        yield* Effect.andThen(write("relay"), write("note"))
        assert.strictEqual(yield* outcomeAfter(2000), "running")
        assert.deepStrictEqual(replies, [13, "ok"])
        assert.deepStrictEqual(events, ["Told", "Received", "Returned", "Tick", "Tick"])
      })
  )
})

it.effect.each(["Tick", "Returned"])(
  "a node without a journal fails if its transport's `onHealth` throws after %s",
  (trigger) =>
    Effect.gen(function* () {
      const { outcomeAfter, write } = yield* start(ledger("never"), Journal.none, {
        onHealth: ({ notCurrent }) => throwIf(notCurrent === trigger)
      })
      yield* write("relay")
      assert.strictEqual(yield* outcomeAfter(1000), bug)
    })
)

it.effect.each([false, true])(
  "if `onHealth` throws under a `tell`, its caller gets the exception, and the step's timer fires (batched: %s)",
  (sharesSteps) =>
    Effect.gen(function* () {
      const events: Array<string> = []
      const { outcomeAfter, replies, write } = yield* start(ledger("never", events, sharesSteps), Journal.none, {
        onHealth: ({ notCurrent }) => throwIf(notCurrent === "Told")
      })
      yield* write("relay")
      assert.strictEqual(yield* outcomeAfter(500), "running")
      assert.deepStrictEqual(replies, [13])
      assert.deepStrictEqual(events, ["Told", "Tick"])
    })
)

it.effect("a node fails if its journal throws in the step that sends a handler's result", () =>
  Effect.gen(function* () {
    let hasHandled = false
    const handle = () => Effect.sync(() => void (hasHandled = true))
    const journal = { ...Journal.none, note: () => throwIf(hasHandled) }
    const { outcomeAfter, write } = yield* start(Handler.layer({ request: Ok, handle }), journal)
    yield* write("ok")
    assert.strictEqual(yield* outcomeAfter(0), bug)
  })
)

it.effect("a node fails if its journal dies while it reports a stall", () =>
  Effect.gen(function* () {
    const stall = yield* Latch.make()
    const stalls = { awaitStalled: stall.await, awaitResponsive: Effect.die(bug) }
    const { outcomeAfter } = yield* start(Layer.empty, { ...Journal.none, stalls })
    assert.strictEqual(yield* outcomeAfter(0), "running")
    yield* stall.open
    assert.strictEqual(yield* outcomeAfter(0), bug)
  })
)

it.effect("a simulation dies with the exception that `added` throws after a tick", () =>
  Effect.gen(function* () {
    const parts = Layer.merge(Gossip.layer, ledger("Tick"))
    const simulation = Simulation.simulate({ scenario: Scenario.defaults, parts, disks: true })
    assert.strictEqual(yield* Effect.catchDefect(Effect.asVoid(simulation), Effect.succeed), bug)
  })
)

/** Runs a node without a journal on one request. Its transport has only `incoming` and `send`. */
const runMinimal = (parts: Parts, send: Transport["Service"]["send"]) => {
  const lines = [init(2), message({ type: "note", event: "Received", msg_id: 2 })].map((one) => JSON.stringify(one))
  return Effect.provideService(Node.run(parts), Transport, { incoming: Stream.fromArray(lines), send })
}

it.effect("a node with a minimal transport and no journal fails if a call dies, and takes no further step", () =>
  Effect.gen(function* () {
    const events: Array<string> = []
    const parts = Layer.merge(
      ledger("never", events),
      Rpc.layerTest(() => Effect.die(bug))
    )
    assert.strictEqual(
      yield* Effect.catchDefect(
        runMinimal(parts, () => Effect.void),
        Effect.succeed
      ),
      bug
    )
    assert.deepStrictEqual(events, ["Received"])
  })
)

it.effect("a fiber that a minimal transport forks in `send` outlives a node without a journal", () =>
  Effect.gen(function* () {
    const delivered: Array<string> = []
    yield* runMinimal(Layer.empty, (all) =>
      Effect.sync(() => delivered.push(...all.map(({ dest }) => dest))).pipe(Effect.delay(10), Effect.forkChild)
    )
    yield* TestClock.adjust(10)
    assert.deepStrictEqual(delivered, ["c0", "c1"])
  })
)

const Note = Message.body("note", { event: Schema.String })

it.effect.each(["init_ok", "Received", "Tick", "Told", "Handled"])(
  "a node whose input is idle fails at once if its transport's `send` throws after %s",
  (trigger) =>
    Effect.gen(function* () {
      const { send } = Output.of<typeof Note.Type>()
      const sender = Component.register({
        name: "sender",
        requests: Message.union(Note),
        sends: Message.union(Note),
        initial: 100,
        due: (ms, awake) => awake + ms,
        step: (ms, input) => [
          ms + 100,
          [send("n2", { type: "note", event: input._tag === "Received" ? input.message.event : input._tag })]
        ]
      })
      const parts = Layer.unwrap(
        Effect.map(sender, ({ tell }) =>
          Handler.layer({
            request: Ok,
            sends: [Note],
            handle: () =>
              Effect.as(Effect.delay(tell({ type: "note", event: "Told" }), 10), [
                send("n2", { type: "note", event: "Handled" })
              ])
          })
        )
      )
      const lines = [init(2), message({ type: "note", event: "Received" }), message({ type: "ok" })]
      const node = yield* Effect.provideService(Node.run(parts), Transport, {
        incoming: Stream.concat(Stream.fromArray(lines.map((one) => JSON.stringify(one))), Stream.never),
        send: (all) => Effect.sync(() => throwIf(all.some(({ body }) => (body["event"] ?? body.type) === trigger)))
      }).pipe(Effect.catchDefect(Effect.succeed), Effect.provide(layerLog([])), Effect.forkChild)
      yield* Effect.andThen(TestClock.adjust(300), yieldToOthers)
      assert.deepStrictEqual(node.pollUnsafe(), Exit.succeed(bug))
    })
)

it.effect("a node fails if its transport's `send` interrupts itself", () =>
  Effect.map(defectOf(runMinimal(Layer.empty, () => Effect.interrupt)), (defect) =>
    assertMentions(defect, "send", "interrupted")
  )
)
