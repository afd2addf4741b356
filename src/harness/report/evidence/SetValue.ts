/**
 * Follows a value of a set through the messages of any protocol: who got it, which messages with it were dropped, and
 * who crashed with it.
 *
 * A message carries a value if some field holds it, at any depth. Small integers also occur as sequence numbers and the
 * like. So a field is ignored if, early in the run, a node sent something in it that the node had never received.
 * If the report traces the values of the run, only the fields of that trace count, so that the two agree.
 */
import * as Arr from "effect/Array"
import * as Predicate from "effect/Predicate"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { areValues, isComposite, key, type Value } from "../../../node/protocol/Value.ts"
import { formatErrorReply } from "../../../node/text/Untrusted.ts"
import { abbreviate, number, plural } from "../../../node/text/Words.ts"
import { valuesOf } from "../../checker/propagation/Propagation.ts"
import { trace } from "../../checker/propagation/Trace.ts"
import {
  betweenServers,
  type FaultPeriod,
  type History,
  type Operation,
  type Transmission
} from "../../history/History.ts"
import { bodyOf, endedAt, readAt } from "../../history/Transmissions.ts"
import type { Case } from "./Case.ts"
import { formatDrop, ms } from "./Messages.ts"
import { crashesOf, describeCrash } from "./NodeFaults.ts"
import * as Services from "./Services.ts"
import * as MessageType from "../../history/MessageType.ts"

const maxDepth = 8
const headerFields = new Set(["type", "msg_id", "in_reply_to"])

/**
 * Calls `visit` with every part of a message's body and its field path. An integer key of an object is visited too,
 * because Go programs often encode a set as the keys of a map.
 */
const walk = (message: Transmission, visit: (part: unknown, path: string) => void): void => {
  const descend = (part: unknown, path: string, depth: number): void => {
    visit(part, path)
    if (depth >= maxDepth || !Predicate.isObjectOrArray(part)) return
    // A list within a list is a tuple, such as [sequence number, value]: each position is a field of its own.
    if (Array.isArray(part)) {
      return part.forEach((member, index) => descend(member, `${path}[${path.endsWith("]") ? index : ""}]`, depth + 1))
    }
    for (const [name, member] of Object.entries(part)) {
      const isInteger = /^\d+$/.test(name)
      if (isInteger) visit(Number(name), `${path}.*`)
      if (depth > 0 || !headerFields.has(name)) descend(member, `${path}.${isInteger ? "*.value" : name}`, depth + 1)
    }
  }
  descend(bodyOf(message), message.type, 0)
}

/** How many messages are sampled for fields that hold numbers other than values. */
const sampleSize = 3000

/** The field paths in which a server sent a number that it had not been sent, and the path of an error's code. */
const findOtherFields = (history: History): ReadonlySet<string> => {
  const isBetweenServers = betweenServers(history)
  const received = new Map([...history.nodes, ...history.services].map((name) => [name, new Set<number>()]))
  const others = new Set(["error.code"])
  for (const message of history.transmissions.slice(0, sampleSize)) {
    const sender = received.get(message.src)
    const receiver = received.get(message.dest)
    if (receiver === undefined) continue
    walk(message, (part, path) => {
      if (typeof part !== "number") return
      if (isBetweenServers(message) && sender?.has(part) !== true) others.add(path)
      else receiver.add(part)
    })
  }
  return others
}

/** Makes a predicate for the messages that carry a value. */
const carrying = (value: Value, otherFields: ReadonlySet<string>) => {
  const id = key(value)
  const isValue = (part: unknown) => {
    const parts: ReadonlyArray<unknown> = [part]
    return isComposite(value) ? areValues(parts) && key(parts[0] ?? null) === id : part === value
  }
  return (message: Transmission): boolean => {
    if (typeof value === "number" && !message.text.includes(id)) return false
    let isFound = false
    walk(message, (part, path) => (isFound ||= !otherFields.has(path) && isValue(part)))
    return isFound
  }
}

