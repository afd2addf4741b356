/** The service `Forwarding`: a program decides how far each new value of the set is forwarded. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Queue from "effect/Queue"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { simulate } from "../../../src/harness/drivers/simulation/Simulation.ts"
import { layerRandom, TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { type Decision, Forwarding, type Policy, type Rumor } from "../../../src/node/gossip/Forwarding.ts"
import { Peers } from "../../../src/node/gossip/Peers.ts"
import { type Changes, Settings } from "../../../src/node/api/Settings.ts"
import type { Envelope, Outgoing, RawBody } from "../../../src/node/protocol/Wire.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import { NodeState } from "../../../src/node/runtime/step/State.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"
import { assertMentions } from "../../Mentions.ts"
import { defectOf, init, layerLog, lines, message, type Parts, runIn } from "../runtime/Cluster.ts"
import { forwarded, known, receivers, started } from "./Forwarding.ts"
import { caughtUp, only, peers } from "./transitions/ScriptedNode.ts"

const plain = { meeting_ms: 0, repair_interval_ms: 0 }

const withPolicy = <Header>(policy: Policy<Header>, settings: Changes = plain) =>
  Layer.provide(Gossip.layer, [Forwarding.layer(policy), Settings.layer(settings)])

const onNode = (parts: Parts, log: Array<string> = []) =>
  Effect.provide(Layer.provide(TestNode.layer(parts, { seed: 1 }), layerLog(log)))

const broadcast = (value: unknown) => message({ type: "broadcast", message: value, msg_id: 2 })
const gossip = (fields: RawBody, src = "n2") => message({ type: "gossip", ...fields }, src)
const headers = (sent: ReadonlyArray<Envelope>) =>
  sent.flatMap(({ body }) => (body["type"] === "gossip" ? [body["header"]] : []))

/** A policy that forwards nothing, and records what it is asked. */
const spy = <Header>(header: Schema.Codec<Header, unknown>) => {
  const asked: Array<Rumor<Header>> = []
  const policy: Policy<Header> = { header, forward: (rumor) => (asked.push(rumor), { peers: 0 }) }
  return { asked, policy }
}

const hopLimit = (limit: number): Policy<number> => ({
  header: Schema.Int,
  forward: ({ fanout, header: hops = 0 }) => ({ peers: hops < limit ? fanout : 0, header: hops + 1 })
})

describe("what a policy is told", () => {
  it.effect("it is asked once for each new value, with its sender and its header", () => {
    const { asked, policy } = spy(Schema.Int)
    return Effect.gen(function* () {
      const { send } = yield* started(5)
      yield* send(broadcast({ a: 1 }), broadcast({ a: 1 }), gossip({ messages: [{ a: 1 }, 2, 3], header: 7 }))
      assert.deepStrictEqual(asked, [
        { value: { a: 1 }, sender: undefined, header: undefined, fanout: 2 },
        { value: 2, sender: "n2", header: 7, fanout: 2 },
        { value: 3, sender: "n2", header: 7, fanout: 2 }
      ])
    }).pipe(onNode(withPolicy(policy)))
  })

  it.effect("a header that is missing or does not fit reaches it as undefined, and the value is stored", () => {
    const { asked, policy } = spy(Schema.Int)
    return Effect.gen(function* () {
      const { send } = yield* started(5)
      for (const [value, header] of [undefined, "1", null, 1.5, { hops: 1 }].entries()) {
        assert.isEmpty(yield* send(gossip({ messages: [value], msg_id: 9, ...(header !== undefined && { header }) })))
      }
      assert.deepStrictEqual(new Set(asked.map(({ header }) => header)), new Set([undefined]))
      assert.deepStrictEqual(yield* known, [0, 1, 2, 3, 4])
    }).pipe(onNode(withPolicy(policy)))
  })

  it.effect("fanout is the configured K, also 0 without meetings, and follows configure", () => {
    const { asked, policy } = spy(Schema.Int)
    return Effect.gen(function* () {
      const { send } = yield* started(5)
      yield* send(broadcast(1), message({ type: "configure", fanout: 3 }), broadcast(2))
      assert.deepStrictEqual(
        asked.map(({ fanout }) => fanout),
        [0, 3]
      )
    }).pipe(onNode(withPolicy(policy, { ...plain, fanout: 0 })))
  })

  it.effect("with peers that follow a topology, fanout reaches all neighbours", () =>
    Effect.gen(function* () {
      const { send } = yield* started(6)
      yield* send(message({ type: "topology", topology: { n1: ["n2", "n4", "n5"] } }))
      assert.sameMembers(receivers(yield* send(broadcast(1))), ["n2", "n4", "n5"])
    }).pipe(onNode(Layer.provide(withPolicy(hopLimit(1)), Peers.layerTopology)))
  )

  it.effect("it is not asked about a meeting's values, or about values whose forwarding has ended", () => {
    const { asked, policy } = spy(Schema.Int)
    return Effect.gen(function* () {
      const { send } = yield* started(5)
      yield* send(gossip({ messages: [1], meeting: 0 }), gossip({ messages: [2], meeting: 0, wait: 0 }))
      yield* send(gossip({ messages: [3], until: -1 }))
      assert.isEmpty(asked)
      assert.deepStrictEqual(yield* known, [1, 2, 3])
    }).pipe(onNode(withPolicy(policy, {})))
  })
})

