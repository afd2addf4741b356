/** When the forwarding of a value ends: the `until` of a `gossip`. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { asGSet } from "../../../../src/node/gossip/data/GSet.ts"
import type { Request } from "../../../../src/node/replication/Messages.ts"
import type { State } from "../../../../src/node/replication/State.ts"
import { names } from "../../runtime/Cluster.ts"
import { initialState, takeStep, type Taken } from "../Steps.ts"

const receive = (state: State, now: number, from: string, message: Request, more = false) =>
  takeStep(
    state,
    { _tag: "Received", from, to: "n1", id: undefined, isReply: false, message },
    { self: "n1", nodes: names(5), now, wall: now, more },
    "seed 1"
  )

/** The `until` of each message that a step has forwarded. */
const ends = ({ outputs }: Taken) =>
  outputs.flatMap((output) =>
    output._tag === "Send" && output.body.type === "gossip" && output.body.kind === "forward" ? [output.body.until] : []
  )

const forward = (value: number, until?: number): Request => ({
  type: "gossip",
  kind: "forward",
  values: [value],
  until
})
const broadcast: Request = { type: "broadcast", message: 1 }
const list: Request = { type: "gossip", kind: "list", values: [0], meeting: 0, wait: 10, needed: 10 }

it.effect.each([
  { node: "has seen a meeting work", settings: {}, hasMet: true, until: 300 },
  { node: "has seen no meeting yet", settings: {}, hasMet: false, until: undefined },
  { node: "may come too late to hosts", settings: { attendance: 0.5 }, hasMet: true, until: undefined },
  { node: "does not repair", settings: { repair_interval_ms: 0 }, hasMet: true, until: undefined },
  { node: "does not meet", settings: { meeting_ms: 0 }, hasMet: true, until: undefined }
])("a node that $node forwards a broadcast to two peers, with the deadline $until", ({ hasMet, settings, until }) =>
  Effect.gen(function* () {
    const fresh = yield* initialState({ meeting_ms: 150, ...settings })
    const state = hasMet ? receive(fresh, 20, "n2", list).after : fresh
    assert.deepStrictEqual(ends(receive(state, 150, "c1", broadcast)), [until, until])
  })
)

it.effect("a peer's value that arrives before its `until` deadline is forwarded with the same deadline", () =>
  Effect.gen(function* () {
    assert.deepStrictEqual(ends(receive(yield* initialState(), 299, "n2", forward(1, 300))), [300, 300])
  })
)

it.effect("a peer's value whose meeting has begun is not forwarded, but kept for a later meeting", () =>
  Effect.gen(function* () {
    const taken = receive(yield* initialState(), 300, "n2", forward(1, 300))
    assert.deepStrictEqual(ends(taken), [])
    assert.deepStrictEqual(asGSet(taken.after.gossip.store).slice(), [1])
    assert.isAbove(taken.after.gossip.meetings.dueMs ?? 0, 300)
  })
)

it.effect("a node that does not meet forwards a peer's value however late it is", () =>
  Effect.gen(function* () {
    const state = yield* initialState({ meeting_ms: 0 })
    assert.deepStrictEqual(ends(receive(state, 900, "n2", forward(1, 300))), [undefined, undefined])
  })
)

it.effect("a message that forwards several values carries the latest of their deadlines", () =>
  Effect.gen(function* () {
    const { after } = receive(yield* initialState(), 200, "n2", forward(1, 450), true)
    assert.deepStrictEqual(ends(receive(after, 200, "n2", forward(2, 300))), [450, 450])
    assert.deepStrictEqual(ends(receive(after, 200, "n2", forward(2))), [undefined, undefined])
  })
)
