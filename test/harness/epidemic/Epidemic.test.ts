/**
 * `Epidemic`: the known results of gossip, the model of the network, and the node's own services.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import { hopLimit } from "../../../docs/examples/hop-limit.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { simulate } from "../../../src/harness/drivers/simulation/Simulation.ts"
import { compare, csv, type Options, page, spread, table } from "../../../src/harness/epidemic/Epidemic.ts"
import * as Memory from "../../../src/harness/epidemic/Memory.ts"
import { resolve } from "../../../src/harness/epidemic/Validation.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { Forwarding, type Policy } from "../../../src/node/gossip/Forwarding.ts"
import { Peers, type Selection, type Topology } from "../../../src/node/gossip/Peers.ts"
import { Settings } from "../../../src/node/api/Settings.ts"
import { assertMentions } from "../../Mentions.ts"

const meanOf = (key: string, options: Options) =>
  Effect.map(spread(options), ({ figures }) => figures[key]?.mean ?? NaN)

const withPolicy = <Header = never>(options: Options, policy: Policy<Header>) =>
  Effect.provide(spread(options), Forwarding.layer(policy))

describe("known results", () => {
  it.effect.each([
    { fanout: 1.5, z: 0.5828 },
    { fanout: 2, z: 0.7968 },
    { fanout: 4, z: 0.9802 }
  ])("with K = $fanout, a value reaches the share z = 1 − e^(−Kz), with K messages per node reached", ({ fanout, z }) =>
    Effect.gen(function* () {
      const { figures } = yield* spread({ node_count: 20_000, values: 5, fanout, latency_dist: "uniform" })
      assert.closeTo(figures["coverage"]?.mean ?? NaN, z, 0.01)
      assert.closeTo(figures["messages_per_node"]?.mean ?? NaN, fanout * z, 0.04)
    })
  )

  it.effect("with K = ln N, a value reaches every node with a probability of about 1/e", () =>
    Effect.map(meanOf("reached_all", { node_count: 1200, values: 200, fanout: Math.log(1200) }), (share) =>
      assert.closeTo(share, 1 / Math.E, 0.1)
    )
  )

  it.effect.each([{ loss: 0.3 }, { dead: 0.3 }])(
    "with %o, a fifth of the values die out, and the others reach 51 %%",
    (fault) =>
      Effect.gen(function* () {
        const { outcomes } = yield* spread({ node_count: 3000, values: 300, ...fault })
        const large = outcomes.filter(({ reached }) => reached > 300)
        assert.closeTo(large.length / outcomes.length, 0.816, 0.06)
        assert.closeTo(large.reduce((sum, { live, reached }) => sum + reached / live, 0) / large.length, 0.511, 0.01)
        for (const { messages, reached } of outcomes) assert.strictEqual(messages, 2 * reached)
      })
  )

  it.effect.each([
    { node_count: 25, fanout: 2 },
    { node_count: 8, fanout: 1 }
  ])("$node_count nodes with K = $fanout have the coverage and the hops of simulate", ({ fanout, node_count }) =>
    Effect.gen(function* () {
      const network = { node_count, latency: 20, latency_dist: "uniform" } as const
      const simulated = yield* simulate({
        scenario: { ...Scenario.defaults, ...network, network: "ideal", rate: 10, time_limit: 60_000, quiet: 1000 },
        parts: Layer.provide(Gossip.layer, Settings.layer({ fanout, meeting_ms: 0, repair_interval_ms: 0 }))
      })
      const { figures } = yield* spread({ ...network, fanout, values: 3000 })
      assert.closeTo(figures["coverage"]?.mean ?? NaN, simulated.spread?.coverage ?? NaN, 0.02)
      assert.closeTo(figures["hops"]?.mean ?? NaN, simulated.spread?.ldh ?? NaN, 0.25)
    })
  )
})

describe("the network", () => {
  it.effect.each([1, 2])("a value reaches all of %i nodes", (node_count) =>
    Effect.map(spread({ node_count, values: 1 }), ({ outcomes }) => {
      const hops = node_count - 1
      const expected = { live: node_count, reached: node_count, messages: hops, hops, last_ms: 100 * hops }
      const times = { mean_ms: 50 * hops, to_50_ms: 0, to_99_ms: 100 * hops, to_99_9_ms: 100 * hops }
      assert.deepStrictEqual(outcomes, [{ value: 0, ...times, ...expected }])
    })
  )

  it.effect.prop(
    "exactly ⌊share × N⌋ nodes are dead, a flood reaches all others, and messages to the dead count as sent",
    { percent: Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 99 })) },
    ({ percent }) =>
      Effect.map(spread({ node_count: 100, values: 3, fanout: 99, dead: percent / 100 }), ({ outcomes }) => {
        const live = 100 - percent
        for (const outcome of outcomes) assert.deepInclude(outcome, { live, reached: live, messages: 1 + 98 * live })
      }),
    { arbitrary: { runs: 40, seed: 1 } }
  )

  it.effect("the dead nodes and the first node are drawn anew for each value", () =>
    Effect.gen(function* () {
      const firsts = new Set<string>()
      const all = new Set<string>()
      yield* withPolicy(
        { node_count: 10, values: 100, dead: 0.5 },
        { forward: ({ sender }, { self }) => ((sender === undefined ? firsts : all).add(self), { peers: 9 }) }
      )
      assert.deepStrictEqual([firsts.size, all.size], [10, 10])
    })
  )

  it.effect("a value takes the quickest path, although a slower message to its node was sent first", () =>
    Effect.gen(function* () {
      // n0 and n2 share a zone, as do n1 and n3.
      const options = { node_count: 4, values: 1, zones: 2, latency: 100, zone_latency: 1, fanout: 3 }
      assert.deepInclude((yield* spread(options)).outcomes[0], { reached: 4, last_ms: 2, mean_ms: 1, hops: 2 })
    })
  )

  it.effect("the curve has the share of the live nodes at each time", () =>
    Effect.gen(function* () {
      const { curve } = yield* spread({ node_count: 8, values: 3, dead: 0.5, fanout: 7, latency: 3 })
      assert.deepStrictEqual(curve, { stepMs: 1, shares: [0.25, 0.25, 0.25, 1] })
    })
  )

  it.effect("the same seed gives the same outcomes, and another seed others", () =>
    Effect.gen(function* () {
      const options = { node_count: 300, values: 5, topology: "random", fanout: 2, loss: 0.1 } as const
      assert.deepStrictEqual(yield* spread(options), yield* spread(options))
      assert.notDeepEqual((yield* spread({ ...options, seed: 2 })).outcomes, (yield* spread(options)).outcomes)
    })
  )

  it.effect("a value that takes several slices has one outcome", () =>
    Effect.map(spread({ node_count: 2000, values: 1, fanout: 600 }), ({ outcomes }) =>
      assert.deepStrictEqual(
        outcomes.map(({ messages, reached }) => [reached, messages]),
        [[2000, 1_200_000]]
      )
    )
  )
})

/** Peers that record their topologies, and choose nobody. */
const recording = (seen: Array<Topology>): Layer.Layer<Peers> => {
  const selection: Selection = { take: () => [[], selection], withTopology: (given) => (seen.push(given), selection) }
  return Layer.succeed(Peers, selection)
}

