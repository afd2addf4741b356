/**
 * What comes of a step: the next state, and what is left to be done. That is messages to send, metrics to increment, and now and
 * then something else.
 *
 * A step puts its {@link Draft} together and hands it over as a state and a {@link Turn}, which never change. Here messages get
 * their ids.
 */
import * as HashMap from "effect/HashMap"
import * as Option from "effect/Option"
import type * as Random from "effect/Random"
import * as CallIds from "../protocol/CallIds.ts"
import { ErrorReply, type MessageId, type NodeId, type Tagged, type WireBody } from "../protocol/Message.ts"
import type { Answer, Header, Outgoing, Received } from "../protocol/Wire.ts"
import type { Defect } from "./Defect.ts"
import * as Metrics from "./Metrics.ts"
import * as Output from "./Output.ts"
import type { Calling, Work } from "./Registry.ts"
import type { State, Waiter } from "./State.ts"

/** Writes a text to the node's log. */
export interface Log {
  readonly _tag: "Log"
  readonly level: "Warn" | "Info" | "Debug"
  readonly text: string
}

/** Runs the work of a handler beside the node. */
export interface Task {
  readonly _tag: "Task"
  /** The message that it is about. */
  readonly received: Received<Tagged>
  readonly effect: Work["effect"]
}

/** Hands the answer to a call to the one who waits for it. */
export interface Deliver {
  readonly _tag: "Deliver"
  readonly answer: Answer
  readonly waiter: Waiter
}

/** What may be left to be done besides messages. A defect is to be logged. */
export type Action = Log | Defect | Task | Calling | Deliver

/** What a step leaves to be done. */
export interface Turn {
  /** What is sent, in order. */
  readonly messages: ReadonlyArray<Outgoing>
  readonly counts: ReadonlyArray<Output.Count>
  /** What is done after the messages are sent, in order. Most steps leave nothing of the kind. */
  readonly actions: ReadonlyArray<Action>
}

const refused = Output.count(Metrics.errorsReplied, 1)
const late = Output.count(Metrics.repliesLate, 1)

const errorType = ErrorReply.fields.type.schema.literal

/** Whether a message must not be answered with an error: it has no `msg_id`, or is itself a reply. */
export const wantsNoError = ({ id, isReply }: Header): boolean => id === undefined || isReply

/** What comes of a step, in the making. Every step makes its own, and nobody else sees it before the step is done. */
export class Draft implements Turn {
  /** The next state. */
  readonly state: { -readonly [Name in keyof State]: State[Name] }
  readonly messages: Array<Outgoing>
  readonly counts: Array<Output.Count>
  readonly actions: Array<Action>

  constructor(before: State, now: number) {
    this.state = { ...before, time: now }
    this.messages = []
    this.counts = []
    this.actions = []
  }

  /**
   * Adds outputs, each message with the next id. Replies go to the message with this header, unless they name another
   * one. A message that is itself a reply is not answered with an error, and one that was kept for too long is not answered.
   */
  post(header: Header, outputs: ReadonlyArray<Output.Output<WireBody> | Calling>): void {
    const src = header.to
    for (const output of outputs) {
      if (output._tag === "Count") this.counts.push(output)
      else if (output._tag === "Note") this.log(output.level ?? "Debug", output.text)
      else if (output._tag === "Call") this.actions.push(output)
      else if (output._tag === "Send") {
        const { body, to: dest } = output
        this.messages.push({ src, dest, body, in_reply_to: undefined, msg_id: this.state.nextId++ })
      } else {
        const { body, received } = output
        const { from: dest, id, isReply } = received ?? header
        if (id === undefined || (isReply && body.type === errorType)) continue
        if (this.state.time > (received?.replyBy ?? Infinity)) {
          this.log("Warn", `${body.type} to ${dest} comes too late and is not sent`)
        } else this.messages.push({ src, dest, body, in_reply_to: id, msg_id: this.state.nextId++ })
      }
    }
  }

  /** Answers a message with an error, if its sender wants one. */
  refuse(header: Header, code: number, text: string): void {
    if (wantsNoError(header)) return
    const body: typeof ErrorReply.Type = { type: errorType, code, text }
    this.counts.push(refused)
    this.post(header, [{ _tag: "Reply", body }])
  }

  /** Adds a text for the log. */
  log(level: Log["level"], text: string): void {
    this.actions.push({ _tag: "Log", level, text })
  }

  /** Adds a call: a message, and who waits for its answer. */
  ask(src: NodeId, dest: NodeId, body: WireBody, waiter: Waiter, random: Random.Random): void {
    const { state } = this
    const id = state.nextCallId === 0 ? CallIds.first(random) : state.nextCallId
    state.nextCallId = id + 1
    state.calls = HashMap.set(state.calls, id, { dest, waiter })
    this.messages.push({ src, dest, body, in_reply_to: undefined, msg_id: id })
  }

  /**
   * Hands the answer to whoever waits for it. It counts as too late if the call was given up, or if somebody else was
   * called.
   */
  take(answer: Answer): void {
    const call = HashMap.get(this.state.calls, answer.id)
    if (Option.isNone(call) || call.value.dest !== answer.from) return this.tooLate()
    this.actions.push({ _tag: "Deliver", answer, waiter: call.value.waiter })
    this.forget(answer.id)
  }

  /** Counts a reply for which nobody waits. */
  tooLate(): void {
    this.counts.push(late)
  }

  /** Nobody waits for the answer to this call any more. */
  forget(id: MessageId): void {
    this.state.calls = HashMap.remove(this.state.calls, id)
  }
}
