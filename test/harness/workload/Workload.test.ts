/**
 * What all workloads share: when requests arrive, and how replies are classified.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as Message from "../../../src/node/protocol/Message.ts"
import type { RawBody } from "../../../src/node/protocol/Wire.ts"
import * as Workload from "../../../src/harness/workload/Workload.ts"
import { seeded } from "../../node/gossip/Seeded.ts"

const Add = Message.body("add", { delta: Schema.Int })
const AddOk = Message.body("add_ok", {})
const Read = Message.body("read", {})
const ReadOk = Message.body("read_ok", { value: Schema.Int })

/** Reads once, and then adds 1 forever. */
const workload = Workload.make({
  name: "counter",
  calls: [Workload.update(Add, AddOk), Workload.query(Read, ReadOk)],
  requests: function* () {
    yield { type: "read" }
    for (;;) yield { type: "add", delta: 1 }
  },
  final: { type: "read" },
  check: ({ operations }) => {
    const added = operations.flatMap((one) => (one.f === "add" && one.ending === "ok" ? [one.request.delta] : []))
    const shown = operations.flatMap((one) => (one.f === "read" && one.ending === "ok" ? [one.reply.value] : []))
    return { valid: true, complete: true, problems: [], figures: { added: added.length, shown: shown.length } }
  }
})

const context = { client: "c1", node: "n1", final: false, invoked: 100, completed: 120 }

/** The operations that a read and an add become with this reply. */
const ends = (reply: RawBody | undefined) =>
  Effect.map(seeded("workload"), (random) => {
    const source = workload.requests(random)
    return [source.next().value, source.next().value].map((asked) => asked.conclude(context, reply))
  })

const endings = (reply: RawBody | undefined) => Effect.map(ends(reply), (both) => both.map(({ ending }) => ending))

describe("arrivals", () => {
  it.effect("requests come at intervals that are uniform from 0 to twice their mean", () =>
    Effect.gen(function* () {
      const rate = 50
      const count = 5000
      const source = Workload.arrivals(workload, yield* seeded("workload"), rate)
      const intervals = Array.from({ length: count }, () => source.next().value.after)
      const mean = intervals.reduce((sum, interval) => sum + interval, 0) / count
      // Uniform in 0..40 ms, so σ = 40/√12: three standard errors.
      assert.approximately(mean, 1000 / rate, (3 * 40) / Math.sqrt(12 * count))
      assert.isAtLeast(Math.min(...intervals), 0)
      assert.isBelow(Math.max(...intervals), 40)
      const short = intervals.filter((interval) => interval < 10).length / count
      assert.approximately(short, 1 / 4, 3 * Math.sqrt((0.25 * 0.75) / count))
    })
  )
})

describe("the outcome of a request", () => {
  it.effect("a reply to an update means that it was made", () =>
    Effect.gen(function* () {
      const [, add] = yield* ends({ type: "add_ok", in_reply_to: 1 })
      assert.deepStrictEqual(add, {
        ...context,
        f: "add",
        request: { type: "add", delta: 1 },
        isQuery: false,
        ending: "ok",
        reply: { type: "add_ok" },
        reason: undefined
      })
    })
  )

  it.effect("a reply to a query is its result, without the message ids", () =>
    Effect.gen(function* () {
      const [read] = yield* ends({ type: "read_ok", in_reply_to: 1, msg_id: 7, value: 3 })
      assert.deepInclude(read, { f: "read", isQuery: true, ending: "ok", reply: { type: "read_ok", value: 3 } })
    })
  )

  it.effect("without a reply a query has failed, and whether an update was made is unknown", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* endings(undefined), ["fail", "info"])
    })
  )

  it.effect.each([
    { code: 0, ending: "info" },
    { code: 1, ending: "fail" },
    { code: 10, ending: "fail" },
    { code: 11, ending: "fail" },
    { code: 12, ending: "fail" },
    { code: 13, ending: "info" },
    { code: 14, ending: "fail" },
    { code: 20, ending: "fail" },
    { code: 21, ending: "fail" },
    { code: 22, ending: "fail" },
    { code: 30, ending: "fail" },
    { code: 1000, ending: "info" },
    { code: "11", ending: "info" }
  ])("after error $code an update ends as $ending, and a query has failed", ({ code, ending }) =>
    Effect.gen(function* () {
      const error = { type: "error", code, text: "because" }
      assert.deepStrictEqual(yield* endings(error), ["fail", ending])
      for (const { reason } of yield* ends(error)) assert.strictEqual(reason, "because")
    })
  )

  it.effect("after a reply of another type a query has failed, and whether an update was made is unknown", () =>
    Effect.gen(function* () {
      const [read, add] = yield* ends({ type: "topology_ok", in_reply_to: 0 })
      assert.deepInclude(read, { ending: "fail", reason: "answered with topology_ok instead of read_ok" })
      assert.deepInclude(add, { ending: "info", reason: "answered with topology_ok instead of add_ok" })
    })
  )

  it.effect.each([{}, { value: "1" }, { value: null }])("a read_ok with %j is a failed read", (fields) =>
    Effect.gen(function* () {
      const [read] = yield* ends({ type: "read_ok", in_reply_to: 0, ...fields })
      assert.strictEqual(read?.ending, "fail")
      assert.match(read?.reason ?? "", /^read_ok: value: /)
    })
  )
})

