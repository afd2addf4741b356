/** The transaction nodes that `simulate` runs: they send a bounded part of their data, and stay correct. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as TestClock from "effect/testing/TestClock"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { betweenServers } from "../../../src/harness/history/History.ts"
import { parts as lists } from "../../../src/harness/programs/examples/txn-list-append.ts"
import * as Programs from "../../../src/harness/programs/Programs.ts"
import { txnListAppend } from "../../../src/harness/workload/TxnListAppend.ts"

it.effect.each(["txn-list-append", "txn-rw-register"] as const)(
  "the bytes per request of %s do not grow with the run",
  (workload) =>
    Effect.gen(function* () {
      const bytesPerRequest = Effect.fnUntraced(function* (time_limit: number) {
        const scenario = { ...Scenario.defaults, rate: 50, time_limit, quiet: 0 }
        const { history } = yield* Programs.simulate(workload, scenario, {
          profile: "default",
          settings: {},
          peers: "all"
        })
        const sent = history.transmissions.filter(betweenServers(history))
        return sent.reduce((sum, { bytes }) => sum + bytes, 0) / history.operations.length
      })
      assert.isBelow(yield* bytesPerRequest(40_000), 1.5 * (yield* bytesPerRequest(10_000)))
    })
)

it.effect.each([1, 2, 3])("lists stay strict serializable while paused nodes archive and fetch them, seed %i", (seed) =>
  Effect.gen(function* () {
    const { history, verdict } = yield* Simulation.simulate({
      scenario: {
        ...Scenario.defaults,
        seed,
        rate: 50,
        latency: 2,
        nemesis: ["pause", "crash"],
        nemesis_interval: 500
      },
      parts: lists,
      workload: txnListAppend({ maxWritesPerKey: 3 })
    })
    assert.deepInclude(verdict, { valid: true, complete: true })
    assert.isTrue(history.transmissions.some(({ text }) => /"cas", "key": \d/.test(text)))
  })
)

const txn = (node: string, ...steps: ReadonlyArray<readonly [string, number, number | null]>) =>
  TestCluster.use(({ ask }) => Effect.map(ask(node, { type: "txn", txn: steps }), (reply) => reply["txn"]))

/** Appends to so many new keys that all older lists are archived. */
const flushLists = (node: string, firstKey: number) =>
  Effect.forEach(Array.from({ length: 60 }), (_, index) => txn(node, ["append", firstKey + index, 1]))

it.effect("a node that archives a list late does not overwrite what was appended to it since", () =>
  Effect.gen(function* () {
    const { delay, request } = yield* TestCluster
    for (let key = 0; key < 39; key++) yield* txn("n0", ["append", key, 1])
    const rule = yield* delay(({ body, src }) => src === "n1" && body["key"] === 0, "500 millis")
    const late = yield* request("n1", { type: "txn", txn: [["append", 39, 1]] })
    yield* TestClock.adjust("100 millis")
    assert.isNotEmpty(yield* rule.met)
    yield* txn("n0", ["append", 0, 2])
    yield* flushLists("n0", 100)
    yield* Effect.replicateEffect(TestClock.adjust("100 millis"), 30)
    assert.propertyVal(yield* late.reply, "type", "txn_ok")
    assert.deepStrictEqual(yield* txn("n0", ["r", 0, null]), [["r", 0, [1, 2]]])
  }).pipe(Effect.provide(TestCluster.layer(lists, { nodes: 2, seed: 1 })))
)

it.effect("a list that grows while it is archived stays in the root", () =>
  Effect.gen(function* () {
    const { delay } = yield* TestCluster
    for (let key = 0; key < 39; key++) yield* txn("n0", ["append", key, 1])
    const rule = yield* delay(({ body, src }) => src === "n1" && body["key"] === 0, "500 millis")
    yield* txn("n1", ["append", 39, 1])
    yield* TestClock.adjust("100 millis")
    assert.isNotEmpty(yield* rule.met)
    yield* txn("n0", ["append", 0, 2])
    yield* Effect.replicateEffect(TestClock.adjust("100 millis"), 30)
    assert.deepStrictEqual(yield* txn("n0", ["r", 0, null]), [["r", 0, [1, 2]]])
  }).pipe(Effect.provide(TestCluster.layer(lists, { nodes: 2, seed: 1 })))
)

