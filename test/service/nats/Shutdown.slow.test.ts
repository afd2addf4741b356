/** A node in memory reports a loss at its shutdown exactly if there may be one. Whole nodes, in virtual time. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Random from "effect/Random"
import * as TestClock from "effect/testing/TestClock"
import type { Profile } from "../../../src/node/gossip/Settings.ts"
import * as Version from "../../../src/service/map/data/Version.ts"
import { makeCluster } from "./VirtualCluster.ts"

/** Runs steps such as "start disk a, put a, stop a", and returns the losses that the nodes have reported. */
const lossesOf = Effect.fnUntraced(function* (script: string, profile?: Profile) {
  const cluster = yield* makeCluster(profile)
  const losses: Array<string> = []
  for (const [index, step] of script.split(", ").entries()) {
    const [verb, ...names] = step.split(" ")
    const [name = "", key = `key${index}`] = names
    if (verb === "start") yield* cluster.start(...names)
    else if (verb === "stop") losses.push(...(yield* cluster.stop(...names)).losses)
    else if (verb === "crash") yield* cluster.crash(name)
    else if (verb === "wait") yield* TestClock.adjust(1000 * Number(name))
    else if (verb === "put") yield* (yield* cluster.mapOf(name)).put(key, 1)
    else if (verb === "remove") yield* (yield* cluster.mapOf(name)).remove(key)
    else assert.fail(`unknown step: ${step}`)
  }
  return losses
}, Random.withSeed(1))

describe.each(["disk", "disk-old"])("with the node %s", (disk) => {
  it.effect.each([
    ["a write after the disk has left", "start disk a, stop disk, wait 1, put a, stop a", "a: 1"],
    ["a write just after the disk has left", "start disk a, stop disk, put a, stop a", "a: 1"],
    [
      "a write long after the disk has left",
      "start disk a b, stop disk, wait 70, stop b, wait 1, put a, stop a",
      "a: 1"
    ],
    ["a removal of the disk's key", "start disk a, put disk k, wait 1, stop disk, remove a k, stop a", "a: 1"],
    ["a write after a crash and a leave", "start disk a b, crash disk, wait 70, stop b, wait 1, put a, stop a", "a: 1"],
    ["a write whose copy has left", "start disk a b, stop disk, wait 1, put a, wait 1, stop b, stop a", "a: 1"],
    ["a write that was handed over", "start disk a b, stop disk, wait 1, put a, stop a, stop b", "b: 1"],
    ["a write handed over twice", "start disk a, stop disk, put a, start b, stop a, start c, stop b, stop c", "c: 1"],
    ["a write whose writer has crashed", "start disk a b, stop disk, wait 1, put a, wait 1, crash a, stop b", "b: 1"],
    ["a write whose holders stop together", "start disk a b, stop disk, wait 1, put a, wait 1, stop a b", "a: 1,b: 1"],
    ["a write of a node that never met the disk", "start disk a, stop disk, start b, stop a, put b, stop b", "b: 1"]
  ] as const)("the last node in memory reports %s", ([, script, expected]) =>
    Effect.map(lossesOf(script.replaceAll("disk", disk)), (losses) => assert.strictEqual(losses.join(), expected))
  )

  const writes = "put a, wait 0.1, put b, wait 0.1, ".repeat(4)
  it.effect.each([
    ["the disk has acknowledged all writes", `start disk a b, wait 1, ${writes}stop disk, stop b, stop a`],
    ["the disk crashes after that", `start disk a b, wait 1, ${writes}crash disk, wait 6, stop b, stop a`],
    ["all nodes stop together", `start disk a b, wait 1, ${writes}stop disk a b`],
    ["a node has only read", "start disk a, put disk, wait 1, stop disk, stop a"],
    ["a peer in memory stays", "start disk a b, stop disk, wait 1, put a, stop a"],
    ["a peer in memory stays after a crash of the disk", "start disk a b, wait 1, crash disk, put a, stop a"],
    ["the disk has been back", `start disk a b, stop disk, ${writes}start disk, wait 2, crash disk, wait 6, stop a b`]
  ] as const)("no node reports a loss if %s", ([, script]) =>
    Effect.map(lossesOf(script.replaceAll("disk", disk)), assert.isEmpty)
  )
})

it.effect("the last node reports a write that was handed over before the crashed disk was declared dead", () =>
  Effect.map(lossesOf("start disk a b, wait 1, crash disk, put a, stop a, stop b"), (losses) =>
    assert.deepStrictEqual(losses, ["b: 1"])
  )
)

it.effect("a Journal that is merged beside the parts acknowledges writes as a disk", () =>
  Effect.map(lossesOf("start disk-merged a, put a, wait 1, stop disk-merged, stop a"), assert.isEmpty)
)

it.effect("a write reports a loss even if a peer of 0.9.0 holds its copy, and stops at the same time", () =>
  Effect.map(lossesOf("start disk a b-old, stop disk, wait 1, put a, wait 1, stop a b-old"), (losses) =>
    assert.include(losses, "a: 1")
  )
)

it.effect.each([
  ["its last node writes alone", "start a b, put a, stop b, wait 1, put a, stop a"],
  ["its nodes stop together", "start a b c, put a, put b, wait 1, stop a b c"],
  ["one node runs 0.9.0", "start a b-old, put a, wait 1, stop b-old, put a, stop a"],
  ["a crashed node has come back", "start a b, crash b, wait 70, start b, stop b, put a, stop a"]
] as const)("a cluster in memory stops without a loss if %s", ([, script]) =>
  Effect.map(lossesOf(script), assert.isEmpty)
)

