/**
 * The pure step of a node: (state, input, env) → (next state, effects).
 *
 * This module handles `init`, checks each incoming message, and chooses the error code if a check fails. What a valid
 * message means is up to the part (the component or handler) that handles its type. No line can crash the node. A
 * malformed message, or a message or event whose component step throws, leaves every component's state unchanged.
 */
import type * as Random from "effect/Random"
import * as Result from "effect/Result"
import * as HeapSize from "../../protocol/HeapSize.ts"
import type { Line } from "../../protocol/Lines.ts"
import {
  ErrorCode,
  Init,
  InitOk,
  type MessageId,
  type NodeId,
  type Tagged,
  type WireBody
} from "../../protocol/Message.ts"
import type { Answer, Header, Received, Refused } from "../../protocol/Wire.ts"
import * as LogRateLimit from "../diagnostics/LogRateLimit.ts"
import { Defect, textOf } from "../diagnostics/Defect.ts"
import * as EarlyReads from "./EarlyReads.ts"
import * as Health from "./Health.ts"
import * as Metrics from "../diagnostics/Metrics.ts"
import * as Output from "../contract/Output.ts"
import type { Ended, Env, Outcome, Part, Resolved, Stepped, Tick } from "../contract/Registry.ts"
import type { RequestError } from "../contract/RequestError.ts"
import type { Slices } from "../contract/Slices.ts"
import type { Identity, State, Waiter } from "./State.ts"
import { Draft, type PerStepRecords, type Task, type Turn, wantsNoError } from "./Turn.ts"
import * as UnhandledErrors from "./UnhandledErrors.ts"

/** A chunk of lines from the transport. */
export interface Lines {
  readonly _tag: "Lines"
  readonly lines: ReadonlyArray<Line>
}

/** A membership update from the transport. The first update wakes the node: see `State.awake`. */
export interface Members {
  readonly _tag: "Members"
  readonly identity: Identity
}

/** A graceful shutdown begins. */
export interface Drain {
  readonly _tag: "Drain"
  /** Whether the node has a journal. */
  readonly isDurable: boolean
}

/** The node's disk has stalled, or answers again. */
export interface Disk {
  readonly _tag: "Disk"
  readonly isStalled: boolean
}

/** A handler has finished. */
export interface Done {
  readonly _tag: "Done"
  readonly task: Task
  readonly result: Result.Result<ReadonlyArray<Output.Output<WireBody>>, RequestError | Defect>
}

/** Starts a call: sends the request and registers `waiter` for the reply. The node must know its identity. */
export interface Ask {
  readonly _tag: "Ask"
  readonly to: NodeId
  readonly body: WireBody
  readonly waiter: Waiter
}

/** Sends a message that is no output of a part's step. The node must know its identity. */
export type Send = Output.Send<WireBody>

/** Cancels a pending call, after a timeout or an interruption. */
export interface Forget {
  readonly _tag: "Forget"
  readonly id: MessageId
}

/** A step of one part on a local event, such as the result of a call. The node must be awake. */
export interface LocalEvent {
  readonly _tag: "LocalEvent"
  /** The part and the event, for defect reports. */
  readonly what: string
  readonly step: (slices: Slices, env: Env) => Stepped
}

/**
 * Local events that arrived in one turn of the event loop. One step handles them all, as it does the lines of a chunk.
 */
export interface LocalEvents {
  readonly _tag: "LocalEvents"
  readonly events: ReadonlyArray<LocalEvent>
}

/** The input of a step. A `Defect` input reports an exception thrown outside any step. */
export type Input =
  | Lines
  | Members
  | Drain
  | Disk
  | Done
  | Tick
  | Ended
  | Ask
  | Send
  | Forget
  | LocalEvent
  | LocalEvents
  | Defect

