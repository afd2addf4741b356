/**
 * The transaction checker, after Elle (Kingsbury and Alvaro 2020): builds the dependency graph and searches it for
 * Adya's anomalies.
 *
 * A read identifies the version that it saw, which often shows that one transaction must precede another. If these
 * dependencies form a cycle, the transactions have no serial order. Consistency models differ in which cycles they
 * forbid.
 *
 * How versions are inferred depends on the data type: see `RwRegister.ts` and `ListAppend.ts`.
 */
import * as Arr from "effect/Array"
import { key as canonical, type Value } from "../../../node/protocol/Value.ts"
import * as Words from "../../../node/text/Words.ts"
import * as Anomaly from "../Anomaly.ts"
import * as Problems from "../Problems.ts"
import type { WriteIndex } from "./Access.ts"
import * as Cycles from "./Cycles.ts"
import * as Models from "./Models.ts"
import { steps, type Transaction, type TxnStep } from "./Steps.ts"
import type { Judgement } from "../Verdict.ts"

/** A version of a key and the transactions that touched it, as indices into {@link Analysis.included}. */
export interface Version {
  readonly key: Value
  /** What was written or appended last; null if the key is missing. */
  readonly value: Value
  readonly writer: number | undefined
  readonly readers: ReadonlyArray<number>
  /** The transactions that wrote a later version. */
  readonly overwriters: ReadonlyArray<number>
}

/** The versions inferred from a history, and the anomalies found on the way. */
export interface Analysis {
  /** The transactions that committed or may have. Their indices are their vertices in the graph. */
  readonly included: ReadonlyArray<Transaction>
  readonly writes: WriteIndex
  readonly versions: ReadonlyArray<Version>
  /** The transactions that read a value that they wrote only later. */
  readonly futureReaders: ReadonlyArray<number>
  /** The anomalies that need no cycle search. */
  readonly anomalies: ReadonlyArray<Anomaly.Anomaly>
  /** The anomaly that makes the version order impossible to infer, if any. */
  readonly unknown: Anomaly.Anomaly | undefined
}

type Edge = Cycles.Edge<Version>

/** Builds the dependency graph. */
class GraphBuilder {
  readonly edges: Array<Array<Edge>>

  constructor(transactions: number) {
    this.edges = Array.from({ length: transactions }, () => [])
  }

  addEdge(from: number, to: number, kind: Cycles.Kind, why?: Version): void {
    this.edges[from]?.push({ to, kind, why })
  }

  /** Adds an auxiliary vertex, which represents no transaction and leads on to these vertices. */
  addAuxiliary(...to: ReadonlyArray<number>): number {
    return this.edges.push(to.map((one): Edge => ({ to: one, kind: undefined, why: undefined }))) - 1
  }

  add(version: Version): void {
    const { overwriters, readers, writer } = version
    if (writer !== undefined) {
      for (const reader of readers) if (reader !== writer) this.addEdge(writer, reader, "wr", version)
      for (const overwriter of overwriters) if (overwriter !== writer) this.addEdge(writer, overwriter, "ww", version)
    }
    if (readers.length === 0 || overwriters.length === 0) return
    // Each reader precedes every overwriter but itself. An edge per pair would take quadratic space, so chains of
    // auxiliary vertices stand for the prefixes and suffixes of the overwriters.
    const indices = new Map(overwriters.map((overwriter, index) => [overwriter, index]))
    const chain = (all: ReadonlyArray<number>) => {
      const targets: Array<number> = []
      for (const one of all) targets.push(targets.length === 0 ? one : this.addAuxiliary(one, targets.at(-1) ?? one))
      return targets
    }
    const before = readers.some((reader) => (indices.get(reader) ?? 0) > 0) ? chain(overwriters) : []
    const after = chain(overwriters.toReversed()).toReversed()
    for (const reader of readers) {
      const index = indices.get(reader)
      const targets = index === undefined ? [after[0]] : [before[index - 1], after[index + 1]]
      for (const target of targets) if (target !== undefined) this.addEdge(reader, target, "rw", version)
    }
  }

