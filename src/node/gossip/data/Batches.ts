/**
 * Splits values into batches that fit into a message.
 *
 * Transports drop messages that are too large for them, often silently, so a node never sends one.
 */
import { byteLength, print } from "../../protocol/JsonText.ts"
import type { Value } from "../../protocol/Value.ts"

import { type Packed, unpack } from "./Packed.ts"

/** How large a message may be. */
export interface Bounds {
  /** At least 1. */
  readonly message_values: number
  /** The most bytes in a message, including its line feed. A value that exceeds this gets a message of its own. */
  readonly message_bytes: number
}

/** Reserved for everything but the values: names of up to 64 bytes, numbers, digests. */
const envelopeBytes = 400

/** A comma and a space. */
const separatorBytes = 2

const maxNumberBytes = 25

/** The longest JSON escape, such as \u0000. */
const maxBytesPerCharacter = 6

/** How many bytes of a message are left for values. */
export const roomBytes = ({ message_bytes }: Pick<Bounds, "message_bytes">): number => message_bytes - envelopeBytes

/** How many bytes a value takes in a batch. */
export const bytesOf = (value: Value): number => byteLength(print(value)) + separatorBytes

/** How many bytes the header of a forwarding policy adds to a message. */
export const headerBytes = (header: Value | undefined): number =>
  header === undefined ? 0 : '"header": '.length + bytesOf(header)

/** An upper bound of {@link bytesOf} that is cheap to compute, because it does not print scalars. */
const maxBytesOf = (value: Value): number => {
  switch (typeof value) {
    case "number":
    case "boolean":
      return maxNumberBytes + separatorBytes
    case "string":
      return 2 + maxBytesPerCharacter * value.length + separatorBytes
    default:
      return bytesOf(value)
  }
}

const sum = <A>(values: ReadonlyArray<A>, bytes: (value: A) => number): number =>
  values.reduce<number>((total, value) => total + bytes(value), 0)

/** Splits values into batches within the bounds, in their order, reading no further than the next batch needs. */
export function* chunkLazily<A>(
  values: Iterable<A>,
  bounds: Bounds,
  sizeOf: (value: A) => number
): Iterable<ReadonlyArray<A>> {
  let batch: Array<A> = []
  let bytes = 0
  for (const value of values) {
    const more = sizeOf(value)
    if (batch.length > 0 && (batch.length === bounds.message_values || bytes + more > roomBytes(bounds))) {
      yield batch
      batch = []
      bytes = 0
    }
    batch.push(value)
    bytes += more
  }
  yield batch
}

/** Splits values into batches within the bounds, in their order; one empty batch if there are none. */
export const chunk = <A extends Value>(values: ReadonlyArray<A>, bounds: Bounds): ReadonlyArray<ReadonlyArray<A>> => {
  // Nearly always everything fits, and need not be measured exactly.
  const fitsAtOnce =
    values.length < 2 || (values.length <= bounds.message_values && sum(values, maxBytesOf) <= roomBytes(bounds))
  return fitsAtOnce ? [values] : [...chunkLazily(values, bounds, bytesOf)]
}

/**
 * Like {@link chunk}, for packed values. A character of a packed value takes at most three bytes in a message. That
 * bound usually shows that all values fit, so they need not be printed again to be measured.
 */
export const chunkPacked = (
  all: ReadonlyArray<{ readonly packed: Packed; readonly value?: Value }>,
  bounds: Bounds
): ReadonlyArray<ReadonlyArray<Value>> => {
  const maxBytes = sum(
    all,
    ({ packed }) => (typeof packed === "string" ? 3 * packed.length : maxNumberBytes) + separatorBytes
  )
  const values = all.map(({ packed, value }) => value ?? unpack(packed))
  return values.length <= bounds.message_values && maxBytes <= roomBytes(bounds) ? [values] : chunk(values, bounds)
}

/** Whether both batches exist and fit into one message together. */
export const fitTogether = (
  a: ReadonlyArray<Value> | undefined,
  b: ReadonlyArray<Value> | undefined,
  bounds: Bounds
): boolean => a !== undefined && b !== undefined && sum(a, bytesOf) + sum(b, bytesOf) <= roomBytes(bounds)
