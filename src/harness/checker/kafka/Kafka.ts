/**
 * The Kafka checker, after Jepsen's. Consumers must observe every message of a log in offset order, without duplicates
 * or gaps.
 */
import { key as canonical } from "../../../node/protocol/Value.ts"
import type { Operation } from "../../history/History.ts"
import * as Words from "../../../node/text/Words.ts"
import * as Anomaly from "../Anomaly.ts"
import * as Completeness from "../Completeness.ts"
import * as Problems from "../Problems.ts"
import * as Commits from "./Commits.ts"
import * as FinalPolls from "./FinalPolls.ts"
import { type Log, type LogOperation, type Message, type Poll, formatMessage, inferLog } from "./LogOrder.ts"
import type { Judgement } from "../Verdict.ts"

/** The first operation that reported an offset for a message. */
const offsetWitness = ({ offsets }: Message): ReadonlyArray<Operation> => [...offsets.values()].slice(0, 1)

/** Finds messages that were polled but never sent. */
const findUnsent = ({ messages, name }: Log): ReadonlyArray<Anomaly.Anomaly> =>
  [...messages.values()].flatMap((message) => {
    if (message.poll === undefined || message.sends.length > 0) return []
    const text = `#1 polled ${formatMessage(message)} of ${name}, which nobody sent`
    return [{ name: "no-writer-of-value", text, requests: [message.poll] }]
  })

/** Finds offsets that hold more than one message. */
const findInconsistentOffsets = ({ name, order }: Log): ReadonlyArray<Anomaly.Anomaly> =>
  order.flatMap(({ messages, offset }) => {
    if (messages.length === 1) return []
    const claims = messages.map((message, index) => `${formatMessage(message)} by #${index + 1}`)
    const requests = messages.flatMap(({ offsets }) => offsets.get(offset) ?? [])
    return [
      { name: "inconsistent-offsets", text: `offset ${offset} of ${name} has ${Words.shortList(claims)}`, requests }
    ]
  })

/** The polled message that is furthest along in the log. */
const furthestPolled = ({ messages }: Log): Message | undefined => {
  let furthest: Message | undefined
  for (const message of messages.values()) {
    if (message.poll !== undefined && message.first > (furthest?.first ?? -1)) furthest = message
  }
  return furthest
}

/**
 * Finds anomalies of single messages: duplicates, unseen and lost writes, aborted reads (G1a), and polls that precede
 * the send. `isCutShort` says that the final polls may not have come to the end of the log. `lastPoll` is the last
 * successful poll that asked for this log.
 */
const findMessageAnomalies = (log: Log, isCutShort: boolean, lastPoll: Poll | undefined) => {
  const anomalies: Array<Anomaly.Anomaly> = []
  const unreached: Array<FinalPolls.Unreached> = []
  const furthest = furthestPolled(log)
  for (const message of log.messages.values()) {
    const { offsets, poll, sends } = message
    const add = (name: string, text: string, ...requests: ReadonlyArray<Operation>) => {
      anomalies.push({ name, text, requests })
    }
    const what = () => `${formatMessage(message)} of ${log.name}`
    if (offsets.size > 1) {
      add(
        "duplicate",
        `${what()} is at the offsets ${Words.shortList([...offsets.keys()].map(String))}`,
        ...offsets.values()
      )
    }
    const acknowledged = sends.find(({ ending }) => ending === "ok")
    const passing = furthest !== undefined && message.last <= furthest.first ? furthest : undefined
    if (poll === undefined && acknowledged !== undefined && passing === undefined && isCutShort) {
      unreached.push({ what: what(), send: acknowledged })
    } else if (poll === undefined && acknowledged !== undefined) {
      // A later poll may still show it.
      const category = "convergence"
      const misses = lastPoll !== undefined && lastPoll.invoked > acknowledged.completed ? [lastPoll] : []
      anomalies.push({
        name: "unseen",
        category,
        text: `#1 sent ${what()}, but no poll ever showed it${misses.length === 0 ? "" : ", up to the last, #2"}`,
        requests: [acknowledged, ...misses]
      })
      if (passing?.poll !== undefined) {
        const other = formatMessage(passing)
        const instead =
          message.last === passing.first ? `polled ${other}, which has the same offset` : `went on to ${other}`
        const text = `#1 sent ${what()}, but polls skipped it, though #2 ${instead}`
        anomalies.push({ name: "lost-write", category, text, requests: [acknowledged, passing.poll] })
      }
    }
    if (poll === undefined) continue
    const failed = sends.find(({ ending }) => ending === "fail")
    if (failed !== undefined) add("G1a", `#1 polled ${what()}, though #2, which sent it, failed`, poll, failed)
    const [first] = sends
    if (first !== undefined && poll.completed < first.invoked) {
      add("G1c-realtime", `#1 polled ${what()} before #2 sent it`, poll, first)
    }
  }
  return { anomalies, unreached }
}

