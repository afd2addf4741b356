/**
 * The format of Jepsen's `history.edn`: one map for each invocation, and another for its completion.
 *
 * A process has one operation at a time, so a completion belongs to the latest invocation of its process. The order of
 * the file is the order of events: Jepsen's checkers use `:time` only for latencies.
 */
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Issue from "../../node/protocol/Issue.ts"
import type { Ending } from "../history/History.ts"
import { neverCompleted } from "../history/OperationCause.ts"
import type { Saved } from "../workload/Workload.ts"
import type * as Workloads from "../workload/Workloads.ts"
import * as Words from "../../node/text/Words.ts"
import { clientOf, type Collector, Process, type Recorded, Time } from "./Format.ts"
import { formatLocation, Invalid, type Location } from "./Invalid.ts"
import * as JepsenErrors from "./JepsenErrors.ts"
import * as JepsenValues from "./JepsenValues.ts"
import * as Numbers from "../history/Numbers.ts"

/** The nodes and client threads of a test. A history does not record which node a process talked to. */
export interface Cluster {
  readonly nodes: ReadonlyArray<string>
  readonly concurrency: number
}

const Event = Schema.Struct({
  type: Schema.Literals(["invoke", "ok", "fail", "info"]),
  process: Process,
  // Elle's histories of transactions may omit it.
  f: Schema.optionalKey(Schema.NullOr(Schema.String)),
  value: Schema.optionalKey(Schema.Unknown),
  time: Schema.optionalKey(Schema.NullOr(Time)),
  node: Schema.optionalKey(Schema.Unknown),
  error: Schema.optionalKey(Schema.Unknown),
  "final?": Schema.optionalKey(Schema.Unknown)
})
type Event = typeof Event.Type

const decodeEvent = Schema.decodeUnknownResult(Event)

/** Whether a map is meant to be in this format. */
export const matches = (fields: object): boolean => "type" in fields && ("process" in fields || "f" in fields)

/** An invocation, and its completion once that has been read. Times in ms. */
interface Pair extends JepsenValues.Values {
  readonly at: Location
  readonly client: string
  readonly node: string
  readonly final: boolean
  /** The invocation's `:time` as recorded, in ns. */
  readonly timeNs: number | undefined
  readonly invoked: number
  completedAt: Location
  completed: number
  ending: Ending
  result: unknown
  /** Undefined if it succeeded. */
  failure: JepsenErrors.Failure | undefined
}

const nsPerMs = 1e6

/** Threads record their events concurrently, so times may go back a little. A larger step back causes a warning. */
const maxTimeJitterMs = 1000

/** How long Maelstrom waits before the final reads. */
const recoveryMs = 10_000

/**
 * The node that an event's process talked to. Each Jepsen worker thread is bound to one node. After an `:info`, the
 * thread adds the concurrency to its process number, so `process % concurrency` identifies the thread.
 */
const nodeOf = ({ node, process }: Event, cluster: Cluster | undefined): string | undefined => {
  if (Predicate.isString(node)) return node
  if (cluster === undefined || !Predicate.isNumber(process)) return undefined
  return cluster.nodes[(process % cluster.concurrency) % cluster.nodes.length]
}

/**
 * When the final reads begin. They are recognized as the reads that end the history after a pause of at least
 * `recoveryMs`. Infinite if there are none.
 */
const findFinalReadsStart = (pairs: ReadonlyArray<Pair>): number => {
  let start = Infinity
  let busyUntil = 0
  for (const { completed, f, invoked } of pairs) {
    if (f !== "read") start = Infinity
    else if (invoked - busyUntil >= recoveryMs) start = invoked
    busyUntil = Math.max(busyUntil, completed)
  }
  return start
}

const toRecorded = (pairs: ReadonlyArray<Pair>): ReadonlyArray<Recorded> => {
  const isKeyed = pairs[0] !== undefined && JepsenValues.hasKey(pairs[0])
  const finalReadsStart = findFinalReadsStart(pairs)
  const toSaved = (pair: Pair, workload: Workloads.Name) =>
    Result.map(JepsenValues.toBodies(workload, pair, isKeyed), ({ reply, request }): Saved => {
      const { client, completed, ending, f, failure, invoked, node } = pair
      // Maelstrom does not mark the final reads of `g-set`, so they are recognized by their time.
      const final = pair.final || (workload === "g-set" && invoked >= finalReadsStart)
      const { cause, reason } = failure ?? {}
      return { client, node, final, invoked, completed, request: { type: f, ...request }, ending, reply, reason, cause }
    })
  return pairs.map((pair) => ({
    at: pair.at,
    completedAt: pair.completedAt,
    error: pair.failure?.code,
    toSaved: (workload) => toSaved(pair, workload)
  }))
}

