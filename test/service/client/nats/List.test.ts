import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import { constVoid } from "effect/Function"
import * as Random from "effect/Random"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import * as NatsClient from "../../../../src/service/client/nats/NatsClient.ts"
import { StubCluster } from "./Stub.ts"

it.effect("a client looks a key up at the node that has listed it", () =>
  Effect.gen(function* () {
    const cluster = new StubCluster()
    const asked = new Set<string>()
    cluster.intercept = (name) => void asked.add(name)
    const client = NatsClient.make(cluster.client, undefined, 1000)
    yield* Stream.runDrain(client.list(""))
    for (let count = 0; count < 20; count++) yield* client.get("k")
    assert.strictEqual(asked.size, 1)
  }).pipe(Random.withSeed(1))
)

/** Makes each page say whether the node that has sent it is current, and returns the nodes that were asked. */
const reportCurrent = (cluster: StubCluster, before: (name: "a" | "b") => void): ReadonlyArray<string> => {
  const asked: Array<"a" | "b"> = []
  cluster.intercept = (name) => {
    asked.push(name === "a" ? "a" : "b")
    before(asked.at(-1) ?? "a")
  }
  cluster.rewrite = (reply) => ({ ...reply, current: cluster.nodes[asked.at(-1) ?? "a"].isCurrent })
  return asked
}

const currentOfPages = (cluster: StubCluster, given?: string) =>
  NatsClient.make(cluster.client, given, 1000)
    .list("")
    .pipe(
      Stream.map(({ isCurrent }) => isCurrent),
      Stream.runCollect,
      Effect.provide(cluster.logger)
    )

it.effect("a listing moves to a current node if its node begins to shut down, and does not warn", () =>
  Effect.gen(function* () {
    const cluster = new StubCluster()
    const asked: ReadonlyArray<string> = reportCurrent(cluster, (name) => {
      if (asked.length === 1) cluster.nodes[name].isCurrent = false
    })
    assert.deepStrictEqual(yield* currentOfPages(cluster), [true])
    assert.sameMembers([...asked], ["a", "b"])
    assert.isEmpty(cluster.warnings)
  })
)

it.effect.each([
  { given: undefined, stale: ["a", "b"] },
  { given: "a", stale: ["a"] }
] as const)("if $stale are not current, a listing at the node $given is stale, and warns", ({ given, stale }) =>
  Effect.gen(function* () {
    const cluster = new StubCluster()
    reportCurrent(cluster, constVoid)
    for (const name of stale) Object.assign(cluster.nodes[name], { isCurrent: false, isReady: true })
    assert.deepStrictEqual(yield* currentOfPages(cluster, given), [false])
    assert.lengthOf(cluster.warnings, 1)
  })
)

it.effect("a listing waits for a named node that has just started", () =>
  Effect.gen(function* () {
    const cluster = new StubCluster()
    reportCurrent(cluster, constVoid)
    cluster.nodes.a.isCurrent = false
    const listing = yield* Effect.forkChild(currentOfPages(cluster, "a"))
    yield* TestClock.adjust(1000)
    cluster.nodes.a.isCurrent = true
    yield* TestClock.adjust(1000)
    assert.deepStrictEqual(yield* Fiber.join(listing), [true])
  })
)