/** Where a value went. */
interface Flow {
  /** The first message that brought it to each server. */
  readonly deliveries: ReadonlyMap<NodeId, Transmission>
  /**
   * The messages with the value that were sent to a server that lacked it, but were dropped, or had not arrived by that
   * server's last read.
   */
  readonly drops: ReadonlyArray<Transmission>
  /** The messages that brought the value to a node before its final read, in order of arrival. */
  readonly arrivalsAt: (node: NodeId) => ReadonlyArray<Transmission>
  /** For each node that sent the value to itself and to no other server: its first such message. */
  readonly sentOnlyToSelf: ReadonlyArray<Transmission>
}

/** When the last read of each of these nodes reached it. What arrives later need not show in the reply. */
const lastReadTimes = (found: Case, nodes: ReadonlySet<NodeId>): ReadonlyMap<NodeId, number> =>
  new Map(
    found.run.history.operations
      .filter(({ final, node }) => final && nodes.has(node))
      .map((read) => {
        const [request] = found.clientMessagesOf(read)
        return [read.node, (request && readAt(request)) ?? read.invoked]
      })
  )

/** Follows a value from the node that a client gave it to, until the last read of each node that lacks it. */
const follow = (
  history: History,
  origin: NodeId,
  since: number,
  carries: (message: Transmission) => boolean,
  lastReadAt: ReadonlyMap<NodeId, number>
): Flow => {
  const isInTime = (message: Transmission) => (readAt(message) ?? Infinity) < (lastReadAt.get(message.dest) ?? Infinity)
  const isBetweenServers = betweenServers(history)
  const later = history.transmissions.filter((one) => one.sent >= since && isBetweenServers(one))
  const messages = later.filter(({ dest }) => dest !== origin)
  // A part of a message may equal the value by chance, so it counts only if the sender had the value by then.
  const passesOn = (message: Transmission, senderLearnedAt: number) =>
    (message.src === origin || senderLearnedAt <= message.sent) && carries(message)
  const arrivals = messages.flatMap((message) => {
    const at = readAt(message)
    return at === undefined || !isInTime(message) ? [] : [{ from: message.src, to: message.dest, at, message }]
  })
  const deliveries = new Map(
    trace(arrivals, { carries: ({ message }, senderLearnedAt) => passesOn(message, senderLearnedAt) })
      .map(({ arrival }) => arrival.message)
      .toSorted((a, b) => a.id - b.id)
      .map((message) => [message.dest, message])
  )
  const learnedAt = (node: NodeId) => {
    const delivery = deliveries.get(node)
    return delivery === undefined ? Infinity : endedAt(delivery)
  }
  const drops = messages.filter(
    (one) => !isInTime(one) && learnedAt(one.dest) > endedAt(one) && passesOn(one, learnedAt(one.src))
  )
  const sentOnlyToSelf = Object.entries(Arr.groupBy(later, ({ src }) => src)).flatMap(([node, sent]) => {
    const hasValue = (one: Transmission) => passesOn(one, learnedAt(node))
    const toSelf = sent.find((one) => one.dest === node && hasValue(one))
    return toSelf === undefined || sent.some((one) => one.dest !== node && hasValue(one)) ? [] : [toSelf]
  })
  const arrivalsAt = (node: NodeId) =>
    later
      .filter((one) => one.dest === node && one.src !== node && isInTime(one) && passesOn(one, learnedAt(one.src)))
      .toSorted((a, b) => endedAt(a) - endedAt(b))
  return { deliveries, drops, arrivalsAt, sentOnlyToSelf }
}

/** How many nodes get a note of their own. */
const maxNodes = 4

const describe = ({ sent, src, type }: Transmission): string =>
  `the ${MessageType.noun(type)} that ${src} sent at ${ms(sent)}`

/** How many messages are highlighted that may carry a value in an unknown form. */
const maxCandidates = 4

