/**
 * Evidence for the first problems of a run: the request, its reply, and the trace of a value through the cluster.
 *
 * If messages between nodes carry a value in `message` or `messages`, the trace follows them. Otherwise it lists the
 * reads that show or miss the value.
 */
import * as Predicate from "effect/Predicate"
import { nodesWithoutFinalRead } from "../checker/Failures.ts"
import * as Report from "../checker/Report.ts"
import { valuesOf } from "../checker/propagation/Propagation.ts"
import type { SetFigures } from "../checker/set/SetFull.ts"
import type { Tagged } from "../../protocol/Message.ts"
import { areValues, key, type Value } from "../../protocol/Value.ts"
import * as Words from "../../text/Words.ts"
import { betweenServers, type History, left, type Operation, type Transmission } from "../history/History.ts"
import { firstLateReply, timedOut } from "../history/Unanswered.ts"
import { explain } from "./Explain.ts"

/** A problem, and the lines that show how it happened. */
export interface Evidence {
  readonly title: string
  readonly lines: ReadonlyArray<string>
}

/** How many values are traced, and how many messages are listed for one problem. */
const [maxValues, maxLines] = [3, 8]

/** How much of a message is shown, in characters. */
const maxChars = 160

const shorten = (text: string): string => (text.length > maxChars ? `${text.slice(0, maxChars)}…` : text)

const ms = (time: number): string => `${Words.number(time)} ms`

const truncate = (lines: ReadonlyArray<string>): ReadonlyArray<string> =>
  lines.length > maxLines ? [...lines.slice(0, maxLines), `and ${Words.number(lines.length - maxLines)} more`] : lines

const formatMessage = ({ by, dest, fate, sent, src, text }: Transmission): string => {
  const lost = fate._tag === "Dropped" ? `, dropped (${fate.why})` : ""
  return `${src} → ${dest}${by === undefined ? "" : `, written by ${by},`} at ${ms(sent)}${lost}: ${shorten(text)}`
}

/** The last messages to and from the first node that failed. */
const lastMessages = ({ failures = [], transmissions }: History): ReadonlyArray<Evidence> =>
  failures.slice(0, 1).flatMap(({ at, node }) => {
    const isBy = ({ by, src }: Transmission) => (by ?? src) === node
    const received = transmissions.findLast(
      (one) => one.dest === node && one.fate._tag === "Delivered" && one.fate.at <= at && !isBy(one)
    )
    const written = transmissions.findLast((one) => isBy(one) && one.sent <= at)
    const lines = [received, written].flatMap((one) => (one === undefined ? [] : [one])).toSorted((a, b) => a.id - b.id)
    return lines.length === 0
      ? []
      : [{ title: `the last messages to and from ${node}:`, lines: lines.map(formatMessage) }]
  })

/** The first message to a destination that does not exist. */
const misaddressed = ({ transmissions }: History): ReadonlyArray<Evidence> => {
  const line = transmissions.find(({ fate }) => fate._tag === "Dropped" && fate.why === "nobody")
  return line === undefined
    ? []
    : [{ title: `the line after which ${line.by ?? line.src} was no longer read:`, lines: [formatMessage(line)] }]
}

/**
 * The first late reply, if the workload tolerates late replies. Otherwise it was dropped, and {@link misaddressed}
 * reports it.
 */
const lateReply = (history: History): ReadonlyArray<Evidence> => {
  const found = firstLateReply(history)
  if (found === undefined || found.answer.fate._tag === "Dropped") return []
  const { answer, request } = found
  const where = answer.line === undefined ? "" : `, in line ${Words.number(answer.line)} of its output`
  const node = answer.by ?? answer.src
  const wasPaused = history.faults.some(
    ({ fault, from, to }) =>
      fault._tag === "Pause" && fault.nodes.includes(node) && from < answer.sent && to > request.sent
  )
  const title = `${node} ${wasPaused ? "was paused, and " : ""}answered too late, after ${ms(answer.sent - request.sent)}${where}:`
  return [{ title, lines: [formatMessage(request), formatMessage(answer)] }]
}

/** The messages to and from a client during one of its operations. */
const exchange = (
  transmissions: History["transmissions"],
  { client, completed, invoked }: Operation
): ReadonlyArray<string> =>
  truncate(
    transmissions
      .filter(({ dest, sent, src }) => (src === client || dest === client) && sent >= invoked && sent <= completed)
      .map(formatMessage)
  )

/**
 * The nodes that answered no request while others did. That violates no rule of Maelstrom's, so the verdict does not
 * name them.
 */
const unresponsiveNodes = ({ operations, transmissions }: History): ReadonlyArray<Evidence> => {
  const requests = operations.filter(({ reason }) => reason !== left)
  const answering = new Set(requests.flatMap(({ node, reason }) => (reason === timedOut ? [] : [node])))
  const unanswered = requests.filter(({ node }) => !answering.has(node))
  const [earliest] = unanswered
  if (earliest === undefined || answering.size === 0) return []
  const names = Words.shortList([...new Set(unanswered.map(({ node }) => node))])
  return [{ title: `${names} answered no request in time; the first:`, lines: exchange(transmissions, earliest) }]
}

