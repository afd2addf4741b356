/** A service takes effect wherever it is provided, or the node refuses to start. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as TestClock from "effect/testing/TestClock"
import { TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { Peers } from "../../../src/node/gossip/Peers.ts"
import { Configurable, MaxMemoryMb, Publish, Settings } from "../../../src/node/api/Settings.ts"
import { LinKv } from "../../../src/node/kv/LinKv.ts"
import { body, union } from "../../../src/node/protocol/Message.ts"
import type { RawBody } from "../../../src/node/protocol/Wire.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as Rpc from "../../../src/node/runtime/loop/Rpc.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as Journal from "../../../src/node/runtime/persistence/Journal.ts"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"
import { assertMentions } from "../../Mentions.ts"
import { defectOf, init, layerLog, message, type Parts } from "./Cluster.ts"
import { runNode, slowDisk, yieldToOthers } from "./SlowDisk.ts"

/** Runs a node among five on one request. Returns the types or error codes that it sends, and asserts a silent log. */
const answers = Effect.fnUntraced(function* (parts: Parts, request: RawBody, waitMs = 0) {
  const log: Array<string> = []
  const all = yield* Effect.gen(function* () {
    const { send, sent } = yield* TestNode
    yield* send(init(5))
    const first = yield* send(message({ ...request, msg_id: 2 }))
    yield* Effect.andThen(TestClock.adjust(waitMs), yieldToOthers)
    return [...first, ...(yield* sent)]
  }).pipe(Effect.provide(Layer.provide(TestNode.layer(parts, { seed: 1 }), layerLog(log))))
  assert.isEmpty(log)
  return all.map((one) => one.body["code"] ?? one.body["type"])
})

const add = { type: "broadcast", message: 42 }
const fanoutOf = (parts: Parts, request: RawBody = add) =>
  Effect.map(
    answers(parts, request),
    (types) => types.filter((type) => type === (request === add ? "gossip" : "gossip_map")).length
  )
const refusalOf = (parts: Parts) => defectOf(answers(parts, add))

/** Runs `use` on each way to give a service to the parts in which they see it. */
const whereSeen = <A, E, R>(parts: Parts, service: Layer.Layer<never>, use: (parts: Parts) => Effect.Effect<A, E, R>) =>
  Effect.all([
    use(Layer.provide(parts, service)),
    use(Layer.provideMerge(parts, service)),
    Effect.provide(use(parts), service),
    Effect.provide(use(Layer.provide(parts, service)), service),
    Effect.provide(use(Layer.merge(parts, service)), service),
    use(Layer.merge(Layer.provide(parts, service), service)),
    use(Layer.merge(Layer.provide(parts, service), parts))
  ]).pipe(Effect.map((results) => [...new Set(results)]))

const idle = Handler.layer({ request: body("idle", {}), handle: () => Effect.void })
const three = Settings.layer({ fanout: 3 })
const onlyOne = Layer.sync(Peers, () => {
  const selection: Peers["Service"] = { take: () => [["n5"], selection], withTopology: () => selection }
  return selection
})

describe.each<[string, Parts, RawBody]>([
  ["Gossip.layer", Gossip.layer, add],
  ["ReplicatedMap.layer", ReplicatedMap.layer, { type: "map_put", key: "k", value: 1 }]
])("%s", (_, parts, write) => {
  it.effect("it uses the Settings or Peers that it sees, and else the defaults", () =>
    Effect.gen(function* () {
      assert.strictEqual(yield* fanoutOf(parts, write), 2)
      assert.deepStrictEqual(yield* whereSeen(parts, three, (all) => fanoutOf(all, write)), [3])
      assert.deepStrictEqual(yield* whereSeen(parts, onlyOne, (all) => fanoutOf(all, write)), [1])
    })
  )

  it.effect.each<[string, Layer.Layer<never>]>([
    ["Settings", three],
    ["Peers", onlyOne],
    ["Publish", Layer.succeed(Publish, false)],
    ["Configurable", Layer.succeed(Configurable, false)],
    ["MaxMemoryMb", Layer.succeed(MaxMemoryMb, 1)]
  ])("the node refuses %s that this layer cannot see, and no other", ([name, service]) =>
    Effect.gen(function* () {
      assertMentions(yield* refusalOf(Layer.merge(parts, service)), name, "Layer.provide")
      assertMentions(yield* refusalOf(Layer.merge(parts, Layer.provide(parts, service))), "twice", name)
      assertMentions(yield* refusalOf(Layer.provide(idle, [parts, service])), name, "Layer.provide")
      assert.isUndefined(yield* refusalOf(Layer.provide(idle, Layer.provideMerge(parts, service))))
      assert.deepStrictEqual(yield* whereSeen(parts, service, refusalOf), [undefined])
    })
  )
})

