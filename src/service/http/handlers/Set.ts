/**
 * The endpoints of the set.
 */
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"
import * as Ref from "effect/Ref"
import * as Stream from "effect/Stream"
import { Gossip } from "../../../node/api/Gossip.ts"
import { setIn } from "../../../node/api/Replicas.ts"
import { asGSet } from "../../../node/gossip/data/GSet.ts"
import { Journal } from "../../../node/runtime/persistence/Journal.ts"
import { NodeState } from "../../../node/runtime/step/State.ts"
import { drawWriter } from "../../map/data/Version.ts"
import { limits as mapLimits } from "../../map/Messages.ts"
import type * as Body from "../Body.ts"
import { limits } from "../Limits.ts"
import * as Pages from "../Pages.ts"
import * as Problems from "../Problems.ts"
import { empty, printed } from "../Responses.ts"
import type { Handlers } from "../Router.ts"
import * as Texts from "../Texts.ts"

/**
 * A cursor is an index and the id of the process, because another process may have learned the values in another order.
 */
const parseCursor = (cursor: string, processId: string): Effect.Effect<number, Problems.BadRequest | Problems.Gone> => {
  const [, id, index] = /^([0-9a-z]+)-(\d{1,15})$/.exec(cursor) ?? []
  if (id === processId) return Effect.succeed(Number(index))
  return id === undefined
    ? Effect.fail(new Problems.BadRequest({ detail: "after: must be the `next` or the Gossip-Cursor of a page" }))
    : Effect.fail(new Problems.Gone({ detail: "after: is from another node, or from before a restart; begin again" }))
}

const print: Pages.Print<string> = (text) => [text]

/** Makes the handlers. */
export const make = Effect.fnUntraced(function* (withValue: Body.WithValue) {
  const gossip = yield* Gossip
  const state = yield* NodeState
  const journal = yield* Journal
  const processId = drawWriter(yield* Random.Random)

  const readPage = Effect.fnUntraced(function* (from: number, limit: number) {
    const store = setIn(yield* Ref.get(state))?.gossip.store
    yield* journal.synced
    const all = store === undefined ? [] : asGSet(store).textsFrom(from)
    return yield* Pages.first(Stream.fromIterable(all, { chunkSize: limit + 1 }), limit, print)
  })

  return {
    add: ({ exchange }) =>
      withValue(exchange, limits.bodyBytes, (value) => Effect.as(Problems.mapRefusal(gossip.add(value)), empty(204))),
    read: Effect.fnUntraced(function* ({ query: { after = "", limit = mapLimits.pageSize } }) {
      const from = after === "" ? 0 : yield* parseCursor(after, processId)
      const { elements, hasMore } = yield* readPage(from, Number(limit))
      const cursor = `${processId}-${from + elements.length}`
      const parts = Pages.partsOf("values", elements, print, { next: hasMore ? cursor : undefined })
      return printed(Texts.measure(parts), { "gossip-cursor": cursor })
    })
  } satisfies Handlers<"set">
})
