/**
 * `read`: all values, a page of them, or a long poll for the next ones.
 */
import type { Env } from "../node/Component.ts"
import type { Output } from "../node/Output.ts"
import { print, Printed } from "../protocol/JsonText.ts"
import { ErrorCode } from "../protocol/Message.ts"
import type { Value } from "../protocol/Value.ts"
import type { Header } from "../protocol/Wire.ts"
import * as Batches from "./data/Batches.ts"
import { asGSet } from "./data/GSet.ts"
import { type Read, reply, type Sent } from "./Messages.ts"
import { boundsOf, maxMessageBytes, type Reader, type State, type Step, update } from "./State.ts"

/** Long polls beyond this many are answered at once, so their clients fall back to polling. */
const maxReaders = 1024

/** A long poll ends this long before the node's deadline for replies, because its timer may be late. */
const replyMarginMs = 250

/** The values from index `from` on, as many as fit the bounds. It reads no further than that. */
const firstBatch = (state: State, from: number, bounds: Batches.Bounds): ReadonlyArray<Value> => {
  const [values = []] = Batches.chunkLazily(asGSet(state.store).valuesFrom(from), bounds)
  return values
}

const readPage = (state: State, after: number, limit = Infinity): Sent => {
  const from = Math.min(after, state.store.size)
  const { message_bytes, message_values } = boundsOf(state)
  const values = firstBatch(state, from, { message_bytes, message_values: Math.min(limit, message_values) })
  return { type: "read_ok", messages: new Printed(() => print(values)), next: from + values.length }
}

const readAll = (state: State): Sent => {
  const maxBytes = maxMessageBytes(state)
  // Fail early: the transport would reject the reply too, but only after all values have been printed.
  const bounds = { message_values: Infinity, message_bytes: 2 * maxBytes }
  if (maxBytes === Infinity || firstBatch(state, 0, bounds).length === state.store.size) {
    return { type: "read_ok", messages: asGSet(state.store).printed() }
  }
  const text = `read_ok has more than the ${maxBytes} bytes that a message may have here; a read may ask for a part`
  return { type: "error", code: ErrorCode.crash, text }
}

/** `read`: answers at once, or registers a long poll. */
export const onRead = (state: State, { after, limit, wait_ms }: typeof Read.Type, request: Header, env: Env): Step => {
  if (after === undefined && limit === undefined && wait_ms === undefined) return [state, [reply(readAll(state))]]
  const deadlineMs = Math.min(env.now + (wait_ms ?? 0), (request.replyBy ?? Infinity) - replyMarginMs)
  const from = after ?? 0
  if (from !== state.store.size || deadlineMs <= env.now || state.readers.length >= maxReaders) {
    return [state, [reply(readPage(state, from, limit))]]
  }
  return [update(state, { readers: [...state.readers, { request, after: from, limit, deadlineMs }] }), []]
}

const dueOf = ({ clock, delivery, store }: State, { after, deadlineMs }: Reader): number =>
  after < store.size || delivery.drain !== undefined ? clock.timeMs - clock.leadMs : deadlineMs

/** When the next long poll is to be answered, in ms of `Env.now`. */
export const dueMs = (state: State): number =>
  state.readers.reduce((min, reader) => Math.min(min, dueOf(state, reader)), Infinity)

/** Answers the long polls that are due at this time. */
export const answerDue = (state: State, nowMs: number): Step => {
  const due = state.readers.filter((reader) => dueOf(state, reader) <= nowMs)
  if (due.length === 0) return [state, []]
  const outputs = due.map(({ after, limit, request }): Output<Sent> => reply(readPage(state, after, limit), request))
  return [update(state, { readers: state.readers.filter((reader) => dueOf(state, reader) > nowMs) }), outputs]
}
