/** The recipes of docs/service/MAP.md with many networks and many users. */
import { BlockList, isIP } from "node:net"
import { assert, it, vi } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import * as Random from "effect/Random"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import { block, follow, unblock } from "../../docs/examples/map/blocklist.ts"
import { parts } from "../../docs/examples/map/feature-flags.ts"
import { TestCluster } from "../../src/harness/drivers/testing/TestCluster.ts"
import { join, type NodeMap } from "../../src/promises.ts"

/** A map whose keys are known to its mirror alone. `apply` returns when the recipe has taken all events. */
const scriptedMap = Effect.gen(function* () {
  const { map } = yield* Effect.acquireRelease(
    Effect.promise(() => join({ standalone: true, inMemory: true })),
    ({ close }) => Effect.promise(close)
  )
  type Event = ReturnType<NodeMap["mirror"]> extends AsyncIterable<infer A> ? A : never
  const batches = yield* Queue.unbounded<ReadonlyArray<Event>>()
  const taken = yield* Queue.unbounded<void>()
  const mirror: NodeMap["mirror"] = async function* () {
    for await (const events of Stream.toAsyncIterable(Stream.fromQueue(batches))) {
      yield* events
      Queue.offerUnsafe(taken, undefined)
    }
  }
  const isBlocked = follow({ ...map, mirror })
  const apply = (events: ReadonlyArray<Event>) => Effect.andThen(Queue.offer(batches, events), Queue.take(taken))
  return { apply, isBlocked }
})

const putOf = (network: string) => ({ type: "put", key: `block/${network}`, value: true, version: "1" }) as const
const removalOf = (network: string) => ({ type: "remove", key: `block/${network}` }) as const
const synced = { type: "synced", current: true } as const

it.live("the blocklist matches networks as Node's BlockList does, while they come, are renewed and go", () =>
  Effect.gen(function* () {
    const { apply, isBlocked } = yield* scriptedMap
    const addresses = ["0", "1", "2", "7", "128", "255"].flatMap((last) => [
      `192.0.2.${last}`,
      `2001:db8::${last}`,
      `2001:DB8:0:0:${last}::`,
      `64:ff9b::192.0.2.${last}`
    ])
    const familyOf = (address: string) => (isIP(address) === 4 ? "ipv4" : "ipv6")
    const networks = new Set<string>()
    yield* apply([synced])
    for (let round = 0; round < 60; round++) {
      const address = yield* Random.choice(addresses)
      const bits = yield* Random.choice(isIP(address) === 4 ? [24, 25, 29, 31, 32] : [32, 70, 80, 125, 128])
      const old = yield* Random.choice([`${address}/${bits}`, ...networks])
      yield* apply([putOf(`${address}/${bits}`), putOf(old), ...(networks.size > 3 ? [removalOf(old)] : [])])
      const wasFull = networks.size > 3
      networks.add(`${address}/${bits}`)
      if (wasFull) networks.delete(old)
      const model = new BlockList()
      for (const [first = "", length] of [...networks].map((network) => network.split("/"))) {
        model.addSubnet(first, Number(length), familyOf(first))
      }
      assert.deepStrictEqual(
        yield* Effect.promise(() => Promise.all(addresses.map(isBlocked))),
        addresses.map((one) => model.check(one, familyOf(one))),
        [...networks].join()
      )
    }
  }).pipe(Random.withSeed(1))
)

it.live("the blocklist's first check waits for the existing networks, and knows an IPv4 client of an IPv6 socket", () =>
  Effect.gen(function* () {
    const { apply, isBlocked } = yield* scriptedMap
    const early = isBlocked("::ffff:192.0.2.7")
    // A check that did not wait would have its answer by then.
    yield* Effect.sleep("20 millis")
    yield* apply([putOf("192.0.2.0/24"), putOf("::/8"), putOf("fe80::/10"), synced])
    const answers = Promise.all([early, ...["fe80::1%eth0", "::ffff:198.51.100.1", ""].map(isBlocked)])
    assert.deepStrictEqual(yield* Effect.promise(() => answers), [true, true, false, false])
  })
)

