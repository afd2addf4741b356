/**
 * The judge of transactions, after Elle (Kingsbury and Alvaro 2020).
 *
 * Reads show which version of a value they saw. So it is often known which transaction must come before which. If these
 * dependencies form a circle, there is no order in which the transactions can have happened. What may not be in a circle is
 * the difference between consistency models.
 *
 * What is known of the versions depends on the type of the values: see `Registers` and `Lists`.
 */
import * as Arr from "effect/Array"
import { key as identity, type Value } from "../../../protocol/Value.ts"
import type { Operation } from "../../history/History.ts"
import * as Anomaly from "../Anomaly.ts"
import * as Cycles from "./Cycles.ts"
import * as Models from "./Models.ts"
import type { Judgement } from "../Verdict.ts"

/**
 * A step of a transaction: `["r", key, what was read]`, `["w", key, value]` or `["append", key, element]`.
 *
 * @category models
 * @since 0.2.0
 */
export type Step = readonly [f: string, key: Value, value: Value]

/**
 * A transaction and its outcome. The steps of the reply count, with what was read; those of the request where there is none.
 *
 * @category models
 * @since 0.2.0
 */
export type Transaction = Operation<
  { readonly type: "txn"; readonly txn: ReadonlyArray<Step> },
  { readonly type: "txn_ok"; readonly txn: ReadonlyArray<Step> }
>

/** The steps of a transaction. */
export const steps = (transaction: Transaction): ReadonlyArray<Step> =>
  transaction.ending === "ok" ? transaction.reply.txn : transaction.request.txn

/** A version of a value, and what the transactions had to do with it. They are named by their places among those that count. */
export interface Version {
  readonly key: Value
  /** What was written or appended last; null if the key is missing. */
  readonly value: Value
  readonly writer: number | undefined
  readonly readers: ReadonlyArray<number>
  /** Those that made a version after this one. */
  readonly overwriters: ReadonlyArray<number>
}

/** What is known of the versions in a history. */
export interface Findings {
  /** The transactions that took effect or may have. */
  readonly counted: ReadonlyArray<Transaction>
  readonly versions: ReadonlyArray<Version>
  /** The transactions that read what they wrote only later. */
  readonly early: ReadonlyArray<number>
  /** What is wrong without any circle. */
  readonly anomalies: ReadonlyArray<Anomaly.Anomaly>
  /** What makes the order of versions unknowable; undefined if nothing. */
  readonly unknown: Anomaly.Anomaly | undefined
}

type Edge = Cycles.Edge<Version>

/** A graph under construction. */
class Dependencies {
  readonly edges: Array<Array<Edge>>

  constructor(transactions: number) {
    this.edges = Array.from({ length: transactions }, () => [])
  }

  link(from: number, to: number, kind: Cycles.Kind, why?: Version): void {
    this.edges[from]?.push({ to, kind, why })
  }

  /** A node that stands for no transaction, and leads on to these. */
  by(...to: ReadonlyArray<number>): number {
    return this.edges.push(to.map((one): Edge => ({ to: one, kind: undefined, why: undefined }))) - 1
  }

  add(version: Version): void {
    const { overwriters, readers, writer } = version
    if (writer !== undefined) {
      for (const reader of readers) if (reader !== writer) this.link(writer, reader, "wr", version)
      for (const overwriter of overwriters) if (overwriter !== writer) this.link(writer, overwriter, "ww", version)
    }
    if (readers.length === 0 || overwriters.length === 0) return
    // Each reader comes before all overwriters but itself. With an edge for each pair there could be a million times a million.
    const places = new Map(overwriters.map((overwriter, place) => [overwriter, place]))
    const upTo = (all: ReadonlyArray<number>) => {
      const ways: Array<number> = []
      for (const one of all) ways.push(ways.length === 0 ? one : this.by(one, ways.at(-1) ?? one))
      return ways
    }
    const before = readers.some((reader) => (places.get(reader) ?? 0) > 0) ? upTo(overwriters) : []
    const after = upTo(overwriters.toReversed()).toReversed()
    for (const reader of readers) {
      const place = places.get(reader)
      const ways = place === undefined ? [after[0]] : [before[place - 1], after[place + 1]]
      for (const way of ways) if (way !== undefined) this.link(reader, way, "rw", version)
    }
  }

  /** Adds that what had ended came before what began later. */
  addTime(transactions: ReadonlyArray<Counted>): void {
    const events = transactions.flatMap(({ node, transaction: { completed, ending, invoked } }) => {
      const begin = { at: invoked, node, isEnd: false }
      return ending === "ok" ? [begin, { at: completed, node, isEnd: true }] : [begin]
    })
    let ended: Array<Edge> | undefined
    // What ends and begins at the same time is concurrent.
    for (const { isEnd, node } of events.toSorted((a, b) => a.at - b.at || Number(a.isEnd) - Number(b.isEnd))) {
      const to = isEnd ? this.by() : node
      ended?.push({ to, kind: undefined, why: undefined })
      if (!isEnd) continue
      this.link(node, to, "time")
      ended = this.edges[to]
    }
  }
}

/** A transaction and its node in the graph. */
interface Counted {
  readonly node: number
  readonly transaction: Transaction
}

const dependencies = ({ counted, versions }: Findings, time: Models.Model["time"]): Cycles.Graph<Version> => {
  const graph = new Dependencies(counted.length)
  for (const version of versions) graph.add(version)
  const all = counted.map((transaction, node): Counted => ({ node, transaction }))
  if (time === "all") graph.addTime(all)
  if (time === "client") {
    for (const own of Object.values(Arr.groupBy(all, ({ transaction }) => transaction.client))) graph.addTime(own)
  }
  return graph.edges
}