/**
 * Highlights the first messages to other servers that an addition caused, undelivered messages first. They may carry
 * the value although it is not recognized: for example, Go's `omitempty` leaves out a 0. Returns whether there are any.
 */
const highlightCandidates = (found: Case, addition: Operation): boolean => {
  const candidates = found
    .serverMessagesOf(addition)
    // With a false `src`, a message may have been meant for another server, whatever its `dest` is.
    .filter(({ by, dest, src }) => dest !== src || by !== undefined)
    .toSorted((a, b) => Number(a.fate._tag === "Delivered") - Number(b.fate._tag === "Delivered"))
  for (const message of candidates.slice(0, maxCandidates)) found.highlight(message)
  return candidates.length > 0
}

/** Notes why the value never reached these nodes. */
const noteUnreached = (
  found: Case,
  id: string,
  addition: Operation,
  nodes: ReadonlyArray<NodeId>,
  flow: Flow
): void => {
  const { deliveries, drops, sentOnlyToSelf } = flow
  const byNode = new Map(Object.entries(Arr.groupBy(drops, ({ dest }) => dest)))
  const attempts = nodes.flatMap((node) => {
    const same = byNode.get(node)
    return same === undefined ? [] : [same]
  })
  for (const same of attempts.slice(0, maxNodes)) {
    const first = same[0]
    const last = Arr.lastNonEmpty(same)
    const pending = same.find(({ fate }) => fate._tag !== "Dropped")
    found.highlight(first)
    found.highlight(pending ?? last)
    const again =
      last.sent === first.sent
        ? "and it was never sent again"
        : same.length === 2
          ? `as was 1 more, sent at ${ms(last.sent)}`
          : `as were ${number(same.length - 1)} more, the last sent at ${ms(last.sent)}`
    found.notes.push(
      pending === undefined
        ? `${first.dest} never learned ${id}: ${describe(first)} was ${formatDrop(first)}, ${again}`
        : `${id} was late, and may not be lost: ${describe(pending)} had not reached ${first.dest} by its last read`
    )
  }
  if (attempts.length > maxNodes)
    found.notes.push(`likewise ${plural(attempts.length - maxNodes, "more node", "more nodes")}`)
  // The messages do not show what a node wrote after the network began to ignore its output.
  if (found.ignoredNode() !== undefined) return
  const ignored = nodes.filter((node) => !byNode.has(node))
  if (ignored.length === 0) return
  const isRecognized = deliveries.size + drops.length > 0
  if (!isRecognized && highlightCandidates(found, addition)) {
    found.show(sentOnlyToSelf)
    found.notes.push(`${id} was not recognized in the messages between nodes that followed ${found.cite(addition)}`)
    return
  }
  for (const message of sentOnlyToSelf.slice(0, maxNodes)) {
    found.highlight(message, "to itself")
    found.notes.push(`${message.src} sent ${id} only to itself`)
  }
  if (isRecognized) found.notes.push(`no message to ${abbreviate(ignored, ", ")} mentions ${id}`)
  else if (sentOnlyToSelf.length === 0) found.notes.push(`no message between nodes mentions ${id}`)
}

/** A node that got the value, with the first message that brought the value, and when the node read that message. */
type Receiver = readonly [node: NodeId, message: Transmission | undefined, at: number]

/**
 * Notes a node that got the value, and lacks it in the end. A crash is named only if it is the one crash between the
 * node's last sign of the value (its acknowledgement, or a read) and its next read, and if no message has brought the
 * value back since.
 */
