/**
 * A workload's checker, and its result.
 */
import type { History, Operation } from "../history/History.ts"
import type { Anomaly } from "./Anomaly.ts"
import type * as ExpectedErrors from "./ExpectedErrors.ts"
import type { Finding } from "./Finding.ts"

/**
 * The result of a workload's checker.
 *
 * @category models
 * @since 0.1.0
 */
export interface Judgement {
  /** Whether the history satisfies the workload's rules; `"unknown"` if it has too few results to decide. */
  readonly valid: boolean | "unknown"
  /**
   * Why `valid` is `"unknown"`, as a sentence. A verdict has this field whenever it is `"unknown"`, and then lists the
   * sentence among its `problems` too. Default: the first of the `problems`.
   *
   * @since 0.9.0
   */
  readonly unknown_reason?: string | undefined
  /**
   * Whether the history also satisfies the rules that Maelstrom lacks: no reply shows what nobody wrote, and no
   * acknowledged write is lost. A verdict is also not complete if a node no longer works.
   */
  readonly complete: boolean
  /** What was wrong, one sentence each: which value, which node, what to look at. */
  readonly problems: ReadonlyArray<string>
  /** The checker's counts and measurements, by name. */
  readonly figures: Readonly<Record<string, number>>
  /** The anomalies found, with the operations that prove them. Absent if the checker does not report anomalies. */
  readonly anomalies?: ReadonlyArray<Anomaly>
  /**
   * The consistency models that were checked, so that a saved run can be judged by them again. Only for transactions.
   *
   * @since 0.3.0
   */
  readonly consistency_models?: ReadonlyArray<string>
  /**
   * The first failures of each kind, with the operations that prove them. Default: derived from `anomalies`, or else
   * from `problems`.
   *
   * @since 0.3.0
   */
  readonly findings?: ReadonlyArray<Finding>
  /**
   * False if the run was aborted before its final requests had completed. Its nodes then had no time to converge, so no
   * value counts as lost, missing or unseen. Absent unless a run with final requests was aborted. `Verdict.judge` and
   * a workload's `check` set this field. If they drop findings for that reason, they rebuild `problems` from the other
   * findings.
   *
   * @since 0.8.16
   */
  readonly convergence_checked?: boolean
}

/**
 * A checker: decides whether a history satisfies a workload's rules.
 *
 * @category models
 * @since 0.1.0
 */
export interface Checker<Op extends Operation, Judged extends Judgement> extends ExpectedErrors.Policy {
  readonly name: string
  /**
   * Whether a run ends with final requests. Default: false.
   *
   * @since 0.8.16
   */
  readonly asksLast?: boolean
  readonly check: (history: History<Op>) => Judged
}

/** Whether a run is valid and complete. */
export const isPassed = ({ complete, valid }: Pick<Judgement, "complete" | "valid">): boolean =>
  valid === true && complete