it.effect.each([undefined, "default"] as const)(
  "a disk that leaves right after it has copied the data has saved it (profile: %s)",
  (profile) =>
    Effect.map(
      lossesOf("start a b, put a, put b, wait 1, start disk, stop disk, stop a, stop b", profile),
      assert.isEmpty
    )
)

it.effect.each([
  ["stops first", "stop disk"],
  ["crashes", "crash disk, wait 6"]
] as const)("nodes that spread writes by gossip report no loss if the disk %s", ([, end]) => {
  const writes = "put a, wait 0.3, put b, ".repeat(4)
  const script = `start disk a b c d e, ${writes}wait 2, ${end}, stop a, stop b, stop c, stop d e`
  return Effect.map(lossesOf(script, "default"), assert.isEmpty)
})

it.effect("nodes in memory that stop together with the disk exit within a second", () =>
  Effect.gen(function* () {
    const cluster = yield* makeCluster()
    yield* cluster.start("disk", "a", "b")
    yield* (yield* cluster.mapOf("a")).put("k", 1)
    yield* TestClock.adjust("1 second")
    const { losses, tookMs } = yield* cluster.stop("a", "b", "disk")
    assert.isEmpty(losses)
    assert.isBelow(tookMs, 1000)
  })
)

it.effect.each([
  { peer: "its disk comes back", before: ["disk"] },
  { peer: "its first peer starts", before: [] }
])("a node that is alone waits with its write, and hands it over when $peer", ({ before }) =>
  Effect.gen(function* () {
    const cluster = yield* makeCluster()
    yield* cluster.start("a", ...before)
    yield* cluster.stop(...before)
    yield* TestClock.adjust("1 second")
    yield* (yield* cluster.mapOf("a")).put("late", 1)
    const stopping = yield* Effect.forkChild(cluster.stop("a"))
    yield* TestClock.adjust("1 second")
    yield* cluster.start("disk")
    assert.deepStrictEqual([(yield* Fiber.join(stopping)).losses, cluster.isSaved("late")], [[], true])
  })
)

describe("a node that has never had a peer", () => {
  const foreign = Version.format({ writer: "a".repeat(14), seq: 0, key: "k", owner: undefined })

  it.effect.each([
    { key: "is still there", ttl: undefined, replaces: undefined, losses: ["a: 1"] },
    { key: "has expired", ttl: 100, replaces: undefined, losses: [] },
    { key: "was removed", ttl: undefined, replaces: [], losses: [] },
    { key: "was removed with another node's version", ttl: undefined, replaces: [foreign], losses: ["a: 2"] }
  ])("if its only key $key, a node that has never had a peer reports $losses", ({ losses, replaces, ttl }) =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster()
      yield* cluster.start("a")
      const map = yield* cluster.mapOf("a")
      yield* map.put("k", 1, { ttl })
      if (replaces !== undefined) yield* map.remove("k", { replaces })
      yield* TestClock.adjust(101)
      const stopped = yield* cluster.stop("a")
      assert.deepStrictEqual(stopped.losses, losses)
      assert.closeTo(stopped.tookMs, losses.length === 0 ? 0 : 3000, 100)
    })
  )
})

it.effect.each([1, 2, 3, 4, 5, 6])(
  "after random writes, starts and shutdowns, some node reports a loss exactly if a write is on no disk (seed %d)",
  (seed) =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster()
      const [keys, losses]: [Array<string>, Array<string>] = [[], []]
      yield* cluster.start("disk", "a", "b")
      for (let step = 0; step < 16; step++) {
        const running = cluster.running()
        const [name = ""] = yield* Random.shuffle(["disk", "a", "b", "c"])
        if (!running.includes(name)) yield* cluster.start(name)
        else if (running.length > 1 && (yield* Random.nextBoolean)) losses.push(...(yield* cluster.stop(name)).losses)
        else yield* (yield* cluster.mapOf(name)).put((keys[keys.length] = `key${step}`), 1)
        yield* TestClock.adjust(yield* Random.nextIntBetween(0, 300))
      }
      assert.isEmpty(losses)
      for (const name of yield* Random.shuffle(cluster.running())) losses.push(...(yield* cluster.stop(name)).losses)
      assert.strictEqual(losses.length > 0, !keys.every(cluster.isSaved), losses.join())
    }).pipe(Random.withSeed(seed))
)

it.effect.each([
  { peers: ["disk2"], counts: [1, 2, 0] },
  { peers: ["a"], counts: [1, 2, 0] },
  { peers: [], counts: [0, 0, 0] }
])("a disk that had the peers $peers, and restarts alone, counts $counts unconfirmed writes", ({ counts, peers }) =>
  Effect.gen(function* () {
    const cluster = yield* makeCluster()
    yield* cluster.start("disk", ...peers)
    yield* cluster.stop(...peers)
    yield* (yield* cluster.mapOf("disk")).put("before", 1)
    for (let restart = 0; restart < 2; restart++) yield* Effect.andThen(cluster.stop("disk"), cluster.start("disk"))
    const afterRestart = cluster.unconfirmedAt("disk")
    yield* (yield* cluster.mapOf("disk")).put("after", 1)
    const afterPut = cluster.unconfirmedAt("disk")
    yield* cluster.start("disk2")
    yield* TestClock.adjust("3 seconds")
    assert.deepStrictEqual<unknown>([afterRestart, afterPut, cluster.unconfirmedAt("disk")], counts)
  })
)
