/**
 * Cohorts of unconfirmed values behave as if each value were tracked individually, with its attempts and the time of
 * the next.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Schema from "effect/Schema"
import { hash } from "../../../../src/node/gossip/data/Digest.ts"
import { type Item, valuesOf } from "../../../../src/node/gossip/data/Replica.ts"
import * as Unconfirmed from "../../../../src/node/gossip/data/Unconfirmed.ts"
import * as Sets from "../Sets.ts"

/** The model: each unconfirmed value with its attempts and the time of the next. */
type Model = Map<number, { readonly meetings: number; readonly next: number }>

const integers = (from: number, to: number): ReadonlyArray<number> =>
  Array.from({ length: to - from }, (_, index) => from + index)

const numbers = (items: ReadonlyArray<Item>): ReadonlyArray<number> => valuesOf(items).map(Number)

const hashesOf = (values: ReadonlyArray<number>) => new Set(values.map(hash))

const Small = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 9 }))

const Action = Schema.Union([
  /** Values are learned of which some are confirmed already, then some that are not. */
  Schema.Struct({ type: Schema.tag("learn"), confirmed: Small, count: Small, next: Small }),
  Schema.Struct({ type: Schema.tag("bring"), begin: Small, most: Small, next: Small }),
  Schema.Struct({
    type: Schema.tag("confirm"),
    listed: Schema.Array(Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 60 })))
  })
]).pipe(Schema.toTaggedUnion("type"))

describe("unconfirmed values", () => {
  it.prop(
    "unconfirmed values are brought, confirmed and given up as if each were tracked individually",
    { actions: Schema.Array(Action) },
    ({ actions }) => {
      const model: Model = new Map()
      let unconfirmed = Unconfirmed.none
      let size = 0
      const assertSame = () => {
        const values = [...model.keys()].toSorted((a, b) => a - b)
        assert.deepStrictEqual(numbers(Unconfirmed.items(unconfirmed)), values)
        assert.strictEqual(
          Unconfirmed.hasUnsent(unconfirmed),
          values.some((value) => model.get(value)?.meetings === 0)
        )
        assert.strictEqual(Unconfirmed.size(unconfirmed), model.size)
        assert.strictEqual(
          Unconfirmed.earliestMs(unconfirmed),
          Math.min(Infinity, ...[...model.values()].map(({ next }) => next))
        )
      }
      for (const action of actions)
        Action.match(action, {
          learn: ({ confirmed, count, next }) => {
            const from = size + confirmed
            size = from + count
            unconfirmed = Unconfirmed.add(unconfirmed, Sets.itemsOf(integers(from, size)), next, 0)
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
            const what = Unconfirmed.bring(unconfirmed, { beginMs: begin, maxAttempts: most, retryMs: next })
            assert.deepStrictEqual(
              numbers(what.items),
              brought.toSorted((a, b) => a - b)
            )
            assert.strictEqual(what.givenUp, givenUp.length)
            assert.strictEqual(what.retried, unanswered)
            unconfirmed = what.unconfirmed
            assertSame()
          },
          confirm: ({ listed }) => {
            const expected = [...new Set(listed)].filter((value) => model.has(value)).toSorted((a, b) => a - b)
            const [confirmed, rest] = Unconfirmed.confirm(unconfirmed, hashesOf(listed))
            assert.deepStrictEqual(numbers(confirmed), expected)
            for (const value of expected) model.delete(value)
            unconfirmed = rest
            assertSame()
          }
        })
    },
    { arbitrary: { runs: 500, seed: 1 } }
  )

  it("unconfirmed values that are learned one right after the other form one cohort", () => {
    let unconfirmed = Unconfirmed.none
    for (const value of integers(0, 1000))
      unconfirmed = Unconfirmed.add(unconfirmed, Sets.itemsOf([value]), -Infinity, value)
    assert.lengthOf(unconfirmed, 1)
  })
})
