/**
 * Complete runs: the library interface, buggy programs that the checker must catch, and determinism.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import { Gossip } from "../../../../src/node/api/Gossip.ts"
import { InvalidOptions } from "../../../../src/harness/world/ClusterError.ts"
import * as Component from "../../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../../src/node/runtime/parts/Handler.ts"
import * as Message from "../../../../src/node/protocol/Message.ts"
import { Broadcast, BroadcastOk, Read, ReadOk } from "../../../../src/node/protocol/Broadcast.ts"
import { type Value, Values } from "../../../../src/node/protocol/Value.ts"
import type { History } from "../../../../src/harness/history/History.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import { flood, sharedSet } from "./Programs.ts"
import { assertMentions } from "../../../Mentions.ts"
import { faulty, gossip, lines, quick } from "./ShortRuns.ts"

describe("simulate", () => {
  it.live("`simulate` runs and checks a user's handlers", () =>
    Effect.gen(function* () {
      const parts = Handler.layer({
        request: Read,
        sends: [ReadOk],
        handle: (_, { reply }) => Effect.succeed([reply({ type: "read_ok", messages: [] })])
      })
      const { verdict } = yield* Simulation.simulate({ scenario: quick, parts })
      assert.strictEqual(verdict.valid, false)
      assert.match(verdict.problems[0] ?? "", /^no broadcast succeeded: /)
      assert.isAbove(verdict.by_type["error"] ?? 0, 5)
    })
  )

  it.live("`simulate` fails if a node cannot start", () =>
    Effect.gen(function* () {
      const again = Handler.layer({ request: Read, handle: () => Effect.succeed([]) })
      const failed = yield* Effect.flip(
        Simulation.simulate({ scenario: quick, parts: Layer.merge(Gossip.layer, again) })
      )
      assert.strictEqual(failed._tag, "DuplicateHandler")
    })
  )

  it.live.each([
    { options: { scenario: { ...quick, rate: -1 } }, facts: ["scenario: rate", "100,000"] },
    {
      options: { scenario: { ...quick, node_count: 0 } },
      facts: ["scenario: node_count", "1", "10,000"]
    },
    {
      options: { scenario: quick, nodes: ["n0", "n1"] },
      facts: ["nodes", "2", "node_count", "5"]
    },
    {
      options: { scenario: { ...quick, node_count: 2 }, nodes: ["c0", "n1"] },
      facts: ["nodes", "c0", "client"]
    }
  ])("`simulate` rejects invalid options: $facts", ({ facts, options }) =>
    Effect.gen(function* () {
      const error = yield* Effect.flip(Simulation.simulate({ ...options, parts: flood }))
      assert.instanceOf(error, InvalidOptions)
      assertMentions(error.message, ...facts)
    })
  )

  it.live.each([1, 2, 3])("a cluster of %i nodes loses nothing without faults", (node_count) =>
    Effect.gen(function* () {
      const { verdict } = yield* Simulation.simulate({ scenario: { ...quick, node_count }, parts: flood })
      assert.strictEqual(verdict.valid, true)
      assert.isTrue(verdict.complete)
    })
  )

  it.live("`simulate` sends every node an init and then a topology before any other request", () =>
    Effect.gen(function* () {
      const { history } = yield* Simulation.simulate({ scenario: quick, parts: flood })
      for (const node of history.nodes) {
        const received = history.transmissions.filter(({ dest }) => dest === node).map(({ type }) => type)
        assert.deepStrictEqual(received.slice(0, 2), ["init", "topology"])
        assert.notInclude(received.slice(2), "init")
      }
    })
  )
})

/** The flooding program, with its replies to reads transformed by `answer`. */
const withRead = (answer: (known: ReadonlyArray<Value>) => Effect.Effect<ReadonlyArray<Value>>) =>
  Handler.layer({
    request: Read,
    sends: [ReadOk],
    override: true,
    handle: Effect.fnUntraced(function* (_, { reply }) {
      const known = yield* Gossip.use((service) => service.known)
      return [reply({ type: "read_ok", messages: yield* answer(known) })]
    })
  }).pipe(Layer.provideMerge(flood))

const forgetful = Handler.layer({
  request: Broadcast,
  sends: [BroadcastOk],
  override: true,
  handle: (_, { reply }) => Effect.succeed([reply({ type: "broadcast_ok" })])
}).pipe(Layer.provideMerge(flood))

/** Never forwards the values of its clients. */
const neverForwards = Component.layer(sharedSet(Infinity))

/** Replies to each read with the result of the previous one. */
const staleReads = Layer.unwrap(
  Effect.map(Ref.make<ReadonlyArray<Value>>([]), (copy) => withRead((known) => Ref.getAndSet(copy, known)))
)

/** Asks a node to gossip values half a second later. */
const Later = Message.body("later", { messages: Values })

/** Acknowledges a value at once, but makes it visible half a second later. */
const slow = Handler.layer({
  request: Broadcast,
  sends: [BroadcastOk, Later],
  override: true,
  handle: ({ message }, { nodes, reply, self, send }) =>
    Effect.succeed([
      reply({ type: "broadcast_ok" }),
      ...nodes.filter((dest) => dest !== self).map((dest) => send(dest, { type: "later", messages: [message] }))
    ])
}).pipe(
  Layer.merge(
    Handler.layer({
      request: Later,
      sends: [Message.body("gossip", { messages: Values })],
      handle: ({ messages }, { nodes, self, send }) =>
        Effect.as(
          Effect.sleep(500),
          nodes.filter((dest) => dest !== self).map((dest) => send(dest, { type: "gossip", messages }))
        )
    })
  ),
  Layer.provideMerge(flood)
)

