/**
 * The codec for NATS payloads. A payload is only the body of a message; the sender and the receiver are in the subject.
 * The JSON has no white space, so that a value takes exactly as many bytes as the size limits count for it.
 */
import * as Result from "effect/Result"
import { printNested } from "../../node/protocol/JsonText.ts"
import { type Line, Unreadable } from "../../node/protocol/Lines.ts"
import type { MessageId, NodeId, WireBody } from "../../node/protocol/Message.ts"
import type { Outgoing } from "../../node/protocol/Wire.ts"

const printIds = (in_reply_to: MessageId | undefined, msg_id: MessageId): string =>
  `${in_reply_to === undefined ? "" : `,"in_reply_to":${in_reply_to}`},"msg_id":${msg_id}}`

/**
 * Makes the function that serializes the body of a message. The function caches the last body, because one body often
 * goes to many nodes.
 */
export const printer = (): ((message: Outgoing) => string) => {
  let last: WireBody | undefined
  let members = ""
  return ({ body, in_reply_to, msg_id }) => {
    if (body !== last) members = printNested(body, 2).slice(0, -1)
    last = body
    return members + printIds(in_reply_to, msg_id)
  }
}

const decoder = new TextDecoder("utf-8", { fatal: true })
const notUtf8 = new Unreadable("not UTF-8")

/**
 * Gives a request a default `msg_id`, so that it gets a reply. If the request has its own `msg_id`, that one wins,
 * because `JSON.parse` keeps the last duplicate key.
 */
const withDefaultId = (body: string): string =>
  body.replace(/^\s*\{(?<end>\s*\})?/, (_, end: string | undefined) => `{"msg_id":0${end ?? ","}`)

/**
 * Wraps a payload in an envelope line. `src` and `dest` come last, because `JSON.parse` keeps the last duplicate key: a
 * crafted payload cannot spoof its sender.
 */
export const toLine = (payload: Uint8Array, from: NodeId, to: NodeId, isRequest: boolean): Line => {
  const text = Result.getOrUndefined(Result.try(() => decoder.decode(payload)))
  if (text === undefined) return notUtf8
  return `{"body":${isRequest ? withDefaultId(text) : text},"src":${JSON.stringify(from)},"dest":${JSON.stringify(to)}}`
}
