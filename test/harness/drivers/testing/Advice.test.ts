/** What a test cluster says of a missing reply, and of persistent state that a restart has lost. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import { parts as durableCounter, persistence } from "../../../../docs/examples/durable-counter.ts"
import { TestCluster } from "../../../../src/harness/drivers/testing/TestCluster.ts"
import { Gossip } from "../../../../src/node/api/Gossip.ts"
import { body, union } from "../../../../src/node/protocol/Message.ts"
import * as Component from "../../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../../src/node/runtime/parts/Handler.ts"
import { assertEachMentions } from "../../../Mentions.ts"
import { layerLog, type Parts } from "../../../node/runtime/Cluster.ts"

const Go = body("go", {})

const silentComponent = (dueMs: number | undefined): Parts =>
  Component.layer({
    name: "silent",
    requests: union(Go),
    sends: union(Go),
    initial: 0,
    step: (state) => [state, []],
    due: () => dueMs
  })

const waitsAtN1: Parts = Component.layer({
  name: "leader",
  requests: union(Go),
  sends: union(Go),
  initial: false,
  step: (_isLeader: boolean, _input, { self }) => [self === "n1", []],
  due: (isLeader) => (isLeader ? 1000 : undefined)
})

it.effect.each<[string, Parts, boolean]>([
  ["a handler has ended", Handler.layer({ request: Go, handle: () => Effect.void }), false],
  ["a handler sleeps", Handler.layer({ request: Go, handle: () => Effect.sleep(10) }), true],
  ["a component waits for nothing", silentComponent(undefined), false],
  ["a component waits for a tick", silentComponent(1000), true]
])("NoReply advises to let time pass only if that can help: %s", ([, parts, canHelp]) =>
  Effect.gen(function* () {
    const { message } = yield* Effect.flip(TestCluster.use(({ ask }) => ask("n0", { type: "go" })))
    assert.strictEqual(message.includes("askWithin"), canHelp)
    assert.strictEqual(message.includes("return [reply(body), send("), !canHelp)
  }).pipe(Effect.provide(TestCluster.layer(parts, { nodes: 1, seed: 1 })))
)

it.effect("NoReply advises to let time pass while a peer waits for a tick, but not after that peer has crashed", () =>
  Effect.gen(function* () {
    const { ask, crash, request } = yield* TestCluster
    const advisesTime = Effect.map(Effect.flip(ask("n0", { type: "go" })), ({ message }) =>
      message.includes("askWithin")
    )
    yield* request("n1", { type: "go" })
    assert.isTrue(yield* advisesTime)
    yield* crash("n1")
    assert.isFalse(yield* advisesTime)
  }).pipe(Effect.provide(TestCluster.layer(waitsAtN1, { nodes: 2, seed: 1 })))
)

/** Sends each of two nodes this request, restarts both, and returns the log. */
const logOfRestarts = Effect.fnUntraced(function* (parts: Parts, request: { type: string; [name: string]: unknown }) {
  const log: Array<string> = []
  yield* TestCluster.use(({ nodes, request: send, restart }) =>
    Effect.forEach(nodes, (node) => Effect.andThen(send(node, request), restart(node)))
  ).pipe(Effect.provide(Layer.provide(TestCluster.layer(parts, { nodes: 2, seed: 1 }), layerLog(log))))
  return log
})

it.effect("restarts that reset persistent state get one warning, which points to a simulation with disks", () =>
  Effect.gen(function* () {
    const log = yield* logOfRestarts(durableCounter, { type: "add", delta: 5 })
    assertEachMentions(log, ["durable-counter", "recover", "persistence", "simulation", "disks"])
  })
)

const keepsItsSum = Component.layer({
  name: "sum",
  requests: union(Go),
  sends: union(Go),
  initial: { sum: 0, changedAtMs: 0 },
  step: ({ sum }) => [{ sum: sum + 1, changedAtMs: 1 }, []],
  persistence: { ...persistence, added: (_, { sum }) => [{ kind: "sum", at: 0, sum }] },
  recover: ({ sum }) => ({ sum, changedAtMs: 0 })
})

it.effect.each<[string, Parts, { type: string; [name: string]: unknown }]>([
  ["nothing was stored", durableCounter, { type: "add", delta: 0 }],
  ["recover keeps what is stored", keepsItsSum, { type: "go" }],
  ["gossip keeps its values", Gossip.layer, { type: "broadcast", message: 1 }]
])("a restart gets no warning if %s", ([, parts, request]) =>
  Effect.map(logOfRestarts(parts, request), (log) => assert.isEmpty(log))
)
