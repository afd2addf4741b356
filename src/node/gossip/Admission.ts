/**
 * Admission control. If a node could not spread a write, or has no memory for it, the node refuses the write at once.
 * Otherwise it would acknowledge the write and then lose it.
 */
import * as Record from "effect/Record"
import * as Schema from "effect/Schema"
import { ErrorCode } from "../protocol/Message.ts"
import { byteLength, print } from "../protocol/JsonText.ts"
import type { Note } from "../runtime/contract/Output.ts"
import { mebibyte } from "../runtime/environment/HeapLimit.ts"
import * as Batches from "./data/Batches.ts"
import { type Packed, textOf, unpack } from "./data/Packed.ts"
import { maxSharedBytes, type State } from "./State.ts"

/** The error code of each kind of refusal. All are definite: the write had no effect. */
const codes = {
  invalid: ErrorCode.malformedRequest,
  "too-large": ErrorCode.malformedRequest,
  "no-room": ErrorCode.abort,
  "shutting-down": ErrorCode.temporarilyUnavailable
} as const

/**
 * Why a write can be refused. `no-room` means that the node is at its memory limit. Programs branch on the kind and not
 * on the error code, because `invalid` and `too-large` share a code.
 */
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
 * The heap limit for items from peers. It is above the limit for clients' writes, because several nodes may each accept
 * writes up to that limit at the same time, and every node must then store the writes of the others.
 */
export const maxPeerHeapBytes = ({ options }: State): number => 1.5 * options.maxHeapBytes

/** The wire form takes at most this many bytes per character of the compact JSON text. */
const maxBytesPerCharacter = 3

/** How many bytes a value takes in a message. */
export const wireBytesOf = ({ controls }: State, packed: Packed): number =>
  byteLength(controls.isCompact ? textOf(packed) : print(unpack(packed)))

/** Refuses a value if it has more bytes than `maxBytes`. */
export const checkSize = (state: State, packed: Packed, maxBytes: number): Refusal | undefined => {
  const isShort = maxBytesPerCharacter * (typeof packed === "string" ? packed.length : 25) <= maxBytes
  const bytes = isShort ? 0 : wireBytesOf(state, packed)
  if (bytes <= maxBytes) return undefined
  const limit = `${Math.max(0, maxBytes)} fit into a message of ${maxSharedBytes(state)} bytes`
  return refusal("too-large", `the value is too large to be spread: it has ${bytes} bytes as JSON, and ${limit}`)
}

/** The set and the map have a limit each, so neither may end or suppress the other's warning. */
const topicOf = (replica: "set" | "map"): string => `${replica} at its memory limit`

/** What to log about a refusal. Only `no-room` is logged, because only the memory limit concerns the operator. */
export const notesOn = (replica: "set" | "map", { kind, text }: Refusal): ReadonlyArray<Note> =>
  kind === "no-room"
    ? [{ _tag: "Note", level: "Warn", topic: topicOf(replica), text: `a write was refused: ${text}` }]
    : []

const formatMb = (bytes: number): string => `${(bytes / mebibyte).toFixed(1)} MB`

/** Hysteresis: a busy map at its limit frees a little memory and fills it again all the time. */
const hasRoom = ({ options, store }: State): boolean => store.heapBytes <= 0.9 * options.maxHeapBytes

/** Ends the warning of refused writes, if a step has freed enough memory. Only a map ever does. */
export const noteIfMemoryFreed = (before: State, after: State): Note | undefined => {
  if (hasRoom(before) || !hasRoom(after)) return undefined
  const [held, limit] = [after.store.heapBytes, after.options.maxHeapBytes].map(formatMb)
  const text = `the map accepts writes again: it holds ${held} of ${limit}`
  return { _tag: "Note", topic: topicOf("map"), endsTopic: true, text }
}

/** Tells the operator how to free memory or raise the limit. */
export const adviceFor = ({ store: { conflictBytes = 0 } }: State): string => {
  const raise = "raise --max-memory-mb (maxMemoryMb)"
  if (conflictBytes === 0) return raise
  const amount = conflictBytes < mebibyte / 10 ? "less than 0.1 MB" : formatMb(conflictBytes)
  return `conflicts take ${amount}, which writing their keys once, at one node, frees; or ${raise}`
}

/**
 * Why a client's item, which would add `addedBytes` to the replica, is refused; undefined if it is accepted.
 * `admittedBytes` is the growth by earlier items of the same write, which the replica has yet to merge.
 */
export const refusalOf = (state: State, packed: Packed, addedBytes: number, admittedBytes = 0): Refusal | undefined => {
  const { options, store } = state
  const tooLarge = checkSize(state, packed, Batches.roomBytes({ message_bytes: maxSharedBytes(state) }))
  if (tooLarge !== undefined) return tooLarge
  const heldBytes = store.heapBytes + admittedBytes
  if (addedBytes <= 0 || heldBytes + addedBytes <= options.maxHeapBytes) return undefined
  const [held, limit] = [heldBytes, options.maxHeapBytes].map(formatMb)
  const text = `no room for this value: the node holds ${held}, and its limit is ${limit}; ${adviceFor(state)}`
  return refusal("no-room", text)
}
