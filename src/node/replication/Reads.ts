/**
 * Handles `read`. A client can ask for all values or for one page of results, or can wait for new values in a long
 * poll.
 */
import type { Env } from "../runtime/parts/Component.ts"
import { byteLength, Printed } from "../protocol/JsonText.ts"
import { ErrorCode } from "../protocol/Message.ts"
import type { Header } from "../protocol/Wire.ts"
import { readOk } from "../gossip/Component.ts"
import * as Batches from "../gossip/data/Batches.ts"
import { asGSet } from "../gossip/data/GSet.ts"
import * as LongPolls from "./LongPolls.ts"
import { type Read, reply, type Sent } from "./Messages.ts"
import { boundsOf, maxMessageBytes } from "../gossip/State.ts"
import { type Reader, type State, type Step, update } from "./State.ts"
import { refuseDuringInitialSync } from "./Assessment.ts"

interface Page {
  readonly texts: ReadonlyArray<string>
  readonly bytes: number
}

/**
 * The values from index `from` on: as many as fit within the bounds, but at least one. It stops there, so its cost does
 * not depend on the size of the set.
 */
const firstPage = (state: State, from: number, bounds: Batches.Bounds): Page => {
  const texts: Array<string> = []
  let bytes = 0
  for (const text of asGSet(state.gossip.store).textsFrom(from)) {
    const more = byteLength(text) + ", ".length
    if (texts.length > 0 && (texts.length === bounds.message_values || bytes + more > Batches.roomBytes(bounds))) break
    texts.push(text)
    bytes += more
  }
  return { texts, bytes }
}

const noValues: Page = { texts: [], bytes: 0 }

const replyWith = (
  { startedMs }: State,
  { bytes, texts }: Page,
  from: number
): { readonly body: Sent; readonly bytes: number } => {
  const messages = new Printed(() => `[${texts.join(", ")}]`)
  const started = startedMs === undefined ? {} : { started: startedMs }
  return { body: { type: "read_ok", messages, next: from + texts.length, ...started }, bytes }
}

const readPage = (state: State, after: number, limit = Infinity) => {
  const from = Math.min(after, state.gossip.store.size)
  const { message_bytes, message_values } = boundsOf(state.gossip)
  return replyWith(
    state,
    firstPage(state, from, { message_bytes, message_values: Math.min(limit, message_values) }),
    from
  )
}

const readAll = (state: State): Sent => {
  const maxBytes = maxMessageBytes(state.gossip)
  // Fail early: the transport would reject the reply too, but only after all values have been printed.
  const bounds = { message_values: Infinity, message_bytes: 2 * maxBytes }
  if (maxBytes === Infinity || firstPage(state, 0, bounds).texts.length === state.gossip.store.size) {
    return readOk(state.gossip)
  }
  const text = `read_ok has more than the ${maxBytes} bytes that a message may have here; a read may ask for a part`
  return { type: "error", code: ErrorCode.crash, text }
}

/** `read`: answers at once, or registers a long poll. */
export const onRead = (state: State, { after, limit, wait_ms }: typeof Read.Type, request: Header, env: Env): Step => {
  if (!state.initialSync.isDone) return [state, [reply(refuseDuringInitialSync(state))]]
  if (after === undefined && limit === undefined && wait_ms === undefined) return [state, [reply(readAll(state))]]
  const deadlineMs = LongPolls.deadlineOf(request, wait_ms ?? 0, env)
  const from = after ?? 0
  if (from !== state.gossip.store.size || deadlineMs <= env.now || state.readers.length >= LongPolls.maxWaiting) {
    return [state, [reply(readPage(state, from, limit).body)]]
  }
  return [
    update(state, { readers: [...state.readers, { request, after: from, limit, deadlineMs, notBeforeMs: -Infinity }] }),
    []
  ]
}

const dueOf = ({ delivery, gossip: { clock, store } }: State, { after, deadlineMs }: Reader): number =>
  after < store.size || delivery.drain !== undefined ? clock.timeMs - clock.leadMs : deadlineMs

/** When the next long poll is to be answered, in ms of `Env.now`. */
export const dueMs = (state: State): number =>
  LongPolls.resumeMs(state.readers) ??
  state.readers.reduce((min, reader) => Math.min(min, dueOf(state, reader)), Infinity)

/** Answers the long polls that are due at `nowMs`. At the end of input, `nowMs` is infinite, so all of them are due. */
export const answerDue = (state: State, nowMs: number, isTick = true): Step => {
  if (dueMs(state) > nowMs || (!isTick && LongPolls.resumeMs(state.readers) !== undefined)) return [state, []]
  const [readers, outputs] = LongPolls.answerWithinBudget(state.readers, nowMs, (reader, hasRoom) => {
    if (dueOf(state, reader) > nowMs) return { waiting: reader }
    const { body, bytes } = hasRoom
      ? readPage(state, reader.after, reader.limit)
      : replyWith(state, noValues, reader.after)
    return { answer: reply(body, reader.request), bytes }
  })
  return [update(state, { readers }), outputs]
}
