/**
 * Who writes to whom, as subjects of NATS: `gossip.<cluster>.<to>.<from>`.
 *
 * The receiver takes the sender from the subject, not from the message. So the permissions of a server, which are about subjects, stop
 * whoever writes in the name of another.
 */
import * as Result from "effect/Result"
import type { NodeId } from "../../protocol/Message.ts"

/** Receivers that are no single node. No name is encoded like that. */
export const anyNode = "@any"
/** Every node gets what is sent to this receiver. */
export const allNodes = "@all"
/** Heartbeats go to this receiver. */
export const members = "@members"

/** What a node's parts call {@link allNodes}. It begins with a space, so it is neither a node nor a client's inbox. */
export const everybody: NodeId = " all"

/** A name as one token of a subject. Letters, digits, `-` and `_` stay as they are. */
export const encode = (name: string): string =>
  encodeURIComponent(name.replaceAll(/\p{Surrogate}/gu, "\uFFFD"))
    .replaceAll(".", "%2E")
    .replaceAll("*", "%2A")

/**
 * The name that a token stands for; undefined if it is none. A name with white space is none: it would be taken for that of somebody
 * who waits for a reply at an inbox.
 */
const decode = (token: string): string | undefined => {
  const name = Result.getOrUndefined(Result.try(() => decodeURIComponent(token)))
  return name === undefined || /^$|\s/.test(name) ? undefined : name
}

/** The subject of messages from one to another in a cluster. The receiver may be one of those above, or `*`. */
const between = (cluster: string, to: string, from: string): string => `gossip.${encode(cluster)}.${to}.${from}`

/** Where somebody writes to a node or a client. */
export const to = (cluster: string, receiver: NodeId, sender: NodeId): string =>
  between(cluster, encode(receiver), encode(sender))

/** Where somebody writes to several nodes, or to any. */
export const toSome = (cluster: string, receivers: typeof anyNode | typeof allNodes | typeof members, sender: NodeId) =>
  between(cluster, receivers, encode(sender))

/** All subjects on which somebody is written to. */
export const of = (cluster: string, receiver: NodeId): string => between(cluster, encode(receiver), "*")

/** All subjects on which several nodes are written to. */
export const ofSome = (cluster: string, receivers: typeof anyNode | typeof allNodes | typeof members): string =>
  between(cluster, receivers, "*")

/** The reply subject at which the server tells a node that nobody subscribes to heartbeats. It is among the node's own subjects. */
export const probe = (cluster: string, node: NodeId): string => between(cluster, encode(node), "@probe")

/** The subject of a message from a node to one of the names that its parts know. */
export const route = (cluster: string, dest: NodeId, sender: NodeId): string =>
  dest === everybody ? toSome(cluster, allNodes, sender) : (inboxOf(dest) ?? to(cluster, dest, sender))

/** Who wrote on a subject; undefined if that is nobody's name. */
export const senderOf = (subject: string): NodeId | undefined => decode(subject.slice(subject.lastIndexOf(".") + 1))

/**
 * The name of somebody who waits for the reply to a request at an inbox of its own. NATS's clients do that. What is sent to this name
 * goes to the inbox.
 */
export const atInbox = (sender: NodeId, inbox: string): NodeId => `${sender} ${inbox}`

/** The inbox in a name; undefined if the name has none. */
const inboxOf = (name: NodeId): string | undefined => {
  const at = name.indexOf(" ")
  return at === -1 ? undefined : name.slice(at + 1)
}

/**
 * Whether a reply may go to an inbox. Otherwise, a client could let a node write to others of the cluster, or to the server, in its
 * name.
 */
export const isInbox = (inbox: string): boolean => !/^(gossip\.|\$)/.test(inbox)
