/**
 * The layout of NATS subjects: `gossip.<cluster>.<to>.<from>`.
 *
 * The receiver takes the sender's name from the subject, not from the payload. So the NATS server's permissions on
 * subjects can prevent a sender from posing as another.
 */
import * as Result from "effect/Result"
import type { NodeId } from "../../node/protocol/Message.ts"

/**
 * The group address whose messages go to just one node, which the NATS server chooses. No encoded name starts with `@`,
 * so a group address cannot collide with a node's name.
 */
export const anyNode = "@any"
/** The group address at which every node gets the message. */
export const allNodes = "@all"
/** The group address of heartbeats. */
export const members = "@members"

/**
 * The `dest` with which a node's components send to {@link allNodes}. It begins with a space, so it cannot be the name
 * of a node or the address of a client's inbox.
 */
export const allAddress: NodeId = " all"

/** Matches the names that can be used as a subject token without encoding. */
const plainName = /^[\w-]+$/

/** Encodes a name as one subject token. */
export const encode = (name: string): string =>
  plainName.test(name) ? name : encodeURIComponent(name.toWellFormed()).replaceAll(".", "%2E").replaceAll("*", "%2A")

/**
 * Decodes a subject token; undefined if it is not a valid name. White space is invalid, because it would be mistaken
 * for the separator of {@link atInbox}.
 */
const decode = (token: string): string | undefined => {
  if (plainName.test(token)) return token
  const name = Result.getOrUndefined(Result.try(() => decodeURIComponent(token)))
  return name === undefined || /^$|\s/.test(name) ? undefined : name
}

/** Builds a subject from encoded tokens. */
const subject = (cluster: string, to: string, from: string): string => `gossip.${encode(cluster)}.${to}.${from}`

/** The subject on which `sender` writes to a node or a client. */
export const to = (cluster: string, receiver: NodeId, sender: NodeId): string =>
  subject(cluster, encode(receiver), encode(sender))

/** The subject on which `sender` writes to a group address. */
export const toGroup = (cluster: string, group: typeof anyNode | typeof allNodes | typeof members, sender: NodeId) =>
  subject(cluster, group, encode(sender))

/** The wildcard subject of all messages to a node or a client. */
export const wildcard = (cluster: string, receiver: NodeId): string => subject(cluster, encode(receiver), "*")

/** The wildcard subject of all messages to a group address. */
export const groupWildcard = (cluster: string, group: typeof anyNode | typeof allNodes | typeof members): string =>
  subject(cluster, group, "*")

/**
 * The reply subject of `who` messages, on which the NATS server reports "no responders". It matches the node's own
 * wildcard subject, so it needs no extra permission.
 */
export const probe = (cluster: string, node: NodeId): string => subject(cluster, encode(node), "@probe")

/** The subject for a message's `dest`: all nodes, a client's inbox, or one node. */
export const route = (cluster: string, dest: NodeId, sender: NodeId): string =>
  dest === allAddress ? toGroup(cluster, allNodes, sender) : (inboxOf(dest) ?? to(cluster, dest, sender))

/** The sender in a subject; undefined if its last token is not a valid name. */
export const senderOf = (text: string): NodeId | undefined => decode(text.slice(text.lastIndexOf(".") + 1))

/**
 * The address of a client that waits for its reply at an inbox, as NATS's request-reply does. Messages to this address
 * go to the inbox.
 */
export const atInbox = (sender: NodeId, inbox: string): NodeId => `${sender} ${inbox}`

/** The inbox in an address; undefined if it has none. */
const inboxOf = (name: NodeId): string | undefined => {
  const at = name.indexOf(" ")
  return at === -1 ? undefined : name.slice(at + 1)
}

/**
 * Whether a reply subject is safe to publish to. Without this check, a client could choose a reply subject that makes
 * the node publish, with the node's permissions, to other nodes or to the NATS server's system subjects.
 */
export const isSafeInbox = (inbox: string): boolean => !/^(gossip\.|\$)/.test(inbox)