describe("what a policy decides", () => {
  it.effect.each([
    [0, 0],
    [1, 1],
    [1.2, 2],
    [Infinity, 3]
  ] as const)("the number of peers is rounded up, and never includes the sender: %s", ([count, expected]) =>
    Effect.gen(function* () {
      const { send } = yield* started(5)
      const to = receivers(yield* send(gossip({ messages: [1] })))
      assert.strictEqual(new Set(to).size, expected)
      assert.includeMembers(["n3", "n4", "n5"], to)
    }).pipe(onNode(withPolicy({ forward: () => ({ peers: count }) })))
  )

  it.effect("from a list, the node drops itself, the sender, repeats and strangers", () =>
    Effect.gen(function* () {
      const { send } = yield* started(5)
      assert.deepStrictEqual(receivers(yield* send(gossip({ messages: [1] }))), ["n5", "n3"])
    }).pipe(onNode(withPolicy({ forward: () => ({ peers: ["n5", "n1", "n2", "n5", "c1", "n9", "n3"] }) })))
  )

  it.effect("a header travels in its JSON form, and comes back decoded", () =>
    Effect.gen(function* () {
      const { send } = yield* started(5)
      const sent = yield* send(gossip({ messages: [1], header: { path: ["n2"] } }))
      assert.deepStrictEqual(headers(sent), [{ path: ["n2", "n1"] }])
    }).pipe(
      onNode(
        withPolicy({
          header: Schema.Struct({ path: Schema.ReadonlySet(Schema.String), note: Schema.optional(Schema.String) }),
          forward: ({ header }, { self }) => ({
            peers: 1,
            header: { path: new Set([...(header?.path ?? []), self]), note: undefined }
          })
        })
      )
    )
  )

  it.effect("a node without a policy ignores a header, and does not pass it on", () =>
    Effect.gen(function* () {
      const { send } = yield* started(5)
      assert.deepStrictEqual(headers(yield* send(gossip({ messages: [1], header: 9 }))), [undefined, undefined])
    }).pipe(onNode(Gossip.layer))
  )

  it.effect("the header counts towards the size of a message", () =>
    Effect.gen(function* () {
      const test = yield* started(3)
      const values = Array.from({ length: 40 }, (_, index) => `${index}`.padEnd(100, "."))
      const texts = yield* test.lines(gossip({ messages: values }))
      for (const text of texts) assert.isBelow(text.length, 4000)
      assert.deepStrictEqual(
        texts.flatMap((text) => JSON.parse(text).body.messages),
        values
      )
    }).pipe(
      onNode(
        withPolicy(
          { header: Schema.String, forward: () => ({ peers: 1, header: "h".repeat(2000) }) },
          { ...plain, message_bytes: 4000 }
        )
      )
    )
  )
})

