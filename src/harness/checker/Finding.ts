/**
 * Findings: what went wrong in a run, as data. Every checker reports them, and the terminal and the page derive their
 * evidence from them.
 */
import * as Arr from "effect/Array"
import type { NodeId } from "../../node/protocol/Message.ts"
import { key, type Value } from "../../node/protocol/Value.ts"
import { shortList } from "../../node/text/Words.ts"
import type { Operation } from "../history/History.ts"

/**
 * Identifies an operation of a history. It omits the request and the reply, which may be large.
 *
 * @category models
 * @since 0.3.0
 */
export type OperationRef = Pick<Operation, "client" | "node" | "f" | "invoked" | "completed">

/**
 * What a finding says about the nodes, and so whether more time could have prevented it.
 *
 * - `safety`: something happened that never may, such as a duplicate id, or a sum above all additions. No delay
 *   explains it.
 * - `convergence`: the final reads lack an update.
 * - `liveness`: a node does not answer at the end of the run, although no fault is active.
 * - `availability`: too many requests failed, or a process did not start in time or was killed.
 * - `crash`: a process exited.
 * - `message-limit`: the nodes exceeded the scenario's `max_messages`, or flooded the network with a message storm.
 * - `inconclusive`: too few requests succeeded for the run to be judged.
 *
 * @category models
 * @since 0.5.0
 */
export type Category =
  | "safety"
  | "convergence"
  | "liveness"
  | "availability"
  | "crash"
  | "message-limit"
  | "inconclusive"

/**
 * One occurrence of something that went wrong.
 *
 * @category models
 * @since 0.3.0
 */
export interface Finding {
  /**
   * The class of failure, such as `lost`, `G1a` or `never-succeeded: read, timeout`. It names no node, time or value,
   * so two runs that fail for the same reason have the same kind.
   */
  readonly kind: string
  /**
   * What reports call it. Default: `kind`, without its detail.
   *
   * @since 0.7.0
   */
  readonly label?: string
  /**
   * Absent if the checker gives no category. A search then assumes that a lack of time may explain the finding.
   *
   * @since 0.5.0
   */
  readonly category?: Category
  /** One sentence that refers to the operations as #1, #2 and so on. */
  readonly text: string
  /** The operations that prove it. */
  readonly operations: ReadonlyArray<OperationRef>
  /** How many occurrences of this kind the run has. Only the first few are reported. */
  readonly count: number
  /**
   * A sentence that lists up to ten values of this kind, so that a pattern shows. Only the first finding of a kind has
   * it, and only if some occurrences are not reported.
   *
   * @since 0.12.0
   */
  readonly summary?: string
  /** Whether it keeps the run from being valid and complete. Otherwise it is a warning. */
  readonly fails: boolean
  /**
   * True if it fails the run by a rule that Maelstrom lacks. The run is then not complete, but may be valid.
   *
   * @since 0.13.0
   */
  readonly leaves_valid?: boolean
  /** The value that it is about, such as the one that was lost. */
  readonly value?: Value
  /** The node and the time in ms, if it is an event at a node, such as a defect. */
  readonly event?: { readonly node: NodeId; readonly at: number }
}

/** What a checker says about one occurrence. */
export interface Occurrence extends Pick<Finding, "category" | "label" | "text" | "value" | "event"> {
  /** Default: none. */
  readonly operations?: ReadonlyArray<Operation>
}

/** How many occurrences of each kind are reported. */
export const maxPerKind = 3

const maxOperations = 100

const refOf = ({ client, completed, f, invoked, node }: Operation): OperationRef => ({
  client,
  node,
  f,
  invoked,
  completed
})

/** Looks up an operation in a history. */
export const resolve = (operations: ReadonlyArray<Operation>, ref: OperationRef): Operation | undefined =>
  operations.find(
    ({ client, completed, f, invoked, node }) =>
      invoked === ref.invoked &&
      completed === ref.completed &&
      client === ref.client &&
      node === ref.node &&
      f === ref.f
  )

/** Reports the first occurrences of one kind. `describe` is called for these only, so it may scan the history. */
export const report = <A>(
  kind: string,
  all: ReadonlyArray<A>,
  describe: (one: A) => Occurrence,
  limit = maxPerKind
): ReadonlyArray<Finding> =>
  all.slice(0, limit).map((one) => {
    const { operations = [], text, ...rest } = describe(one)
    const refs = operations.slice(0, maxOperations).map(refOf)
    return { kind, text, operations: refs, count: all.length, fails: true, ...rest }
  })

/** Like {@link report}, for wrong values. The summary lists the values, followed by `predicate`. */
export const reportValues = <A extends { readonly value: Value }>(
  kind: string,
  predicate: string,
  all: ReadonlyArray<A>,
  describe: (one: A) => Occurrence
): ReadonlyArray<Finding> => {
  const summary = all.length > maxPerKind && {
    summary: `${shortList(all.map(({ value }) => key(value)))} ${predicate}`
  }
  return report(kind, all, (one) => ({ ...describe(one), ...(one === all[0] && summary) }))
}

/** Like {@link report}, for occurrences of several kinds. */
export const reportByKind = <A>(
  all: ReadonlyArray<A>,
  kindOf: (one: A) => string,
  describe: (one: A) => Occurrence,
  limit = maxPerKind
): ReadonlyArray<Finding> =>
  Object.entries(Arr.groupBy(all, kindOf)).flatMap(([kind, same]) => report(kind, same, describe, limit))

/** Turns a finding into a warning. */
export const asWarning = (finding: Finding): Finding => ({ ...finding, fails: false })

/** The name of a finding in reports: its label, or else its kind without the detail that follows the colon. */
export const nameOf = ({ kind, label }: Pick<Finding, "kind" | "label">): string =>
  label ?? kind.split(":", 1)[0] ?? kind

/** How much of a sentence determines its kind. */
const maxPatternChars = 200

/**
 * Makes a function that reduces a sentence to its pattern: node names, words with digits, quoted strings and bracketed
 * data become `…`, and so does a list of them. Sentences from one template then have the same pattern.
 */
export const patternFor = (nodes: ReadonlyArray<NodeId>): ((sentence: string) => string) => {
  const names = new Set(nodes)
  return (sentence) =>
    sentence
      .slice(0, 10 * maxPatternChars)
      .replaceAll(/\[.*\]|\{.*\}|"[^"]*"/g, "…")
      .replaceAll(/[\w-]+(?:[.,]\d+)*/g, (word) => (/\d/.test(word) || names.has(word) ? "…" : word))
      .replaceAll(/…(?:(?:,? (?:and|or) |,? ?)…)+(?: more)?/g, "…")
      .slice(0, maxPatternChars)
}
