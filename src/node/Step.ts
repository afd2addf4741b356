/**
 * The step of a node: (state, input, env) → (next state, what is to be done).
 *
 * Identity, the order of checks and the error codes live here; what a message means is the business of the component or
 * handler that it is for. No line ends the node, and no input that ends in an error changes a component's
 * state.
 */
import * as Result from "effect/Result"
import type { Line } from "../protocol/Lines.ts"
import {
  ErrorCode,
  Init,
  InitOk,
  type MessageId,
  type NodeId,
  type Tagged,
  type WireBody
} from "../protocol/Message.ts"
import type { Header, Received, Refused } from "../protocol/Wire.ts"
import * as Complaints from "./Complaints.ts"
import { Defect, textOf } from "./Defect.ts"
import * as Metrics from "./Metrics.ts"
import * as Output from "./Output.ts"
import type { Ended, Env, Outcome, Part, Resolved, Stepped, Tick } from "./Registry.ts"
import type { RequestError } from "./RequestError.ts"
import type { Slices } from "./Slices.ts"
import type { Identity, State, Waiter } from "./State.ts"
import { Draft, type Task, type Turn, wantsNoError } from "./Turn.ts"

/** Lines that have arrived together. */
export interface Lines {
  readonly _tag: "Lines"
  readonly lines: ReadonlyArray<Line>
}

/** The transport says who the node is and who all nodes are. The node is awake from then on. */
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

/** The work of a handler is done. */
export interface Done {
  readonly _tag: "Done"
  readonly task: Task
  readonly result: Result.Result<ReadonlyArray<Output.Output<WireBody>>, RequestError | Defect>
}

/** Calls another node or service: the message leaves, and `waiter` gets the answer. The node must know who it is. */
export interface Ask {
  readonly _tag: "Ask"
  readonly to: NodeId
  readonly body: WireBody
  readonly waiter: Waiter
}

/** Nobody waits for the answer to this call any more. */
export interface Forget {
  readonly _tag: "Forget"
  readonly id: MessageId
}

/** One part steps on what comes from the node itself, such as the result of a call. The node must be awake. */
export interface Own {
  readonly _tag: "Own"
  /** Which part it is, and which event it handles. */
  readonly what: string
  readonly step: (slices: Slices, env: Env) => Stepped
}

/** What a node steps on. A defect comes from what the node does besides its steps. */
export type Input = Lines | Members | Drain | Done | Tick | Ended | Ask | Forget | Own | Defect

/** What a step may know besides its state and its input. */
export interface StepEnv extends Omit<Env, "self" | "nodes"> {
  readonly parts: Resolved
  /** For how many ms a message may be answered after it was read; left out: for ever. */
  readonly latestReply?: number
  /** Whether parts are told that more lines follow. */
  readonly batches?: boolean
}

/** Since when a node has been awake; undefined if it is not, or does not know yet who it is. */
export const awakeSince = ({ awake, identity }: State): number | undefined =>
  identity === undefined ? undefined : awake

const initType = Init.fields.type.schema.literal
// The decoder has checked its fields.
const isInit = (body: Tagged): body is typeof Init.Type => body.type === initType
const initOk = Output.of<typeof InitOk.Type>().reply({ type: "init_ok" })
const skipped = Output.count(Metrics.linesSkipped, 1)

/** How long a part rests after a tick or a `due` that was a defect, in ms. */
const restTime = 1000

/** Skips the line of this number, with a complaint unless the reason is empty. */
const skip = (next: Draft, line: number, reason: string): void => {
  if (reason === "") return
  next.counts.push(skipped)
  const { complaints, time } = next.state
  const [told, after] = Complaints.add(complaints, `line ${line} skipped: ${reason}`, time)
  for (const text of told) next.log("Warn", text)
  next.state.complaints = after
}

/** Answers a message with an error. If its sender wants none, the line is skipped with a complaint. */
const refuse = (next: Draft, read: Header, { code, text }: Pick<Refused, "code" | "text">, line: number): void =>
  wantsNoError(read) ? skip(next, line, text) : next.refuse(read, code, text)

/** The name that a node gets from these lines if it has none; undefined if none of them is an `init`. */
export const findInit = (lines: ReadonlyArray<Line>, { read }: Resolved): NodeId | undefined => {
  for (const line of lines) {
    const reading = read(line)
    if (reading._tag === "Received" && isInit(reading.message)) return reading.message.node_id
  }
  return undefined
}

/** Handles a message to a node that does not know who it is. Only an `init` is of use to it. */
const introduce = (next: Draft, read: Received<Tagged> | Refused, line: number): void => {
  if (read._tag === "Received" && isInit(read.message)) {
    const { node_id: self, node_ids: nodes } = read.message
    next.state.identity = { self, nodes }
    if (next.state.awake !== undefined) next.state.awake = next.state.time
    next.post({ from: read.from, to: self, id: read.id, isReply: read.isReply }, [initOk])
    return
  }
  const type = read._tag === "Received" ? read.message.type : read.type
  const isBrokenInit = read._tag === "Refused" && (type === undefined || type === initType)
  const text = `${type}: this node waits for its init; send that first`
  refuse(next, read, isBrokenInit ? read : { code: ErrorCode.temporarilyUnavailable, text }, line)
}

