/**
 * Propagation: how each value spread through the cluster, that is, which nodes learned it, when, from whom and over how
 * many hops.
 *
 * Propagation is derived from the messages alone. A message between nodes carries the values in its `messages` or
 * `message` field, whatever its type, so this also works for programs with other protocols. A node that got the value
 * from a client has hop 0.
 *
 * @module
 * @since 0.1.0
 */
import * as Arr from "effect/Array"
import * as Predicate from "effect/Predicate"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { areValues, key, type Value } from "../../../node/protocol/Value.ts"
import * as Calls from "../../history/Calls.ts"
import type { History, Transmission } from "../../history/History.ts"
import { isDefiniteCode } from "../../history/OperationCause.ts"
import { bodyOf, readAt } from "../../history/Transmissions.ts"
import { trace } from "./Trace.ts"

/**
 * The first delivery of a value to a node.
 *
 * @category models
 * @since 0.1.0
 */
export interface Lesson {
  readonly node: NodeId
  /** The sender: a node or a client. */
  readonly from: NodeId
  /** In ms since the start. */
  readonly at: number
  /** 0 if a client sent it, otherwise one more than the sender's own hop. */
  readonly hop: number
  /** The type of the message. */
  readonly how: string
}

/**
 * The propagation of one value.
 *
 * @category models
 * @since 0.1.0
 */
export interface Course {
  readonly value: Value
  /** When a node first had it, in ms since the start; infinite if no node ever had it. */
  readonly start: number
  /** The first delivery to each node, in time order. */
  readonly lessons: ReadonlyMap<NodeId, Lesson>
  /** How many messages between nodes carried it, delivered or not. */
  readonly carried: number
}

/**
 * The propagation of all values of a run.
 *
 * @category models
 * @since 0.1.0
 */
export interface Courses {
  /** The propagation of each value, indexed by `Value.key(value)`. */
  readonly byKey: ReadonlyMap<string, Course>
  /** How many messages between nodes carried any value, delivered or not. */
  readonly carriers: number
}

/**
 * A message that carries values to a node.
 *
 * @category models
 * @since 0.1.0
 */
export interface Carriage {
  readonly transmission: Transmission
  /** When the node could learn its values, in ms since the start; infinite if the message was dropped or refused. */
  readonly arrived: number
  readonly fromClient: boolean
  /** The values. Each `id` is `Value.key(value)`. */
  readonly values: ReadonlyArray<{ readonly id: string; readonly value: Value }>
}

/**
 * The values that a message carries.
 *
 * @category getters
 * @since 0.1.0
 */
export const valuesOf = (transmission: Transmission): ReadonlyArray<Value> => {
  const { message, messages } = bodyOf(transmission)
  const list: ReadonlyArray<unknown> = Array.isArray(messages) ? messages : []
  // A node that uses one struct for all message types sends null in unused fields. Such a null is not a value.
  const isUnset = message === undefined || (message === null && transmission.type !== "broadcast")
  const all = isUnset ? list : [...list, message]
  return areValues(all) ? all : []
}

/** The keys of the values that a node has sent to another node, or that its last read shows. */
const findKeptValues = ({ nodes, operations, transmissions }: History, node: NodeId): ReadonlySet<string> => {
  const isNode = new Set(nodes)
  const sent = transmissions.filter(({ dest, src, type }) => src === node && isNode.has(dest) && type !== "error")
  const { reply } = operations.findLast((one) => one.node === node && one.f === "read" && one.ending === "ok") ?? {}
  const shown = Predicate.hasProperty(reply, "messages") && Array.isArray(reply.messages) ? reply.messages : []
  return new Set([...sent.flatMap(valuesOf), ...shown].map(key))
}

/**
 * Finds the messages that delivered no values, because they were answered with an error, for example by a node before
 * its `init`. A definite error says so. After any other error, such as 0 or 13, the node may have kept the values, so
 * such a message counts as refused only if nothing shows that the node had any of them.
 *
 * Only an error that refers to a message's id counts. Do not use `ErrorReplies.find`, which also guesses the message
 * for an error without an id: Forgotten.ts depends on this result, and a guessed pairing must not reach a verdict.
 */