/** Pairs the events of one history. */
class Pairing {
  readonly #cluster: Cluster | undefined
  readonly #readTime = Numbers.makeTimeReader()
  readonly #pairs: Array<Pair> = []
  /** The invocation of each client that awaits its completion. */
  readonly #pending = new Map<string, Pair>()
  /**
   * The time of the latest event. It is forced to increase strictly, so that sorting by time keeps the order of the
   * file.
   */
  #nowNs = -1
  #timeWarning: string | undefined

  constructor(cluster: Cluster | undefined) {
    this.#cluster = cluster
  }

  /** Adds an event of a client. Returns an error message if the event contradicts the earlier events. */
  add(event: Event, at: Location): string | undefined {
    const timeNs = Predicate.isNotNullish(event.time) ? this.#readTime(event.time) : undefined
    if (timeNs !== undefined && this.#nowNs - timeNs > maxTimeJitterMs * nsPerMs) {
      this.#timeWarning ??=
        `${formatLocation(at)}: time goes back by ${Words.seconds((this.#nowNs - timeNs) / nsPerMs)} s; ` +
        "as for Jepsen, the order of the file counts, so sort it by time if that is not the order of events"
    }
    // Without times, each event takes one ms.
    this.#nowNs = Math.max(this.#nowNs + 1, timeNs ?? (Math.floor(this.#nowNs / nsPerMs) + 1) * nsPerMs)
    return event.type === "invoke" ? this.#invoke(event, at, timeNs) : this.#complete(event, event.type, at, timeNs)
  }

  /** An operation that never completes is indeterminate, and lasts until the end of the history. */
  finish() {
    for (const pair of this.#pending.values()) pair.completed = this.#nowNs / nsPerMs
    return { operations: toRecorded(this.#pairs), warnings: this.#timeWarning === undefined ? [] : [this.#timeWarning] }
  }

  #invoke(event: Event, at: Location, timeNs: number | undefined): string | undefined {
    const client = clientOf(event.process)
    const earlier = this.#pending.get(client)
    if (earlier !== undefined) {
      return (
        `process ${event.process} invokes an operation before that of ${formatLocation(earlier.at)} has completed; ` +
        "add the completion, or give each concurrent operation a process of its own"
      )
    }
    const invoked = this.#nowNs / nsPerMs
    const pair: Pair = {
      at,
      client,
      node: nodeOf(event, this.#cluster) ?? client,
      final: event["final?"] === true,
      f: event.f ?? "txn",
      value: event.value ?? null,
      timeNs,
      invoked,
      completedAt: at,
      completed: invoked,
      ending: "info",
      result: undefined,
      failure: { reason: neverCompleted, cause: "error" }
    }
    this.#pairs.push(pair)
    this.#pending.set(client, pair)
    return undefined
  }

  #complete(event: Event, ending: Ending, at: Location, timeNs: number | undefined): string | undefined {
    const client = clientOf(event.process)
    const pair = this.#pending.get(client)
    if (pair === undefined) {
      // Jepsen's clients have numbers. Other processes only annotate the history, as the nemesis does.
      if (ending === "info" && !Predicate.isNumber(event.process)) return undefined
      return `process ${event.process} completes an operation that it has not invoked; put the invocation before this`
    }
    const invocation = () => `its invocation on ${formatLocation(pair.at)}`
    if ((event.f ?? pair.f) !== pair.f) {
      return `process ${event.process} completes ${event.f}, but ${invocation()} is of ${pair.f}; is a line missing?`
    }
    if (timeNs !== undefined && pair.timeNs !== undefined && timeNs < pair.timeNs) {
      return `the time of this completion is before that of ${invocation()}; give the time at which it ended, in ns`
    }
    this.#pending.delete(client)
    pair.completedAt = at
    pair.completed = this.#nowNs / nsPerMs
    pair.ending = ending
    pair.result = ending === "ok" ? (event.value ?? null) : undefined
    pair.failure = ending === "ok" ? undefined : JepsenErrors.parse(event.error)
    return undefined
  }
}

/** Makes a collector for one file. */
export const makeCollector = (cluster: Cluster | undefined): Collector => {
  const pairing = new Pairing(cluster)
  return {
    readNumber: Numbers.asClojure,
    add: (fields, at) => {
      if (Predicate.hasProperty(fields, "process") && fields.process === "nemesis") return Result.void
      const event = decodeEvent(fields)
      const reason = Result.isFailure(event) ? Issue.format(event.failure.issue) : pairing.add(event.success, at)
      return reason === undefined ? Result.void : Result.fail(new Invalid({ reason, at }))
    },
    finish: () => pairing.finish()
  }
}