  /** Adds time edges: a transaction that completed precedes every transaction invoked later. */
  addTimeEdges(transactions: ReadonlyArray<Vertex>): void {
    const events = transactions.flatMap(({ vertex, transaction: { completed, ending, invoked } }) => {
      const begin = { at: invoked, vertex, isEnd: false }
      return ending === "ok" ? [begin, { at: completed, vertex, isEnd: true }] : [begin]
    })
    let ended: Array<Edge> | undefined
    // Invocations sort first, so transactions that touch at one instant count as concurrent.
    for (const { isEnd, vertex } of events.toSorted((a, b) => a.at - b.at || Number(a.isEnd) - Number(b.isEnd))) {
      const to = isEnd ? this.addAuxiliary() : vertex
      ended?.push({ to, kind: undefined, why: undefined })
      if (!isEnd) continue
      this.addEdge(vertex, to, "time")
      ended = this.edges[to]
    }
  }
}

/** A transaction and its vertex in the graph. */
interface Vertex {
  readonly vertex: number
  readonly transaction: Transaction
}

const buildGraph = ({ included, versions }: Analysis, time: Models.Model["time"]): Cycles.Graph<Version> => {
  const graph = new GraphBuilder(included.length)
  for (const version of versions) graph.add(version)
  const all = included.map((transaction, vertex): Vertex => ({ vertex, transaction }))
  if (time === "all") graph.addTimeEdges(all)
  if (time === "client") {
    for (const own of Object.values(Arr.groupBy(all, ({ transaction }) => transaction.client))) graph.addTimeEdges(own)
  }
  return graph.edges
}

const kinds = ["ww", "wr", "rw"] as const

/**
 * The rules whose cycles this rule also forbids, most severe first: G0, G1c, nonadjacent `rw`, any `rw`; then the same
 * with time edges.
 */
const subRules = (rule: Cycles.Rule): ReadonlyArray<Cycles.Rule> => {
  const data = [
    { kinds: kinds.slice(0, 1), allowsAdjacentRw: true },
    { kinds: kinds.slice(0, 2), allowsAdjacentRw: true },
    { kinds, allowsAdjacentRw: false },
    { kinds, allowsAdjacentRw: true }
  ]
  const timed = data.map((one): Cycles.Rule => ({ ...one, kinds: [...one.kinds, "time"] }))
  return [...data, ...timed].filter(
    (one) =>
      one.kinds.every((kind) => rule.kinds.includes(kind)) &&
      (rule.allowsAdjacentRw || !one.allowsAdjacentRw || !one.kinds.includes("rw"))
  )
}

type Link = Cycles.Link<Version>

/** Classifies a cycle by Adya's anomalies, with Jepsen's names. */
const classifyCycle = (cycle: ReadonlyArray<Link>, time: Models.Model["time"]): string => {
  const has = (kind: Cycles.Kind) => cycle.some((link) => link.kind === kind)
  const rwCount = cycle.filter(({ kind }) => kind === "rw").length
  const areAdjacent = cycle.some(({ kind }, index) => kind === "rw" && cycle.at(index - 1)?.kind === "rw")
  const name =
    rwCount === 0
      ? has("wr")
        ? "G1c"
        : "G0"
      : rwCount === 1
        ? "G-single-item"
        : areAdjacent
          ? "G2-item"
          : "G-nonadjacent-item"
  return has("time") ? `${name}-${time === "all" ? "realtime" : "process"}` : name
}

/** Explains one edge of a cycle. */
const explainEdge = ({ kind, why }: Link, from: string, to: string): string => {
  if (why === undefined) return `${from} had ended before ${to} began`
  const name = canonical(why.key)
  const value = canonical(why.value)
  if (kind === "wr") return `${to} read ${value} of key ${name}, which ${from} wrote`
  if (kind === "ww") return `${to} wrote key ${name} after the ${value} of ${from}`
  return why.value === null
    ? `${from} found key ${name} missing, which ${to} wrote`
    : `${from} read ${value} of key ${name}, which ${to} replaced`
}

/** Finds the forbidden dependency cycles, most severe first. Each transaction is reported in at most one. */
const findCycleAnomalies = (
  analysis: Analysis,
  graph: Cycles.Graph<Version>,
  rule: Cycles.Rule,
  time: Models.Model["time"]
): ReadonlyArray<Anomaly.Anomaly> => {
  const isTransaction = (vertex: number) => vertex < analysis.included.length
  const reported = new Set<number>()
  // Almost every history has no cycle, which one search with the full rule shows.
  if (Cycles.findCycles(graph, rule, isTransaction).length === 0) return []
  return subRules(rule).flatMap((one) =>
    Cycles.findCycles(graph, one, isTransaction).flatMap((cycle): ReadonlyArray<Anomaly.Anomaly> => {
      if (cycle.some(({ from }) => reported.has(from))) return []
      for (const { from } of cycle) reported.add(from)
      const reasons = cycle.map((link, index) =>
        explainEdge(link, `#${index + 1}`, `#${((index + 1) % cycle.length) + 1}`)
      )
      return [
        {
          name: classifyCycle(cycle, time),
          text: `these form a dependency cycle: ${reasons.join("; ")}`,
          requests: cycle.flatMap(({ from }) => analysis.included[from] ?? [])
        }
      ]
    })
  )
}