const nested = (depth: number): unknown => (depth === 0 ? 0 : [nested(depth - 1)])
const throwing = Schema.Int.check(Schema.makeFilter(() => assert.fail("a broken schema")))

it.effect.each<[string, Schema.Top | undefined, () => Decision<unknown>, string]>([
  ["throws", undefined, () => assert.fail("a slip"), "a slip"],
  ["returns a negative number", undefined, () => ({ peers: -0.5 }), "-0.5"],
  ["returns NaN", undefined, () => ({ peers: Number.NaN }), "NaN"],
  ["returns a name instead of a list", undefined, () => ({ peers: "n3" as never }), "string"],
  ["returns a header that does not fit", Schema.Int, () => ({ peers: 1, header: 1.5 }), "header"],
  ["returns a header that JSON cannot hold", Schema.Unknown, () => ({ peers: 1, header: Number.NaN }), "NaN"],
  ["returns a header that is too deep", Schema.Unknown, () => ({ peers: 1, header: nested(1001) }), "1000"],
  ["returns a header, but has no schema", undefined, () => ({ peers: 1, header: 1 }), "schema"],
  ["has a schema that throws", throwing, () => ({ peers: 1, header: 1 }), "a broken schema"]
])(
  "a policy that %s is a defect, but the value is stored, and the other values are forwarded",
  ([, header, bad, fact]) => {
    const log: Array<string> = []
    const policy: Policy<unknown> = {
      ...(header && { header: header as Schema.Codec<unknown> }),
      forward: ({ value }) => (value === 0 ? { peers: 1 } : bad())
    }
    return Effect.gen(function* () {
      const { defects, send } = yield* started(3)
      assert.deepStrictEqual(forwarded(yield* send(gossip({ messages: [1, 0, 2] }))), [["n3", [0]]])
      assert.deepInclude((yield* send(broadcast(3))).at(-1)?.body, { type: "broadcast_ok" })
      assert.deepStrictEqual(yield* known, [1, 0, 2, 3])
      const found = yield* defects
      assert.lengthOf(found, 2)
      assertMentions(found[0]?.message, "Forwarding", fact)
      assertMentions(log.join("\n"), "Forwarding", fact)
    }).pipe(onNode(withPolicy(policy), log))
  }
)

describe("batches", () => {
  const byParity: Policy<{ readonly [name: string]: number }> = {
    header: Schema.Record(Schema.String, Schema.Int),
    // Equal headers need not have their keys in the same order.
    forward: ({ value }) => ({
      peers: ["n3"],
      header: Number(value) % 2 ? { odd: 1, a: 1 } : value === 2 ? { a: 0, odd: 0 } : { odd: 0, a: 0 }
    })
  }

  /** The values of the first messages that a node sends for one chunk, on a transport that allows batches. */
  const batched = Effect.fnUntraced(function* (parts: Parts, count: number, chunk: ReadonlyArray<Envelope>) {
    const sent = yield* Queue.unbounded<Outgoing>()
    const transport = Transport.of({
      batches: true,
      incoming: Stream.concat(Stream.fromArray(lines(init(4), ...chunk).lines), Stream.never),
      send: (messages) =>
        Queue.offerAll(
          sent,
          messages.filter(({ body }) => body.type === "gossip")
        )
    })
    yield* Node.run(parts).pipe(
      Effect.provideService(Transport, transport),
      Effect.provide(layerRandom(1)),
      Effect.forkScoped
    )
    return (yield* Queue.takeN(sent, count)).map(({ body }) => body["messages"])
  })

  it.effect("the values of one message share a message if their decisions are equal", () =>
    Effect.gen(function* () {
      const { send } = yield* started(4)
      assert.deepStrictEqual(forwarded(yield* send(gossip({ messages: [1, 2, 3, 4] }))), [
        ["n3", [1, 3]],
        ["n3", [2, 4]]
      ])
    }).pipe(onNode(withPolicy(byParity)))
  )

  it.effect("the values of one chunk share a message if their sender and their decisions are equal", () =>
    Effect.gen(function* () {
      const chunk = [broadcast(1), broadcast(2), gossip({ messages: [5] }), broadcast(3), broadcast(4)]
      assert.deepStrictEqual(yield* batched(withPolicy(byParity), 3, chunk), [[1, 3], [2, 4], [5]])
    })
  )

  it.effect("held values are forwarded at once even if the last line of the chunk is not for gossip", () =>
    Effect.gen(function* () {
      const chunk = [broadcast(1), broadcast(3), message({ type: "unknown", msg_id: 3 })]
      assert.deepStrictEqual(yield* batched(withPolicy(byParity), 1, chunk), [[1, 3]])
    })
  )
})

