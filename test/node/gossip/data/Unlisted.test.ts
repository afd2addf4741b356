/**
 * Cohorts of unlisted values behave as if each value were tracked individually, with its attempts and the time of
 * the next.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Schema from "effect/Schema"
import { hash } from "../../../../src/node/gossip/data/Digest.ts"
import type { Item } from "../../../../src/node/gossip/data/Replica.ts"
import * as Unlisted from "../../../../src/node/gossip/data/Unlisted.ts"
import * as Sets from "../Sets.ts"

/** The model: each unlisted value with its attempts and the time of the next. */
type Model = Map<number, { readonly meetings: number; readonly next: number }>

const integers = (from: number, to: number): ReadonlyArray<number> =>
  Array.from({ length: to - from }, (_, index) => from + index)

const numbers = (items: ReadonlyArray<Item>): ReadonlyArray<number> => items.map(({ packed }) => Number(packed))

const hashesOf = (values: ReadonlyArray<number>) => new Set(values.map(hash))

const Small = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 9 }))

const Action = Schema.Union([
  /** Values are learned of which some are listed already, then some that are not. */
  Schema.Struct({ type: Schema.tag("learn"), listed: Small, count: Small, next: Small }),
  Schema.Struct({ type: Schema.tag("bring"), begin: Small, most: Small, next: Small }),
  Schema.Struct({
    type: Schema.tag("confirm"),
    listed: Schema.Array(Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 60 })))
  })
]).pipe(Schema.toTaggedUnion("type"))

describe("unlisted values", () => {
  it.prop(
    "Unlisted behaves like a model that tracks each value individually, under any sequence of operations",
    { actions: Schema.Array(Action) },
    ({ actions }) => {
      const model: Model = new Map()
      let unlisted = Unlisted.none
      let size = 0
      const assertSame = () => {
        const values = [...model.keys()].toSorted((a, b) => a - b)
        assert.deepStrictEqual(numbers(Unlisted.items(unlisted)), values)
        assert.strictEqual(
          Unlisted.hasUnsent(unlisted),
          values.some((value) => model.get(value)?.meetings === 0)
        )
        assert.strictEqual(Unlisted.size(unlisted), model.size)
        assert.strictEqual(
          Unlisted.earliestMs(unlisted),
          Math.min(Infinity, ...[...model.values()].map(({ next }) => next))
        )
      }
      for (const action of actions)
        Action.match(action, {
          learn: ({ listed, count, next }) => {
            const from = size + listed
            size = from + count
            unlisted = Unlisted.add(unlisted, Sets.itemsOf(integers(from, size)), next, 0)
            for (const value of integers(from, size)) model.set(value, { meetings: 0, next })
            assertSame()
          },
          bring: ({ begin, most, next }) => {
            const brought: Array<number> = []
            const givenUp: Array<number> = []
            let unanswered = 0
            for (const [value, { meetings, next: earliest }] of model) {
              if (earliest > begin) continue
              if (meetings < most) {
                brought.push(value)
                if (meetings > 0) unanswered++
                model.set(value, { meetings: meetings + 1, next })
              } else {
                givenUp.push(value)
                model.delete(value)
              }
            }
            const what = Unlisted.bring(unlisted, { beginMs: begin, maxAttempts: most, retryMs: next })
            assert.deepStrictEqual(
              numbers(what.items),
              brought.toSorted((a, b) => a - b)
            )
            assert.strictEqual(what.givenUp, givenUp.length)
            assert.strictEqual(what.retried, unanswered)
            unlisted = what.unlisted
            assertSame()
          },
          confirm: ({ listed }) => {
            const expected = [...new Set(listed)].filter((value) => model.has(value)).toSorted((a, b) => a - b)
            const [taken, rest] = Unlisted.takeListed(unlisted, hashesOf(listed))
            assert.deepStrictEqual(numbers(taken), expected)
            for (const value of expected) model.delete(value)
            unlisted = rest
            assertSame()
          }
        })
    },
    { arbitrary: { runs: 500, seed: 1 } }
  )

  it("unlisted values that are learned one right after the other form one cohort", () => {
    let unlisted = Unlisted.none
    for (const value of integers(0, 1000)) unlisted = Unlisted.add(unlisted, Sets.itemsOf([value]), -Infinity, value)
    assert.lengthOf(unlisted, 1)
  })
})