/** A rule that follows every kind of dependency. */
const anyRule: Cycles.Rule = { kinds: [...kinds, "time"], allowsAdjacentRw: true }

/**
 * Finds transactions that read their own later write. Elle cannot always detect this, and reports it only if the
 * transaction lies on a dependency cycle.
 */
const findFutureReads = (analysis: Analysis, graph: Cycles.Graph<Version>): ReadonlyArray<Anomaly.Anomaly> => {
  if (analysis.futureReaders.length === 0) return []
  const onCycles = new Set(Cycles.verticesOnCycles(graph, anyRule))
  return analysis.futureReaders.flatMap((vertex) =>
    onCycles.has(vertex)
      ? [
          {
            name: "G1c",
            text: "#1 read a value that it wrote only later",
            requests: analysis.included.slice(vertex, vertex + 1)
          }
        ]
      : []
  )
}

const findGraphAnomalies = (analysis: Analysis, { rule, time }: Models.Model): ReadonlyArray<Anomaly.Anomaly> => {
  const graph = buildGraph(analysis, time)
  return [
    ...(rule.kinds.includes("wr") ? findFutureReads(analysis, graph) : []),
    ...findCycleAnomalies(analysis, graph, rule, time)
  ]
}

const isEqual = (a: Value, b: Value): boolean => a === b || canonical(a) === canonical(b)

/** Whether a step of a reply is this step of the request, with the value filled in if it is a read. */
const answers = (step: TxnStep | undefined, [f, key, value]: TxnStep): boolean =>
  step !== undefined && step[0] === f && isEqual(step[1], key) && (f === "r" || isEqual(step[2], value))

/**
 * Finds replies whose steps are not those of their request. The analysis trusts replies, so without this, a node that
 * answers every transaction with no steps would satisfy every model.
 */
const findWrongSteps = (transactions: ReadonlyArray<Transaction>): ReadonlyArray<Anomaly.Anomaly> =>
  transactions.flatMap((transaction) => {
    const asked = transaction.request.txn
    const answered = steps(transaction)
    if (asked.length === answered.length && asked.every((step, index) => answers(answered[index], step))) return []
    const text = `#1 was answered with other steps than it asked for, which were ${Words.shortList(asked.map(canonical))}`
    return [{ name: "wrong-steps", text, requests: [transaction] }]
  })

/** Keeps each anomaly once, although several models have found it. */
const distinct = (anomalies: ReadonlyArray<Anomaly.Anomaly>): ReadonlyArray<Anomaly.Anomaly> => {
  const keyOf = ({ name, requests, text }: Anomaly.Anomaly): string =>
    `${name} ${text} ${requests.map(({ client, invoked }) => `${client} ${invoked}`).join()}`
  return [...new Map(anomalies.map((anomaly) => [keyOf(anomaly), anomaly])).values()]
}

/**
 * Checks transactions against consistency models: valid if none is violated, unknown if the version order cannot be
 * inferred; complete if some transaction committed.
 */
export const check = (
  transactions: ReadonlyArray<Transaction>,
  analysis: Analysis,
  models: ReadonlyArray<Models.Name>
): Judgement => {
  const { anomalies: others, unknown } = analysis
  const succeeded = transactions.filter(({ ending }) => ending === "ok").length
  const modelViolations = models.flatMap((name) => {
    const model = Models.models[name]
    return [...others.filter((anomaly) => model.forbids.includes(anomaly.name)), ...findGraphAnomalies(analysis, model)]
  })
  const wrongSteps = findWrongSteps(transactions)
  const violations = distinct([...wrongSteps, ...modelViolations])
  const anomalies = [...(unknown === undefined ? [] : [unknown]), ...violations]
  const isUnknown = unknown !== undefined && wrongSteps.length === 0
  return Problems.derive({
    valid: isUnknown ? "unknown" : violations.length === 0,
    ...(isUnknown && { unknown_reason: "the order of the versions of a key cannot be inferred from the reads" }),
    complete: succeeded > 0,
    consistency_models: models,
    figures: { transactions: transactions.length, succeeded, anomalies: anomalies.length },
    ...Anomaly.summarize(anomalies, "safety")
  })
}