describe("graphs", () => {
  it.effect("on a graph, a node forwards to all its neighbours but the sender, unless K is given", () =>
    Effect.gen(function* () {
      const options = { node_count: 100, values: 4, topology: "grid" } as const
      for (const one of (yield* spread(options)).outcomes) assert.deepInclude(one, { reached: 100, messages: 360 - 99 })
      for (const one of (yield* spread({ ...options, fanout: 1 })).outcomes)
        assert.strictEqual(one.messages, one.reached)
    })
  )

  it.effect("on a graph, the values of a run are independent trials: many values reach as far as first values do", () =>
    Effect.gen(function* () {
      const options = { topology: "tree3", node_count: 121, fanout: 2 } as const
      const seeds = Array.from({ length: 300 }, (_, seed) => seed)
      const firsts = yield* Effect.forEach(seeds, (seed) => meanOf("coverage", { ...options, seed, values: 1 }))
      const firstMean = firsts.reduce((sum, share) => sum + share) / firsts.length
      assert.closeTo(yield* meanOf("coverage", { ...options, values: 2000 }), firstMean, 0.03)
    })
  )

  it.effect("a user's graph may name its nodes by integers, and its loops and repeated links carry no message", () =>
    Effect.map(spread({ topology: { 0: [0, 1, "1"], 1: [0] }, values: 10 }), ({ outcomes }) => {
      for (const outcome of outcomes) assert.deepInclude(outcome, { reached: 2, messages: 1 })
    })
  )

  it.effect("the random graph is symmetric, has the given mean degree, and depends only on the seed", () =>
    Effect.gen(function* () {
      const graphOf = Effect.fnUntraced(function* (more: Options) {
        const seen: Array<Topology> = []
        yield* Effect.provide(spread({ node_count: 2000, values: 1, topology: "random", ...more }), recording(seen))
        return seen[0] ?? {}
      })
      const graph = yield* graphOf({ degree: 6 })
      const links = Object.entries(graph).flatMap(([node, list]) => list.map((other) => [node, other] as const))
      assert.isTrue(links.every(([node, other]) => node !== other && graph[other]?.includes(node)))
      assert.isTrue(Object.values(graph).every((list) => list.length >= 3 && new Set(list).size === list.length))
      assert.closeTo(links.length / 2000, 6, 0.02)
      assert.deepStrictEqual(yield* graphOf({ degree: 6, loss: 0.5, fanout: 1 }), graph)
      assert.notDeepEqual(yield* graphOf({ degree: 6, seed: 2 }), graph)
    })
  )

  it.effect("Peers get the user's own graph at every node, and no graph with total", () =>
    Effect.gen(function* () {
      const seen = new Array<Topology>()
      const topology = { a: ["b"], b: ["c"], c: [] }
      yield* Effect.provide(spread({ node_count: 5 }), recording(seen))
      yield* Effect.provide(spread({ topology }), recording(seen))
      assert.deepStrictEqual(seen, [topology, topology, topology])
      const { outcomes } = yield* spread({ topology })
      assert.sameMembers([...new Set(outcomes.map(({ reached }) => reached))], [1, 2, 3])
    })
  )
})