it.effect("at the end of input, a value that the policy has kept back is brought to a host", () =>
  Effect.gen(function* () {
    const state = yield* Effect.provide(Effect.service(NodeState), NodeState.layer())
    const sent = yield* runIn(state, withPolicy(hopLimit(0), {}), lines(init(5), broadcast(42)))
    assert.isNotEmpty(
      sent
        .map((line) => JSON.parse(line).body)
        .filter(({ meeting, messages }) => meeting !== undefined && messages[0] === 42)
    )
  })
)

describe("on a link", () => {
  const linked = <Header>(policy: Policy<Header>, link = {}) => {
    const wire = Effect.runSync(Effect.provide(Effect.service(Forwarding), Forwarding.layer(policy)))
    return caughtUp({ settings: plain, options: { publishes: false, policy: wire } }, link)
  }

  it("an unacknowledged value is retransmitted without a header, even if the policy has said 0", () => {
    const node = linked(hopLimit(0))
    assert.isEmpty(node.write(42))
    const [resent] = only("forward", node.wait(1000))
    assert.deepStrictEqual(resent?.["values"], [42])
    assert.notProperty(resent, "header")
  })

  it("the copy for a peer with a disk, which the policy has not chosen, has the header too", () => {
    const all = peers({ n2: true, n3: true })
    const inMemory = new Map(
      [...(all.peers ?? [])].map(([name, peer]) => [name, { ...peer, isDurable: name === "n3" }])
    )
    const node = linked(
      { header: Schema.Int, forward: () => ({ peers: ["n2"], header: 1 }) },
      { ...all, peers: inMemory }
    )
    assert.deepStrictEqual(
      node.write(42).map(({ header, to }) => [to, header]),
      [
        ["n2", 1],
        ["n3", 1]
      ]
    )
  })

  it("a value that fits into a message only without its header travels without it", () => {
    const node = linked(
      { header: Schema.String, forward: () => ({ peers: 1, header: "h".repeat(500) }) },
      { maxBytes: 4000 }
    )
    assert.notProperty(node.write("v".repeat(3500))[0], "header")
    assert.property(node.write("v".repeat(3000))[0], "header")
  })
})

