/**
 * What shows how the first things that went wrong came about: the request, its answer, and the way of a value through the cluster.
 *
 * Where messages between nodes have a value in `message` or `messages`, they tell its way. Otherwise the reads do that show or miss it.
 */
import * as Predicate from "effect/Predicate"
import * as Report from "../checker/Report.ts"
import { valuesOf } from "../checker/propagation/Propagation.ts"
import type { SetFigures } from "../checker/set/SetFull.ts"
import type { Tagged } from "../../protocol/Message.ts"
import { areValues, key, type Value } from "../../protocol/Value.ts"
import * as Words from "../../text/Words.ts"
import { betweenServers, type History, left, type Operation, type Transmission } from "../history/History.ts"
import { firstLateReply, timedOut } from "../history/Unanswered.ts"
import { explain } from "./Explain.ts"

/** Something that went wrong, and what shows how. */
export interface Evidence {
  readonly title: string
  readonly lines: ReadonlyArray<string>
}

/** How many things are told, and how many lines of each. */
const [mostThings, mostLines] = [3, 8]

/** How much of a message is shown, in characters. */
const longest = 160

const shorten = (text: string): string => (text.length > longest ? `${text.slice(0, longest)}…` : text)

const ms = (time: number): string => `${Words.number(time)} ms`

const first = (lines: ReadonlyArray<string>): ReadonlyArray<string> =>
  lines.length > mostLines
    ? [...lines.slice(0, mostLines), `and ${Words.number(lines.length - mostLines)} more`]
    : lines

const tell = ({ by, dest, fate, sent, src, text }: Transmission): string => {
  const lost = fate._tag === "Dropped" ? `, dropped (${fate.why})` : ""
  return `${src} → ${dest}${by === undefined ? "" : `, written by ${by},`} at ${ms(sent)}${lost}: ${shorten(text)}`
}

/** What a node was told last, and what it said last, before it could not go on. */
const lastWords = ({ failures = [], transmissions }: History): ReadonlyArray<Evidence> =>
  failures.slice(0, 1).flatMap(({ at, node }) => {
    const isBy = ({ by, src }: Transmission) => (by ?? src) === node
    const told = transmissions.findLast(
      (one) => one.dest === node && one.fate._tag === "Delivered" && one.fate.at <= at && !isBy(one)
    )
    const said = transmissions.findLast((one) => isBy(one) && one.sent <= at)
    const lines = [told, said].flatMap((one) => (one === undefined ? [] : [one])).toSorted((a, b) => a.id - b.id)
    return lines.length === 0 ? [] : [{ title: `the last messages to and from ${node}:`, lines: lines.map(tell) }]
  })

/** The first line that went to a name that nobody has. */
const astray = ({ transmissions }: History): ReadonlyArray<Evidence> => {
  const line = transmissions.find(({ fate }) => fate._tag === "Dropped" && fate.why === "nobody")
  return line === undefined
    ? []
    : [{ title: `the line after which ${line.by ?? line.src} was read no more:`, lines: [tell(line)] }]
}

/** The first answer that came too late, where that breaks no rule. Where it does, it has gone astray. */
const late = (history: History): ReadonlyArray<Evidence> => {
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
  return [{ title, lines: [tell(request), tell(answer)] }]
}

/** A request, and what its client was told while it waited. */
const exchange = (
  transmissions: History["transmissions"],
  { client, completed, invoked }: Operation
): ReadonlyArray<string> =>
  first(
    transmissions
      .filter(({ dest, sent, src }) => (src === client || dest === client) && sent >= invoked && sent <= completed)
      .map(tell)
  )

/** The nodes that answered nothing while others did. That breaks no rule of Maelstrom's, so no problem names them. */
const mute = ({ operations, transmissions }: History): ReadonlyArray<Evidence> => {
  const requests = operations.filter(({ reason }) => reason !== left)
  const answering = new Set(requests.flatMap(({ node, reason }) => (reason === timedOut ? [] : [node])))
  const unanswered = requests.filter(({ node }) => !answering.has(node))
  const [earliest] = unanswered
  if (earliest === undefined || answering.size === 0) return []
  const names = Words.shortList([...new Set(unanswered.map(({ node }) => node))])
  return [{ title: `${names} answered no request in time; the first:`, lines: exchange(transmissions, earliest) }]
}

/** Whether a node has answered a request by what is no answer to it. That is never the fault of the network. */
const isMisunderstood = ({ reason = "" }: Operation): boolean => /^(answered with |\w+_ok: )/.test(reason)