/** The environment of a node's step: everything it may read besides its state and its input. */
export interface StepEnv extends Omit<Env, "self" | "nodes" | "entropy"> {
  readonly parts: Resolved
  /** The `Env.entropy` of the node with this name, which may be unknown until this step. Default: `random`. */
  readonly entropyOf?: (self: NodeId) => Random.Random
  /** The reply deadline, counted from when a request is read. Default: none. */
  readonly latestReplyMs?: number
  /** Whether parts get `env.more` when more lines or events follow in the same step. */
  readonly batches?: boolean
  /** The parts that make journal records after each of their own steps (`Persistence.perStep`). Default: none. */
  readonly perStepParts?: ReadonlyArray<Part>
}

/** When the node woke; undefined if it is not awake or does not know its identity yet. */
export const awakeSince = ({ awake, identity }: State): number | undefined =>
  identity === undefined ? undefined : awake

const initType = Init.fields.type.schema.literal
// Checking the type is enough, because the decoder has already checked the fields.
const isInit = (body: Tagged): body is typeof Init.Type => body.type === initType
const initOk = Output.of<typeof InitOk.Type>().reply({ type: "init_ok" })
const countSkipped = Output.count(Metrics.linesSkipped, 1)
const countLateReply = Output.count(Metrics.repliesLate, 1)

/** How long a part gets no ticks after a defect in its tick or its `due`. */
const suspensionMs = 1000

/** Skips a line. Unless the reason is empty, it is counted, and logged within the rate limit. */
const skip = (next: Draft, lineNumber: number, reason: string): void => {
  if (reason === "") return
  next.counts.push(countSkipped)
  const { skipLogLimit, time } = next.state
  const [warnings, after] = LogRateLimit.add(skipLogLimit, `line ${lineNumber} skipped: ${reason}`, time)
  for (const text of warnings) next.log("Warn", text)
  next.state.skipLogLimit = after
}

/**
 * Answers a message with an error. If the message has no `msg_id` or is itself a reply, skips the line with a warning
 * instead.
 */
const refuse = (next: Draft, read: Header, { code, text }: Pick<Refused, "code" | "text">, lineNumber: number): void =>
  wantsNoError(read) ? skip(next, lineNumber, text) : next.refuse(read, code, text)

/** The node name in the first `init` among these lines; undefined if there is none. */
export const findInit = (lines: ReadonlyArray<Line>, { read }: Resolved): NodeId | undefined => {
  for (const line of lines) {
    const reading = read(line)
    if (reading._tag === "Received" && isInit(reading.message)) return reading.message.node_id
  }
  return undefined
}

/** Handles a message that arrives before the node knows its identity: accepts `init`, and refuses everything else. */
const onMessageBeforeInit = (
  next: Draft,
  read: Received<Tagged> | Refused,
  lineNumber: number,
  parts: Resolved
): void => {
  if (read._tag === "Received" && isInit(read.message)) {
    const { node_id: self, node_ids: nodes } = read.message
    next.state.identity = { self, nodes }
    // No message can wake a node that handles none, such as one that only calls a service.
    if (next.state.awake !== undefined || parts.byType.size === 0) next.state.awake = next.state.time
    next.post({ from: read.from, to: self, id: read.id, isReply: read.isReply }, [initOk])
    return
  }
  const type = read._tag === "Received" ? read.message.type : read.type
  const isBrokenInit = read._tag === "Refused" && (type === undefined || type === initType)
  const text = `${type}: this node is not initialized yet; send init first`
  refuse(next, read, isBrokenInit ? read : { code: ErrorCode.temporarilyUnavailable, text }, lineNumber)
}

/** Handles a repeated `init`: acknowledges it if the name and the members are the same, and refuses it otherwise. */
const onRepeatedInit = (
  next: Draft,
  read: Header,
  { node_id, node_ids }: typeof Init.Type,
  { nodes, self }: Identity,
  lineNumber: number
): void => {
  const ours = new Set(nodes)
  const theirs = new Set(node_ids)
  if (node_id === self && ours.size === theirs.size && node_ids.every((node) => ours.has(node))) {
    return next.post(read, [initOk])
  }
  const text = `init: this node is already initialized as ${self} of ${nodes.join()}`
  refuse(next, read, { code: ErrorCode.malformedRequest, text }, lineNumber)
}

