/**
 * Reads why a collector has refused an export. OTLP prescribes a `google.rpc.Status` in protobuf or JSON as the body,
 * but proxies and some collectors, such as Prometheus, answer in plain text.
 */
// @effect-diagnostics experimentalApiUsage:off -- only the executable has this module, and it bundles its Effect
import * as Option from "effect/Option"
import * as ProtobufReader from "effect/protobuf/ProtobufReader"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"

/** The tag of `Status.message`, which is field 2. */
const messageTag = (2 << 3) | ProtobufReader.WireType.Len

/** The message of a `Status` in protobuf. It throws if the body is malformed. */
const readStatusMessage = (body: Uint8Array): string => {
  const reader = ProtobufReader.make(body)
  while (!reader.isDone()) {
    const tag = reader.tag()
    if (tag === messageTag) return reader.string()
    reader.skip(tag)
  }
  return ""
}

const decodeJsonStatus = Schema.decodeUnknownOption(Schema.fromJsonString(Schema.Struct({ message: Schema.String })))

/** The message of the body's `Status`, or else the whole body as text. It may have any length and any character. */
export const reasonOf = (contentType: string, body: Uint8Array): string => {
  const text = new TextDecoder().decode(body).trim()
  const message = contentType.includes("protobuf")
    ? Result.getSuccess(Result.try(() => readStatusMessage(body)))
    : Option.map(decodeJsonStatus(text), (status) => status.message)
  return Option.getOrElse(message, () => text)
}
