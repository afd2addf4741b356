/**
 * The judge of logs, after Jepsen's checker of Kafka. Consumers must be shown every message of a log, in the order of the log, each
 * once and none left out.
 */
import { key as identity } from "../../../protocol/Value.ts"
import type { Operation } from "../../history/History.ts"
import * as Words from "../../../text/Words.ts"
import * as Anomaly from "../Anomaly.ts"
import { type Log, type LogOperation, type Message, nameOf, read } from "./LogOrder.ts"
import type { Judgement } from "../Verdict.ts"

/** Which request said first where a message stands. */
const teller = ({ offsets }: Message): ReadonlyArray<Operation> => [...offsets.values()].slice(0, 1)

/** Messages that nobody has sent. */
const fromNowhere = ({ messages, name }: Log): ReadonlyArray<Anomaly.Anomaly> =>
  [...messages.values()].flatMap((message) => {
    if (message.poll === undefined || message.sends.length > 0) return []
    const text = `#1 polled ${nameOf(message)} of ${name}, which nobody sent`
    return [{ name: "no-writer-of-value", text, requests: [message.poll] }]
  })

/** Places of a log that hold several messages. */
const wrongPlaces = ({ name, order }: Log): ReadonlyArray<Anomaly.Anomaly> =>
  order.flatMap(({ messages, offset }) => {
    if (messages.length === 1) return []
    const told = messages.map((message, place) => `${nameOf(message)} by #${place + 1}`)
    const requests = messages.flatMap(({ offsets }) => offsets.get(offset) ?? [])
    return [
      { name: "inconsistent-offsets", text: `offset ${offset} of ${name} has ${Words.shortList(told)}`, requests }
    ]
  })

/** The message that stands furthest in a log, of those that were polled. */
const furthestPolled = ({ messages }: Log): Message | undefined => {
  let furthest: Message | undefined
  for (const message of messages.values()) {
    if (message.poll !== undefined && message.first > (furthest?.first ?? -1)) furthest = message
  }
  return furthest
}

/** What is wrong with single messages of a log. */
const wrongMessages = (log: Log): ReadonlyArray<Anomaly.Anomaly> => {
  const anomalies: Array<Anomaly.Anomaly> = []
  const furthest = furthestPolled(log)
  for (const message of log.messages.values()) {
    const { offsets, poll, sends } = message
    const add = (name: string, text: string, ...requests: ReadonlyArray<Operation>) => {
      anomalies.push({ name, text, requests })
    }
    const what = () => `${nameOf(message)} of ${log.name}`
    if (offsets.size > 1) {
      add(
        "duplicate",
        `${what()} stands at the offsets ${Words.shortList([...offsets.keys()].map(String))}`,
        ...offsets.values()
      )
    }
    const acknowledged = sends.find(({ ending }) => ending === "ok")
    if (poll === undefined && acknowledged !== undefined) {
      add("unseen", `#1 sent ${what()}, but no poll ever showed it`, acknowledged)
      if (furthest?.poll !== undefined && message.last <= furthest.first) {
        const text = `#1 sent ${what()}, but polls left it out, though #2 went on to ${nameOf(furthest)}`
        add("lost-write", text, acknowledged, furthest.poll)
      }
    }
    if (poll === undefined) continue
    const refused = sends.find(({ ending }) => ending === "fail")
    if (refused !== undefined) add("G1a", `#1 polled ${what()}, though #2, which sent it, was refused`, poll, refused)
    const [first] = sends
    if (first !== undefined && poll.completed < first.invoked) {
      add("G1c-realtime", `#1 polled ${what()} before #2 sent it`, poll, first)
    }
  }
  return anomalies
}

/** How many places lie between two messages, taken for neighbours if that is not known. */
const distance = (from: Message, to: Message): number => (from.last < 0 || to.last < 0 ? 1 : to.last - from.last)

/** A message of a log and the request by which a client polled or sent it. */
interface Position {
  readonly by: Operation
  readonly message: Message
}

/** What is wrong if a client polled these messages one after the other, which are no neighbours: `int-` if in one request. */
const wrongPoll = (log: Log, from: Position, to: Position): ReadonlyArray<Anomaly.Anomaly> => {
  const isWithin = from.by === to.by
  const [prefix, then] = isWithin ? ["int-", "and then"] : ["", "and then #2 polled"]
  const what = `#1 polled ${nameOf(from.message)} of ${log.name} ${then} ${nameOf(to.message)}`
  const requests = isWithin ? [from.by] : [from.by, to.by]
  const steps = distance(from.message, to.message)
  if (steps < 1) {
    const why = steps === 0 ? "again" : "which stands before it"
    return [{ name: `${prefix}nonmonotonic-poll`, text: `${what}, ${why}`, requests }]
  }
  const [skipped] = log.order[from.message.last + 1]?.messages ?? []
  if (skipped === undefined) return []
  const text = `${what}, though ${nameOf(skipped)} stands between them, as #${requests.length + 1} shows`
  return [{ name: `${prefix}poll-skip`, text, requests: [...requests, ...teller(skipped)] }]
}

/** What is wrong if a client sent these messages one after the other, which are no neighbours. */
const wrongSend = (log: Log, from: Position, to: Position): ReadonlyArray<Anomaly.Anomaly> => {
  if (distance(from.message, to.message) > 1) return []
  const text = `#1 sent ${nameOf(from.message)} to ${log.name} and then #2 sent ${nameOf(to.message)}, which stands before it`
  const requests = [...new Set([from.by, to.by, ...teller(from.message), ...teller(to.message)])]
  return [{ name: "nonmonotonic-send", text, requests }]
}

