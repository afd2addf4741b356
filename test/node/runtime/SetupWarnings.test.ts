import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import { TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { Peers } from "../../../src/node/gossip/Peers.ts"
import { Configurable, MaxMemoryMb, profileNames, Publish, Settings } from "../../../src/node/gossip/Settings.ts"
import type * as Node from "../../../src/node/runtime/loop/Node.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import { Journal, none } from "../../../src/node/runtime/persistence/Journal.ts"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { init, layerLog, message } from "./Cluster.ts"

type Parts = Layer.Layer<never, never, Node.Provided>

/** The log of a node among five, and the number of peers to which it forwards a value. */
const observe = Effect.fnUntraced(function* (parts: Parts) {
  const log: Array<string> = []
  const sent = yield* TestNode.use((node) =>
    node.send(init(5), message({ type: "broadcast", msg_id: 2, message: 42 }))
  ).pipe(Effect.provide(Layer.provide(TestNode.layer(parts, { seed: 1 }), layerLog(log))))
  return { log, fanout: sent.filter(({ body }) => body["type"] === "gossip").length }
})

const three = Settings.layer({ fanout: 3 })
const withSettings = (settings: Layer.Layer<Settings>) => Layer.provide(Gossip.layerNoDeps, [settings, Peers.layer])

describe.each<[string, Layer.Layer<never>]>([
  ["Settings", three],
  ["Peers", Peers.layerTopology],
  ["Settings.Publish", Layer.succeed(Publish, false)],
  ["Settings and Peers", Layer.merge(three, Peers.layerTopology)]
])("a user's %s", (_, own) => {
  const placements = (parts: Parts) =>
    Effect.all([
      observe(Layer.provide(parts, own)),
      observe(Layer.provideMerge(parts, own)),
      observe(Layer.merge(parts, own)),
      observe(Layer.merge(parts, Layer.provide(parts, own))),
      Effect.provide(observe(parts), own)
    ])

  it.effect("Gossip.layer ignores a service provided from outside, keeps fanout 2, and suggests layerNoDeps once", () =>
    Effect.gen(function* () {
      for (const { fanout, log } of yield* placements(Gossip.layer)) {
        assert.strictEqual(fanout, 2)
        assertEachMentions(log, ["Gossip.layerNoDeps"])
      }
    })
  )

  it.effect("ReplicatedMap.layer suggests layerNoDeps once if a service that it ignores is provided from outside", () =>
    Effect.gen(function* () {
      for (const { log } of yield* placements(ReplicatedMap.layer))
        assertEachMentions(log, ["ReplicatedMap.layerNoDeps"])
    })
  )
})

it.effect("correctly wired layers log no warning, even if only the set has custom settings", () =>
  Effect.gen(function* () {
    assert.deepStrictEqual(yield* observe(Layer.provideMerge(ReplicatedMap.layer, Gossip.layer)), {
      fanout: 2,
      log: []
    })
    assert.deepStrictEqual(yield* observe(Layer.merge(ReplicatedMap.layer, withSettings(three))), {
      fanout: 3,
      log: []
    })
    for (const profile of profileNames) assert.isEmpty((yield* observe(withSettings(Settings.layer({}, profile)))).log)
  })
)

it.effect.each([
  [-1, 0],
  [Number.NaN, 0],
  [2.5, 3],
  [Infinity, 4]
])("a node with a fanout of %d warns of its range, and forwards to %d peers", ([given, expected]) =>
  Effect.gen(function* () {
    const { fanout, log } = yield* observe(withSettings(Settings.layer({ fanout: given })))
    assert.strictEqual(fanout, expected)
    assertEachMentions(log, ["fanout", String(given), "0", "1,000,000"])
  })
)

it.effect("a node that has gossip twice warns only if the settings of the two differ", () =>
  Effect.gen(function* () {
    assertEachMentions((yield* observe(Layer.merge(Gossip.layer, withSettings(three)))).log, ["Gossip.layerNoDeps"])
    const equal = Layer.merge(withSettings(three), withSettings(Settings.layer({ fanout: 3 })))
    assert.deepStrictEqual(yield* observe(equal), { fanout: 3, log: [] })
  })
)

it.effect("a Journal causes one warning if only the parts see it, and none if the node sees it", () =>
  Effect.gen(function* () {
    const [parts, journal] = [Layer.merge(Gossip.layer, ReplicatedMap.layer), Layer.succeed(Journal, { ...none })]
    assertEachMentions((yield* observe(Layer.provide(parts, journal))).log, ["Journal", "Node.run"])
    assert.isEmpty((yield* observe(Layer.provideMerge(parts, journal))).log)
    assert.isEmpty((yield* observe(Layer.merge(parts, journal))).log)
    assert.isEmpty((yield* Effect.provide(observe(parts), journal)).log)
  })
)

it.effect.each<[string, Layer.Layer<never>, Parts]>([
  ["Configurable", Layer.succeed(Configurable, false), Gossip.layer],
  ["MaxMemoryMb", Layer.succeed(MaxMemoryMb, 1), ReplicatedMap.layer],
  ["Publish", Layer.succeed(Publish, true), withSettings(three)]
])("%s causes a warning only if it is merged beside the parts", ([name, own, parts]) =>
  Effect.gen(function* () {
    assertEachMentions((yield* observe(Layer.merge(parts, own))).log, [name, "Layer.provide"])
    assert.isEmpty((yield* observe(Layer.provide(parts, own))).log)
    assert.isEmpty((yield* observe(Layer.provideMerge(parts, own))).log)
    assert.isEmpty((yield* Effect.provide(observe(parts), own)).log)
  })
)

const limit = (mb: number) => Layer.succeed(MaxMemoryMb, mb)

it.effect("a memory limit that overrides another one causes a warning only if it is ignored", () =>
  Effect.gen(function* () {
    const own = Layer.provide(Gossip.layer, limit(1))
    assert.isEmpty((yield* Effect.provide(observe(own), limit(2))).log)
    assert.isEmpty((yield* observe(Layer.merge(Gossip.layer, Layer.provideMerge(ReplicatedMap.layer, limit(2))))).log)
    const ignored = yield* Effect.provide(observe(Layer.merge(Gossip.layer, limit(1))), limit(2))
    assertEachMentions(ignored.log, ["MaxMemoryMb"])
  })
)

const getOk = (member: Schema.Codec<unknown>) =>
  Message.body("get_ok", { seen: Schema.ReadonlySet(member), n: Schema.Literal(1n) })

it.effect.each([
  { has: "different fields", other: Message.body("get_ok", {}), warns: true },
  { has: "different types of a field", other: getOk(Schema.String), warns: false },
  { has: "the same definition", other: getOk(Schema.Int), warns: false },
  {
    has: "one more required field",
    other: Schema.Struct({ ...getOk(Schema.Int).fields, a: Schema.Int }),
    warns: false
  },
  {
    has: "one more optional field",
    other: Schema.Struct({ ...getOk(Schema.Int).fields, a: Schema.optional(Schema.Int) }),
    warns: false
  },
  { has: "different descriptions", other: getOk(Schema.Int.annotate({ description: "a value" })), warns: false },
  { has: "different message types", other: Message.body("other", {}), warns: false }
])("two schemas with $has in a handler's sends cause a warning: $warns", ({ other, warns }) =>
  Effect.gen(function* () {
    const sends = [getOk(Schema.Int), other]
    const { log } = yield* observe(
      Handler.layer({ request: Message.body("get", {}), sends, handle: () => Effect.void })
    )
    assertEachMentions(log, ...(warns ? [["get", "get_ok", "optional"]] : []))
  })
)

const [wide, narrow] = [Schema.Struct({ a: Schema.Int, b: Schema.Int }), Schema.Struct({ a: Schema.Int })]

const warningsOf = (...fields: ReadonlyArray<Schema.Codec<unknown>>) => {
  const sends = fields.map((x) => Message.body("get_ok", { x }))
  const handler = Handler.layer({ request: Message.body("get", {}), sends, handle: () => Effect.void })
  return Effect.map(observe(handler), ({ log }) => log)
}

it.effect.each<[string, (struct: Schema.Codec<unknown>) => Schema.Codec<unknown>]>([
  ["a struct", (inner) => Schema.Struct({ inner })],
  ["an optional field", (inner) => Schema.Struct({ inner: Schema.optional(inner) })],
  ["a union", Schema.NullOr],
  ["an array", Schema.Array],
  ["a record", (inner) => Schema.Record(Schema.String, inner)],
  ["a Set", Schema.ReadonlySet]
])("a field inside %s causes a warning if the last schema in sends lacks it, and none if it adds it", ([, nest]) =>
  Effect.gen(function* () {
    assertEachMentions(yield* warningsOf(nest(wide), nest(narrow)), ["get_ok"])
    assert.isEmpty(yield* warningsOf(nest(narrow), nest(wide)))
  })
)

it.effect.each<[string, Schema.Codec<unknown>]>([
  ["Unknown", Schema.Unknown],
  ["a record", Schema.Record(Schema.String, Schema.Int)],
  ["a union with the earlier struct", Schema.Union([wide, narrow])]
])("a last schema in sends causes no warning if it has %s in place of a struct", ([, last]) =>
  Effect.map(warningsOf(wide, last), assert.isEmpty)
)