/** Reports a defect, and answers the message that caused it with error 13. */
const failWithDefect = (next: Draft, received: Header, defect: Defect): void => {
  next.actions.push(defect)
  next.refuse(received, ErrorCode.crash, `the node failed while handling this request: ${textOf(defect.thrown)}`)
}

/** The `Env` that parts get. */
const envForParts = (
  { link, nodes, self }: Identity,
  { entropyOf, more = false, now, random, wall = now }: StepEnv
): Env => ({
  self,
  nodes,
  now,
  wall,
  random,
  entropy: entropyOf?.(self) ?? random,
  more,
  link
})

/** Hands a message to the part that handles its type. If the part throws, its state stays as it was. */
const deliver = (next: Draft, part: Part, read: Received<Tagged>, identity: Identity, env: StepEnv): void => {
  const { latestReplyMs = Infinity, now } = env
  const { from, message } = read
  const received: Received<Tagged> = latestReplyMs === Infinity ? read : { ...read, replyBy: now + latestReplyMs }
  let outcome: Outcome
  try {
    outcome = part.receive(next.state.slices, received, envForParts(identity, env))
  } catch (thrown) {
    return failWithDefect(next, received, new Defect(`${part.name}, ${message.type}`, thrown, from))
  }
  next.state.awake ??= now
  if (outcome._tag === "Work") {
    next.actions.push({ _tag: "Task", received, effect: outcome.effect })
  } else {
    next.setSlices(outcome.slices)
    next.post(received, EarlyReads.hold(next, part, read, outcome))
  }
}

/** Drops a reply that matches no pending call, and that no part handles. It counts as late. */
const dropReply = (next: Draft, { body = {}, from }: Answer | Refused, { parts }: StepEnv): void => {
  next.counts.push(countLateReply)
  UnhandledErrors.warn(next, from, body, parts)
}

/** Decodes a line and routes it. */
const onLine = (next: Draft, text: Line, lineNumber: number, env: StepEnv): void => {
  const { identity } = next.state
  const read = env.parts.read(text)
  if (read._tag === "Unreadable") return skip(next, lineNumber, read.reason)
  if (identity !== undefined && read.to !== identity.self) {
    return skip(next, lineNumber, `it is for ${read.to}, and this is ${identity.self}`)
  }
  if (read._tag === "Answer") return next.completeCall(read) ? undefined : dropReply(next, read, env)
  if (identity === undefined) return onMessageBeforeInit(next, read, lineNumber, env.parts)
  if (read._tag === "Refused") {
    if (read.code === ErrorCode.crash)
      return failWithDefect(next, read, new Defect(`schema of ${read.type}`, read.thrown, read.from))
    return read.isReply && read.code === ErrorCode.notSupported
      ? dropReply(next, read, env)
      : refuse(next, read, read, lineNumber)
  }
  const { message } = read
  const part = env.parts.byType.get(message.type)
  if (part !== undefined) deliver(next, part, read, identity, env)
  // No part handles `init`: the node answers it itself.
  else if (isInit(message)) onRepeatedInit(next, read, message, identity, lineNumber)
  for (const observer of env.parts.observers) {
    const observed = observer.type === message.type ? observer.read(text) : undefined
    // Without the `msg_id`, no reply of the observer is sent.
    if (observed?._tag === "Received") deliver(next, observer.part, { ...observed, id: undefined }, identity, env)
  }
}

/** Sends a finished handler's outputs, or its error. */
const onHandlerDone = (next: Draft, { result, task: { received } }: Done): void =>
  Result.match(result, {
    onSuccess: (outputs) => next.post(received, outputs),
    onFailure: (failure) =>
      failure._tag === "Defect"
        ? failWithDefect(next, received, failure)
        : next.refuse(received, failure.code, failure.text)
  })