/** Handles an `init` to a node that knows who it is. The same names are acknowledged again, others are refused. */
const introduceAgain = (
  next: Draft,
  read: Header,
  { node_id, node_ids }: typeof Init.Type,
  { nodes, self }: Identity,
  line: number
): void => {
  const [ours, theirs] = [new Set(nodes), new Set(node_ids)]
  if (node_id === self && ours.size === theirs.size && node_ids.every((node) => ours.has(node))) {
    return next.post(read, [initOk])
  }
  const text = `init: this node is ${self} of ${nodes.join()} already and stays so`
  refuse(next, read, { code: ErrorCode.malformedRequest, text }, line)
}

/** Tells the sender of a message about the defect that it has met. */
const fail = (next: Draft, received: Header, defect: Defect): void => {
  next.actions.push(defect)
  next.refuse(received, ErrorCode.crash, `the node failed over this request: ${textOf(defect.thrown)}`)
}

/** What parts of this node may know. */
const known = ({ link, nodes, self }: Identity, { more = false, now, random, wall = now }: StepEnv): Env => ({
  self,
  nodes,
  now,
  wall,
  random,
  more,
  link
})

/** Hands a message to the part that handles its type. If the part throws, its state stays as it was. */
const deliver = (next: Draft, part: Part, read: Received<Tagged>, identity: Identity, env: StepEnv): void => {
  const { latestReply = Infinity, now } = env
  const { from, id, isReply, message, to } = read
  // Spelled out, because a spread would take as long as all else that a node does with a message.
  const received: Received<Tagged> =
    latestReply === Infinity ? read : { _tag: "Received", from, to, id, isReply, message, replyBy: now + latestReply }
  let outcome: Outcome
  try {
    outcome = part.receive(next.state.slices, received, known(identity, env))
  } catch (thrown) {
    return fail(next, received, new Defect(`${part.name}, ${message.type}`, thrown, from))
  }
  next.state.awake ??= now
  if (outcome._tag === "Work") {
    next.actions.push({ _tag: "Task", received, effect: outcome.effect })
  } else {
    next.state.slices = outcome.slices
    next.post(received, outcome.outputs)
  }
}

/** Handles what a line says. */
const takeLine = (next: Draft, text: Line, line: number, env: StepEnv): void => {
  const { identity } = next.state
  const read = env.parts.read(text)
  if (read._tag === "Unreadable") return skip(next, line, read.reason)
  if (identity !== undefined && read.to !== identity.self) {
    return skip(next, line, `it is for ${read.to}, and this is ${identity.self}`)
  }
  if (read._tag === "Answer") return next.take(read)
  if (identity === undefined) return introduce(next, read, line)
  if (read._tag === "Refused") {
    // A reply that answers no call, and that no part of this node knows, is too late.
    return read.isReply && read.code === ErrorCode.notSupported ? next.tooLate() : refuse(next, read, read, line)
  }
  const { message } = read
  const part = env.parts.byType.get(message.type)
  if (part !== undefined) return deliver(next, part, read, identity, env)
  // The node answers it itself.
  if (isInit(message)) introduceAgain(next, read, message, identity, line)
}

/** Sends what the work of a handler has left. */
const finish = (next: Draft, { result, task: { received } }: Done): void =>
  Result.match(result, {
    onSuccess: (outputs) => next.post(received, outputs),
    onFailure: (failure) =>
      failure._tag === "Defect" ? fail(next, received, failure) : next.refuse(received, failure.code, failure.text)
  })

/** Reports a defect of a part, and lets the part rest: it is not ticked for a second. Returns until when. */
const rest = ({ actions, state }: Draft, part: Part, defect: Defect): number => {
  const until = state.time + restTime
  actions.push(defect)
  state.resting = new Map([...state.resting, [part.name, until]])
  return until
}

/** When a part wants to be ticked, in ms since the epoch; infinite for never. One that rests is asked when it has rested. */
const dueOf = (next: Draft, part: Part): number => {
  const { resting, slices, time } = next.state
  const awake = awakeSince(next.state)
  if (part.unasked === undefined || awake === undefined) return Infinity
  const rested = resting.get(part.name)
  if (rested !== undefined && time < rested) return rested
  try {
    const due = part.unasked.due(slices, awake) ?? Infinity
    if (Number.isNaN(due)) throw new Error("due is not a number")
    return due
  } catch (thrown) {
    return rest(next, part, new Defect(`${part.name}, due`, thrown))
  }
}

