/**
 * What the requests of clients tell of a log: which messages there are, and in which order they stand.
 *
 * Replies say which message stands at which offset. All of them together give the order; offsets without a message do not count.
 */
import * as Predicate from "effect/Predicate"
import type { Operation } from "../../history/History.ts"
import type { Tagged } from "../../../protocol/Message.ts"
import { key as identity, type Value } from "../../../protocol/Value.ts"

/** A message that a client appended to the log of a key. */
export type Send = Operation<
  { readonly type: "send"; readonly key: string; readonly msg: Value },
  { readonly type: "send_ok"; readonly offset: number }
>

/** The next messages of the keys that a client reads. */
export type Poll = Operation<
  { readonly type: "poll" },
  {
    readonly type: "poll_ok"
    readonly msgs: Readonly<Record<string, ReadonlyArray<readonly [offset: number, msg: Value]>>>
  }
>

/** A client begins to read these keys, and no others. */
export type Assign = Operation<{ readonly type: "list_committed_offsets"; readonly keys: ReadonlyArray<string> }>

/** Whatever clients do with logs. A crash takes a client's place in all keys along. */
export type LogOperation = Send | Poll | Assign | Operation<{ readonly type: "crash" }, Tagged>

/** A message of a log, and what is known of it. */
export interface Message {
  readonly msg: Value
  readonly sends: Array<Send>
  /** Where it stands, each time with the first request that said so. */
  readonly offsets: Map<number, Send | Poll>
  /** The first poll that ended and had shown it. */
  poll: Poll | undefined
  /** The first and the last of its places in the log, counted without holes; −1 if it is not known to stand there. */
  first: number
  last: number
}

/** A place in a log that holds a message. */
export interface Place {
  readonly offset: number
  readonly messages: Array<Message>
}

/** The log of a key. */
export interface Log {
  readonly name: string
  /** Numbers stand for themselves here, and other messages by their {@link identity}. */
  readonly messages: ReadonlyMap<number | string, Message>
  /** What stands at each place: several messages if requests contradict each other. */
  readonly order: ReadonlyArray<Place>
  /** The requests, in the order in which they were made. */
  readonly told: ReadonlyArray<Told>
}

/** A request, and the messages of a log that it sent or was shown. */
export interface Told {
  readonly by: LogOperation
  readonly messages: ReadonlyArray<Message>
}

/** What people are told of a message. */
export const nameOf = ({ msg }: Message): string => `message ${identity(msg)}`

/** Takes in that a message stands at an offset. Logs begin at 0; Jepsen passes over what is said to stand before that. */
const place = ({ offsets }: Message, offset: number, by: Send | Poll): void => {
  if (offset >= 0 && !offsets.has(offset)) offsets.set(offset, by)
}

/** Puts the messages of a log in order. */
const arrange = (messages: Iterable<Message>): ReadonlyArray<Place> => {
  const order: Array<Place> = []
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

/** What requests tell of the log of a key. */
export const read = (key: string, requests: ReadonlyArray<LogOperation>): Log => {
  const messages = new Map<number | string, Message>()
  const messageOf = (msg: Value): Message => {
    const name = Predicate.isNumber(msg) ? msg : identity(msg)
    const found = messages.get(name)
    if (found !== undefined) return found
    const message: Message = { msg, sends: [], offsets: new Map(), poll: undefined, first: -1, last: -1 }
    messages.set(name, message)
    return message
  }
  const told = requests.map((by): Told => {
    if (by.f === "send") {
      const message = messageOf(by.request.msg)
      message.sends.push(by)
      if (by.ending === "ok") place(message, by.reply.offset, by)
      return { by, messages: [message] }
    }
    if (by.f !== "poll" || by.ending !== "ok") return { by, messages: [] }
    const shown = (by.reply.msgs[key] ?? []).map(([offset, msg]) => {
      const message = messageOf(msg)
      if (message.poll === undefined || by.completed < message.poll.completed) message.poll = by
      place(message, offset, by)
      return message
    })
    return { by, messages: shown }
  })
  return { name: `key ${identity(key)}`, messages, order: arrange(messages.values()), told }
}