const noteHolder = (found: Case, value: Value, addition: Operation, [node, , since]: Receiver, flow: Flow): void => {
  const id = key(value)
  const replies = found.run.history.operations.filter((one) => one.node === node && one.ending === "ok")
  const sign = replies.findLast((one) => one === addition || shows(one, value))
  const heldAt = sign?.completed ?? since
  const miss = replies.find(({ invoked, isQuery }) => isQuery && invoked > heldAt)
  const [crash, second] = crashesOf(found, node, heldAt)
  for (const one of [crash, second]) if (one !== undefined) found.faults.add(one)
  const isCause = ({ from }: FaultPeriod) =>
    from < (miss?.invoked ?? Infinity) &&
    (second === undefined || second.from > (miss?.completed ?? Infinity)) &&
    flow.arrivalsAt(node).every((message) => endedAt(message) <= from)
  const hasAcknowledged = replies.includes(addition) && addition.completed <= (crash?.from ?? Infinity)
  const [verb, at] = hasAcknowledged ? ["acknowledged", addition.completed] : ["received", since]
  found.notes.push(
    sign !== undefined && crash !== undefined && isCause(crash)
      ? `${node} ${verb} ${id} at ${ms(at)} and ${describeCrash(crash)} ${ms(crash.from - at)} later; ` +
          `it did not recover ${id} after its restart`
      : `${node} ${verb} ${id} at ${ms(at)}, but its last read misses it`
  )
}

/** Notes a node that got the value and lacks it in the end: either it refused every copy, or it lost the value. */
const noteReceiver = (found: Case, value: Value, addition: Operation, receiver: Receiver, flow: Flow): void => {
  const [node, first, at] = receiver
  // A node may acknowledge an addition and then send an error too. Its client has seen only the acknowledgement.
  const hasAcknowledged = node === addition.node && addition.ending === "ok"
  const error = first === undefined || hasAcknowledged ? undefined : found.errorOf(first)
  // An error without `in_reply_to` may answer another message.
  if (first === undefined || error === undefined || !found.isReply(error))
    return noteHolder(found, value, addition, receiver, flow)
  const accepted = flow.arrivalsAt(node).find((message) => found.errorOf(message) === undefined)
  if (accepted !== undefined) {
    found.show([accepted])
    return noteHolder(found, value, addition, [node, accepted, endedAt(accepted)], flow)
  }
  found.highlight(first)
  found.highlight(error)
  // An error such as 13 leaves open whether the node stored the value, so a later crash may matter too.
  for (const crash of crashesOf(found, node, at).slice(0, 1)) found.faults.add(crash)
  found.notes.push(
    `${node} got ${key(value)} in ${describe(first)}, and answered with ${formatErrorReply(bodyOf(error))}`
  )
}

/** How often a reply lists a value. */
const countIn = (reply: object, id: string): number =>
  Arr.countBy(Object.values(reply).filter(Array.isArray).flat(), (element) => key(element) === id)

/** Whether a list holds a value. This runs on every read of a run, so scalars are compared without printing them. */
const holds = (list: unknown, value: Value): boolean =>
  Array.isArray(list) && (isComposite(value) ? list.map(key).includes(key(value)) : list.includes(value))

/** Whether the reply of an operation lists a value. */
const shows = ({ reply }: Operation, value: Value): boolean =>
  Object.values(reply ?? {}).some((field) => holds(field, value))

/**
 * Notes the repeated deliveries of a value to a node, if its read lists the value once for each delivery. Otherwise
 * they explain nothing: gossip delivers most values more than once.
 */
const noteRepeatedDelivery = (
  found: Case,
  id: string,
  read: Operation,
  carries: (message: Transmission) => boolean
): void => {
  const since = found.operations[0]?.invoked ?? 0
  const deliveries = found.run.history.transmissions
    .filter(
      (one) =>
        one.dest === read.node && one.sent >= since && (readAt(one) ?? Infinity) <= read.completed && carries(one)
    )
    .toSorted((a, b) => endedAt(a) - endedAt(b))
  const [first, second] = deliveries
  const listedCount = countIn(read.reply ?? {}, id)
  // A message that arrives while the read is in progress may or may not show in its reply.
  const earlierCount = Arr.countBy(deliveries, (one) => endedAt(one) < read.invoked)
  if (first === undefined || second === undefined) return
  if (listedCount < earlierCount || listedCount > deliveries.length) return
  found.highlight(first)
  found.highlight(second, `${id} again`)
  const received = listedCount > 2 ? `${number(listedCount)} copies of ${id}; the first two came` : `${id} twice:`
  found.notes.push(
    `${read.node} received ${received} from ${first.src} at ${ms(endedAt(first))}, ` +
      `and from ${second.src} at ${ms(endedAt(second))}`
  )
}

