/**
 * The serving side of a pull: this node answers each `gossip_pull` with a page, which is a response of bounded size.
 *
 * A replica with removals (the map) serves all pages of a pull from one snapshot. Without a snapshot, suppose that a
 * key is overwritten during the pull. The new version might belong to a page that was already sent, and the removal of
 * the old version to a page still to come. The pulling node would then get the removal without the replacement.
 *
 * States are immutable, so a snapshot costs only the memory of the items that have been replaced since it was taken.
 */
import { Printed } from "../../protocol/JsonText.ts"
import type { NodeId } from "../../protocol/Message.ts"
import type { Env } from "../../runtime/parts/Component.ts"
import * as Output from "../../runtime/contract/Output.ts"
import * as Batches from "../data/Batches.ts"
import * as Digest from "../data/Digest.ts"
import { textOf } from "../data/Packed.ts"
import * as Pages from "../data/Pages.ts"
import type { Replica } from "../data/Replica.ts"
import { type GossipPull, send } from "../Messages.ts"
import { countSent, digestAsOf, maxMessageBytes, type State, update } from "../State.ts"
import type { Fact, Step } from "../Step.ts"
import * as Ingest from "../primitives/Ingest.ts"

/** A snapshot expires this long after its last request: longer than the largest page takes on the slowest network. */
const snapshotTimeoutMs = 20_000

/**
 * The state of the replica to serve a request from, given the digest of the snapshot that the request asks for.
 * Undefined if this node no longer has that snapshot.
 */
const findSnapshot = ({ snapshots, store }: State, digest: Digest.Digest | undefined): Replica | undefined => {
  if (digest === undefined || store.removals === undefined || Digest.equals(store.digest, digest)) return store
  const found = snapshots.find((snapshot) => Digest.equals(snapshot.store.digest, digest))
  return found && store.removals.rewindTo(found.store)
}

/** `gossip_pull`: answers with one page, and keeps a snapshot if further requests may need it. */
export const onRequest = (before: State, request: typeof GossipPull.Type, peer: NodeId, env: Env): Step => {
  const { buckets, full = false, id, max_bytes = Infinity, snapshot, up_to } = request
  const found = findSnapshot(before, snapshot)
  const store = found ?? before.store
  const message_bytes = Math.min(maxMessageBytes(before), max_bytes)
  const { settings } = before
  const bounds = Pages.boundsOf({ ...settings, message_bytes: Math.min(settings.message_bytes, message_bytes) })
  const { covered, items, omitted, splits } = Pages.answer(store, buckets, bounds, Batches.roomBytes({ message_bytes }))
  const confirmed = up_to === undefined ? undefined : digestAsOf(before, up_to)
  const page = send(peer, {
    type: "gossip_page",
    id,
    covered,
    messages: new Printed(() => `[${items.map(textOf).join()}]`),
    splits,
    ...(omitted.length === 0 ? {} : { omitted: omitted.length, omitted_labels: omitted }),
    digest: store.digest,
    ...(found === undefined ? { torn: true } : {}),
    current: store.showsRemovedItems !== true,
    ...(confirmed === undefined ? {} : { confirmed })
  })
  const isOnlyPage = snapshot === undefined && splits.length === 0
  const others = before.snapshots.filter((other) => other.peer !== peer)
  const state =
    store.removals === undefined || isOnlyPage
      ? before
      : update(before, { snapshots: [...others, { peer, store, expiresMs: env.now + snapshotTimeoutMs }] })
  const facts: ReadonlyArray<Fact> = full || items.length + splits.length === 0 ? [] : [{ _tag: "PageServed" }]
  if (items.length === 0) return [state, [page, ...facts]]
  return [countSent(state, 1), [page, Output.count(Ingest.repairsSent, 1), ...facts]]
}

/** When the next snapshot expires, in ms of `Env.now`. */
export const dueMs = ({ snapshots }: State): number => snapshots[0]?.expiresMs ?? Infinity

/** Drops the snapshots that have expired. */
export const onTick = (state: State, env: Env): Step => [
  dueMs(state) > env.now
    ? state
    : update(state, { snapshots: state.snapshots.filter(({ expiresMs }) => expiresMs > env.now) }),
  []
]