const findRefused = (history: History): ReadonlySet<Transmission> => {
  const errors = history.transmissions.filter(({ type }) => type === "error")
  if (errors.length === 0) return new Set()
  const { requestOf } = Calls.find(history)
  const keptValues = new Map<NodeId, ReadonlySet<string>>()
  const hasKept = (node: NodeId, value: Value): boolean =>
    keptValues.getOrInsertComputed(node, () => findKeptValues(history, node)).has(key(value))
  return new Set(
    errors.flatMap((error) => {
      const request = requestOf(error)
      if (request === undefined) return []
      if (isDefiniteCode(bodyOf(error)["code"])) return [request]
      return valuesOf(request).some((value) => hasKept(request.dest, value)) ? [] : [request]
    })
  )
}

/**
 * The messages of a run that carry values to a node, in the order of sending.
 *
 * @category constructors
 * @since 0.1.0
 */
export const carriages = (history: History): ReadonlyArray<Carriage> => {
  const { nodes, transmissions } = history
  const isNode = new Set(nodes)
  const isRefused = findRefused(history)
  return transmissions.flatMap((transmission): ReadonlyArray<Carriage> => {
    const fromClient = !isNode.has(transmission.src)
    if (!isNode.has(transmission.dest) || (fromClient && transmission.type !== "broadcast")) return []
    const values = valuesOf(transmission).map((value) => ({ id: key(value), value }))
    const arrived = isRefused.has(transmission) ? Infinity : (readAt(transmission) ?? Infinity)
    return values.length === 0 ? [] : [{ transmission, arrived, fromClient, values }]
  })
}

/** Converts a message that carries values to the input of `trace`. */
const arrivalOf = ({ arrived, fromClient, transmission: { dest, src, type } }: Carriage) => ({
  from: src,
  to: dest,
  at: arrived,
  isFromClient: fromClient,
  type
})

/** The propagation of a value, derived from all messages that carry it. */
const courseOf = (value: Value, carriers: ReadonlyArray<ReturnType<typeof arrivalOf>>): Course => {
  const deliveries = trace(carriers, { carries: ({ at }) => at < Infinity })
  return {
    value,
    start: deliveries[0]?.arrival.at ?? Infinity,
    lessons: new Map(
      deliveries.map(({ arrival: { at, from, to, type }, hop }) => [to, { node: to, from, at, how: type, hop }])
    ),
    carried: Arr.countBy(carriers, ({ isFromClient }) => !isFromClient)
  }
}

/**
 * Traces the propagation of every value from the messages of a run.
 *
 * @category constructors
 * @since 0.1.0
 */
export const courses = (history: History): Courses => fromCarriages(carriages(history))

/**
 * Like {@link courses}, for a selection of a run's {@link carriages}.
 *
 * @category constructors
 * @since 0.8.11
 */
export const fromCarriages = (messages: ReadonlyArray<Carriage>): Courses => {
  const byValue = new Map<string, { readonly value: Value; readonly carriers: Array<ReturnType<typeof arrivalOf>> }>()
  for (const message of messages) {
    const arrival = arrivalOf(message)
    for (const { id, value } of message.values) byValue.getOrInsert(id, { value, carriers: [] }).carriers.push(arrival)
  }
  return {
    byKey: new Map([...byValue].map(([id, { carriers, value }]) => [id, courseOf(value, carriers)])),
    carriers: Arr.countBy(messages, ({ fromClient }) => !fromClient)
  }
}

/**
 * The propagation of each value that reached at least one node.
 *
 * @category filtering
 * @since 0.1.0
 */
export const started = ({ byKey }: Courses): ReadonlyArray<Course> =>
  [...byKey.values()].filter(({ lessons }) => lessons.size > 0)
