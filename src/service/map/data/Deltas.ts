/**
 * The deltas of the map, as they appear in messages and in the journal. No delta depends on another, so they may be
 * lost, duplicated and reordered.
 *
 * A delta states two kinds of fact: that a dot (the id of a write) is a version of a key, and that a range of dots is
 * removed for ever. There are no per-key tombstones, and so no grace period for collecting them. A version that a
 * replica lacks is never assumed to be removed.
 */
import * as Schema from "effect/Schema"
import * as Packed from "../../../node/gossip/data/Packed.ts"
import * as Compiled from "../../../node/protocol/Compiled.ts"
import type { Value } from "../../../node/protocol/Value.ts"
import { type DotRange, make as makeVersion, maxSeq, type Version } from "./Version.ts"

/** A time to live may be ten years at most. */
export const maxTtlMs = 10 * 366 * 86_400_000

const Writer = Schema.String.check(Schema.isMaxLength(32))
const Seq = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: maxSeq }))

/** `[writer, from, to]`, where `to` is exclusive. */
const Range = Schema.Tuple([Writer, Seq, Seq])

/**
 * A delta. `value` is not validated again, because the enclosing message or record was already checked as JSON. Avoid
 * `Schema.declare` here: it would keep the schema from being JIT-compiled.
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
  /**
   * A range of removed dots as a replica stores it, merged from any number of removals. Repair and snapshots use it.
   */
  range: Schema.optionalKey(Range)
})
/** A delta of the map. */
export type Delta = typeof Delta.Type

/** Whether a value is a delta of the map. */
export const isDelta = Compiled.is(Delta)

/** Encodes a range for a delta. */
export const encodeRange = ({ end, seq, writer }: DotRange): typeof Range.Type => [writer, seq, end]

/** The range that a delta names. */
export const decodeRange = ([writer, seq, end]: typeof Range.Type): DotRange => ({ writer, seq, end })

/** The delta that adds this version. Its `ttl` is the time that is left at `uptimeMs`. */
export const encodeVersion = ({ at, deadlineMs, key, packed, seq, writer }: Version, uptimeMs: number): Delta => ({
  put: [writer, seq, at, key],
  value: Packed.unpack(packed),
  ...(deadlineMs === undefined ? {} : { ttl: Math.max(0, Math.ceil(deadlineMs - uptimeMs)) })
})

/**
 * The version in a delta, if it has one. Its TTL timer starts now, so time in transit makes it expire late, never
 * early.
 */
export const decodeVersion = ({ put, ttl, value = null }: Delta, uptimeMs: number): Version | undefined => {
  if (put === undefined) return undefined
  const [writer, seq, at, key] = put
  return makeVersion(writer, seq, at, key, Packed.pack(value), ttl === undefined ? undefined : uptimeMs + ttl)
}

/** The ranges that a write has replaced or removed. */
export const removedBy = ({ expired, gone }: Delta): ReadonlyArray<DotRange> =>
  gone === undefined && expired === undefined ? [] : [...(gone ?? []), ...(expired ?? [])].map(decodeRange)
