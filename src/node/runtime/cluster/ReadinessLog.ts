/**
 * Decides what a node logs about being up to date (`current`), so that the last such line comes to match its state.
 * The rate limit therefore delays a line, and drops it only if the node's state has changed again meanwhile.
 *
 * The functions are pure. `ReadinessLogger` runs them. Times are in ms of `Env.now`.
 */
import { type Health, readinessOf } from "./Link.ts"

/**
 * A node's state, as far as its log tells states apart:
 *
 * - `offline`: it is starting, disconnected or shutting down, or its disk has stalled. Other code logs that.
 * - `explained`: a part has logged why the node is behind, such as a lost source of its initial sync.
 * - `behind`: it is not current for any other reason.
 */
export type Condition =
  | { readonly _tag: "current" | "offline"; readonly reason?: undefined }
  | { readonly _tag: "behind" | "explained" | "out-of-memory"; readonly reason: string }

/** The condition of a node with this health. */
export const conditionOf = (health: Health): Condition => {
  const { isReasonLogged = false, outOfMemory } = health
  const { reason, state } = readinessOf(health)
  if (outOfMemory !== undefined) return { _tag: "out-of-memory", reason: outOfMemory }
  if (state === "current") return { _tag: "current" }
  if (state !== "isolated" && state !== "catching-up") return { _tag: "offline" }
  return { _tag: isReasonLogged ? "explained" : "behind", reason }
}

/** What a node has logged, and what it still has to log. */
export interface ReadinessLog {
  readonly condition: Condition
  /** When the line on `condition` is due; infinite if it needs none, or has been logged. */
  readonly dueMs: number
  /** When the latest line on each condition was logged. */
  readonly loggedMs: Readonly<Partial<Record<Condition["_tag"], number>>>
  /** The reason that was logged for `condition`; undefined if none was since that condition began. */
  readonly loggedReason: string | undefined
  /** The conditions of which the log has warned since it last said that the node is current. The latest comes last. */
  readonly warned: ReadonlyArray<Condition["_tag"]>
  /** Whether the node has been behind after a start or reconnect since the log last said that it is current. */
  readonly hasRejoined: boolean
  /** Whether the node has dropped its peers' writes since the log last said that it is current. */
  readonly hasDropped: boolean
}

/** The log of a node that is starting. */
export const initial: ReadinessLog = {
  condition: { _tag: "offline" },
  dueMs: Infinity,
  loggedMs: {},
  loggedReason: undefined,
  warned: [],
  hasRejoined: false,
  hasDropped: false
}

/** The minimum time between two lines on the same condition. */
const intervalMs = 10_000

/** A node is behind for a moment after every start and reconnect. So that is logged only if it lasts this long. */
const warnAfterMs = 20_000

/** When to log a condition that begins now. */
const dueMsOf = (log: ReadinessLog, { _tag }: Condition, nowMs: number): number => {
  const allowedMs = Math.max(nowMs, (log.loggedMs[_tag] ?? -Infinity) + intervalMs)
  switch (_tag) {
    case "offline":
      return Infinity
    case "explained":
    case "out-of-memory":
      if (!log.warned.includes(_tag)) return _tag === "explained" ? Infinity : allowedMs
      // The warning is repeated only if the log would otherwise end with a reason that no longer holds.
      return log.warned.at(-1) === _tag ? Infinity : nowMs + warnAfterMs
    case "behind":
      return log.condition._tag === "current" ? allowedMs : nowMs + warnAfterMs
    case "current":
      // The warnings have a rate limit, so the line that ends one needs none.
      if (log.warned.length > 0) return nowMs
      return log.hasRejoined || log.hasDropped ? allowedMs : Infinity
  }
}

const addWarning = ({ warned }: ReadinessLog, { _tag }: Condition): ReadinessLog["warned"] => [
  ...warned.filter((other) => other !== _tag),
  _tag
]

/** Records a new reason for the same condition. A node that is behind logs again if its old reason stays wrong. */
const changeReason = (log: ReadinessLog, condition: Condition, nowMs: number): ReadinessLog => {
  if (condition._tag !== "behind" || log.loggedReason === undefined) return { ...log, condition }
  const dueMs = condition.reason === log.loggedReason ? Infinity : Math.min(log.dueMs, nowMs + warnAfterMs)
  return { ...log, condition, dueMs }
}

/** Records that the node's condition, or the reason for it, has changed. */
export const observe = (log: ReadinessLog, condition: Condition, nowMs: number): ReadinessLog => {
  if (condition._tag === log.condition._tag) return changeReason(log, condition, nowMs)
  const isFirstExplained = condition._tag === "explained" && !log.warned.includes("explained")
  return {
    ...log,
    condition,
    dueMs: dueMsOf(log, condition, nowMs),
    loggedReason: undefined,
    warned: isFirstExplained ? addWarning(log, condition) : log.warned,
    hasRejoined: log.hasRejoined || (log.condition._tag === "offline" && condition._tag !== "current"),
    hasDropped: log.hasDropped || condition._tag === "out-of-memory"
  }
}

/** A line of the log. */
export interface Line {
  /** `End` ends an earlier warning. `ConditionLog` chooses its level. */
  readonly level: "Warn" | "Info" | "End"
  readonly text: string
}

// A node does not wait for a stopped peer, so it can be current without the writes that it dropped.
const stillMissing: Line = {
  level: "Warn",
  text: "this node has caught up, but writes that it dropped are still missing if only a stopped node has them"
}

/** The lines that are due now, and the log after them. */
export const flush = (log: ReadinessLog, nowMs: number): readonly [lines: ReadonlyArray<Line>, next: ReadinessLog] => {
  if (nowMs < log.dueMs) return [[], log]
  const { _tag, reason } = log.condition
  const next = { ...log, dueMs: Infinity, loggedReason: reason, loggedMs: { ...log.loggedMs, [_tag]: nowMs } }
  if (reason !== undefined) {
    const warning: Line = { level: "Warn", text: `this node is not current: ${reason}` }
    return [[warning], { ...next, warned: addWarning(log, log.condition) }]
  }
  const current: Line = { level: log.warned.length > 0 ? "End" : "Info", text: "this node is current" }
  const lines = log.hasDropped ? [current, stillMissing] : [current]
  return [lines, { ...next, warned: [], hasRejoined: false, hasDropped: false }]
}