/** Whether a reply had the wrong type or fields. The network never causes that. */
const isMalformedReply = ({ reason = "" }: Operation): boolean => /^(answered with |\w+_ok: )/.test(reason)

/** The first exchange of each request type that never succeeded or got a malformed reply. */
const unsuccessful = ({ operations, transmissions }: History): ReadonlyArray<Evidence> => {
  const succeeded = new Set(operations.flatMap(({ ending, f }) => (ending === "ok" ? [f] : [])))
  const failed = new Map(
    operations
      .toReversed()
      .filter(({ reason }) => reason !== undefined && reason !== left)
      .flatMap((one) => (succeeded.has(one.f) && !isMalformedReply(one) ? [] : [[one.f, one]]))
  )
  return [...failed.values()].map((one) => ({
    title: succeeded.has(one.f) ? `the first ${one.f} with a wrong answer, ${one.reason}:` : `the first ${one.f}:`,
    lines: exchange(transmissions, one)
  }))
}

/** The values in the fields of a request or reply, with lists flattened. */
const valuesIn = (body: Tagged | undefined): ReadonlyArray<Value> => {
  const { type: _, ...fields }: { readonly type?: string } = body ?? {}
  const all: ReadonlyArray<unknown> = Object.values(fields).flat()
  return areValues(all) ? all : []
}

const has = (values: ReadonlyArray<Value>, id: string): boolean => values.some((value) => key(value) === id)

/** Formats the requests that added a value, with their replies. */
const formatAdditions = ({ operations }: History, id: string): ReadonlyArray<string> =>
  operations
    .filter(({ isQuery, request }) => !isQuery && has(valuesIn(request), id))
    .map(({ client, completed, f, invoked, node, reason, reply }) => {
      const answer = reply === undefined ? `no success: ${reason}, at` : `${reply.type} at`
      return `${client} asked ${node} to ${f} it at ${ms(invoked)}; ${answer} ${ms(completed)}`
    })

/** Formats when the reads of each node showed a value, and when they missed it. */
const formatReads = ({ nodes, operations }: History, id: string): ReadonlyArray<string> =>
  nodes.map((node) => {
    const reads = operations
      .filter((one) => one.node === node && one.ending === "ok" && one.isQuery)
      .map(({ invoked, reply }) => ({ at: invoked, isShown: has(valuesIn(reply), id) }))
    const shown = reads.filter(({ isShown }) => isShown)
    const missed = reads.findLast(({ isShown }) => !isShown)
    const [earliest] = shown
    const last = shown.at(-1)
    if (earliest === undefined || last === undefined) {
      return missed === undefined ? `${node} was never read` : `${node} never showed it, last read at ${ms(missed.at)}`
    }
    return missed !== undefined && missed.at > last.at
      ? `${node} showed it from ${ms(earliest.at)} to ${ms(last.at)}, and missed it at ${ms(missed.at)}`
      : `${node} showed it from ${ms(earliest.at)} on`
  })

/** Formats the messages between nodes that carry a value in `message` or `messages`. */
const formatCarriers = (history: History, id: string): ReadonlyArray<string> => {
  const isBetweenServers = betweenServers(history)
  return history.transmissions.filter((one) => isBetweenServers(one) && has(valuesOf(one), id)).map(formatMessage)
}

/** The first values with a problem, each with a description of it. */
const problemValues = (
  set: SetFigures,
  unknown: ReadonlyArray<string>
): ReadonlyArray<readonly [value: Value, what: string]> => {
  const found = new Map<string, readonly [value: Value, what: string]>()
  const add = (some: ReadonlyArray<Value>, what: string) => {
    for (const value of some) if (!found.has(key(value))) found.set(key(value), [value, what])
  }
  add(set.lost, "is lost")
  for (const { nodes, value } of set.incomplete) {
    const lacking = nodes.filter((node) => !unknown.includes(node))
    if (lacking.length > 0) add([value], `is not exactly once in the last read of ${Words.shortList(lacking)}`)
  }
  add(set.duplicated, "is shown twice")
  add(set.unexpected, "is shown, but no client added it")
  return [...found.values()].slice(0, maxValues)
}

const isSet = (verdict: object): verdict is { readonly set: SetFigures } => Predicate.hasProperty(verdict, "set")

const values = (report: Report.Report): ReadonlyArray<Evidence> => {
  const { history, verdict } = report
  if (!isSet(verdict)) return []
  return problemValues(verdict.set, nodesWithoutFinalRead(history)).map(([value, what]) => {
    const id = key(value)
    const messages = Report.isBroadcast(report) ? explain(report, value) : truncate(formatCarriers(history, id))
    return {
      title: `${id} ${what}:`,
      lines: [...formatAdditions(history, id), ...(messages.length === 0 ? formatReads(history, id) : messages)]
    }
  })
}

/** Collects the evidence for the first problems of a run. */
export const collect = (report: Report.Report): ReadonlyArray<Evidence> => {
  const { history, verdict } = report
  const hasStarted = verdict.ops > 0
  return [
    ...lastMessages(history),
    ...(hasStarted
      ? [
          ...unsuccessful(history),
          ...unresponsiveNodes(history),
          ...lateReply(history),
          ...misaddressed(history),
          ...values(report)
        ]
      : [])
  ]
}