describe("the node's services", () => {
  it.effect("a policy's header travels with the value", () =>
    Effect.gen(function* () {
      const run = Effect.provide(spread({ node_count: 200_000, values: 3, fanout: 3 }), hopLimit(2))
      for (const outcome of (yield* run).outcomes) assert.deepInclude(outcome, { reached: 13, messages: 12, hops: 2 })
    })
  )

  it.effect("a policy gets a whole K, whose mean is the fanout, and a time that never runs backwards", () =>
    Effect.gen(function* () {
      const calls: Array<{ fanout: number; now: number }> = []
      yield* withPolicy(
        { node_count: 100, values: 30, fanout: 2.3, latency_dist: "exponential" },
        { forward: ({ fanout }, { now }) => (calls.push({ fanout, now }), { peers: fanout }) }
      )
      assert.sameMembers([...new Set(calls.map(({ fanout }) => fanout))], [2, 3])
      assert.closeTo(calls.filter(({ fanout }) => fanout === 3).length / calls.length, 0.3, 0.03)
      assert.isTrue(calls.every(({ now }, index) => now >= (calls[index - 1]?.now ?? 0)))
    })
  )

  it.effect("a policy's list may name any node, and loses the node itself, the sender, repeats and strangers", () =>
    Effect.gen(function* () {
      const peers = ["n0", "n2", "n2", "n1", "n7", "n01", "c1"]
      const { outcomes } = yield* withPolicy(
        { node_count: 3, values: 5, topology: "line" },
        { forward: () => ({ peers }) }
      )
      for (const outcome of outcomes) assert.deepInclude(outcome, { reached: 3, messages: 4, hops: 1 })
    })
  )

  it.effect("a node keeps its selection from one value to the next", () =>
    Effect.gen(function* () {
      const once = (isUsed: boolean): Selection => ({
        take: (_, except, { nodes, self }) => [
          isUsed || except ? [] : nodes.filter((node) => node !== self),
          once(true)
        ],
        withTopology: () => assert.fail()
      })
      const { outcomes } = yield* Effect.provide(
        spread({ node_count: 2, values: 50 }),
        Layer.succeed(Peers, once(false))
      )
      assert.deepStrictEqual(
        outcomes.flatMap(({ reached, value }) => (reached === 2 ? [value] : [])),
        [0]
      )
    })
  )

  it.effect.each<{ why: string; options: Options; layer: Layer.Layer<never>; fanout: number }>([
    { why: "Settings", options: {}, layer: Settings.layer({ fanout: 5 }), fanout: 5 },
    { why: "the option, not Settings", options: { fanout: 3 }, layer: Settings.layer({ fanout: 5 }), fanout: 3 },
    { why: "Peers without hosts", options: {}, layer: Peers.layerTopology, fanout: 9 },
    { why: "Peers with hosts, on a graph", options: { topology: "line" }, layer: Peers.layer, fanout: 2 },
    { why: "rounds", options: { mode: "push", rounds: 1 }, layer: Peers.layerTopology, fanout: 2 }
  ])("K is $fanout, because of $why", ({ fanout, layer, options }) =>
    Effect.gen(function* () {
      // All messages are lost, so only the first node sends.
      const { rows } = yield* compare({ ...options, node_count: 10, loss: 1, layers: { layer } })
      assert.closeTo(10 * (rows[0]?.figures["messages_per_node"]?.mean ?? NaN), fanout, 1e-9)
    })
  )

  const stranger: Selection = { take: () => [["n77"], stranger], withTopology: () => stranger }

  it.effect.each([
    { fact: "my slip", layer: Forwarding.layer({ forward: () => assert.fail("my slip") }) },
    { fact: "NaN", layer: Forwarding.layer({ forward: () => ({ peers: NaN }) }) },
    {
      fact: "TypeError",
      layer: Forwarding.layer({ forward: (_, { nodes }) => (Array.prototype.reverse.call(nodes), { peers: 1 }) })
    },
    { fact: "n77", layer: Layer.succeed(Peers, stranger) }
  ])("a defect of the policy or of the peers fails the run with its error: $fact", ({ fact, layer }) =>
    Effect.gen(function* () {
      const exit = yield* Effect.exit(Effect.provide(spread({ node_count: 5 }), layer as Layer.Layer<never>))
      assertMentions(Exit.isFailure(exit) ? Cause.pretty(exit.cause) : "", fact)
    })
  )
})

