/**
 * The requests that read the map. A follow-up is for a node that has just answered, so nobody waits for it to start.
 */
import { GetOk, ListOk, WatchOk } from "../../map/Messages.ts"
import type { Client } from "../../nats/Requests.ts"

/** What a node has for a key. */
export const get = ({ ask }: Client, node: string, key: string, isFollowUp: boolean) =>
  ask(node, { request: { type: "map_get", key }, reply: GetOk, isFollowUp })

/** The page of a node's keys that follows the key `after`, or the first. */
export const list = (
  { ask }: Client,
  node: string,
  fields: { readonly prefix: string; readonly after?: string | undefined; readonly limit?: number },
  isFollowUp: boolean
) => ask(node, { request: { type: "map_list", ...fields }, reply: ListOk, isFollowUp })

/** The changes at a node since a cursor. */
export const watch = (
  { ask }: Client,
  node: string,
  fields: { readonly prefix: string; readonly cursor: string; readonly wait_ms: number }
) => ask(node, { request: { type: "map_watch", ...fields }, reply: WatchOk, isFollowUp: true })