/** The first request of each type that never succeeded or got a wrong answer, and what the node said to the client. */
const unsuccessful = ({ operations, transmissions }: History): ReadonlyArray<Evidence> => {
  const succeeded = new Set(operations.flatMap(({ ending, f }) => (ending === "ok" ? [f] : [])))
  const failed = new Map(
    operations
      .toReversed()
      .filter(({ reason }) => reason !== undefined && reason !== left)
      .flatMap((one) => (succeeded.has(one.f) && !isMisunderstood(one) ? [] : [[one.f, one]]))
  )
  return [...failed.values()].map((one) => ({
    title: succeeded.has(one.f) ? `the first ${one.f} with a wrong answer, ${one.reason}:` : `the first ${one.f}:`,
    lines: exchange(transmissions, one)
  }))
}

/** The values in the fields of a request or a reply, be they alone or in a list. */
const held = (body: Tagged | undefined): ReadonlyArray<Value> => {
  const { type: _, ...fields }: { readonly type?: string } = body ?? {}
  const all: ReadonlyArray<unknown> = Object.values(fields).flat()
  return areValues(all) ? all : []
}

const has = (values: ReadonlyArray<Value>, id: string): boolean => values.some((value) => key(value) === id)

/** Who asked for a value to be added, and what the node answered. */
const asked = ({ operations }: History, id: string): ReadonlyArray<string> =>
  operations
    .filter(({ isQuery, request }) => !isQuery && has(held(request), id))
    .map(({ client, completed, f, invoked, node, reason, reply }) => {
      const answer = reply === undefined ? `no success: ${reason}, at` : `${reply.type} at`
      return `${client} asked ${node} to ${f} it at ${ms(invoked)}; ${answer} ${ms(completed)}`
    })

/** Which reads of each node showed a value, and which missed it. */
const seen = ({ nodes, operations }: History, id: string): ReadonlyArray<string> =>
  nodes.map((node) => {
    const reads = operations
      .filter((one) => one.node === node && one.ending === "ok" && one.isQuery)
      .map(({ invoked, reply }) => ({ at: invoked, isShown: has(held(reply), id) }))
    const shown = reads.filter(({ isShown }) => isShown)
    const missed = reads.findLast(({ isShown }) => !isShown)
    const [earliest] = shown
    const last = shown.at(-1)
    if (earliest === undefined || last === undefined) {
      return missed === undefined ? `${node} was never read` : `${node} never showed it, at last at ${ms(missed.at)}`
    }
    return missed !== undefined && missed.at > last.at
      ? `${node} showed it from ${ms(earliest.at)} to ${ms(last.at)}, and missed it at ${ms(missed.at)}`
      : `${node} showed it from ${ms(earliest.at)} on`
  })

/** The messages between nodes that have a value in `message` or `messages`. */
const carried = (history: History, id: string): ReadonlyArray<string> => {
  const isBetweenServers = betweenServers(history)
  return history.transmissions.filter((one) => isBetweenServers(one) && has(valuesOf(one), id)).map(tell)
}

/** The nodes whose last read did not succeed. Nobody can tell which values they have. */
export const unread = ({ nodes, operations }: Pick<History, "nodes" | "operations">): ReadonlyArray<string> => {
  const read = new Set(operations.flatMap(({ ending, final, node }) => (final && ending === "ok" ? [node] : [])))
  return nodes.filter((node) => !read.has(node))
}

/** The first values that are not as they must be, and what is wrong with each. */
const wrongValues = (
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
  add(set.unexpected, "is shown, but nobody has added it")
  return [...found.values()].slice(0, mostThings)
}

const isSet = (verdict: object): verdict is { readonly set: SetFigures } => Predicate.hasProperty(verdict, "set")

const values = (report: Report.Report): ReadonlyArray<Evidence> => {
  const { history, verdict } = report
  if (!isSet(verdict)) return []
  return wrongValues(verdict.set, unread(history)).map(([value, what]) => {
    const id = key(value)
    const messages = Report.isBroadcast(report) ? explain(report, value) : first(carried(history, id))
    return {
      title: `${id} ${what}:`,
      lines: [...asked(history, id), ...(messages.length === 0 ? seen(history, id) : messages)]
    }
  })
}

/** What shows how the first things that went wrong in a run came about. */
export const evidence = (report: Report.Report): ReadonlyArray<Evidence> => {
  const { history, verdict } = report
  const isBegun = verdict.ops > 0
  return [
    ...lastWords(history),
    ...(isBegun
      ? [...unsuccessful(history), ...mute(history), ...late(history), ...astray(history), ...values(report)]
      : [])
  ]
}