describe("options", () => {
  it.effect.each<readonly [object, ...Array<string>]>([
    [{ node_count: 0 }, "node_count"],
    [{ values: 1.5 }, "values"],
    [{ loss: 30 }, "loss"],
    [{ dead: 1 }, "dead"],
    [{ nodeCount: 5 }, "nodeCount"],
    [{ degree: 4 }, "degree", "random"],
    [{ degree: 5, topology: "random" }, "degree", "even"],
    [{ mode: "gossip" }, "mode"],
    [{ rounds: 3 }, "rounds", "push"],
    [{ round_ms: 50 }, "round_ms", "push"],
    [{ mode: "pull", stop_after: 2 }, "stop_after", "push"],
    [{ topology: { 0: [1.5] } }, "topology"],
    [{ zones: 2 }, "zone_latency"],
    [{ topology: "ring" }, "topology"],
    [{ topology: {} }, "topology"],
    [{ topology: { a: ["constructor"] } }, "topology", "constructor"],
    [{ topology: { a: [] }, node_count: 2 }, "node_count", "2", "1"]
  ])("%o is refused, and the error names the option", ([options, ...facts]) =>
    Effect.map(Effect.flip(spread(options)), ({ message }) => assertMentions(message, ...facts))
  )

  it.effect("a cluster that cannot fit the heap is refused, with a size of the heap that is enough", () =>
    Effect.gen(function* () {
      const options = yield* resolve({ node_count: 10_000_000, topology: "grid" })
      const check = (provided: object, heapBytes: number) =>
        Memory.check([{ options, provided }], { concurrentRunCount: 1, heapBytes })
      const { message } = yield* Effect.flip(check({ peers: yield* Effect.provide(Peers, Peers.layer) }, 2 ** 32))
      yield* check({ peers: {} }, Number(/max-old-space-size=(\d+)/.exec(message)?.[1]) * 2 ** 20)
      // Without a user's Peers, the graph is not on the heap.
      yield* check({}, 2 ** 29)
    })
  )
})