it.effect("a node starts if a merged service equals the default, or is meant for only the set or the map", () =>
  Effect.gen(function* () {
    const defaults = Layer.mergeAll(Settings.layer(), Peers.layer, Layer.succeed(Configurable, true))
    assert.strictEqual(yield* fanoutOf(Layer.merge(Gossip.layer, defaults)), 2)
    assert.strictEqual(yield* fanoutOf(Layer.merge(Gossip.layer, Layer.provideMerge(ReplicatedMap.layer, three))), 2)
    assert.strictEqual(yield* fanoutOf(Layer.merge(ReplicatedMap.layer, Layer.provide(Gossip.layer, three))), 3)
  })
)

it.effect("a part that is not built on gossip may have Settings of its own, but no Configurable", () =>
  Effect.gen(function* () {
    const beside = (service: Layer.Layer<never>) => Layer.merge(Gossip.layer, Layer.provide(idle, service))
    assert.strictEqual(yield* fanoutOf(beside(three)), 2)
    assertMentions(yield* refusalOf(beside(Layer.succeed(Configurable, false))), "Configurable")
  })
)

it.effect("a merged service is refused even if another value is around the node", () =>
  Effect.map(Effect.provide(refusalOf(Layer.merge(Gossip.layer, three)), Settings.layer()), (refusal) =>
    assertMentions(refusal, "Settings")
  )
)

it.effect("Settings.layer rounds a computed fanout up, and refuses any other value outside its range", () =>
  Effect.gen(function* () {
    const withSettings = (changes: Parameters<typeof Settings.layer>[0]) =>
      Layer.provide(Gossip.layer, Settings.layer(changes))
    assert.strictEqual(yield* fanoutOf(withSettings({ fanout: 2.5 })), 3)
    assert.strictEqual(yield* fanoutOf(withSettings({ fanout: Infinity })), 4)
    assertMentions(yield* refusalOf(withSettings({ fanout: Number.NaN })), "fanout", "NaN", "1,000,000")
    assertMentions(yield* refusalOf(withSettings({ hosts: 0 })), "hosts", "0", "1")
  })
)

it.effect("a Journal stores each value once, wherever it is provided", () =>
  Effect.gen(function* () {
    const records: Array<Journal.Entry> = []
    const journal = Layer.sync(Journal.Journal, () => ({ ...Journal.none, note: (more) => void records.push(...more) }))
    const stored = (parts: Parts) => Effect.map(answers(parts, add), () => records.splice(0).length)
    assert.deepStrictEqual(yield* whereSeen(Gossip.layer, journal, stored), [1])
    assert.strictEqual(yield* stored(Layer.merge(Gossip.layer, journal)), 1)
    assert.strictEqual(yield* stored(Layer.merge(Gossip.layer, Layer.provide(Gossip.layer, journal))), 1)
  })
)

it.effect("a read of the map waits for the commit of a Journal that is merged beside the map", () =>
  Effect.gen(function* () {
    const { journal, sync } = slowDisk()
    const seen: Array<unknown> = []
    const putThenLook = Layer.effectDiscard(
      Effect.forkScoped(
        ReplicatedMap.use((map) =>
          Effect.all([map.put("k", 1), Effect.map(map.get("k"), (value) => seen.push(value))], { concurrency: 2 })
        )
      )
    )
    const parts = Layer.merge(Layer.provide(putThenLook, ReplicatedMap.layer), Layer.succeed(Journal.Journal, journal))
    const { write } = yield* runNode(Journal.none, parts)
    yield* write(init(1), message({ type: "read", msg_id: 2 }))
    yield* yieldToOthers
    assert.isEmpty(seen)
    yield* Effect.all([sync, sync])
    assert.lengthOf(seen, 1)
  })
)