/** What is wrong with the order in which single clients polled and sent messages of a log. */
const wrongOrders = (log: Log): ReadonlyArray<Anomaly.Anomaly> => {
  const anomalies: Array<Anomaly.Anomaly> = []
  const polled = new Map<string, Position>()
  const sent = new Map<string, Position>()
  for (const { by, messages } of log.told) {
    const { client, ending, f } = by
    if (ending === "fail") continue
    if (f === "list_committed_offsets") {
      polled.delete(client)
      sent.delete(client)
      continue
    }
    const [positions, wrong] = f === "send" ? [sent, wrongSend] : [polled, wrongPoll]
    let last = positions.get(client)
    for (const message of messages) {
      const next = { by, message }
      if (last !== undefined && distance(last.message, message) !== 1) anomalies.push(...wrong(log, last, next))
      last = next
    }
    // A poll may say that a log has no message. After that, Jepsen no longer knows where the client is.
    if (last === undefined || messages.length === 0) positions.delete(client)
    else positions.set(client, last)
  }
  return anomalies
}

/**
 * The requests that tell of each log, by its key. With them are those by which a client that knew the log began to read others
 * instead.
 */
const byLog = (operations: ReadonlyArray<LogOperation>): ReadonlyMap<string, ReadonlyArray<LogOperation>> => {
  const logs = new Map<string, Array<LogOperation>>()
  const known = new Map<string, Set<string>>()
  const add = (key: string, operation: LogOperation) => {
    const requests = logs.get(key)
    if (requests === undefined) logs.set(key, [operation])
    else requests.push(operation)
  }
  for (const operation of operations) {
    const keys = known.get(operation.client) ?? new Set()
    known.set(operation.client, keys)
    const learn = (key: string) => {
      keys.add(key)
      add(key, operation)
    }
    if (operation.f === "send") learn(operation.request.key)
    if (operation.f === "poll" && operation.ending === "ok") Object.keys(operation.reply.msgs).forEach(learn)
    if (operation.f !== "list_committed_offsets" || operation.ending === "fail") continue
    const assigned = new Set(operation.request.keys)
    for (const key of keys) {
      if (assigned.has(key)) continue
      keys.delete(key)
      add(key, operation)
    }
  }
  return logs
}

/** What a log shows. */
const judgeLog = (key: string, requests: ReadonlyArray<LogOperation>) => {
  const log = read(key, requests)
  const messages = [...log.messages.values()]
  return {
    messages: messages.length,
    acknowledged: messages.filter(({ sends }) => sends.some(({ ending }) => ending === "ok")).length,
    polled: messages.filter(({ poll }) => poll !== undefined).length,
    anomalies: [...fromNowhere(log), ...wrongPlaces(log), ...wrongMessages(log), ...wrongOrders(log)]
  }
}

const isAnswered = ({ ending, f }: LogOperation): boolean => ending === "ok" && (f === "send" || f === "poll")

/**
 * Messages that only the last request of all has shown. If nothing had told of their log before, Jepsen takes them for unseen. It does
 * not happen in runs that end with several polls of everything.
 */
const tooLate = (
  answered: ReadonlyArray<LogOperation>,
  logs: ReadonlyMap<string, ReadonlyArray<LogOperation>>
): ReadonlyArray<Anomaly.Anomaly> => {
  const last = answered.reduce<LogOperation | undefined>(
    (latest, one) => (latest === undefined || one.completed >= latest.completed ? one : latest),
    undefined
  )
  if (last?.f !== "poll" || last.ending !== "ok") return []
  return Object.entries(last.reply.msgs).flatMap(([key, shown]) => {
    if (shown.length === 0 || logs.get(key)?.some((one) => one !== last && isAnswered(one)) === true) return []
    const text = `#1, the last request, was the first to tell of key ${identity(key)}, too late for Jepsen`
    return [{ name: "unseen", text, requests: [last] }]
  })
}

/** Jepsen wants to see two requests of which one came before the other: in time, or because one polled what the other had sent. */
const tooLittle = (
  operations: ReadonlyArray<LogOperation>,
  answered: ReadonlyArray<LogOperation>
): ReadonlyArray<Anomaly.Anomaly> => {
  const soonest = answered.reduce((time, { completed }) => Math.min(time, completed), Infinity)
  const hasOrder =
    operations.length === 0 ||
    operations.some(({ f, invoked }) => (f === "send" || f === "poll") && invoked > soonest) ||
    answered.some(
      (one) => one.f === "poll" && one.ending === "ok" && Object.values(one.reply.msgs).some(({ length }) => length > 0)
    )
  return hasOrder
    ? []
    : [{ name: "empty-transaction-graph", text: "no two requests have an order", requests: operations }]
}

/**
 * Judges logs, each by itself: valid if every message that was acknowledged is shown in the order of its log; unknown if a poll shows
 * what nobody has sent; complete if no message is unseen.
 */
export const judge = (operations: ReadonlyArray<LogOperation>): Judgement => {
  const logs = byLog(operations)
  const found = Array.from(logs, ([key, requests]) => judgeLog(key, requests))
  const answered = operations.filter(isAnswered)
  const anomalies = [
    ...found.flatMap((one) => one.anomalies),
    ...tooLate(answered, logs),
    ...tooLittle(operations, answered)
  ]
  const has = (name: string) => anomalies.some((anomaly) => anomaly.name === name)
  const sum = (figure: "messages" | "acknowledged" | "polled") => found.reduce((all, one) => all + one[figure], 0)
  return {
    valid: has("no-writer-of-value") ? "unknown" : anomalies.length === 0,
    complete: !has("unseen"),
    figures: {
      messages: sum("messages"),
      acknowledged: sum("acknowledged"),
      polled: sum("polled"),
      anomalies: anomalies.length
    },
    ...Anomaly.report(anomalies)
  }
}