/** The header for steps that no message from outside has caused. A reply to it is not sent. */
const nobody = (self: NodeId): Header => ({ from: self, to: self, id: undefined, isReply: false })

/** A part steps on something else than a message from outside. If that throws, its state stays as it was. Returns the defect. */
const stepUnasked = (
  next: Draft,
  what: string,
  identity: Identity,
  step: () => Pick<Stepped, "slices" | "outputs">
): Defect | undefined => {
  const outcome = Result.try(step)
  if (Result.isFailure(outcome)) return new Defect(what, outcome.failure)
  next.state.slices = outcome.success.slices
  next.post(nobody(identity.self), outcome.success.outputs)
  return undefined
}

/** Tells parts that time has passed, who all nodes are, or that the input has ended. */
const tell = (next: Draft, input: Tick | Members | Drain | Ended, env: StepEnv): void => {
  const { awake, identity } = next.state
  if (identity === undefined || awake === undefined) return
  for (const part of env.parts.parts) {
    const { name, unasked } = part
    if (unasked === undefined || (input._tag === "Tick" && dueOf(next, part) > env.now)) continue
    const defect = stepUnasked(next, `${name}, ${input._tag}`, identity, () => {
      const { slices } = next.state
      const partEnv = known(identity, env)
      if (input._tag === "Tick" || input._tag === "Ended") return unasked.step(slices, input, partEnv)
      const stepped =
        input._tag === "Drain" ? unasked.drain?.(slices, partEnv, input.isDurable) : unasked.members?.(slices, partEnv)
      return stepped ?? { slices, outputs: [] }
    })
    if (defect !== undefined) rest(next, part, defect)
    else if (input._tag === "Tick" && dueOf(next, part) <= env.now) {
      // Otherwise it would be ticked again and again, and no time would pass.
      rest(next, part, new Defect(`${name}, due`, new Error("after a tick, due is not later than that tick")))
    }
  }
}

/** One part steps on what comes from the node itself. */
const takeOwn = (next: Draft, { step, what }: Own, env: StepEnv): void => {
  const { awake, identity, slices } = next.state
  if (identity === undefined || awake === undefined) return
  const defect = stepUnasked(next, what, identity, () => step(slices, known(identity, env)))
  if (defect !== undefined) next.actions.push(defect)
}

const handle = (next: Draft, input: Input, env: StepEnv): void => {
  const { state } = next
  switch (input._tag) {
    case "Lines": {
      let left = input.lines.length
      const early = env.batches === true ? { ...env, more: true } : env
      for (const line of input.lines) takeLine(next, line, ++state.lines, --left > 0 ? early : env)
      return
    }
    case "Members":
      next.log("Debug", `nodes: ${input.identity.nodes.join()}`)
      state.awake = awakeSince(state) ?? env.now
      state.identity = input.identity
      return tell(next, input, env)
    case "Drain":
      return tell(next, input, env)
    case "Done":
      return finish(next, input)
    case "Ask":
      if (state.identity !== undefined) next.ask(state.identity.self, input.to, input.body, input.waiter, env.random)
      return
    case "Forget":
      return next.forget(input.id)
    case "Own":
      return takeOwn(next, input, env)
    case "Defect":
      next.actions.push(input)
      return
    case "Tick":
      state.alarm = Infinity
      return tell(next, input, env)
    case "Ended":
      for (const text of Complaints.summary(state.complaints)) next.log("Warn", text)
      return tell(next, input, env)
  }
}

/** Combines the health of all parts. It stays the same object while nothing changes, so that the transport is told of changes only. */
const updateHealth = (next: Draft, { parts }: Resolved): void => {
  const { health, identity, slices } = next.state
  let notCurrent = identity?.link?.isConnected === false ? "not connected" : undefined
  let undelivered = 0
  let isDraining = false
  for (const { name, unasked } of parts) {
    try {
      const own = unasked?.health?.(slices)
      notCurrent ??= own?.notCurrent
      undelivered += own?.undelivered ?? 0
      isDraining ||= own?.isDraining === true
    } catch (thrown) {
      next.actions.push(new Defect(`${name}, health`, thrown))
    }
  }
  const isSame =
    health?.undelivered === undelivered && health.notCurrent === notCurrent && health.isDraining === isDraining
  if (!isSame) next.state.health = { notCurrent, undelivered, isDraining }
}

/**
 * The step of a node. It changes neither the state nor the input. The next state's `alarm` says when the node wants a
 * `Tick`; after `Ended` it wants none.
 */
export const step = (state: State, input: Input, env: StepEnv): readonly [state: State, turn: Turn] => {
  const next = new Draft(state, env.now)
  handle(next, input, env)
  for (const part of env.parts.parts) next.state.alarm = Math.min(next.state.alarm, dueOf(next, part))
  if (input._tag === "Ended") next.state.alarm = Infinity
  if (next.state.identity?.link !== undefined) updateHealth(next, env.parts)
  return [next.state, next]
}
