/** The invariant checks detect violations, and values and settings survive a crash. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Listed from "../../../src/node/gossip/data/Listed.ts"
import { violations } from "../../../src/node/gossip/Component.ts"
import { Peers } from "../../../src/node/gossip/Peers.ts"
import { countSent, type State, update } from "../../../src/node/gossip/State.ts"
import { recover, withGossip } from "../../../src/node/replication/State.ts"
import { asGSet, GSet } from "../../../src/node/gossip/data/GSet.ts"
import * as Unlisted from "../../../src/node/gossip/data/Unlisted.ts"
import { initialState, snapshotState } from "./Steps.ts"
import * as Sets from "./Sets.ts"

const values = (count: number) => Array.from({ length: count }, (_, index) => index)

const storeOf = (count: number) => Sets.setOf(values(count))

/** Index ranges of unlisted values. */
type Ranges = ReadonlyArray<{ readonly from: number; readonly to: number }>

const unlistedAt = (ranges: Ranges): Unlisted.Unlisted =>
  ranges.reduce((all, { from, to }) => Unlisted.add(all, Sets.itemsOf(values(to).slice(from)), 0, 0), Unlisted.none)

/** The state with this store, in which the values in these ranges are unlisted. */
const withStore = (state: State, store: GSet, ranges: Ranges, due: number | undefined = 100): State =>
  update(state, {
    store,
    unlisted: unlistedAt(ranges),
    meetings: { ...state.meetings, dueMs: ranges.length === 0 ? undefined : due }
  })

/** The state after the meeting that began at `begin` has listed these values. */
const listing = (state: State, begin: number, fresh: ReadonlyArray<number>): State => {
  const listed = Listed.add(state.meetings.listed, begin, Sets.itemsOf(fresh), new Set())
  return update(state, { meetings: { ...state.meetings, listed } })
}

/** A state of ten values, some of them unlisted. */
const stateOf = (ranges: Ranges) => Effect.map(initialState(), ({ gossip }) => withStore(gossip, storeOf(10), ranges))

const range = (from: number, to: number) => ({ from, to })

/** The violations if a state of ten listed values is changed by `change`. */
const violationsAfter = (change: (state: State) => State) =>
  Effect.map(stateOf([]), (state) => violations(state, change(state)))

const assertOne = (found: ReadonlyArray<string>, expected: RegExp) => {
  assert.lengthOf(found, 1)
  assert.match(found[0] ?? "", expected)
}

describe("violations", () => {
  it.effect("an unchanged state violates no invariant", () =>
    Effect.gen(function* () {
      const state = yield* stateOf([range(2, 4), range(8, 10)])
      assert.deepStrictEqual(violations(state, state), [])
    })
  )

  it.effect("learning, listing or bringing values to a meeting violates no invariant", () =>
    Effect.gen(function* () {
      const state = yield* stateOf([range(2, 4), range(8, 10)])
      const store = Sets.addTo(asGSet(state.store), [10])
      for (const ranges of [[range(2, 4), range(8, 11)], [range(3, 4)], [], [range(10, 11)]])
        assert.deepStrictEqual(violations(state, withStore(state, store, ranges)), [])
    })
  )

  it.effect("a set that shrinks is a violation", () =>
    Effect.gen(function* () {
      assertOne(yield* violationsAfter((state) => withStore(state, storeOf(9), [])), /shrank.*10.*9/)
    })
  )

  it.effect("replacing a known value is a violation, even if the set also grows", () =>
    Effect.gen(function* () {
      const store = Sets.setOf([...values(9), "another", 9])
      assertOne(yield* violationsAfter((state) => withStore(state, store, [])), /10.*replaced/)
    })
  )

  it.effect("a set that was copied and grew violates no invariant", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* violationsAfter((state) => withStore(state, storeOf(20), [])), [])
    })
  )

  it.effect("an unlisted value that is not in the set is a violation", () =>
    Effect.gen(function* () {
      const found = yield* violationsAfter((state) => update(state, { unlisted: unlistedAt([range(9, 11)]) }))
      assert.lengthOf(found, 1)
      assert.match(found[0] ?? "", /not known/)
    })
  )

  it.effect("a value that is both confirmed by a meeting and unlisted is a violation", () =>
    Effect.gen(function* () {
      const both = yield* violationsAfter((state) =>
        listing(withStore(state, asGSet(state.store), [range(7, 10)]), 50, [6, 7, 8])
      )
      assertOne(both, /meeting.*50.* 2 .*unlisted/)
    })
  )

  it.effect("more confirmed and unlisted values than the set has are a violation", () =>
    Effect.gen(function* () {
      const many = yield* violationsAfter((state) =>
        listing(withStore(state, asGSet(state.store), [range(7, 10)]), 50, values(8))
      )
      assertOne(many, /10.* 8 .* 3 /)
    })
  )

  it.effect("a meeting that confirmed only values that are no longer unlisted violates no invariant", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(
        yield* violationsAfter((state) =>
          listing(withStore(state, asGSet(state.store), [range(7, 10)]), 50, values(7))
        ),
        []
      )
    })
  )

  it.effect("unlisted values are a violation if no meeting is due or being hosted", () =>
    Effect.gen(function* () {
      const found = yield* violationsAfter((state) => {
        const next = withStore(state, asGSet(state.store), [range(8, 10)])
        return update(next, { meetings: { ...next.meetings, dueMs: undefined } })
      })
      assertOne(found, /no meeting/)
    })
  )
})

describe("recover", () => {
  it.effect("after a crash a node keeps its values and settings, and counts all values as confirmed", () =>
    Effect.gen(function* () {
      const selection = yield* Peers
      const start = yield* initialState({ rounds: 4 })
      const state = countSent(withStore(start.gossip, storeOf(10), [range(8, 10)]), 7)
      const after = recover(withGossip(start, state), selection)
      assert.deepStrictEqual(
        snapshotState(after),
        snapshotState(withGossip(start, update(withStore(start.gossip, storeOf(10), []), { selection })))
      )
      assert.deepStrictEqual(violations(state, after.gossip), [])
    }).pipe(Effect.provide(Peers.layer))
  )
})