/** Reports a defect of a part and suspends its ticks for {@link suspensionMs}. Returns when they resume. */
const suspend = ({ actions, state }: Draft, part: Part, defect: Defect): number => {
  const until = state.time + suspensionMs
  actions.push(defect)
  state.suspendedUntilMs = new Map([...state.suspendedUntilMs, [part.name, until]])
  return until
}

/**
 * The time of a part's next tick, in ms of `Env.now`; `Infinity` for none. A suspended part is due when its suspension
 * ends.
 */
const dueOf = (next: Draft, part: Part): number => {
  const { suspendedUntilMs, slices, time } = next.state
  const awake = awakeSince(next.state)
  if (part.hooks === undefined || awake === undefined) return Infinity
  const resumeAtMs = suspendedUntilMs.get(part.name)
  if (resumeAtMs !== undefined && time < resumeAtMs) return resumeAtMs
  try {
    const due = part.hooks.due(slices, awake) ?? Infinity
    if (Number.isNaN(due)) throw new Error("due is not a number")
    return due
  } catch (thrown) {
    return suspend(next, part, new Defect(`${part.name}, due`, thrown))
  }
}

/** The header for steps on local events. It has no `msg_id`, so replies to it are dropped. */
const localHeader = (self: NodeId): Header => ({ from: self, to: self, id: undefined, isReply: false })

/** Runs a part's step on a local event. If it throws, the state is unchanged and the defect is returned. */
const stepLocally = (
  next: Draft,
  what: string,
  identity: Identity,
  step: () => Pick<Stepped, "slices" | "outputs">
): Defect | undefined => {
  const outcome = Result.try(step)
  if (Result.isFailure(outcome)) return new Defect(what, outcome.failure)
  next.setSlices(outcome.success.slices)
  next.post(localHeader(identity.self), outcome.success.outputs)
  return undefined
}

/** Delivers a tick, a membership update, a drain request or the end of input to the components. */
const notifyComponents = (next: Draft, input: Tick | Members | Drain | Ended, env: StepEnv): void => {
  const { awake, hasHadPeer, identity, initialSync } = next.state
  if (identity === undefined || awake === undefined) return
  for (const part of env.parts.parts) {
    const { name, hooks } = part
    if (hooks === undefined || (input._tag === "Tick" && dueOf(next, part) > env.now)) continue
    const defect = stepLocally(next, `${name}, ${input._tag}`, identity, () => {
      const { slices } = next.state
      const partEnv = envForParts(identity, env)
      if (input._tag === "Tick" || input._tag === "Ended") return hooks.step(slices, input, partEnv)
      const stepped =
        input._tag === "Drain"
          ? hooks.drain?.(slices, partEnv, input.isDurable)
          : hooks.members?.(slices, { ...partEnv, hasHadPeer, initialSync })
      return stepped ?? { slices, outputs: [] }
    })
    if (defect !== undefined) suspend(next, part, defect)
    else if (input._tag === "Tick" && dueOf(next, part) <= env.now) {
      // The part is due again at once. Without a suspension it would get ticks in a busy loop, and virtual time would
      // never advance.
      suspend(next, part, new Defect(`${name}, due`, new Error("after a tick, due is not later than that tick")))
    }
  }
}

/** Handles a membership update, which also wakes the node. */
const onMembers = (next: Draft, input: Members, env: StepEnv): void => {
  const { state } = next
  const { identity } = input
  next.log("Debug", `nodes: ${identity.nodes.join()}`)
  state.awake = awakeSince(state) ?? env.now
  state.identity = identity
  state.hasHadPeer ||= identity.link !== undefined && identity.nodes.length > 1
  notifyComponents(next, input, env)
}

/** Runs a {@link LocalEvent} input, unless the node is not awake. */
const onLocalEvent = (next: Draft, { step, what }: LocalEvent, env: StepEnv): void => {
  const { awake, identity, slices } = next.state
  if (identity === undefined || awake === undefined) return
  const defect = stepLocally(next, what, identity, () => step(slices, envForParts(identity, env)))
  if (defect !== undefined) next.actions.push(defect)
}