/** The difference between the log indices of two messages; 1 (adjacent) if either is unknown. */
const distance = (from: Message, to: Message): number => (from.last < 0 || to.last < 0 ? 1 : to.last - from.last)

/** The clause that says where `to` is in the log, given that it is not after `from`. */
const describeOrder = (from: Message, to: Message): string => {
  if (from === to) return "again"
  return distance(from, to) === 0 ? "which has the same offset" : "which comes before it in the log"
}

/** A client's position in a log: a message, and the operation that polled or sent it. */
interface Position {
  readonly by: Operation
  readonly message: Message
}

/**
 * Classifies two consecutively polled messages that are not adjacent in the log: a nonmonotonic poll or a poll skip,
 * prefixed with `int-` if one poll returned both.
 */
const classifyPoll = (log: Log, from: Position, to: Position): ReadonlyArray<Anomaly.Anomaly> => {
  const isWithin = from.by === to.by
  const [prefix, then] = isWithin ? ["int-", "and then"] : ["", "and then #2 polled"]
  const what = `#1 polled ${formatMessage(from.message)} of ${log.name} ${then} ${formatMessage(to.message)}`
  const requests = isWithin ? [from.by] : [from.by, to.by]
  const steps = distance(from.message, to.message)
  if (steps < 1) {
    return [
      { name: `${prefix}nonmonotonic-poll`, text: `${what}, ${describeOrder(from.message, to.message)}`, requests }
    ]
  }
  const [skipped] = log.order[from.message.last + 1]?.messages ?? []
  if (skipped === undefined) return []
  const text = `${what}, though ${formatMessage(skipped)} lies between them, as #${requests.length + 1} shows`
  return [{ name: `${prefix}poll-skip`, text, requests: [...requests, ...offsetWitness(skipped)] }]
}

/**
 * Classifies two consecutively sent messages that are not adjacent in the log: a nonmonotonic send, unless the second
 * is later.
 */
const classifySend = (log: Log, from: Position, to: Position): ReadonlyArray<Anomaly.Anomaly> => {
  if (distance(from.message, to.message) > 1) return []
  const what = `#1 sent ${formatMessage(from.message)} to ${log.name} and then #2 sent ${formatMessage(to.message)}`
  const text = `${what}, ${describeOrder(from.message, to.message)}`
  const requests = [...new Set([from.by, to.by, ...offsetWitness(from.message), ...offsetWitness(to.message)])]
  return [{ name: "nonmonotonic-send", text, requests }]
}

/** Checks the order in which each client polled and sent the messages of a log. */
const findOrderAnomalies = (log: Log): ReadonlyArray<Anomaly.Anomaly> => {
  const anomalies: Array<Anomaly.Anomaly> = []
  const polled = new Map<string, Position>()
  const sent = new Map<string, Position>()
  for (const { by, messages } of log.observations) {
    const { client, ending, f } = by
    if (ending === "fail") continue
    if (f === "list_committed_offsets") {
      polled.delete(client)
      sent.delete(client)
      continue
    }
    const [positions, classify] = f === "send" ? [sent, classifySend] : [polled, classifyPoll]
    let last = positions.get(client)
    for (const message of messages) {
      const next = { by, message }
      if (last !== undefined && distance(last.message, message) !== 1) anomalies.push(...classify(log, last, next))
      last = next
    }
    // A poll may return no messages for a key. After that, Jepsen no longer tracks the client's position.
    if (last === undefined || messages.length === 0) positions.delete(client)
    else positions.set(client, last)
  }
  return anomalies
}

/**
 * Groups operations by the key of their log. A group includes the assignments by which a client that had used the log
 * unsubscribed from it.
 */
