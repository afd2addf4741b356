/** Lets a test put a value such as a Set into a request, although a test gives no schema for its requests. */
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as JsonCodec from "../../../node/protocol/JsonCodec.ts"
import { areValues } from "../../../node/protocol/Value.ts"
import type { RawBody } from "../../../node/protocol/Wire.ts"
import type { Resolved } from "../../../node/runtime/contract/Registry.ts"

/**
 * Converts a request to its JSON form, with the schema of the part that handles it. A request stays as it is if it is
 * JSON already, or does not fit the schema: a test may send a malformed request on purpose.
 */
export const toJson = (request: RawBody, parts: Resolved | undefined): RawBody => {
  const type = String(request["type"])
  const schema = parts?.byType.get(type)?.requests[type]
  if (schema === undefined || JsonCodec.derive(schema) === schema || areValues([request])) return request
  // A test writes the encoded side of a request, so the schema's own transformations must not run.
  const encoded = Result.try(() => Schema.encodeUnknownSync(JsonCodec.derive(Schema.toEncoded(schema)))(request))
  return { ...request, ...Result.getOrUndefined(encoded) }
}
