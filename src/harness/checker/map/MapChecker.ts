/**
 * The checker of the replicated map. It reports only what no schedule of a correct map can explain, given the faults
 * and the messages of the run.
 */
import * as Arr from "effect/Array"
import { constTrue } from "effect/Function"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { survivors } from "../../faults/Fault.ts"
import type { History } from "../../history/History.ts"
import * as Anomaly from "../Anomaly.ts"
import * as Failures from "../Failures.ts"
import * as Problems from "../Problems.ts"
import type { Judgement } from "../Verdict.ts"
import * as Absences from "./Absences.ts"
import * as Announcements from "./Announcements.ts"
import * as Availability from "./Availability.ts"
import * as Causality from "./Causality.ts"
import * as Convergence from "./Convergence.ts"
import * as Freshness from "./Freshness.ts"
import { Disturbances } from "./Disturbances.ts"
import { isWrite, type KeyHistory, type MapOperation, type Put, split } from "./KeyHistory.ts"
import * as Liveness from "./Liveness.ts"
import { Masks, repairsOf, type WasRepaired } from "./Masks.ts"
import { type Context, Replica } from "./Replica.ts"
import * as Staleness from "./Staleness.ts"
import * as Versions from "./Versions.ts"

/** Options for the checker. */
export interface Options {
  /**
   * How long a running node may be held up by its disk and its timers, in ms. Time limits allow for it. Default: 100.
   */
  readonly maxStallMs?: number
  /** For nodes on a broker: how long a message of their membership takes, in ms. Default: there is no broker. */
  readonly brokerLatencyMs?: number | undefined
  /** For nodes on a broker: their failure timeout, in ms. Default: 4,500. */
  readonly failureTimeoutMs?: number | undefined
  /**
   * Whether the history lists the messages between nodes. Without them, any write may have seen all earlier ones.
   * Default: true.
   */
  readonly hasMessages?: boolean
  /** The speed of pulls between nodes, which extends the deadline for recovery. Default: pulls take no time. */
  readonly pullSpeed?: Liveness.PullSpeed
}

/** The anomalies of the puts and removals of one key. */
const checkWrites = (
  history: KeyHistory,
  shared: Pick<Context, "disturbances" | "replacements">,
  wasRepaired: WasRepaired
): ReadonlyArray<Anomaly.Anomaly> => {
  const anomalies: Array<Anomaly.Anomaly> = []
  const masks = new Masks(shared.disturbances)
  const context: Context = { ...shared, history, masks, report: (anomaly) => anomalies.push(anomaly) }
  const replicas = new Map<NodeId, Replica>()
  const acknowledged = history.updates.filter(isWrite).filter(({ ending }) => ending === "ok")
  const events = [
    ...acknowledged.map((write) => ({ operation: write, apply: (replica: Replica) => replica.onWrite(write) })),
    ...history.observations.map((one) => ({ operation: one.read, apply: (replica: Replica) => replica.onRead(one) })),
    ...history.events.map((one) => ({ operation: one.watch, apply: (replica: Replica) => replica.onEvent(one) }))
  ]
  for (const { apply, operation } of events.toSorted((a, b) => a.operation.completed - b.operation.completed)) {
    const replica = replicas.getOrInsertComputed(operation.node, () => new Replica(context))
    apply(replica)
  }
  return [...anomalies, ...masks.anomalies(history, wasRepaired)]
}

/**
 * Keeps one anomaly of each name for each put or announcement, and orders them by when they showed. Many reads may show
 * the same anomaly.
 */
const distinct = (anomalies: ReadonlyArray<Anomaly.Anomaly>): ReadonlyArray<Anomaly.Anomaly> => {
  const shownMs = ({ requests }: Anomaly.Anomaly) => requests.at(-1)?.completed ?? 0
  const inOrder = anomalies.toSorted((a, b) => shownMs(a) - shownMs(b))
  const same = Arr.groupBy(inOrder, ({ name, requests: [first] }) => `${name} ${first?.client} ${first?.invoked}`)
  return Object.values(same).map(([first]) => first)
}