describe("in a simulation", () => {
  const scenario = { ...Scenario.defaults, node_count: 7, latency: 20, rate: 20, time_limit: 1000, quiet: 3000 }

  it.effect.each([{}, plain])(
    "a policy that returns fanout sends the messages of a node without a policy: %j",
    (settings) =>
      Effect.gen(function* () {
        const run = (parts: Parts) => Effect.map(simulate({ scenario, parts }), ({ history }) => history.transmissions)
        const without = yield* run(Layer.provide(Gossip.layer, Settings.layer(settings)))
        assert.deepStrictEqual(
          yield* run(withPolicy({ forward: ({ fanout }) => ({ peers: fanout }) }, settings)),
          without
        )
      })
  )

  it.effect.prop(
    "with meetings and repair, no policy loses a value, also in a partition",
    { seed: Schema.Natural.check(Schema.isLessThan(1000)) },
    ({ seed }) =>
      Effect.gen(function* () {
        const coin: Policy = { forward: (_, { random }) => ({ peers: random.nextDoubleUnsafe() < 0.3 ? 1 : 0 }) }
        const faulty = {
          ...scenario,
          seed,
          quiet: 10_000,
          nemesis: ["partition", "loss"],
          nemesis_interval: 300
        } as const
        const { verdict } = yield* simulate({ scenario: faulty, parts: withPolicy(coin, {}) })
        assert.deepStrictEqual([verdict.valid, verdict.complete], [true, true])
      }),
    { arbitrary: { runs: 5, seed: 1 } }
  )

  it.effect("a defect of the policy fails the run, although no value is lost", () =>
    Effect.gen(function* () {
      const { verdict } = yield* simulate({ scenario, parts: withPolicy({ forward: () => ({ peers: -1 }) }, {}) })
      assert.deepStrictEqual([verdict.valid, verdict.complete, verdict.set.lost_count], [false, true, 0])
      assertMentions(verdict.defects[0]?.where, "Forwarding")
    })
  )

  it.effect("on a broker, a policy stops the set from publishing, but neither stops nor sees the map", () =>
    Effect.gen(function* () {
      const { asked, policy } = spy(Schema.Int)
      const put = Layer.effectDiscard(
        Effect.forkScoped(
          Effect.delay(
            ReplicatedMap.use((map) => map.put("k", "v")),
            3000
          )
        )
      )
      const parts = Layer.merge(Gossip.layer, Layer.provide(put, ReplicatedMap.layer))
      const { history, verdict } = yield* simulate({
        scenario: { ...scenario, node_count: 4, publish: true, time_limit: 4000 },
        parts: Layer.provide(parts, Forwarding.layer(policy))
      })
      assert.isTrue(verdict.complete)
      assert.isNotEmpty(asked)
      assert.isTrue(asked.every(({ value }) => typeof value === "number"))
      const bodies = history.transmissions.map(({ text }) => JSON.parse(text).body)
      // A published value travels as a list, which has `wait`.
      const isPublished = (body: RawBody) => "wait" in body
      const withValues = (all: typeof bodies) => all.filter((body) => body?.messages?.length > 0)
      const [firstOfMap] = withValues(bodies.filter(({ type }) => type === "gossip_map").map((body) => body.message))
      assert.isTrue(isPublished(firstOfMap))
      assert.isFalse(isPublished(withValues(bodies.filter(({ type }) => type === "gossip"))[0]))
    })
  )
})

it.effect("a node refuses a policy that gossip cannot see", () =>
  Effect.gen(function* () {
    const policy = Forwarding.layer(hopLimit(0))
    const refusalOf = (parts: Parts) => defectOf(onNode(parts)(started(3)))
    assertMentions(yield* refusalOf(Layer.merge(Gossip.layer, policy)), "Forwarding", "Layer.provide")
    assertMentions(
      yield* refusalOf(Layer.merge(Gossip.layer, Layer.provide(Gossip.layer, policy))),
      "twice",
      "Forwarding"
    )
    assertMentions(
      yield* refusalOf(Layer.merge(Gossip.layer, Layer.provideMerge(ReplicatedMap.layer, policy))),
      "Forwarding"
    )
    assert.isUndefined(yield* refusalOf(Layer.merge(ReplicatedMap.layer, Layer.provideMerge(Gossip.layer, policy))))
    assert.isUndefined(yield* Effect.provide(refusalOf(Gossip.layer), policy))
  })
)