const groupByLog = (operations: ReadonlyArray<LogOperation>): ReadonlyMap<string, ReadonlyArray<LogOperation>> => {
  const logs = new Map<string, Array<LogOperation>>()
  const known = new Map<string, Set<string>>()
  const add = (key: string, operation: LogOperation) => logs.getOrInsert(key, []).push(operation)
  for (const operation of operations) {
    const keys = known.getOrInsertComputed(operation.client, () => new Set())
    const track = (key: string) => {
      keys.add(key)
      add(key, operation)
    }
    if (operation.f === "send") track(operation.request.key)
    if (operation.f === "poll" && operation.ending === "ok") Object.keys(operation.reply.msgs).forEach(track)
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

/** For each key, the last successful poll that asked for it. A Jepsen history does not record what polls ask for. */
const findLastPolls = (operations: ReadonlyArray<LogOperation>): ReadonlyMap<string, Poll> => {
  const lastPolls = new Map<string, Poll>()
  for (const one of operations) {
    if (one.f !== "poll" || one.ending !== "ok") continue
    for (const key of Object.keys(one.request.offsets ?? {})) lastPolls.set(key, one)
  }
  return lastPolls
}

/** Checks one log and counts its messages. */
const checkLog = (
  key: string,
  requests: ReadonlyArray<LogOperation>,
  isCutShort: boolean,
  lastPoll: Poll | undefined
) => {
  const log = inferLog(key, requests)
  const { anomalies, unreached } = findMessageAnomalies(log, isCutShort, lastPoll)
  const messages = [...log.messages.values()]
  return {
    messages: messages.length,
    acknowledged: messages.filter(({ sends }) => sends.some(({ ending }) => ending === "ok")).length,
    polled: messages.filter(({ poll }) => poll !== undefined).length,
    unreached,
    anomalies: [...findUnsent(log), ...findInconsistentOffsets(log), ...anomalies, ...findOrderAnomalies(log)]
  }
}

const isOkSendOrPoll = ({ ending, f }: LogOperation): boolean => ending === "ok" && (f === "send" || f === "poll")

/**
 * Finds logs that only the very last operation mentions. Jepsen reports their messages as unseen. This does not happen
 * in runs that end with several polls of all keys.
 */
const findUnseenInLastPoll = (
  answered: ReadonlyArray<LogOperation>,
  logs: ReadonlyMap<string, ReadonlyArray<LogOperation>>
): ReadonlyArray<Anomaly.Anomaly> => {
  const last = answered.reduce<LogOperation | undefined>(
    (latest, one) => (latest === undefined || one.completed >= latest.completed ? one : latest),
    undefined
  )
  if (last?.f !== "poll" || last.ending !== "ok") return []
  return Object.entries(last.reply.msgs).flatMap(([key, shown]) => {
    if (shown.length === 0 || logs.get(key)?.some((one) => one !== last && isOkSendOrPoll(one)) === true) return []
    const text = `#1, the last request, was the first to mention key ${canonical(key)}, too late for Jepsen`
    return [{ name: "unseen", category: "convergence", text, requests: [last] }]
  })
}

/**
 * Reports an empty dependency graph. Jepsen requires at least two ordered operations: in real time, or because one
 * polled what the other sent.
 */
const findEmptyGraph = (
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
    : [
        {
          name: "empty-transaction-graph",
          category: "inconclusive",
          text: "no two requests have an order",
          requests: operations
        }
      ]
}

/**
 * Checks each log independently: valid if every acknowledged message is polled in log order; unknown if a poll returns
 * a message that was never sent; complete if no message is unseen, and no node lists an impossible offset.
 */
export const check = (operations: ReadonlyArray<LogOperation>): Judgement => {
  const logs = groupByLog(operations)
  const obstacle = FinalPolls.findObstacle(operations)
  const lastPolls = findLastPolls(operations)
  const found = Array.from(logs, ([key, requests]) =>
    checkLog(key, requests, obstacle !== undefined, lastPolls.get(key))
  )
  const answered = operations.filter(isOkSendOrPoll)
  const proven = [
    ...found.flatMap((one) => one.anomalies),
    ...findUnseenInLastPoll(answered, logs),
    ...findEmptyGraph(operations, answered)
  ]
  const unreached = found.flatMap((one) => one.unreached)
  const anomalies = [...proven, ...unreached.map(FinalPolls.toUnseen)]
  const ofFinalPolls = obstacle === undefined ? [] : FinalPolls.report(obstacle, unreached, operations)
  const has = (name: string) => anomalies.some((anomaly) => anomaly.name === name)
  const sum = (figure: "messages" | "acknowledged" | "polled") => found.reduce((all, one) => all + one[figure], 0)
  const result = Problems.derive({
    valid: has("no-writer-of-value") ? "unknown" : anomalies.length === 0,
    ...(has("no-writer-of-value") && {
      unknown_reason: "a poll shows a message that nobody sent, and Jepsen's checker gives up on such a history"
    }),
    complete: !has("unseen"),
    figures: {
      messages: sum("messages"),
      acknowledged: sum("acknowledged"),
      polled: sum("polled"),
      anomalies: anomalies.length
    },
    anomalies: Anomaly.summarize(anomalies).anomalies,
    findings: [...Anomaly.toFindings(proven, "safety"), ...ofFinalPolls]
  })
  return Completeness.add(result, Commits.check(operations))
}
