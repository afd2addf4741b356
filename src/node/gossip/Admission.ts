/**
 * Admission control: a write that a node could not spread or has no room for is refused at once, not acknowledged and then lost.
 */
import * as Record from "effect/Record"
import * as Schema from "effect/Schema"
import { ErrorCode } from "../protocol/Message.ts"
import type { Value } from "../protocol/Value.ts"
import * as Batches from "./data/Batches.ts"
import type { Packed } from "./data/Packed.ts"
import { mebibyte } from "./Options.ts"
import { maxMessageBytes, type State } from "./State.ts"

/** The error code of each kind of refusal. All are definite: the write had no effect. */
const codes = {
  invalid: ErrorCode.malformedRequest,
  "too-large": ErrorCode.malformedRequest,
  "no-room": ErrorCode.abort,
  "shutting-down": ErrorCode.temporarilyUnavailable
} as const

/** Why a write can be refused. Programs branch on it, because two kinds share an error code. */
export const RefusalKind = Schema.Literals(Record.keys(codes))
/** Why a write can be refused. */
export type RefusalKind = typeof RefusalKind.Type

/** A refused write. */
export interface Refusal {
  readonly kind: RefusalKind
  readonly code: number
  readonly text: string
}

/** A refusal with the error code of its kind. */
export const refusal = (kind: RefusalKind, text: string): Refusal => ({ kind, code: codes[kind], text })

/**
 * The heap limit for items from peers. It is above the limit for clients, because nodes accept writes concurrently and
 * each must have room for all of them.
 */
export const maxPeerHeapBytes = ({ options }: State): number => 1.5 * options.maxHeapBytes

/** The wire form takes at most this many bytes per character of the compact JSON text. */
const maxBytesPerCharacter = 3

/** Whether one message can carry an item. */
const fitsMessage = (value: Value, packed: Packed, maxBytes: number): boolean => {
  const roomBytes = Batches.roomBytes({ message_bytes: maxBytes })
  const isShort = typeof packed !== "string" || maxBytesPerCharacter * packed.length < roomBytes / 2
  return isShort || Batches.bytesOf(value) <= roomBytes
}

/** Why an item that would add `addedBytes` to the replica is refused; undefined if it is not. */
export const refusalOf = (state: State, value: Value, packed: Packed, addedBytes: number): Refusal | undefined => {
  const { delivery, options, store } = state
  if (delivery.drain !== undefined) return refusal("shutting-down", "this node is shutting down: ask another one")
  const maxBytes = maxMessageBytes(state)
  if (!fitsMessage(value, packed, maxBytes)) {
    return refusal("too-large", `the value is too large to be spread, where no message has more than ${maxBytes} bytes`)
  }
  if (addedBytes <= 0 || store.heapBytes + addedBytes <= options.maxHeapBytes) return undefined
  const [held, limit] = [store.heapBytes, options.maxHeapBytes].map((bytes) => (bytes / mebibyte).toFixed(1))
  const text = `no room for this value: the node holds ${held} MB, and its limit is ${limit} MB; raise --max-memory-mb (maxMemoryMb)`
  return refusal("no-room", text)
}