const figuresOf = (keys: ReadonlyArray<KeyHistory>): Judgement["figures"] => {
  const updates = keys.flatMap((key) => key.updates)
  const observations = keys.flatMap((key) => key.observations)
  const lateness = observations.flatMap(({ puts, read }) =>
    puts.map(([put, leftMs = -Infinity]) => read.invoked + leftMs - put.invoked - (put.request.ttl_ms ?? Infinity))
  )
  return {
    keys: keys.filter((key) => key.updates.length > 0).length,
    acknowledged: updates.filter(({ ending }) => ending === "ok").length,
    in_doubt: updates.filter(({ ending }) => ending === "info").length,
    conflicts: keys.filter((key) => key.observations.some(({ puts }) => puts.length > 1)).length,
    events: keys.reduce((sum, key) => sum + key.events.length, 0),
    expiry_lag_ms: Math.round(lateness.reduce((max, lateMs) => Math.max(max, lateMs), 0))
  }
}

/**
 * Checks a history of the map workload. It is valid if no promise was broken, and complete if the cluster has recovered
 * in the end.
 */
export const check = (history: History<MapOperation>, options: Options = {}): Judgement => {
  const { brokerLatencyMs, failureTimeoutMs, hasMessages = true, maxStallMs = 100, pullSpeed } = options
  const { nodes, operations } = history
  const { anomalies: unexpected, keys } = split(history)
  const disturbances = new Disturbances(history, { maxStallMs, brokerLatencyMs, failureTimeoutMs })
  const deadlineOf = Causality.deadlines(history)
  const seenUntil = hasMessages ? Causality.seenByMessages(history, keys, deadlineOf) : deadlineOf
  const wasRepaired = hasMessages ? repairsOf(history) : constTrue
  const lostAt = (put: Put) => disturbances.lostAt(put.node, put.invoked, deadlineOf(put))
  const checkStaleness = Staleness.make(disturbances)
  const checkKey = (key: KeyHistory): ReadonlyArray<Anomaly.Anomaly> => {
    const ends = Causality.earliestEnds(key, seenUntil, lostAt)
    const ofWrites = checkWrites(
      key,
      { disturbances, replacements: Causality.firstReplacements(key, seenUntil) },
      wasRepaired
    )
    // A lost put often leaves its key absent too. Report such a read only once.
    const explained = new Set(ofWrites.map(({ requests }) => requests.at(-1)))
    const endOf = (put: Put): number => ends.get(put) ?? Infinity
    const absences = Absences.check(key, { disturbances, endOf })
    return [
      ...ofWrites,
      ...absences.filter(({ requests }) => !explained.has(requests.at(-1))),
      ...checkStaleness(key, endOf),
      ...Announcements.check(key, { nodeCount: nodes.length, disturbances, maxStallMs, deadlineOf })
    ]
  }
  const broken = distinct([
    ...unexpected,
    ...Versions.check(keys),
    ...keys.flatMap(checkKey),
    ...Freshness.findFalseClaims(history, disturbances),
    ...Availability.check(history, disturbances)
  ])
  const unsettled = [
    ...keys.flatMap((key) => Convergence.check(key) ?? []),
    ...Liveness.check(history, disturbances, pullSpeed)
  ]
  const left = Arr.difference(survivors(nodes, history.faults), Liveness.findWaiting(history, disturbances))
  const unread = [...new Set(keys.flatMap((key) => Convergence.unreadNodes(key, left)))]
  const failedReads = operations.filter(({ ending }) => ending !== "ok")
  const { anomalies, findings } = Anomaly.summarize([...broken, ...unsettled])
  return Problems.derive({
    valid: broken.length === 0,
    complete: unsettled.length + unread.length === 0,
    anomalies,
    findings: [...findings, ...Failures.findFailedFinalReads(unread, failedReads)],
    figures: figuresOf(keys)
  })
}