/**
 * Whether some message between servers holds a value, even if that message was lost. `carries` ignores the fields that
 * seem to hold sequence numbers. In the messages of the addition, which the evidence shows, those fields count too.
 */
const isInSomeField = (
  found: Case,
  value: Value,
  addition: Operation,
  carries: (message: Transmission) => boolean
): boolean => {
  const { history } = found.run
  const isBetweenServers = betweenServers(history)
  return (
    found.serverMessagesOf(addition).some(carrying(value, new Set())) ||
    history.transmissions.some((one) => one.sent >= addition.invoked && isBetweenServers(one) && carries(one))
  )
}

/** Gathers the evidence for a value of a set that is lost, missing, duplicated or unexpected. */
export const analyze = (found: Case, value: Value): void => {
  const { history } = found.run
  const id = key(value)
  const addition = found.operations.find(({ isQuery }) => !isQuery)
  const reads = found.operations.filter(({ isQuery }) => isQuery)
  for (const read of reads) {
    found.show(found.messagesOf(read))
    const reply = found.clientMessagesOf(read).at(-1)
    if (reply === undefined || shows(read, value)) continue
    found.highlight(reply, `without ${id}`)
    const hiding = Services.staleReadsDuring(found, read).filter(
      (stale) => holds(stale.previous.value, value) && !holds(stale.value, value)
    )
    Services.noteStaleReads(found, read, hiding)
  }
  if (addition === undefined || history.transmissions.length === 0) return
  found.show(found.clientMessagesOf(addition))
  const carries = found.run.isTraced()
    ? (message: Transmission): boolean => valuesOf(message).some((one) => key(one) === id)
    : carrying(value, findOtherFields(history))
  if (found.finding.kind === "duplicated") return reads[0] && noteRepeatedDelivery(found, id, reads[0], carries)

  const [request] = found.clientMessagesOf(addition)
  const start = (request && readAt(request)) ?? addition.invoked
  const finalReads = history.operations.filter(({ final, reply }) => final && reply !== undefined)
  // A node with several clients has several final reads. The checker judges only the last read of each node.
  const showsValue = new Map(finalReads.map((read) => [read.node, shows(read, value)]))
  const lacking = new Set([...showsValue].flatMap(([node, hasValue]) => (hasValue ? [] : [node])))
  const flow = follow(history, addition.node, start, carries, lastReadTimes(found, lacking))
  const isReached = (node: NodeId) => node === addition.node || flow.deliveries.has(node)
  const arrivals = [...flow.deliveries].map(([node, message]): Receiver => [node, message, endedAt(message)])
  const origin: Receiver = [addition.node, request, start]
  const receivers = [origin, ...arrivals].filter(([node]) => lacking.has(node)).slice(0, maxNodes)
  for (const receiver of receivers) noteReceiver(found, value, addition, receiver, flow)
  if (history.operations.some((one) => !isReached(one.node) && shows(one, value))) {
    const why = isInSomeField(found, value, addition, carries) ? "" : ": no field holds it as it is"
    found.notes.push(`the messages do not show how ${id} spread${why}`)
    highlightCandidates(found, addition)
    return found.show(found.messagesOf(addition))
  }
  const unreached = history.nodes.filter((node) => lacking.has(node) && !isReached(node))
  noteUnreached(found, id, addition, unreached, flow)
  // In a large cluster, most deliveries are beside the point.
  const involved = new Set([...[...found.highlights.keys()].map(({ src }) => src), ...receivers.map(([node]) => node)])
  found.show([...flow.deliveries.values()].filter(({ dest }, index) => index < maxNodes || involved.has(dest)))
}