describe("a reply that does not match its schema", () => {
  it.effect.each([
    { fields: { value: 3, at: 5 }, reason: "read_ok: at: Unexpected field" },
    { fields: { value: 3, msg_id: null }, reason: "read_ok: msg_id: must be an integer" }
  ])("a reply with the fields $fields is rejected, as Maelstrom rejects it", ({ fields, reason }) =>
    Effect.gen(function* () {
      const [read] = yield* ends({ type: "read_ok", in_reply_to: 1, ...fields })
      assert.deepInclude(read, { ending: "fail", reason })
    })
  )
})

describe("an attempt", () => {
  it.each([11, 12, 22])("error %s leaves a `Workload.attempt` indeterminate, but fails a `Workload.update`", (code) => {
    const error = { type: "error", code, text: "no" }
    const [attempt, update] = [Workload.attempt(Add, AddOk), Workload.update(Add, AddOk)].map((call) =>
      call.ask({ type: "add", delta: 1 })?.conclude(context, error)
    )
    assert.deepStrictEqual([attempt?.ending, update?.ending], ["info", "fail"])
  })
})

describe("make", () => {
  it("a workload with a request that is not among its calls, or a misspelt field, does not compile", () => {
    const check = () => ({ valid: true, complete: true, problems: [], figures: {} })
    Workload.make({
      name: "wrong",
      calls: [Workload.update(Add, AddOk)],
      // @ts-expect-error -- the field is called delta
      requests: function* () {
        for (;;) yield { type: "add", delda: 1 }
      },
      check
    })
    assert.throws(
      () =>
        Workload.make({
          name: "wrong",
          calls: [Workload.update(Add, AddOk)],
          requests: function* () {
            for (;;) yield { type: "add", delta: 1 }
          },
          // @ts-expect-error -- no such call
          final: { type: "read" },
          check
        }),
      /\bwrong\b.*\bread\b.*\bcalls\b/
    )
  })
})

const Poll = Message.body("poll", { from: Schema.Int })
const PollOk = Message.body("poll_ok", { next: Schema.Int })
const Commit = Message.body("commit", { next: Schema.Int })
const CommitOk = Message.body("commit_ok", {})
const Crash = Message.body("crash", {})

const commit = Workload.update(Commit, CommitOk)

/**
 * Consumers that poll from their last position, commit it, and leave after three polls. At the end each polls until
 * position 4.
 */
const consumers = Workload.make({
  name: "consumers",
  calls: [Workload.update(Poll, PollOk, ({ next }) => commit.ask({ type: "commit", next })), Workload.leave(Crash)],
  requests: {
    initial: ({ clients }) => ({ positions: Array.from({ length: clients }, () => 0), polls: 0 }),
    next: (state, { place }) => [
      state.polls === 3 ? { type: "crash" } : { type: "poll", from: state.positions[place] ?? 0 },
      state
    ],
    last: (state, { place }) => {
      const from = state.positions[place] ?? 0
      return [from < 4 ? { type: "poll", from } : undefined, state]
    },
    learn: (state, operation) =>
      operation.f === "poll" && operation.ending === "ok"
        ? {
            positions: state.positions.map((position) =>
              position === operation.request.from ? operation.reply.next : position
            ),
            polls: state.polls + 1
          }
        : state
  },
  check: () => ({ valid: true, complete: true, problems: [], figures: {} })
})