const kinds = ["ww", "wr", "rw"] as const

/** The rules that are no stricter than this one, beginning with the circles that are worst. */
const milder = (rule: Cycles.Rule): ReadonlyArray<Cycles.Rule> => {
  const data = [
    { kinds: kinds.slice(0, 1), adjacent: true },
    { kinds: kinds.slice(0, 2), adjacent: true },
    { kinds, adjacent: false },
    { kinds, adjacent: true }
  ]
  const timed = data.map((one): Cycles.Rule => ({ ...one, kinds: [...one.kinds, "time"] }))
  return [...data, ...timed].filter(
    (one) =>
      one.kinds.every((kind) => rule.kinds.includes(kind)) &&
      (rule.adjacent || !one.adjacent || !one.kinds.includes("rw"))
  )
}

type Link = Cycles.Link<Version>

/** What Jepsen calls a circle. */
const nameOf = (circle: ReadonlyArray<Link>, time: Models.Model["time"]): string => {
  const has = (kind: Cycles.Kind) => circle.some((link) => link.kind === kind)
  const reads = circle.filter(({ kind }) => kind === "rw").length
  const areAdjacent = circle.some(({ kind }, place) => kind === "rw" && circle.at(place - 1)?.kind === "rw")
  const name =
    reads === 0
      ? has("wr")
        ? "G1c"
        : "G0"
      : reads === 1
        ? "G-single-item"
        : areAdjacent
          ? "G2-item"
          : "G-nonadjacent-item"
  return has("time") ? `${name}-${time === "all" ? "realtime" : "process"}` : name
}

/** Why the first transaction of a link came before the second. */
const because = ({ kind, why }: Link, from: string, to: string): string => {
  if (why === undefined) return `${from} had ended before ${to} began`
  const [name, value] = [identity(why.key), identity(why.value)]
  if (kind === "wr") return `${to} read ${value} of key ${name}, which ${from} wrote`
  if (kind === "ww") return `${to} wrote key ${name} after the ${value} of ${from}`
  return why.value === null
    ? `${from} found key ${name} missing, which ${to} wrote`
    : `${from} read ${value} of key ${name}, which ${to} replaced`
}

/** Circles of several transactions, those that are worst first. */
const longer = (
  findings: Findings,
  graph: Cycles.Graph<Version>,
  rule: Cycles.Rule,
  time: Models.Model["time"]
): ReadonlyArray<Anomaly.Anomaly> => {
  const isRequest = (node: number) => node < findings.counted.length
  const told = new Set<number>()
  // Nearly always there is none, and that shows by the strictest rule alone.
  if (Cycles.find(graph, rule, isRequest).length === 0) return []
  return milder(rule).flatMap((one) =>
    Cycles.find(graph, one, isRequest).flatMap((circle): ReadonlyArray<Anomaly.Anomaly> => {
      if (circle.some(({ from }) => told.has(from))) return []
      for (const { from } of circle) told.add(from)
      const reasons = circle.map((link, place) =>
        because(link, `#${place + 1}`, `#${((place + 1) % circle.length) + 1}`)
      )
      return [
        {
          name: nameOf(circle, time),
          text: `there is no order in which these can have happened: ${reasons.join("; ")}`,
          requests: circle.flatMap(({ from }) => findings.counted[from] ?? [])
        }
      ]
    })
  )
}

/** Every way to depend on another transaction. */
const anyRule: Cycles.Rule = { kinds: [...kinds, "time"], adjacent: true }

/**
 * Transactions that read what they wrote only later. Elle, which cannot always tell, minds this only where others depend on such
 * a transaction and it on them.
 */
const early = (findings: Findings, graph: Cycles.Graph<Version>): ReadonlyArray<Anomaly.Anomaly> => {
  if (findings.early.length === 0) return []
  const tied = new Set(Cycles.tied(graph, anyRule))
  return findings.early.flatMap((node) =>
    tied.has(node)
      ? [
          {
            name: "G1c",
            text: "#1 read a value that it wrote only later",
            requests: findings.counted.slice(node, node + 1)
          }
        ]
      : []
  )
}

const circles = (findings: Findings, { rule, time }: Models.Model): ReadonlyArray<Anomaly.Anomaly> => {
  const graph = dependencies(findings, time)
  return [...(rule.kinds.includes("wr") ? early(findings, graph) : []), ...longer(findings, graph, rule, time)]
}
/**
 * Judges transactions by what is known of their versions: valid if none of these models is broken, unknown if a list shows what
 * nobody appended; complete if some transaction succeeded.
 */
export const judge = (
  transactions: ReadonlyArray<Transaction>,
  findings: Findings,
  models: ReadonlyArray<Models.Name>
): Judgement => {
  const { anomalies: others, unknown } = findings
  const succeeded = transactions.filter(({ ending }) => ending === "ok").length
  const broken = models.flatMap((name) => {
    const model = Models.models[name]
    return [...others.filter((anomaly) => model.forbids.includes(anomaly.name)), ...circles(findings, model)]
  })
  const anomalies = [...(unknown === undefined ? [] : [unknown]), ...new Set(broken)]
  return {
    valid: unknown === undefined ? broken.length === 0 : "unknown",
    complete: succeeded > 0,
    figures: { transactions: transactions.length, succeeded, anomalies: anomalies.length },
    ...Anomaly.report(anomalies)
  }
}
