/** Gossip with a changing membership. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { Peers } from "../../../src/node/gossip/Peers.ts"
import * as InitialSync from "../../../src/node/runtime/persistence/InitialSync.ts"
import type { State } from "../../../src/node/runtime/step/State.ts"
import { print } from "../../../src/node/protocol/JsonText.ts"
import { actionsOf, assemble, lines, message, names } from "../runtime/Cluster.ts"
import { seeded } from "./Seeded.ts"
import { connected } from "./transitions/ScriptedNode.ts"

const members = (...nodes: ReadonlyArray<string>) => ({ _tag: "Members", identity: { self: "n1", nodes } }) as const

const node = assemble(Gossip.layer)

describe("gossip with a changing membership", () => {
  it.effect.each([
    { journal: "no records", initialSync: undefined, readiness: "catching-up" },
    { journal: "records of another component", initialSync: InitialSync.done, readiness: "isolated" }
  ])("a node with an empty set that loses its only peer is $readiness, if its journal had $journal", (given) =>
    Effect.gen(function* () {
      const { after, initial } = yield* node
      const linked = (link: object, ...nodes: ReadonlyArray<string>) =>
        ({ _tag: "Members", identity: { self: "n1", nodes, link: { ...connected, ...link } } }) as const
      const replayed = { ...initial, initialSync: given.initialSync }
      const state = yield* after(replayed, linked({}, "n1", "n2"), linked({ isIsolated: true }, "n1"))
      assert.strictEqual(state.health?.readiness?.state, given.readiness)
    })
  )

  it.effect("a node compares digests as soon as a peer joins or leaves, and not again at once", () =>
    Effect.gen(function* () {
      const { after, initial, step } = yield* node
      const compared = Effect.fnUntraced(function* (before: State, now: number) {
        const [state, { messages }] = yield* step(before, { _tag: "Tick" }, { now })
        assert.deepStrictEqual(
          messages.map(({ body }) => Object.keys(body)),
          [["type", "messages", "confirmed"]]
        )
        return state
      })
      const alone = yield* after(initial, members("n1"), { _tag: "Tick" })
      const [joined] = yield* step(alone, members("n1", "n2"), { now: 500 })
      assert.strictEqual(joined.alarm, 500)
      const later = yield* compared(joined, 500)
      assert.isAbove(later.alarm, 1000)
      const [left] = yield* step(later, members("n1", "n3"), { now: 600 })
      assert.strictEqual(left.alarm, 600)
      yield* compared(left, 600)
    })
  )

  it.effect("a node forwards to the current members", () =>
    Effect.gen(function* () {
      const { after, initial, step } = yield* node
      const broadcast = lines(message({ type: "broadcast", message: 1, msg_id: 1 }))
      const receivers = (state: State) =>
        Effect.map(step(state, broadcast), ([, { messages }]) =>
          messages
            .slice(0, -1)
            .map(({ dest }) => dest)
            .toSorted()
        )
      const before = yield* after(
        initial,
        members("n1", "n2"),
        lines(message({ type: "broadcast", message: 2, msg_id: 1 }))
      )
      assert.deepStrictEqual(yield* receivers(before), ["n2"])
      assert.deepStrictEqual(yield* receivers(yield* after(before, members("n1", "n3", "n4"))), ["n3", "n4"])
    })
  )

  it.effect("values that no meeting had spread when a node lost all its peers are left to anti-entropy", () =>
    Effect.gen(function* () {
      const { after, initial, step } = yield* node
      const broadcast = lines(message({ type: "broadcast", message: 1, msg_id: 1 }))
      const [alone] = yield* step(yield* after(initial, members("n1", "n2"), broadcast), members("n1"), { now: 100 })
      const [joined] = yield* step(alone, members("n1", "n3"), { now: 5000 })
      const [, { messages }] = yield* step(joined, { _tag: "Tick" }, { now: 5000 })
      assert.lengthOf(messages, 1)
      assert.include(print(messages[0]), `"count": 1`)
    })
  )

  it.effect("a node whose clock is behind advances it from a comparison, and then starts a repair", () =>
    Effect.gen(function* () {
      const { after, initial, step } = yield* node
      const joined = yield* after(initial, members("n1", "n2"))
      const hour = 3_600_000
      const compare = { type: "gossip", messages: [], confirmed: { up_to: hour, count: 1, sum: 7 } }
      const [, turn] = yield* step(joined, lines(message(compare, "n2")))
      assert.deepStrictEqual(
        turn.messages.map(({ body, dest }) => [dest, body.type]),
        [["n2", "gossip_sketch"]]
      )
      assert.lengthOf(actionsOf(turn, "Defect"), 0)
    })
  )
})

describe("peer sampling", () => {
  it.effect("a selection that wraps the default one can narrow its peers through withMembers", () =>
    Effect.gen(function* () {
      const random = yield* seeded(1)
      const env = (nodes: ReadonlyArray<string>) => ({ self: "n1", nodes, now: 0, random })
      const narrowed = (yield* Peers).withMembers?.(env(["n1", "n3", "n5"]))
      assert.deepStrictEqual(narrowed?.take(9, undefined, env(names(6)))[0].toSorted(), ["n3", "n5"])
    }).pipe(Effect.provide(Peers.layer))
  )

  it.effect("a node's neighbours are those of the topology that are current members", () =>
    Effect.gen(function* () {
      const random = yield* seeded(1)
      const env = (nodes: ReadonlyArray<string>) => ({ self: "n1", nodes, now: 0, random })
      const before = (yield* Peers).withTopology({ n1: ["n2", "n3"] }, env(["n1", "n2"]))
      assert.deepStrictEqual(before.take(9, undefined, env(names(2)))[0], ["n2"])
      const after = before.withMembers?.(env(names(4)))
      assert.deepStrictEqual(after?.take(9, undefined, env(names(4)))[0].toSorted(), ["n2", "n3"])
    }).pipe(Effect.provide(Peers.layerTopology))
  )
})