it.effect("a node refuses parts with different Journals", () =>
  Effect.gen(function* () {
    const withOwn = (part: Parts) => Layer.provide(part, Layer.succeed(Journal.Journal, { ...Journal.none }))
    assertMentions(yield* refusalOf(Layer.merge(withOwn(Gossip.layer), withOwn(ReplicatedMap.layer))), "Journals")
  })
)

it.effect("a node refuses a Journal of its parts beside another one around it, but not a copy or a wrapper", () =>
  Effect.gen(function* () {
    const make = () => Layer.unwrap(Effect.sync(() => Layer.succeed(Journal.Journal, { ...Journal.none })))
    const outer = make()
    const wrapper = Layer.effect(
      Journal.Journal,
      Journal.Journal.useSync((inner) => ({ ...inner }))
    )
    const refusalWith = (parts: Parts) => Effect.provide(refusalOf(parts), outer)
    assertMentions(yield* refusalWith(Layer.provide(Gossip.layer, make())), "Journals", "around the node")
    assert.isUndefined(yield* refusalWith(Layer.provide(Gossip.layer, outer)))
    assert.isUndefined(yield* refusalWith(Layer.merge(Gossip.layer, wrapper)))
  })
)

const Go = body("go", {})
const Ok = body("ok", {})
const go = { type: "go" }

it.effect("LatestReply takes effect wherever all parts have it, and is refused if only some have", () =>
  Effect.gen(function* () {
    const slow = Handler.layer({ request: Go, handle: () => Effect.sleep(1000) })
    const deadline = Layer.succeed(Node.LatestReply, "50 millis")
    const codeOf = (parts: Parts) => Effect.map(answers(parts, go, 50), String)
    assert.deepStrictEqual(yield* whereSeen(slow, deadline, codeOf), ["0"])
    assert.strictEqual(yield* codeOf(Layer.merge(slow, deadline)), "0")
    assertMentions(yield* refusalOf(Layer.merge(Layer.provide(slow, deadline), Gossip.layer)), "LatestReply")
  })
)

it.effect.each(["4s" as never, Number.NaN, { seconds: Number.NaN }])("a node refuses the LatestReply %o", (deadline) =>
  Effect.map(refusalOf(Layer.merge(Gossip.layer, Layer.succeed(Node.LatestReply, deadline))), (refusal) =>
    assertMentions(refusal, "LatestReply", "2 seconds")
  )
)

const timeout = (ms: number) => Layer.succeed(Rpc.CallTimeout, ms)

it.effect("a CallTimeout beside a component limits its calls", () =>
  Effect.gen(function* () {
    const { call, send } = Output.of<typeof Go.Type | typeof Ok.Type>()
    const caller = Component.layer({
      name: "caller",
      requests: union(Go),
      sends: union(Go, Ok),
      returns: union(Ok),
      initial: 0,
      step: (n, { _tag }) => [n, [_tag === "Received" ? call("n2", { type: "go" }) : send("n3", { type: "ok" })]]
    })
    assert.deepStrictEqual(yield* answers(caller, go, 50), ["go"])
    assert.deepStrictEqual(yield* answers(Layer.merge(caller, timeout(50)), go, 50), ["go", "ok"])
  })
)

it.effect("a CallTimeout of a client's layer limits its calls, unless the caller has its own", () =>
  Effect.gen(function* () {
    const reader = Handler.layer({ request: Go, handle: () => Effect.asVoid(LinKv.use(({ read }) => read("k"))) })
    const client = Layer.provide(LinKv.layer, timeout(50))
    assert.deepStrictEqual(yield* answers(Layer.provide(reader, client), go, 50), ["read", 0])
    assert.deepStrictEqual(yield* answers(Layer.provide(reader, [client, timeout(51)]), go, 50), ["read"])
  })
)