const turn = { client: "c1", place: 0, now: 0 }

const polled = (next: number): RawBody => ({ type: "poll_ok", in_reply_to: 1, next })

const session = Effect.map(seeded("workload"), (random) =>
  Workload.begin(consumers, { nodes: 1, clients: 1, rate: 10, random })
)

describe("a session", () => {
  it.effect("a session generates each request from the replies so far", () =>
    Effect.gen(function* () {
      const { arrive, last, learn } = yield* session
      for (const from of [0, 1, 2]) {
        const asked = arrive().ask(turn)
        assert.deepStrictEqual(asked.body, { type: "poll", from })
        learn(asked.conclude(context, polled(from + 1)))
      }
      const crash = arrive().ask(turn)
      assert.isTrue(crash.leaves)
      assert.deepInclude(crash.conclude(context, undefined), { ending: "info", reason: "the client left" })
      const final = last(turn)
      assert.deepStrictEqual(final?.body, { type: "poll", from: 3 })
      if (final !== undefined) learn(final.conclude(context, polled(4)))
      assert.isUndefined(last(turn))
    })
  )

  it.effect("a session makes one operation of a request and its follow-up, with the follow-up's outcome", () =>
    Effect.gen(function* () {
      const asked = (yield* session).arrive().ask(turn)
      const more = asked.more?.(polled(1))
      assert.deepStrictEqual(more?.body, { type: "commit", next: 1 })
      const ended = (reply: RawBody | undefined) => more?.conclude(context, reply)
      assert.deepInclude(ended({ type: "commit_ok", in_reply_to: 2 }), {
        f: "poll",
        ending: "ok",
        reply: { type: "poll_ok", next: 1 }
      })
      assert.deepInclude(ended(undefined), { f: "poll", ending: "info", reason: "no answer in time" })
      assert.deepInclude(ended({ type: "error", code: 11, text: "busy" }), {
        f: "poll",
        ending: "fail",
        reason: "busy"
      })
      assert.isUndefined(asked.more?.({ type: "error", code: 11, text: "busy" }))
      assert.isUndefined(asked.more?.(undefined))
    })
  )

  it.effect("a session makes the same requests at the same times as `Workload.arrivals` if they ignore replies", () =>
    Effect.gen(function* () {
      const source = Workload.arrivals(workload, yield* seeded("workload"), 10)
      const random = yield* seeded("workload")
      const { arrive, last } = Workload.begin(workload, { nodes: 2, clients: 2, rate: 10, random })
      for (let count = 0; count < 10; count++) {
        const expected = source.next().value
        const { after, ask } = arrive()
        assert.deepStrictEqual([after, ask(turn).body], [expected.after, expected.asked.body])
      }
      const finals = [0, 1, 0, 1].map((place) => last({ ...turn, place })?.body.type)
      assert.deepStrictEqual(finals, ["read", "read", undefined, undefined])
    })
  )
})

it.effect.each([
  { name: "sends `final` once for each client", last: undefined, expected: ["read", "read", undefined] },
  {
    name: "prefers its own `last` to `final`",
    last: () => [undefined, 0] as const,
    expected: [undefined, undefined, undefined]
  }
])("a stateful generator $name, in every run", ({ expected, last }) =>
  Effect.gen(function* () {
    const stateful = Workload.make({
      name: "reader",
      calls: [Workload.query(Read, ReadOk)],
      requests: { initial: () => 0, next: () => [{ type: "read" }, 0], learn: () => 0, ...(last && { last }) },
      final: { type: "read" },
      check: () => ({ valid: true, complete: true, problems: [], figures: {} })
    })
    assert.isTrue(stateful.asksLast)
    for (const seed of [1, 2]) {
      const begun = Workload.begin(stateful, { nodes: 2, clients: 2, rate: 1, random: yield* seeded(seed) })
      const sent = [0, 1, 0].map((place) => begun.last({ client: `c${place}`, place, now: 0 })?.body.type)
      assert.deepStrictEqual(sent, expected)
    }
  })
)
