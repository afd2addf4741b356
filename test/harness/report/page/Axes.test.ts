/**
 * The axes of a comparison's charts.
 */
import { assert, it } from "@effect/vitest"
import * as Schema from "effect/Schema"
import { shortenLabels, toLogPositions } from "../../../../src/harness/report/page/Axes.ts"

it("values that span orders of magnitude get a logarithmic axis, also beside 0, and evenly spaced values do not", () => {
  assert.deepStrictEqual(toLogPositions([10, 100, 1000, 10_000]), [1, 2, 3, 4])
  assert.deepStrictEqual(toLogPositions([0, 3, 30, 300])?.[0], 0)
  assert.isUndefined(toLogPositions([1, 2, 4]))
  assert.isUndefined(toLogPositions(Array.from({ length: 20 }, (_, index) => index + 1)))
})

it.each([
  { labels: ["./nodes/old.py", "./nodes/new.py"], texts: ["…/old.py", "…/new.py"] },
  { labels: ["./old/target/node", "./new/target/node"], texts: ["./old/t…", "./new/t…"] },
  { labels: ["/home/me/v1/build/node", "/home/me/v2/build/node"], texts: ["…/me/v1…", "…/me/v2…"] }
])("shortened labels show where $labels differ", ({ labels, texts }) =>
  assert.deepStrictEqual(shortenLabels(labels, 8), texts)
)

it.prop(
  "shortened labels fit, and differ if the labels do",
  { parts: Schema.Array(Schema.Array(Schema.Literals(["a", "b", "/some/folder/"]))) },
  ({ parts }) => {
    const labels = [...new Set(parts.map((some) => some.join("")))]
    const texts = shortenLabels(labels, 6)
    assert.strictEqual(new Set(texts).size, labels.length)
    assert.isTrue(texts.every(({ length }) => length <= 6))
  },
  { arbitrary: { runs: 300, seed: 1 } }
)
