/**
 * `Epidemic` in rounds: the published results, and each rule of the manual on a cluster whose course is certain.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import { hopLimit } from "../../../docs/examples/hop-limit.ts"
import { compare, type Options, spread, table } from "../../../src/harness/epidemic/Epidemic.ts"
import { Peers, type Selection } from "../../../src/node/gossip/Peers.ts"
import { assertMentions } from "../../Mentions.ts"

const meansOf = (options: Options) =>
  Effect.map(
    spread(options),
    ({ figures }) =>
      (key: string) =>
        figures[key]?.mean ?? NaN
  )

const outcomeOf = (options: Options) => Effect.map(spread({ values: 1, ...options }), ({ outcomes }) => outcomes[0])

const modes = ["push", "pull", "push-pull"] as const

describe("published results", () => {
  it.effect.each([
    { mode: "push", rounds: 18.06, messages: 8 },
    { mode: "pull", rounds: 13.78, messages: 11.06 },
    { mode: "push-pull", rounds: 9.14, messages: 9.81 }
  ] as const)("$mode with one peer a round takes $rounds rounds among 1,000 nodes", ({ messages, mode, rounds }) =>
    Effect.map(meansOf({ mode, fanout: 1, values: 200 }), (mean) => {
      assert.strictEqual(mean("coverage"), 1)
      assert.closeTo(mean("last_round"), rounds, 0.3)
      assert.closeTo(mean("messages_per_node"), messages, 0.3)
    })
  )

  it.effect.each([
    { stop_after: 1, residue: 0.176, traffic: 1.74 },
    { stop_after: 2, residue: 0.037, traffic: 3.3 },
    { stop_after: 3, residue: 0.011, traffic: 4.53 }
  ])("rumor mongering with the counter $stop_after has Demers's residue $residue", ({ residue, stop_after, traffic }) =>
    Effect.map(meansOf({ mode: "push", fanout: 1, stop_after, values: 200 }), (mean) => {
      assert.closeTo(1 - mean("coverage"), residue, residue / 10)
      assert.closeTo(mean("messages_per_node"), traffic, 0.05)
    })
  )
})

describe("the rules of a round", () => {
  const pair = { node_count: 2, fanout: 1 }

  it.effect.each([
    { mode: "push", latency: 0, last_ms: 0, last_round: 1, messages: 1 },
    { mode: "push", latency: 200, last_ms: 200, last_round: 1, messages: 1 },
    { mode: "push", latency: 201, last_ms: 201, last_round: 2, messages: 2 },
    { mode: "pull", latency: 100, last_ms: 200, last_round: 1, messages: 2 },
    { mode: "pull", latency: 101, last_ms: 202, last_round: 2, messages: 4 },
    { mode: "push-pull", latency: 150, last_ms: 150, last_round: 1, messages: 3 }
  ] as const)(
    "$mode between two nodes with a latency of $latency ms ends with round $last_round, after $messages messages",
    ({ latency, mode, ...expected }) =>
      Effect.map(outcomeOf({ ...pair, mode, latency }), (outcome) => assert.deepInclude(outcome, expected))
  )

  it.effect.each(modes)("with %s, nothing travels two hops in one round, even without latency", (mode) =>
    Effect.map(spread({ mode, topology: "line", node_count: 30, latency: 0, values: 5 }), ({ outcomes }) => {
      for (const { hops, last_round } of outcomes) assert.strictEqual(last_round, hops)
    })
  )

  it.effect("a node pushes in each of its rounds, also to its sender, and waits for a value that is on its way", () =>
    Effect.map(outcomeOf({ ...pair, mode: "push", rounds: 3, round_ms: 1, latency: 5000 }), (outcome) =>
      assert.deepInclude(outcome, { reached: 2, messages: 6, last_round: 5000 })
    )
  )

  it.effect("a node that is no longer active answers no pull", () =>
    Effect.map(outcomeOf({ ...pair, mode: "pull", rounds: 1, latency: 500 }), (outcome) =>
      assert.deepInclude(outcome, { reached: 2, last_round: 5, messages: 5 + 1 })
    )
  )

  it.effect("a pull succeeds only if neither its request nor its answer is lost", () =>
    Effect.map(meansOf({ ...pair, mode: "pull", rounds: 1, loss: 0.5, values: 4000 }), (mean) =>
      assert.closeTo(mean("reached_all"), 0.25, 0.03)
    )
  )

  it.effect("a node sends all K pushes of a round, and checks its counter only at the next round", () =>
    Effect.map(outcomeOf({ node_count: 4, fanout: 3, mode: "push", stop_after: 1 }), (outcome) =>
      assert.strictEqual(outcome?.messages, 3 + 4 * 3)
    )
  )

  it.effect.each([{ loss: 1 }, { dead: 0.5 }])("with %o, pushes change no counter, and end at 1,000 rounds", (fault) =>
    Effect.map(spread({ ...pair, ...fault, mode: "push", stop_after: 1, values: 2 }), ({ cappedCount, outcomes }) =>
      assert.deepStrictEqual([cappedCount, ...outcomes.map(({ messages }) => messages)], [2, 1000, 1000])
    )
  )
})

describe("the end of a value", () => {
  it.effect.each(modes)("%s does not wait for nodes that dead neighbours cut off", (mode) =>
    Effect.gen(function* () {
      const options = { mode, topology: "line", node_count: 40, dead: 0.2, values: 20 } as const
      const { cappedCount, figures } = yield* spread(options)
      assert.isBelow(figures["coverage"]?.mean ?? NaN, 0.5)
      assert.isBelow(figures["messages_per_node"]?.max ?? NaN, 100)
      assert.strictEqual(cappedCount, 0)
    })
  )

  it.effect.each([
    { mode: "push", reached: [2, 1] },
    { mode: "pull", reached: [3, 1] },
    { mode: "push-pull", reached: [3] }
  ] as const)("on one-way links, $mode reaches $reached nodes, and then ends", ({ mode, reached }) =>
    Effect.map(spread({ mode, topology: { a: ["hub"], b: ["hub"], hub: [] } }), ({ cappedCount, outcomes }) => {
      assert.sameMembers([...new Set(outcomes.map((outcome) => outcome.reached))], [...reached])
      assert.strictEqual(cappedCount, 0)
    })
  )

  it.effect("a warning counts the values that end at the limit of 1,000 rounds, but not those that `rounds` ends", () =>
    Effect.gen(function* () {
      const options = { mode: "pull", node_count: 5, values: 3, loss: 1, layers: { plain: Layer.empty } } as const
      assertMentions((yield* compare(options)).warnings.join(), "plain", "3 of 3", "1,000")
      assert.isEmpty((yield* compare({ ...options, rounds: 1000 })).warnings)
    })
  )
})

describe("the node's services in rounds", () => {
  it.effect("a user's Peers chooses in every round, with the time of the round and no sender to exclude", () =>
    Effect.gen(function* () {
      const calls: Array<unknown> = []
      const next: Selection = {
        take: (count, except, { nodes, now, self }) => {
          calls.push([count, except, now])
          return [[nodes[(nodes.indexOf(self) + 1) % nodes.length] ?? ""], next]
        },
        withTopology: () => next
      }
      const outcome = yield* Effect.provideService(outcomeOf({ mode: "push", node_count: 3 }), Peers, next)
      assert.deepInclude(outcome, { reached: 3, last_round: 2 })
      assert.deepStrictEqual(
        calls,
        [0, 200, 200].map((now) => [2, undefined, now])
      )
    })
  )

  it.effect("Peers that ignore the graph reach the nodes that it cuts off", () =>
    Effect.map(Effect.provide(outcomeOf({ mode: "push", topology: { a: [], b: [], c: [] } }), Peers.layer), (outcome) =>
      assert.strictEqual(outcome?.reached, 3)
    )
  )

  it.effect("a forwarding policy is refused in rounds", () =>
    Effect.map(Effect.flip(Effect.provide(spread({ mode: "push" }), hopLimit(2))), ({ message }) =>
      assertMentions(message, "mode", "Forwarding", "forward")
    )
  )
})

describe("the time until a share of the nodes has a value", () => {
  it.effect("is the time of arrival number ⌈share × live nodes⌉", () =>
    Effect.gen(function* () {
      const cycle = Object.fromEntries(Array.from({ length: 1001 }, (_, node) => [node, [(node + 1) % 1001]]))
      const outcome = yield* outcomeOf({ topology: cycle, latency: 1 })
      assert.deepInclude(outcome, { to_50_ms: 500, to_99_ms: 990, to_99_9_ms: 999, last_ms: 1000 })
      assert.notProperty(outcome, "last_round")
    })
  )

  it.effect("has a star in the table if only some values reach that share, and a dash if none does", () =>
    Effect.gen(function* () {
      const options = { node_count: 2000, values: 30, loss: 0.2, layers: { plain: Layer.empty } }
      const comparison = yield* compare({ ...options, show: ["to_50_ms", "to_99_ms"] })
      assert.match(table(comparison).join("\n"), /plain +0\/30 +[\d,]+ ms ± [\d.]+\* +—\n/)
    })
  )
})