/** Starts a call. Its id comes from the node's entropy, so that a restarted node does not reuse it. */
const onAsk = (next: Draft, { body, to, waiter }: Ask, { entropyOf, random }: StepEnv): void => {
  const self = next.state.identity?.self
  if (self !== undefined) next.startCall(self, to, body, waiter, entropyOf?.(self) ?? random)
}

/** Handles the lines or events of one step. If the transport allows batching, all but the last get `env.more`. */
const forEachInStep = <A>(inputs: ReadonlyArray<A>, env: StepEnv, onInput: (input: A, env: StepEnv) => void): void => {
  let remaining = inputs.length
  const envWithMore = env.batches === true ? { ...env, more: true } : env
  for (const input of inputs) {
    remaining--
    onInput(input, remaining > 0 ? envWithMore : env)
  }
}

/**
 * Limits the size of the messages that one step produces. A chunk may hold a thousand short requests that each ask for
 * a megabyte.
 */
const maxMessageBytesPerStep = 4 * 1024 * 1024

/**
 * Handles a chunk of lines. If the transport allows batching, it stops once the messages to send exceed
 * {@link maxMessageBytesPerStep}, and leaves the remaining lines in `unread` for the next step.
 */
const onLines = (next: Draft, lines: ReadonlyArray<Line>, env: StepEnv): void => {
  const { messages, state, unread } = next
  let measured = 0
  let bytes = 0
  forEachInStep(lines, env, (line, lineEnv) => {
    if (bytes > maxMessageBytesPerStep) return void unread.push(line)
    onLine(next, line, ++state.lines, lineEnv)
    for (; lineEnv.more === true && measured < messages.length; measured++) {
      const body = messages[measured]?.body
      if (body !== messages[measured - 1]?.body) bytes += HeapSize.of(body)
    }
  })
}

const handle = (next: Draft, input: Input, env: StepEnv): void => {
  const { state } = next
  switch (input._tag) {
    case "Lines":
      return onLines(next, input.lines, env)
    case "Members":
      return onMembers(next, input, env)
    case "Drain":
      return notifyComponents(next, input, env)
    case "Disk":
      // Only the availability changes, which is decided after every input.
      return
    case "Done":
      return onHandlerDone(next, input)
    case "Ask":
      return onAsk(next, input, env)
    case "Send":
      if (state.identity !== undefined) next.post(localHeader(state.identity.self), [input])
      return
    case "Forget":
      return next.removeCall(input.id)
    case "LocalEvent":
      return onLocalEvent(next, input, env)
    case "LocalEvents":
      return forEachInStep(input.events, env, (event, eventEnv) => onLocalEvent(next, event, eventEnv))
    case "Defect":
      next.actions.push(input)
      return
    case "Tick":
      state.alarm = Infinity
      return notifyComponents(next, input, env)
    case "Ended":
      for (const text of LogRateLimit.summary(state.skipLogLimit)) next.log("Warn", text)
      return notifyComponents(next, input, env)
  }
}

/**
 * The step of a node. It mutates neither the state nor the input. The next state's `alarm` is the time of the next
 * `Tick`; after `Ended` there is none. It throws if the `added` of a part with `perStep` throws.
 */
export const step = (
  state: State,
  input: Input,
  env: StepEnv
): readonly [state: State, turn: Turn, perStepRecords: PerStepRecords | undefined] => {
  const next = new Draft(state, env.now, env.perStepParts)
  handle(next, input, env)
  const { identity } = next.state
  if (identity?.link !== undefined) {
    Health.update(next, env.parts, input._tag === "Disk" ? input.isStalled : state.health?.isDiskStalled === true)
    for (const read of EarlyReads.release(next)) {
      const part = env.parts.byType.get(read.message.type)
      if (part !== undefined) deliver(next, part, read, identity, env)
    }
  }
  for (const part of env.parts.parts) next.state.alarm = Math.min(next.state.alarm, dueOf(next, part))
  if (input._tag === "Ended") next.state.alarm = Infinity
  return [next.state, next, next.perStepRecords]
}
