/**
 * The effects of a step: messages to send, metrics to increment, and occasionally other actions.
 *
 * A step accumulates them in a mutable {@link Draft}, which it returns as an immutable state and {@link Turn}. Message
 * ids are assigned here.
 */
import * as HashMap from "effect/HashMap"
import * as Option from "effect/Option"
import type * as Random from "effect/Random"
import * as CallIds from "../../protocol/CallIds.ts"
import type { Line } from "../../protocol/Lines.ts"
import { ErrorReply, type MessageId, type NodeId, type Tagged, type WireBody } from "../../protocol/Message.ts"
import type { Answer, Header, Outgoing, Received } from "../../protocol/Wire.ts"
import { Defect } from "../diagnostics/Defect.ts"
import * as Metrics from "../diagnostics/Metrics.ts"
import * as Output from "../contract/Output.ts"
import type { Calling, Part, Work } from "../contract/Registry.ts"
import type { Slices } from "../contract/Slices.ts"
import type { JournalRecord } from "../persistence/Journal.ts"
import type { State, Waiter } from "./State.ts"

/** Writes a line to the node's log. */
export interface Log {
  readonly _tag: "Log"
  readonly level: "Warn" | "Info" | "Debug"
  readonly text: string
  readonly topic?: string
  readonly endsTopic?: boolean
}

/** Logs a mistake in a user's program with `SetupLog.warn`, which tests and simulations do not hide. */
export interface SetupWarning {
  readonly _tag: "SetupWarning"
  readonly text: string
}

/** Runs a handler in its own fiber. */
export interface Task {
  readonly _tag: "Task"
  /** The message being handled. */
  readonly received: Received<Tagged>
  readonly effect: Work["effect"]
}

/** Completes a pending call with its reply. */
export interface Deliver {
  readonly _tag: "Deliver"
  readonly answer: Answer
  readonly waiter: Waiter
}

/** An effect other than a message or a metric increment. A `Defect` is logged. */
export type Action = Log | SetupWarning | Defect | Task | Calling | Deliver

/** The effects of one step, still to be applied. */
export interface Turn {
  /** The messages to send, in order. */
  readonly messages: ReadonlyArray<Outgoing>
  readonly counts: ReadonlyArray<Output.Count>
  /** Performed in order, after the messages are sent. Most steps have none. */
  readonly actions: ReadonlyArray<Action>
  /** The input lines that this step has not handled, and leaves for the next step. */
  readonly unread?: ReadonlyArray<Line>
}

/** For each part with `Persistence.perStep`, the records that it has made during a node's step, oldest first. */
export type PerStepRecords = ReadonlyMap<Part, ReadonlyArray<JournalRecord>>

const countErrorReply = Output.count(Metrics.errorsReplied, 1)

const actionOf = (note: Output.Note): Action =>
  note.defect === undefined ? { level: "Debug", ...note, _tag: "Log" } : new Defect(note.text, note.defect.thrown)

/** The `type` of an error reply. */
export const errorType = ErrorReply.fields.type.schema.literal

/** Whether a message must not be answered with an error: it has no `msg_id`, or is itself a reply. */
export const wantsNoError = ({ id, isReply }: Header): boolean => id === undefined || isReply

/**
 * The mutable builder of a step's result. Each step makes its own draft, and nothing else sees that draft before the
 * step returns.
 */
export class Draft implements Turn {
  /** The next state. */
  readonly state: { -readonly [Name in keyof State]: State[Name] }
  readonly messages: Array<Outgoing>
  readonly counts: Array<Output.Count>
  readonly actions: Array<Action>
  readonly unread: Array<Line>
  /** Undefined if no part journals per step. */
  readonly perStepRecords: ReadonlyMap<Part, Array<JournalRecord>> | undefined

  constructor(before: State, now: number, perStepParts: ReadonlyArray<Part> = []) {
    this.state = { ...before, time: now }
    this.messages = []
    this.counts = []
    this.actions = []
    this.unread = []
    this.perStepRecords = perStepParts.length === 0 ? undefined : new Map(perStepParts.map((part) => [part, []]))
  }

  /**
   * Stores the slices that a component's step has returned. The parts with `perStep` make their records at once, so
   * that no intermediate state stays in memory. An exception in their `added` must abort the node's whole step, so do
   * not catch it as a defect of the component.
   */
  setSlices(slices: Slices): void {
    const before = this.state.slices
    this.state.slices = slices
    if (this.perStepRecords === undefined || slices === before) return
    // Every such part is asked, because a shared message changes several components.
    for (const [{ persistence }, records] of this.perStepRecords) {
      if (persistence !== undefined) for (const record of persistence.added(before, slices)) records.push(record)
    }
  }

  /**
   * Adds outputs, giving each message the next id. A reply answers the message `header`, unless its field `received`
   * refers to another message. An error in reply to a reply is dropped, and so is any reply past its deadline.
   */
  post(header: Header, outputs: ReadonlyArray<Output.Output<WireBody> | Calling>): void {
    const src = header.to
    for (const output of outputs) {
      if (output._tag === "Count") this.counts.push(output)
      else if (output._tag === "Note") this.actions.push(actionOf(output))
      else if (output._tag === "Call") this.actions.push(output)
      else if (output._tag === "Send") {
        const { body, to: dest } = output
        this.messages.push({ src, dest, body, in_reply_to: undefined, msg_id: this.state.nextId++ })
      } else {
        const { body, received } = output
        const { from: dest, id, isReply } = received ?? header
        if (id === undefined || (isReply && body.type === errorType)) continue
        if (this.state.time > (received?.replyBy ?? Infinity)) {
          this.log("Warn", `${body.type} to ${dest} missed its reply deadline and is not sent`)
        } else this.messages.push({ src, dest, body, in_reply_to: id, msg_id: this.state.nextId++ })
      }
    }
  }

  /** Answers a message with an error, unless it has no `msg_id` or is itself a reply. */
  refuse(header: Header, code: number, text: string): void {
    if (wantsNoError(header)) return
    const body: typeof ErrorReply.Type = { type: errorType, code, text }
    this.counts.push(countErrorReply)
    this.post(header, [{ _tag: "Reply", body }])
  }

  /** Adds a log line. */
  log(level: Log["level"], text: string): void {
    this.actions.push({ _tag: "Log", level, text })
  }

  /** Sends the request of a call, and registers the waiter for its reply. */
  startCall(src: NodeId, dest: NodeId, body: WireBody, waiter: Waiter, random: Random.Random): void {
    const { state } = this
    const id = state.nextCallId === 0 ? CallIds.randomFirstCallId(random) : state.nextCallId
    state.nextCallId = id + 1
    state.calls = HashMap.set(state.calls, id, { dest, waiter })
    this.messages.push({ src, dest, body, in_reply_to: undefined, msg_id: id })
  }

  /**
   * Completes the pending call that a reply refers to. Returns false if there is none: the call was cancelled, or went
   * to another node.
   */
  completeCall(answer: Answer): boolean {
    const call = HashMap.get(this.state.calls, answer.id)
    if (Option.isNone(call) || call.value.dest !== answer.from) return false
    this.actions.push({ _tag: "Deliver", answer, waiter: call.value.waiter })
    this.removeCall(answer.id)
    return true
  }

  /** Removes a pending call. */
  removeCall(id: MessageId): void {
    this.state.calls = HashMap.remove(this.state.calls, id)
  }
}
