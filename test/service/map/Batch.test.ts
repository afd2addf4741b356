/**
 * A batch of puts is one transition, which must do what the same puts do one by one.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Schema from "effect/Schema"
import * as Version from "../../../src/service/map/data/Version.ts"
import { Request } from "../../../src/service/map/Messages.ts"
import { allDeltas } from "./data/Deltas.ts"
import { linked, type ScriptedMap } from "./ScriptedMap.ts"

const below = (limit: number) => Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: limit - 1 }))

const Batches = Schema.Array(Schema.Array(Schema.Struct({ key: below(20), size: below(4), hasTtl: Schema.Boolean })))

const putsOf = (keys: string, value: string | number = 0) => [...keys].map((key) => ({ key, value }))

const dotsOf = (map: ScriptedMap) => allDeltas(map.table).flatMap(({ put }) => (put ? [[put[0], put[1]]] : []))

describe("a batch of puts", () => {
  it.prop(
    "a batch stores and refuses the same puts as single puts do",
    { batches: Batches },
    ({ batches }) => {
      const batched = linked({ maxBytes: 4000 })
      const single = linked({ maxBytes: 4000 })
      for (const batch of batches) {
        const puts = Arr.dedupeWith(batch, (a, b) => a.key === b.key).map(({ hasTtl, key, size }) => ({
          key: `k${key}`,
          value: "x".repeat(1200 * size),
          ...(hasTtl && { ttl_ms: 1000 })
        }))
        const kinds = puts.map((put) => single.ask({ type: "map_put", ...put })["kind"] ?? null)
        assert.deepStrictEqual(batched.putAll(puts), kinds)
        assert.deepStrictEqual(allDeltas(batched.table), allDeltas(single.table))
      }
    },
    { arbitrary: { seed: 1 } }
  )

  it("a batch is one journal record, and a put that is too large uses no dot", () => {
    const map = linked({ maxBytes: 4000 })
    const kinds = map.putAll([...putsOf("a"), ...putsOf("b", "x".repeat(4000)), ...putsOf("c")])
    assert.deepStrictEqual(kinds, [null, "too-large", null])
    assert.deepStrictEqual([map.records.length, dotsOf(map).map(([, seq]) => seq)], [1, [0, 1]])
  })

  it("the puts of a batch count together towards the memory limit, and a later put that fits is stored", () => {
    const map = linked({}, { maxHeapBytes: 25_000 })
    const kinds = map.putAll([...putsOf("abcd", "x".repeat(10_000)), ...putsOf("e")])
    assert.deepStrictEqual(kinds, [null, null, "no-room", "no-room", null])
    assert.hasAllKeys(map.shown, ["a", "b", "e"])
  })

  it("a batch takes a new writer id at a dot that a client has already removed", () => {
    const map = linked()
    const [writer = ""] = String(map.put("a", 0)["version"]).split("-")
    map.ask({
      type: "map_remove",
      key: "c",
      replaces: [Version.format({ writer, seq: 2, key: "c", owner: undefined })]
    })
    map.putAll(putsOf("bcd"))
    assert.hasAllKeys(map.shown, ["a", "b", "c", "d"])
    assert.strictEqual(dotsOf(map).filter(([id]) => id === writer).length, 2)
  })

  it("a node that shuts down refuses every put of a batch", () => {
    const map = linked()
    map.drain()
    assert.deepStrictEqual([map.putAll(putsOf("ab")), map.shown], [["shutting-down", "shutting-down"], {}])
  })

  it("a batch is no request on the wire", () => {
    assert.isFalse(Schema.is(Request)({ type: "map_put_all", puts: [] }))
  })
})