it.effect("with two appends a key, archiving loses no request, and costs fewer than 12 messages per request", () =>
  Effect.gen(function* () {
    const scenario = { ...Scenario.defaults, rate: 20, latency: 20, time_limit: 20_000 }
    const workload = txnListAppend({ maxWritesPerKey: 2 })
    const { verdict } = yield* Simulation.simulate({ scenario, parts: lists, workload })
    assert.strictEqual(verdict.availability, 1)
    assert.isBelow(verdict.net.servers.msgs_per_op, 12)
  })
)

it.effect("a node whose registers have not changed answers no pull", () =>
  Effect.gen(function* () {
    const options = { profile: "default", settings: {}, peers: "all" } as const
    const requests = [{ at: 10, node: "n0", request: { type: "txn", txn: [["r", 0, null]] } }]
    const { verdict } = yield* Programs.simulate(
      "txn-rw-register",
      { ...Scenario.defaults, rate: 0, requests },
      options
    )
    assert.property(verdict.by_type, "pull")
    assert.notProperty(verdict.by_type, "merge")
  })
)

it.effect("a read of an archived list and a recent one sees both appends of a transaction, or neither", () =>
  Effect.gen(function* () {
    const { delay, request } = yield* TestCluster
    yield* txn("n0", ["append", 0, 1])
    yield* flushLists("n0", 100)
    yield* delay(({ body, src }) => src === "n1" && body["key"] === 0, "500 millis")
    const read = yield* request("n1", {
      type: "txn",
      txn: [
        ["r", 159, null],
        ["r", 0, null]
      ]
    })
    yield* TestClock.adjust("100 millis")
    yield* txn("n0", ["append", 0, 2], ["append", 159, 2])
    yield* flushLists("n0", 200)
    yield* Effect.replicateEffect(TestClock.adjust("100 millis"), 30)
    assert.deepStrictEqual((yield* read.reply)["txn"], [
      ["r", 159, [1, 2]],
      ["r", 0, [1, 2]]
    ])
  }).pipe(Effect.provide(TestCluster.layer(lists, { nodes: 2, seed: 1 })))
)

it.effect.each([1, 2, 3])("the registers of all nodes converge after faults, amnesia included, seed %i", (seed) =>
  Effect.gen(function* () {
    const scenario: Scenario.Scenario = {
      ...Scenario.defaults,
      seed,
      rate: 20,
      latency: 20,
      nemesis: ["partition", "one-way", "loss", "duplicate", "reorder", "pause", "crash", "amnesia", "clock"],
      nemesis_interval: 1000
    }
    const readAll = { type: "txn", txn: Array.from({ length: 40 }, (_, key) => ["r", key, null]) }
    const nodes = Scenario.nodeIds(scenario.node_count)
    const requests = nodes.map((node) => ({ at: 19_000, node, request: readAll }))
    const options = { profile: "default", settings: {}, peers: "all" } as const
    const { history } = yield* Programs.simulate("txn-rw-register", { ...scenario, requests }, options)
    const replies = history.operations.slice(-nodes.length).map(({ reply }) => JSON.stringify(reply))
    assert.match(replies[0] ?? "", /\["r",9,\d+\]/)
    assert.deepStrictEqual(new Set(replies).size, 1)
  })
)

const amnesia = (node: string, from: number) =>
  ({ fault: { _tag: "Amnesia", nodes: [node] }, from, to: from + 1 }) as const

it.effect.each([
  { what: "n1 loses its state while answers to its pulls are in flight", faults: [amnesia("n1", 6000)] },
  {
    what: "n0 loses its state, and restarts with a clock that is behind",
    faults: [
      { fault: { _tag: "Clock", errors: [["n0", { _tag: "Offset", offset: -60_000 }]] }, from: 2000, to: 9000 },
      amnesia("n0", 2500),
      { fault: { _tag: "Partition", groups: [["n0"], ["n1"]] }, from: 2400, to: 6000 }
    ]
  }
] as const)("n1 gets all registers of n0 if $what", ({ faults }) =>
  Effect.gen(function* () {
    const writes = [500, 3000, 4000].map((at, key) => ({
      at,
      node: "n0",
      request: { type: "txn", txn: [["w", key, 1]] }
    }))
    const read = { at: 9500, node: "n1", request: { type: "txn", txn: [0, 1, 2].map((key) => ["r", key, null]) } }
    const scenario = { ...Scenario.defaults, node_count: 2, rate: 0, latency: 300, faults, requests: [...writes, read] }
    const options = { profile: "default", settings: {}, peers: "all" } as const
    const { history } = yield* Programs.simulate("txn-rw-register", scenario, options)
    assert.deepNestedInclude(history.operations.at(-1), { "reply.txn": [0, 1, 2].map((key) => ["r", key, 1]) })
  })
)
