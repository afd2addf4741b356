/**
 * The JSON form of the requests and replies in a history.
 *
 * A history holds decoded bodies, and those of a user's workload may have fields such as a Set. Reports and scripts
 * print these bodies without knowing the workload's schemas, and would print a Set as `{}`. So the workload records the
 * schema of each such body here.
 */
import * as Result from "effect/Result"
import * as Compiled from "../../node/protocol/Compiled.ts"
import * as JsonCodec from "../../node/protocol/JsonCodec.ts"
import type { BodySchema, Tagged } from "../../node/protocol/Message.ts"
import type { Operation } from "./History.ts"

const schemas = new WeakMap<Tagged, BodySchema>()

/** Records the schema of a decoded body, unless the schema is plain JSON. Returns the body. */
export const recordSchema = <Body extends Tagged>(body: Body, schema: BodySchema<Body>): Body => {
  if (JsonCodec.derive(schema) !== schema) schemas.set(body, schema)
  return body
}

/** Converts a body to its JSON form. A body stays as it is if it has no recorded schema, or one that only decodes. */
export const toJson = (body: Tagged): Tagged => {
  const schema = schemas.get(body)
  if (schema === undefined) return body
  const encoded = Result.try(() => Compiled.encode(schema)(body))
  return Result.getOrElse(encoded, () => body)
}

/** The fields of an operation's request and reply together, in their JSON form. */
export const fieldsOf = ({ reply, request }: Operation): Tagged => ({ ...toJson(request), ...(reply && toJson(reply)) })