it.effect("a chart's bar never goes below 0, however few values there are", () =>
  Effect.gen(function* () {
    const comparison = yield* compare({ values: 5, loss: 0.5, seed: 3, layers: { plain: Layer.empty } })
    const { mean, standardError = 0 } = comparison.rows[0]?.figures["arrival_last"] ?? assert.fail()
    assert.isBelow(mean, 2 * standardError + 1e-9)
    assert.notInclude(page(comparison), '"low":-')
  })
)

it.effect("a comparison of layers has a table without a verdict, a CSV line for each value, and a page", () =>
  Effect.gen(function* () {
    const options = { node_count: 200, values: 4, fanout: 3 }
    const comparison = yield* compare({ ...options, layers: { plain: Layer.empty, "=hop<b>": hopLimit(1) } })
    assert.deepStrictEqual(comparison.rows[0]?.figures, (yield* spread(options)).figures)
    const text = table(comparison).join("\n")
    assertMentions(text, "200 nodes", "layer", "plain", "±", "=hop<b>", "0/4", "2.0 % ± 0.0")
    const lines = csv(comparison).split("\n")
    assert.deepStrictEqual(
      [lines[0], lines[5], lines.length],
      [
        "layer,value,live,reached,messages,mean_ms,last_ms,hops,last_round,to_50_ms,to_99_ms,to_99_9_ms",
        "'=hop<b>,0,200,4,3,75,100,1,,,,",
        10
      ]
    )
    const body = page(comparison).replaceAll(/<(script|style).*?<\/\1>/gs, "")
    assertMentions(body, "Infection curve")
    assert.notMatch(text + body, /\b(valid|complete)\b|hop<b>.*<\/td>/)
    assert.strictEqual((yield* Effect.flip(compare({ layers: {} })))._tag, "InvalidOptions")
  })
)

it.effect("the median coverage is one that some value had, although half of the values die out", () =>
  Effect.gen(function* () {
    for (const seed of [1, 2, 3, 4, 5, 6]) {
      const { figures, outcomes } = yield* spread({ node_count: 500, values: 4, loss: 0.4, seed })
      const shares = outcomes.map(({ live, reached }) => reached / live)
      assert.include(shares, figures["coverage_median"]?.mean)
    }
  })
)

it.effect("a comparison builds each layer just before its run, and releases it before it builds the next", () =>
  Effect.gen(function* () {
    const events: Array<string> = []
    const log = (event: string) => Effect.sync(() => void events.push(event))
    const logging = (name: string) =>
      Layer.merge(
        Layer.effectDiscard(Effect.acquireRelease(log(`build ${name}`), () => log(`release ${name}`))),
        Forwarding.layer({ forward: () => (events.push(`run ${name}`), { peers: 0 }) })
      )
    yield* compare({ values: 1, layers: { a: logging("a"), b: logging("b") } })
    assert.deepStrictEqual(events, ["build a", "run a", "release a", "build b", "run b", "release b"])
  })
)
