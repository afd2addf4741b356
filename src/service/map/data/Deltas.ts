/**
 * The deltas of the map, as messages and the journal have them. Each is true by itself, so they may be lost, duplicated
 * and reordered.
 *
 * There are two things to say: that a dot is a version of a key, and that a range of dots is removed for ever. There is
 * no tombstone for a key and no grace period, and absence never means removal.
 */
import * as Schema from "effect/Schema"
import * as Packed from "../../../node/gossip/data/Packed.ts"
import * as Compiled from "../../../node/protocol/Compiled.ts"
import type { Value } from "../../../node/protocol/Value.ts"
import { type DotRange, maxSeq, type Version } from "./Version.ts"

/** A time to live may be ten years at most. */
export const maxTtlMs = 10 * 366 * 86_400_000

const Writer = Schema.String.check(Schema.isMaxLength(32))
const Seq = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: maxSeq }))

/** `[writer, from, to]`, without `to`. */
const Range = Schema.Tuple([Writer, Seq, Seq])

/**
 * A delta. Its values were checked as JSON with the message or record that it came in. A `Schema.declare` would keep it
 * from being JIT-compiled.
 */
const Delta = Schema.Struct({
  /** `[writer, seq, at, key]`. */
  put: Schema.optionalKey(Schema.Tuple([Writer, Seq, Schema.Int, Schema.String])),
  value: Schema.optionalKey(Schema.Unknown.pipe(Schema.refine((value): value is Value => value !== undefined))),
  /** How many ms the version had left when the delta was sent. */
  ttl: Schema.optionalKey(Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: maxTtlMs + 1 }))),
  /** The versions that a write replaces or removes. */
  gone: Schema.optionalKey(Schema.Array(Range)),
  /** Versions whose time to live is over. */
  expired: Schema.optionalKey(Schema.Array(Range)),
  /** One of the merged ranges that a replica keeps of all that is removed. */
  range: Schema.optionalKey(Range)
})
/** A delta of the map. */
export type Delta = typeof Delta.Type

/** Whether a value is a delta of the map. */
export const isDelta = Compiled.is(Delta)

/** A range as deltas have it. */
export const encodeRange = ({ end, seq, writer }: DotRange): typeof Range.Type => [writer, seq, end]

/** The range that a delta names. */
export const decodeRange = ([writer, seq, end]: typeof Range.Type): DotRange => ({ writer, seq, end })

/** The delta that there is this version, at a node with this uptime. */
export const encodeVersion = ({ at, deadlineMs, key, packed, seq, writer }: Version, uptimeMs: number): Delta => ({
  put: [writer, seq, at, key],
  value: Packed.unpack(packed),
  ...(deadlineMs === undefined ? {} : { ttl: Math.max(0, Math.ceil(deadlineMs - uptimeMs)) })
})

/**
 * The version in a delta, if it has one. Its countdown starts now, so time in transit makes it expire late, never
 * early.
 */
export const decodeVersion = ({ put, ttl, value = null }: Delta, uptimeMs: number): Version | undefined => {
  if (put === undefined) return undefined
  const [writer, seq, at, key] = put
  const deadlineMs = ttl === undefined ? undefined : uptimeMs + ttl
  return { writer, seq, at, key, packed: Packed.pack(value), deadlineMs, owner: undefined }
}

/** The ranges that a write has replaced or removed. */
export const removedBy = ({ expired, gone }: Delta): ReadonlyArray<DotRange> =>
  gone === undefined && expired === undefined ? [] : [...(gone ?? []), ...(expired ?? [])].map(decodeRange)
