/** A client over NATS takes only an up-to-date node's word that a key does not exist. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as TestClock from "effect/testing/TestClock"
import type { Client, Failure } from "../../../../src/service/client/Client.ts"
import * as NatsClient from "../../../../src/service/client/nats/NatsClient.ts"
import { StubCluster } from "./Stub.ts"
import { watch } from "./Watcher.ts"
import { begin, finish } from "./Writing.ts"

const stale = { isCurrent: false, isReady: true }

const commands: ReadonlyArray<{
  readonly name: string
  readonly run: (client: Client) => Effect.Effect<{ readonly isCurrent: boolean }, Failure>
}> = [
  { name: "get", run: (client) => client.get("k") },
  { name: "remove", run: (client) => client.remove("k") },
  { name: "remove --prefix", run: (client) => client.removePrefix("k") }
]

it.effect.each(commands)("$name of a missing key is conclusive only if one of the nodes is current", ({ run }) =>
  Effect.gen(function* () {
    const cluster = new StubCluster()
    const isConclusive = Effect.gen(function* () {
      const client = NatsClient.make(cluster.client, undefined, 1000)
      return (yield* finish(yield* begin(cluster, run(client)))).isCurrent
    })
    Object.assign(cluster.nodes.a, stale)
    assert.isTrue(yield* isConclusive)
    Object.assign(cluster.nodes.b, stale)
    assert.isFalse(yield* isConclusive)
  })
)

it.effect.each(commands)("$name of a missing key waits for a named node that has just started", ({ run }) =>
  Effect.gen(function* () {
    const cluster = new StubCluster()
    const { a, b } = cluster.nodes
    a.isCurrent = false
    b.isUp = false
    const running = yield* begin(cluster, run(NatsClient.make(cluster.client, "a", 1000)))
    a.isCurrent = true
    assert.isTrue((yield* finish(running)).isCurrent)
  })
)

it.effect("get returns the value that a stale node has, and does not wait for a current node", () =>
  Effect.gen(function* () {
    const cluster = new StubCluster()
    cluster.nodes.a.put("k", 1)
    cluster.nodes.a.isCurrent = false
    const { entries } = yield* Effect.provide(NatsClient.make(cluster.client, "a", 1000).get("k"), cluster.logger)
    assert.strictEqual(entries[0]?.value, 1)
  })
)

it.effect("a watcher that fails over to a stale node reports no removal until that node is current", () =>
  Effect.gen(function* () {
    const cluster = new StubCluster()
    const { a, b } = cluster.nodes
    for (const key of ["kept", "removed"]) a.put(key, 0)
    Object.assign(b, stale)
    const { printed } = yield* watch(cluster, undefined)
    assert.lengthOf(yield* printed, 2)
    a.remove("removed")
    a.isUp = false
    b.put("new", 1)
    yield* TestClock.adjust("3 seconds")
    assert.deepStrictEqual(yield* printed, ["new=1"])
    b.pull(a)
    b.isCurrent = true
    assert.deepStrictEqual(yield* printed, ["remove removed"])
  })
)
