/**
 * The working set for the evidence of one finding. Each analysis adds the operations, messages and faults that it found
 * relevant, and says in a note what they show.
 */
import * as Arr from "effect/Array"
import { constFalse } from "effect/Function"
import * as Defects from "../../checker/Defects.ts"
import * as Finding from "../../checker/Finding.ts"
import * as Calls from "../../history/Calls.ts"
import * as ErrorReplies from "../../history/ErrorReplies.ts"
import type { Defect, FaultPeriod, History, Operation, Silence, Transmission } from "../../history/History.ts"
import { endedAt, readAt } from "../../history/Transmissions.ts"
import { type Attribution, attribute } from "./Attribution.ts"
import * as Stores from "./Stores.ts"

/** A history with its indexes. Each is built on first use, because it takes a pass over all messages. */
export interface Run {
  readonly history: History
  /** Whether the report traces the values of the run through the fields `message` and `messages`. */
  readonly isTraced: () => boolean
  readonly calls: () => Calls.Calls
  readonly errorReplies: () => ErrorReplies.ErrorReplies
  readonly attribution: () => Attribution
  readonly accesses: () => Stores.Accesses
}

/** Wraps a history with lazy indexes of its messages, which the analyses use to look up evidence. */
export const index = (history: History, isTraced: Run["isTraced"] = constFalse): Run => {
  let found: Calls.Calls | undefined
  const calls = () => (found ??= Calls.find(history))
  let errors: ErrorReplies.ErrorReplies | undefined
  let attribution: Attribution | undefined
  let accesses: Stores.Accesses | undefined
  return {
    history,
    isTraced,
    calls,
    errorReplies: () => (errors ??= ErrorReplies.find(history, calls())),
    attribution: () => (attribution ??= attribute(history, calls())),
    accesses: () => (accesses ??= Stores.replay(history, calls()))
  }
}

/** The evidence of one finding while it is being gathered. */
export class Case {
  readonly run: Run
  readonly finding: Finding.Finding
  readonly defect: Defect | undefined
  /** The finding's own operations, then those that analyses have cited. */
  readonly operations: Array<Operation>
  readonly messages = new Set<Transmission>()
  /** The messages that matter most, each with a short remark, which may be empty. */
  readonly highlights = new Map<Transmission, string>()
  readonly faults = new Set<FaultPeriod>()
  readonly notes: Array<string> = []
  /**
   * When the finding's own operations had all ended, or its event had happened; infinite if it has neither. Whatever
   * happened later cannot have caused the finding, so no note may give it as a reason.
   */
  readonly provenAt: number
  /** The id of the last message that the node of the defect read at that instant; −1 if it read none. */
  readonly #lastReadId: number

  constructor(run: Run, finding: Finding.Finding) {
    this.run = run
    this.finding = finding
    this.defect = Defects.resolve(run.history, finding)
    this.operations = finding.operations.flatMap((ref) => Finding.resolve(run.history.operations, ref) ?? [])
    const times = [...finding.operations.map(({ completed }) => completed), ...Arr.fromNullishOr(finding.event?.at)]
    this.provenAt = times.length === 0 ? Infinity : times.reduce((last, at) => Math.max(last, at))
    const { defect } = this
    const lastRead =
      defect && run.history.transmissions.findLast((one) => one.dest === defect.node && readAt(one) === defect.at)
    this.#lastReadId = lastRead?.id ?? -1
  }

  /** Returns the label of an operation, such as `#2`, and adds it to the evidence if it is new. */
  cite(operation: Operation): string {
    if (!this.operations.includes(operation)) this.operations.push(operation)
    return `#${this.operations.indexOf(operation) + 1}`
  }

  /** Adds messages to the evidence. */
  show(messages: Iterable<Transmission>): void {
    for (const message of messages) this.messages.add(message)
  }

  /** Adds a message to the evidence, and marks it as one that matters. */
  highlight(message: Transmission, remark = ""): void {
    this.messages.add(message)
    this.highlights.set(message, remark)
  }

  /** The first node whose output the network had begun to ignore by {@link provenAt}. */
  ignoredNode(): Silence | undefined {
    return this.run.history.silences?.find(({ at }) => at <= this.provenAt)
  }

  /**
   * Whether a message arrived after the finding's defect, or was sent by the step that had the defect. Without latency,
   * a request and its reply share the instant of the defect, so their ids give the order.
   */
  followsDefect(message: Transmission): boolean {
    const { at = Infinity, node } = this.defect ?? {}
    return endedAt(message) > at || (message.sent === at && message.src === node && message.id > this.#lastReadId)
  }

  /** Whether a message between servers answers another. */
  isReply(message: Transmission): boolean {
    return this.run.calls().requestOf(message) !== undefined
  }

  /** The error with which a message was answered; undefined if it got none. */
  errorOf(message: Transmission): Transmission | undefined {
    return this.run.errorReplies().get(message)
  }

  /** The messages that are attributed to an operation. Only those of its client are certain to belong to it. */
  messagesOf(operation: Operation): ReadonlyArray<Transmission> {
    return this.run.attribution().messagesOf(operation)
  }

  /** The messages of an operation that went between servers. */
  serverMessagesOf(operation: Operation): ReadonlyArray<Transmission> {
    return this.messagesOf(operation).filter(({ dest, src }) => src !== operation.client && dest !== operation.client)
  }

  /** The messages of an operation that went to or from its client. */
  clientMessagesOf(operation: Operation): ReadonlyArray<Transmission> {
    return this.messagesOf(operation).filter(({ dest, src }) => src === operation.client || dest === operation.client)
  }
}
