/**
 * What Maelstrom's clients tolerate beyond the schemas that a node is written against.
 */
import * as Schema from "effect/Schema"
import * as SchemaTransformation from "effect/SchemaTransformation"
import type { Operation } from "../history/History.ts"
import type { Call } from "./Workload.ts"

/**
 * A list that may be `null` if it is empty, as Go prints a nil slice. Clojure treats `nil` as an empty sequence, but
 * not as an empty map.
 */
export const nullAsEmpty = <A>(
  list: Schema.Codec<ReadonlyArray<A>, unknown>
): Schema.Codec<ReadonlyArray<A>, unknown> =>
  Schema.Unknown.pipe(
    Schema.decodeTo(
      list,
      SchemaTransformation.transform<unknown, unknown>({
        decode: (raw) => (raw === null ? [] : raw),
        encode: (raw) => raw
      })
    )
  )

/**
 * Lets a node answer this query after the client's timeout. Jepsen records such a timeout as `fail` and keeps the
 * client, so under Maelstrom the late reply still has a valid destination.
 */
export const withLateReplies = <Op extends Operation>(call: Call<Op>): Call<Op> => ({
  ...call,
  ask: (body) => {
    const asked = call.ask(body)
    return asked === undefined ? undefined : { ...asked, acceptsLateReply: true }
  }
})
