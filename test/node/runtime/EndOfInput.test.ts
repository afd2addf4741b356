/** What a node sends before it ends, if calls are pending when its input ends or when it shuts down. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Layer from "effect/Layer"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import * as Message from "../../../src/node/protocol/Message.ts"
import type { Outgoing } from "../../../src/node/protocol/Wire.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import { init, message } from "./Cluster.ts"
import { yieldToOthers } from "./SlowDisk.ts"

const Sent = Message.union(...["ping", "store", "answer", "ended"].map((type) => Message.body(type, {})))
const { call, send } = Output.of<typeof Sent.Type>()

/** The state of every program. `dueMs` is the time of its next tick. */
interface State {
  readonly dueMs?: number | undefined
  readonly tries?: number
  readonly queued?: number
  readonly isBusy?: boolean
  readonly again?: boolean
}
type Stepped = Component.Step<State, typeof Sent.Type, typeof Sent.Type>
type Transition = (state: State, now: number) => Stepped

/** A component whose peer never answers. A missing transition does nothing. At `Ended`, it sends `ended`. */
interface Program {
  readonly Received: Transition
  readonly Tick?: Transition
  readonly Returned?: Transition
}

const ping = (timeout = 1000) => call("n2", { type: "ping" }, { timeout })
const answer = send("c1", { type: "answer" })

const periodic = (timeoutMs: number): Program => {
  const beat: Transition = (_, now) => [{ dueMs: now + 500 }, [ping(timeoutMs)]]
  return { Received: beat, Tick: beat }
}

const answersAt = (deadlineMs: number, timeoutMs: number): Program => ({
  Received: (_, now) => [{ dueMs: now + deadlineMs }, [ping(timeoutMs)]],
  Tick: () => [{}, [answer]]
})

const retriesUntil = (deadlineMs: number): Program => ({
  ...answersAt(deadlineMs, 200),
  Returned: (state) => [state, state.dueMs === undefined ? [] : [ping(200)]]
})

const poll: Transition = ({ isBusy = false }, now) => [
  { dueMs: now + 200, isBusy: true, again: isBusy },
  isBusy ? [] : [ping()]
]
const singleFlight: Program = {
  Received: poll,
  Tick: poll,
  Returned: ({ again = false, dueMs }) => [{ dueMs, isBusy: again }, again ? [ping()] : []]
}

const beatWithRetries: Transition = (_, now) => [{ dueMs: now + 1000, tries: 1 }, [ping(400)]]
const limitedRetries: Program = {
  Received: beatWithRetries,
  Tick: beatWithRetries,
  Returned: ({ dueMs, tries = 0 }) => [{ dueMs, tries: tries + 1 }, tries < 4 ? [ping(400)] : []]
}

const enqueue: Transition = ({ queued = 0 }, now) => [
  { dueMs: now + 500, queued: queued + 1 },
  queued > 0 ? [] : [ping(1200)]
]
const outbox: Program = {
  Received: enqueue,
  Tick: enqueue,
  Returned: ({ dueMs, queued = 0 }) => [{ dueMs, queued: queued - 1 }, queued > 1 ? [ping(1200)] : []]
}

const writeBehind: Program = {
  Received: (_, now) => [{ dueMs: now + 100 }, [ping()]],
  Tick: () => [{}, [call("n2", { type: "store" })]]
}