describe("the verdict on a buggy program", () => {
  it.live("the verdict shows that every value is lost if a node acknowledges values and forgets them", () =>
    Effect.gen(function* () {
      const { verdict } = yield* Simulation.simulate({ scenario: quick, parts: forgetful })
      assert.strictEqual(verdict.valid, false)
      assert.isFalse(verdict.complete)
      assert.strictEqual(verdict.set.acknowledged_count, verdict.set.attempt_count)
      assert.strictEqual(verdict.set.lost_count, verdict.set.attempt_count)
      assert.strictEqual(verdict.set.incomplete[0]?.nodes.length, quick.node_count)
    })
  )

  it.live("the verdict shows that values are at one node only if nodes never forward them", () =>
    Effect.gen(function* () {
      const { spread, verdict } = yield* Simulation.simulate({ scenario: quick, parts: neverForwards })
      assert.strictEqual(verdict.valid, false)
      assert.isFalse(verdict.complete)
      assert.strictEqual(verdict.set.incomplete_count, verdict.set.attempt_count)
      for (const { nodes } of verdict.set.incomplete) assert.lengthOf(nodes, quick.node_count - 1)
      assert.strictEqual(verdict.net.servers.msg_count, 0)
      assert.approximately(spread?.coverage ?? NaN, 1 / quick.node_count, 1e-12)
    })
  )

  it.live(
    "the verdict shows that the last values are missing, and others stale, if nodes reply to reads with an old copy",
    () =>
      Effect.gen(function* () {
        const healthy = yield* Simulation.simulate({ scenario: quick, parts: flood })
        const { verdict } = yield* Simulation.simulate({ scenario: quick, parts: staleReads })
        assert.isFalse(verdict.complete)
        assert.isAbove(verdict.set.incomplete_count, 0)
        assert.isAbove(verdict.set.stale_count, 2 * healthy.verdict.set.stale_count)
      })
  )

  it.live(
    "the verdict shows how long values were stale if a node acknowledges them before any read can show them",
    () =>
      Effect.gen(function* () {
        const { verdict } = yield* Simulation.simulate({ scenario: { ...quick, scatter: 0 }, parts: slow })
        assert.strictEqual(verdict.valid, true)
        assert.isTrue(verdict.complete)
        assert.isAbove(verdict.set.stale_count, verdict.set.attempt_count / 2)
        const maxMs = 500 + 2 * quick.latency
        const longest = verdict.set.stable_latencies?.["1"] ?? 0
        assert.isTrue(maxMs / 2 < longest && longest <= maxMs)
      })
  )

  it.live("the verdict shows that a value is duplicated if a read shows it twice, although nothing is lost", () =>
    Effect.gen(function* () {
      const parts = withRead((known) => Effect.succeed([...known, ...known.slice(0, 1)]))
      const { verdict } = yield* Simulation.simulate({ scenario: quick, parts })
      assert.strictEqual(verdict.valid, true)
      assert.isFalse(verdict.complete)
      assert.isAbove(verdict.set.duplicated_count, 0)
      assert.strictEqual(verdict.set.incomplete_count, 1)
      assert.lengthOf(verdict.set.incomplete[0]?.nodes ?? [], quick.node_count)
    })
  )

  it.live("the verdict lists values that reads return although no client broadcast them", () =>
    Effect.gen(function* () {
      const parts = withRead((known) => Effect.succeed([...known, "nobody said this"]))
      const { verdict } = yield* Simulation.simulate({ scenario: quick, parts })
      assert.deepStrictEqual(verdict.set.unexpected, ["nobody said this"])
    })
  )

  it.live("the verdict shows that requests failed if their handlers die", () =>
    Effect.gen(function* () {
      const { verdict } = yield* Simulation.simulate({
        scenario: quick,
        parts: withRead(() => Effect.die("out of order"))
      })
      assert.strictEqual(verdict.valid, false)
      assert.strictEqual(verdict.set.stable_count, 0)
      assert.isFalse(verdict.complete)
      assert.approximately(verdict.availability, verdict.set.acknowledged_count / verdict.ops, 1e-12)
    })
  )
})

describe("determinism", () => {
  it.live("another seed gives another run", () =>
    Effect.gen(function* () {
      const [first, second] = yield* Effect.forEach([1, 2], (seed) =>
        Simulation.run({ scenario: { ...quick, seed }, parts: gossip })
      )
      assert.notDeepEqual(first === undefined ? [] : lines(first), second === undefined ? [] : lines(second))
    })
  )

  it.live("the parts of a run have independent RNGs: clients make the same requests whatever the latency", () =>
    Effect.gen(function* () {
      const [instant, slowed] = yield* Effect.forEach([0, 40], (latency) =>
        Simulation.run({ scenario: { ...quick, latency, latency_dist: "exponential", scatter: 0 }, parts: gossip })
      )
      const plan = (history: History | undefined) => history?.operations.map(({ request }) => request)
      assert.isAbove(plan(instant)?.length ?? 0, 100)
      assert.deepStrictEqual(plan(slowed), plan(instant))
    })
  )

  it.live("renaming the nodes changes nothing but the names", () =>
    Effect.gen(function* () {
      const nodes = ["delta", "alpha", "ζ", "n1x", "bravo", "charlie", "n-6"]
      const plain = yield* Simulation.run({ scenario: faulty, parts: gossip })
      const renamed = yield* Simulation.run({ scenario: faulty, parts: gossip, nodes })
      const translate = (text: string) => text.replaceAll(/\bn(\d)\b/g, (_, index) => nodes[Number(index)] ?? "")
      // Only the bytes may differ, since longer names make longer messages.
      const print = (history: History) => JSON.stringify(history, (name, value) => (name === "bytes" ? 0 : value))
      assert.strictEqual(print(renamed), translate(print(plain)))
    })
  )
})
