/** Compares sets with a model: a plain list of their values. */
import { deepStrictEqual } from "node:assert/strict"
import { assert } from "@effect/vitest"
import * as Schema from "effect/Schema"
import * as Digest from "../../../../src/node/gossip/data/Digest.ts"
import { asGSet, GSet } from "../../../../src/node/gossip/data/GSet.ts"
import { print, type Printed } from "../../../../src/node/protocol/JsonText.ts"
import { key, type Value } from "../../../../src/node/protocol/Value.ts"
import * as Sets from "../Sets.ts"

export const numbered = (count: number, from = 0): ReadonlyArray<Value> =>
  Array.from({ length: count }, (_, index) => ((from + index) % 3 === 0 ? { n: [from + index] } : from + index))

/** Few enough values that many of them are equal. */
const Few: Schema.Codec<Value> = Schema.Union([
  Schema.Null,
  Schema.Literals([0, -0, 1, "1", "", true, false]),
  Schema.Array(Schema.Literals([0, -0, 1])),
  Schema.Struct({
    a: Schema.optionalKey(Schema.Literals([0, 1])),
    b: Schema.optionalKey(Schema.NullOr(Schema.Array(Schema.Literal(1))))
  }),
  Schema.Json
])

/** The model of a store: its values, without repeats. */
type Model = ReadonlyArray<Value>

const addTo = (model: Model, values: ReadonlyArray<Value>): Model => {
  const keys = new Set(model.map(key))
  const added = values.filter((value) => {
    const isNew = !keys.has(key(value))
    keys.add(key(value))
    return isNew
  })
  return [...model, ...added.map((value) => JSON.parse(JSON.stringify(value)))]
}

const digestOf = (model: Model): Digest.Digest => ({
  count: model.length,
  sum: model.map(Digest.hash).reduce(Digest.plus, 0)
})

/** Asserts that a set matches its model. Printing comes last, because it changes the log's cache. */
export const assertMatches = (store: GSet, model: Model, from: number, to: number) => {
  assert.strictEqual(store.size, model.length)
  assert.deepStrictEqual(store.digest, digestOf(model))
  // Node's own assertion, because vitest's takes five times as long.
  deepStrictEqual(store.slice(), model)
  deepStrictEqual(store.slice(from), model.slice(from))
  deepStrictEqual(store.slice(from, to), model.slice(from, to))
  assert.strictEqual(store.printed().print(), print(model))
}

const upTo = (maximum: number) => Schema.Int.check(Schema.isBetween({ minimum: 0, maximum }))

/** One random operation: what is added to which earlier set, and which set is checked afterwards. */
const Growth = Schema.Struct({
  to: upTo(1000),
  few: Schema.Array(Few),
  /** Numbered values, enough of them to fill blocks of printed text. */
  many: Schema.Struct({ from: upTo(900), count: Schema.Literals([0, 1, 100, 511, 512, 513, 700]) }),
  look: upTo(1000),
  from: upTo(1600),
  until: upTo(1600)
})

export const VersionTree = Schema.Struct({
  growths: Schema.Array(Growth).check(Schema.isMinLength(1), Schema.isMaxLength(12))
})

export const assertVersionsMatch = ({ growths }: typeof VersionTree.Type) => {
  const tree: Array<{ readonly store: GSet; readonly model: Model; readonly printed: Printed }> = [
    { store: GSet.empty, model: [], printed: GSet.empty.printed() }
  ]
  const pick = (index: number) => tree[index % tree.length] ?? assert.fail("the tree is never empty")
  for (const { few, from, look, many, to, until } of growths) {
    const base = pick(to)
    const values = [...few, ...numbered(many.count, many.from), ...few]
    const store = Sets.addTo(asGSet(base.store), values)
    tree.push({ store, model: addTo(base.model, values), printed: store.printed() })
    const seen = pick(look)
    assertMatches(seen.store, seen.model, from, until)
  }
  for (const { model, printed, store } of tree) {
    assertMatches(store, model, model.length >> 1, model.length)
    assert.strictEqual(printed.print(), print(model))
  }
}