it.live("checks of the blocklist between renewals take less processor time than loading its networks once", () =>
  Effect.gen(function* () {
    const { apply, isBlocked } = yield* scriptedMap
    const puts = Array.from({ length: 20_000 }, (_, index) => putOf(`2001:db8:${index.toString(16)}::/48`))
    const check = Effect.promise(() => isBlocked("2001:db9::1"))
    const cpuMicrosOf = Effect.fnUntraced(function* (work: Effect.Effect<unknown>) {
      const before = process.cpuUsage()
      yield* work
      return process.cpuUsage(before).user
    })
    const loading = yield* cpuMicrosOf(Effect.andThen(apply([...puts, synced]), check))
    const renewing = yield* cpuMicrosOf(Effect.forEach(puts.slice(0, 20), (put) => Effect.andThen(apply([put]), check)))
    assert.isBelow(renewing, loading)
  })
)

it.effect("feature flags roll out to the same users at every node, and agree after a partition", () =>
  Effect.gen(function* () {
    const { ask, heal, partition } = yield* TestCluster
    const users = Array.from({ length: 100 }, (_, index) => `user-${index}`)
    const enabledAt = (node: string) =>
      Effect.filter(users, (user) =>
        Effect.map(ask(node, { type: "is_enabled", flag: "checkout", user }), ({ enabled }) => enabled === true)
      )
    const set = (node: string, percent: number) =>
      Effect.andThen(ask(node, { type: "set_flag", flag: "checkout", percent }), TestClock.adjust("2 seconds"))
    const conflicts = Effect.map(ask("n1", { type: "conflicts", flag: "checkout" }), (reply) => reply["conflicts"])

    assert.isEmpty(yield* enabledAt("n2"))
    yield* set("n0", 30)
    const early = yield* enabledAt("n2")
    assert.closeTo(early.length, 30, 15)
    assert.deepStrictEqual(yield* enabledAt("n1"), early)

    yield* partition([["n0"], ["n1", "n2"]])
    yield* set("n0", 0)
    yield* set("n2", 100)
    assert.isEmpty(yield* enabledAt("n0"))
    yield* heal
    yield* TestClock.adjust("1 minute")
    assert.deepStrictEqual(yield* enabledAt("n0"), users)
    assert.deepStrictEqual(yield* conflicts, [{ percent: 0 }])

    yield* set("n1", 60)
    assert.includeMembers(yield* enabledAt("n0"), early)
    assert.deepStrictEqual(yield* conflicts, [])
  }).pipe(Effect.provide(TestCluster.layer(parts, { nodes: 3, seed: 1 })))
)

it.for([
  ["192.0.2.7", ["192.0.2.7", "::FFFF:192.0.2.7", "0:0:0:0:0:ffff:c000:207", "192.0.2.7/32"]],
  ["fe80:0::a", ["fe80::a", "FE80:0:0:0:0:0:0:000A", "fe80::a%br-0", "fe80::a/128"]],
  ["::ffff:c000:209", ["192.0.2.0/24", "192.0.2.7/24", "::ffff:192.0.2.0/120"]],
  ["::c000:207", ["::192.0.2.7", "::c000:207"]]
] as const)(
  "block, unblock and the check of %s agree on every spelling",
  async ([client, spellings], { onTestFinished }) => {
    const { close, map } = await join({ standalone: true, inMemory: true })
    onTestFinished(close)
    const isBlocked = follow(map)
    await block(map, "192.0.2.70", "a neighbour", "1 hour")
    // The mirror follows a moment after a write.
    const untilBlockedIs = (expected: boolean) =>
      vi.waitUntil(async () => (await isBlocked(client)) === expected, { interval: 1, timeout: 4000 })
    const writes = spellings.flatMap((one) => [
      () => block(map, one, "abuse", "1 hour"),
      () => map.put(`block/${one}`, true),
      () => map.put(`block/list/${one}`, true)
    ])
    for await (const [write, other] of writes.flatMap((one) => spellings.map((spelling) => [one, spelling] as const))) {
      await write()
      await untilBlockedIs(true)
      await unblock(map, other)
      await untilBlockedIs(false)
    }
    assert.lengthOf(await map.list(), 1)
  }
)
