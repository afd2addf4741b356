/**
 * Refuses a name of a cluster or a node that has stray characters, such as the quotes that `docker --env-file` keeps.
 * `"shop"` is another cluster than `shop`, so the node would found an empty cluster, and call itself up to date.
 *
 * The characters are not stripped, because data may live under that very name. A node that finds such data starts.
 */
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as Stray from "../node/text/Stray.ts"
import * as Connection from "./nats/Connection.ts"
import type { NatsError } from "./nats/NatsError.ts"
import type * as NatsTransport from "./nats/NatsTransport.ts"
import { findsPeer } from "./nats/PeerSearch.ts"
import * as StandaloneTransport from "./StandaloneTransport.ts"

/**
 * A node would found a new cluster or folder under a name with stray characters, such as quotes.
 *
 * @category errors
 * @since 0.10.0
 */
export class StrayName extends Data.TaggedError("StrayName")<{ readonly message: string }> {}

/** The names of a node, and where it would look for data. */
export interface Subject<R> {
  readonly cluster: string | undefined
  readonly node: string | undefined
  readonly nats: Omit<NatsTransport.Options, "node"> | undefined
  /** Whether the node of this name has a journal already; undefined for a node in memory. */
  readonly hasJournal: ((node: string) => Effect.Effect<boolean, never, R>) | undefined
}

/** Runs before the node creates a journal, which would let its next start pass this check. */
export const check = Effect.fnUntraced(function* <R>({
  cluster = "",
  hasJournal,
  nats,
  node
}: Subject<R>): Effect.fn.Return<void, StrayName | NatsError, R> {
  const isNodeStray = Stray.isIn(node ?? "")
  if (!isNodeStray && !Stray.isIn(cluster)) return
  const name = isNodeStray ? `the node's name ${JSON.stringify(node)}` : `the cluster's name ${JSON.stringify(cluster)}`
  const refuse = (reason: string) =>
    new StrayName({ message: `${name} has ${Stray.description}, and ${reason}: remove these characters` })
  const self = node ?? (nats === undefined ? StandaloneTransport.defaultName : (yield* Connection.client).host())
  if (hasJournal !== undefined && (yield* hasJournal(self))) return
  if (nats === undefined || (isNodeStray && hasJournal !== undefined)) return yield* refuse("no data has that name")
  const hasPeer = yield* Effect.mapError(findsPeer(nats, cluster, self), ({ message }) =>
    refuse(`no running node was found (${message})`)
  )
  if (!hasPeer) return yield* refuse("this node would found a new, empty cluster")
})
