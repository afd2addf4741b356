/**
 * Reads a collector's response to an export that it has accepted. The response may say that the collector has rejected
 * some of the data points, which OTLP calls a partial success.
 *
 * https://opentelemetry.io/docs/specs/otlp/#partial-success-1
 */
import * as Option from "effect/Option"
import * as Schema from "effect/Schema"

/** What a collector says about an accepted export. It may have a message although it has rejected nothing. */
export interface PartialSuccess {
  readonly rejectedCount: number
  readonly message: string
}

/** OTLP's JSON writes an integer of 64 bits as a number or as a string. */
const decodeJson = Schema.decodeUnknownOption(
  Schema.fromJsonString(
    Schema.Struct({
      partialSuccess: Schema.Struct({
        rejectedDataPoints: Schema.optionalKey(Schema.NullOr(Schema.Union([Schema.Finite, Schema.FiniteFromString]))),
        errorMessage: Schema.optionalKey(Schema.NullOr(Schema.String))
      })
    })
  )
)

const fromJson = (body: Buffer): PartialSuccess => {
  const found = Option.getOrUndefined(decodeJson(body.toString()))?.partialSuccess
  return { rejectedCount: found?.rejectedDataPoints ?? 0, message: found?.errorMessage ?? "" }
}

/**
 * The fields of a protobuf message by their numbers. The response has only varints and length-delimited fields, so the
 * parser stops at any other wire type. Effect can encode protobuf, but not decode it.
 */
const parseFields = (message: Buffer): ReadonlyMap<number, Buffer | number> => {
  const fields = new Map<number, Buffer | number>()
  let offset = 0
  const readVarint = (): number => {
    for (let [value, weight] = [0, 1]; ; weight *= 128) {
      const byte = message[offset++] ?? 0
      value += (byte & 127) * weight
      if (byte < 128) return value
    }
  }
  while (offset < message.length) {
    const [tag, value] = [readVarint(), readVarint()]
    if (tag % 8 === 0) fields.set(tag >> 3, value)
    else if (tag % 8 === 2) fields.set(tag >> 3, message.subarray(offset, (offset += value)))
    else break
  }
  return fields
}

const fromProtobuf = (body: Buffer): PartialSuccess => {
  const partialSuccess = parseFields(body).get(1)
  const fields = partialSuccess instanceof Buffer ? parseFields(partialSuccess) : undefined
  const [count, message] = [fields?.get(1), fields?.get(2)]
  return {
    rejectedCount: typeof count === "number" ? count : 0,
    message: message instanceof Buffer ? message.toString() : ""
  }
}

/** Decodes a response by its `Content-Type`. A body that cannot be decoded counts as a full success. */
export const decode = (contentType: string, body: Buffer): PartialSuccess =>
  /protobuf/i.test(contentType) ? fromProtobuf(body) : fromJson(body)