/** Starts a node with these programs and requests. The handler of `wait` waits for a program's first tick. */
const start = Effect.fnUntraced(function* (
  programs: Array<Program>,
  { isOpen = false, types = [] }: { isOpen?: boolean; types?: Array<string> }
) {
  const sent: Array<string> = []
  const inputs: Array<string> = []
  const parts = programs.map((program, index) =>
    Component.register({
      name: `program${index}`,
      requests: Message.union(Message.body(`go${index}`, {})),
      sends: Sent,
      returns: Sent,
      initial: {} as State,
      due: ({ dueMs }) => dueMs,
      step: (state, { _tag }, { now }): Stepped => {
        inputs.push(_tag)
        if (_tag === "Ended") return [state, [send("n2", { type: "ended" })]]
        return program[_tag]?.(state, now) ?? [state, []]
      }
    })
  )
  const waiter = Effect.map(Effect.all(parts), ([first]) =>
    Handler.layer({
      request: Message.body("wait", {}),
      handle: () =>
        Effect.uninterruptible(
          Stream.runDrain(Stream.takeUntil(first?.changes ?? Stream.empty, () => inputs.includes("Tick")))
        )
    })
  )
  const requests = [...programs.map((_, index) => `go${index}`), ...types].map((type) => message({ type }))
  const lines = Stream.fromArray([init(2), ...requests].map((one) => JSON.stringify(one)))
  const node = yield* Node.run(Layer.unwrap(waiter)).pipe(
    Effect.provideService(Transport, {
      incoming: isOpen ? Stream.concat(lines, Stream.never) : lines,
      send: (messages: ReadonlyArray<Outgoing>) =>
        Effect.sync(() => void sent.push(...messages.map(({ body }) => body.type))),
      ...(isOpen && { farewell: 3000 })
    }),
    Effect.forkDetach
  )
  /** Lets time pass until the node has ended, but for no more than `limitMs`. */
  const advance = Effect.fnUntraced(function* (limitMs: number) {
    for (let ms = 0; ms < limitMs && node.pollUnsafe() === undefined; ms += 100) {
      yield* Effect.andThen(yieldToOthers, TestClock.adjust(100))
    }
    yield* yieldToOthers
  })
  return { advance, inputs, node, sent }
})

it.effect.each<[string, Array<Program>, number, Array<string>]>([
  ["has a timer, but no call", [{ Received: (_, now) => [{ dueMs: now + 300 }, []] }], 0, ["ended"]],
  ["answers at a deadline before its call times out", [answersAt(300, 1000)], 1000, ["answer", "ended"]],
  ["answers at a deadline that falls into a pause", [answersAt(3000, 5000)], 5000, ["answer", "ended"]],
  ["retries until a tick", [retriesUntil(1000)], 1200, ["answer", "ended"]],
  ["retries until a tick after the second pause", [retriesUntil(13_000)], 13_200, ["answer", "ended"]],
  ["calls at every tick", [periodic(1000)], 3000, ["ended"]],
  ["calls at every tick, with a timeout longer than two pauses", [periodic(5000)], 25_000, ["ended"]],
  ["polls with one call in flight", [singleFlight], 4000, ["ended"]],
  ["retries each heartbeat three times", [limitedRetries], 4000, ["ended"]],
  ["queues calls faster than they return", [outbox], 36_000, ["ended"]],
  ["hands its buffer to a store at a tick", [writeBehind], 1100, ["store", "ended"]],
  [
    "retries until a tick, beside a periodic caller",
    [retriesUntil(3000), periodic(1000)],
    9000,
    ["answer", "ended", "ended"]
  ]
])("at the end of the input, a node ends without losing a message if it %s", ([, programs, withinMs, expected]) =>
  Effect.gen(function* () {
    const { advance, inputs, node, sent } = yield* start(programs, {})
    yield* advance(withinMs)
    assert.deepStrictEqual(node.pollUnsafe(), Exit.void)
    assert.deepStrictEqual(
      sent.filter((type) => type !== "init_ok" && type !== "ping"),
      expected
    )
    // Every call has returned, and nothing follows `Ended`.
    const callCount = sent.filter((type) => type === "ping" || type === "store").length
    assert.strictEqual(inputs.filter((tag) => tag === "Returned").length, callCount)
    assert.strictEqual(inputs.indexOf("Ended"), inputs.length - programs.length)
  })
)

it.effect.each([Infinity, 100])("the timer does not pause while a handler runs (reply deadline: %d ms)", (ms) =>
  Effect.gen(function* () {
    const starting = start([answersAt(3000, 100)], { types: ["wait"] })
    const { advance, node, sent } = yield* Effect.provideService(starting, Node.LatestReply, ms)
    yield* advance(3000)
    assert.deepStrictEqual(node.pollUnsafe(), Exit.void)
    assert.includeMembers(sent, ["answer", "ended"])
  })
)

it.effect.each<[string, number, Array<string>]>([
  ["returns within the grace period is followed by Ended", 1000, ["Received", "Returned", "Ended"]],
  ["outlasts the grace period is not followed by Ended", 5000, ["Received"]]
])("in a shutdown no tick comes, and a call that %s", ([, timeoutMs, expected]) =>
  Effect.gen(function* () {
    const { advance, inputs, node } = yield* start([periodic(timeoutMs)], { isOpen: true })
    yield* advance(100)
    node.interruptUnsafe()
    yield* advance(10_000)
    assert.isDefined(node.pollUnsafe())
    assert.deepStrictEqual(inputs, expected)
  })
)
