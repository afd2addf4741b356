/**
 * Infers a log's messages and their order from the operations of clients.
 *
 * Each reply maps messages to offsets, and all replies together give the order. Offsets without a message are skipped.
 */
import * as Predicate from "effect/Predicate"
import type { Operation } from "../../history/History.ts"
import type { Tagged } from "../../../node/protocol/Message.ts"
import { key as canonical, type Value } from "../../../node/protocol/Value.ts"

/** An operation that appends a message to the log of a key. */
export type Send = Operation<
  { readonly type: "send"; readonly key: string; readonly msg: Value },
  { readonly type: "send_ok"; readonly offset: number }
>

/** An operation that fetches the next messages of a client's assigned keys. */
export type Poll = Operation<
  { readonly type: "poll"; readonly offsets?: Readonly<Record<string, number>> },
  {
    readonly type: "poll_ok"
    readonly msgs: Readonly<Record<string, ReadonlyArray<readonly [offset: number, msg: Value]>>>
  }
>

/** An operation that replaces the set of keys assigned to a client. */
export type Assign = Operation<
  { readonly type: "list_committed_offsets"; readonly keys: ReadonlyArray<string> },
  { readonly type: "list_committed_offsets_ok"; readonly offsets: Readonly<Record<string, number>> }
> & {
  /** True if the `offsets` that the node has sent are not known. A Jepsen history does not record them. */
  readonly lacksOffsets?: boolean
}

/** The highest offset of each key in the reply to a poll. A client commits these offsets. */
export const highestOffsets = ({ msgs }: NonNullable<Poll["reply"]>): Readonly<Record<string, number>> =>
  Object.fromEntries(
    Object.entries(msgs).flatMap(([key, messages]) =>
      messages.length === 0 ? [] : [[key, messages.reduce((most, [offset]) => Math.max(most, offset), 0)]]
    )
  )

/** Any operation of the Kafka workload. A crash discards the client's position in every key. */
export type LogOperation = Send | Poll | Assign | Operation<{ readonly type: "crash" }, Tagged>

/** A message of a log, and what is known of it. */
export interface Message {
  readonly msg: Value
  readonly sends: Array<Send>
  /** Its offsets, each with the first operation that reported it. */
  readonly offsets: Map<number, Send | Poll>
  /** The earliest-completing poll that returned it. */
  poll: Poll | undefined
  /** Its first and last index in {@link Log.order}, which has no holes; −1 if it has no known offset. */
  first: number
  last: number
}

/** An occupied offset of a log. */
export interface Slot {
  readonly offset: number
  readonly messages: Array<Message>
}

/** The log of a key. */
export interface Log {
  readonly name: string
  /** Keyed by the message itself if it is a number, otherwise by its canonical JSON. */
  readonly messages: ReadonlyMap<number | string, Message>
  /** The occupied offsets in ascending order. One holds several messages if replies contradict each other. */
  readonly order: ReadonlyArray<Slot>
  /** The operations on this log, in invocation order. */
  readonly observations: ReadonlyArray<Observation>
}

/** An operation, and the messages of one log that it sent or polled. */
export interface Observation {
  readonly by: LogOperation
  readonly messages: ReadonlyArray<Message>
}

/** Formats a message for the text of an anomaly. */
export const formatMessage = ({ msg }: Message): string => `message ${canonical(msg)}`

/** Records a message's offset. Logs start at 0, and Jepsen ignores negative offsets. */
const recordOffset = ({ offsets }: Message, offset: number, by: Send | Poll): void => {
  if (offset >= 0) offsets.getOrInsert(offset, by)
}

/** Sorts the messages of a log by offset, and sets their `first` and `last` indices. */
const sortByOffset = (messages: Iterable<Message>): ReadonlyArray<Slot> => {
  const order: Array<Slot> = []
  const all = Array.from(messages, (message) =>
    Array.from(message.offsets.keys(), (offset) => ({ offset, message }))
  ).flat()
  for (const { message, offset } of all.toSorted((a, b) => a.offset - b.offset)) {
    const last = order.at(-1)
    if (last?.offset === offset) last.messages.push(message)
    else order.push({ offset, messages: [message] })
    message.last = order.length - 1
    if (message.first < 0) message.first = message.last
  }
  return order
}

/** Infers the log of a key from its operations. */
export const inferLog = (key: string, requests: ReadonlyArray<LogOperation>): Log => {
  const messages = new Map<number | string, Message>()
  const messageOf = (msg: Value): Message => {
    const name = Predicate.isNumber(msg) ? msg : canonical(msg)
    return messages.getOrInsertComputed(name, () => ({
      msg,
      sends: [],
      offsets: new Map(),
      poll: undefined,
      first: -1,
      last: -1
    }))
  }
  const observations = requests.map((by): Observation => {
    if (by.f === "send") {
      const message = messageOf(by.request.msg)
      message.sends.push(by)
      if (by.ending === "ok") recordOffset(message, by.reply.offset, by)
      return { by, messages: [message] }
    }
    if (by.f !== "poll" || by.ending !== "ok") return { by, messages: [] }
    const shown = (by.reply.msgs[key] ?? []).map(([offset, msg]) => {
      const message = messageOf(msg)
      if (message.poll === undefined || by.completed < message.poll.completed) message.poll = by
      recordOffset(message, offset, by)
      return message
    })
    return { by, messages: shown }
  })
  return { name: `key ${canonical(key)}`, messages, order: sortByOffset(messages.values()), observations }
}
