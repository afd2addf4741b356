/** Random input for a node: well-formed requests among malformed lines. */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import { TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import { Topology } from "../../../src/node/protocol/Broadcast.ts"
import { print } from "../../../src/node/protocol/JsonText.ts"
import type { Envelope } from "../../../src/node/protocol/Wire.ts"
import { init, layerGossip, message } from "./Cluster.ts"

const Id = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 9 }))
const Index = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 200 }))
const Request = Schema.Union([
  Schema.Struct({ type: Schema.tag("broadcast"), message: Schema.Json }),
  Schema.Struct({ type: Schema.tag("read") }),
  Schema.Struct({ type: Schema.tag("gossip_stats") }),
  Schema.Struct({ type: Schema.tag("topology"), topology: Topology.fields.topology }),
  Schema.Struct({ type: Schema.tag("configure"), fanout: Schema.Literals([1, 5, 1_000_000]) }),
  Schema.Struct({ type: Schema.tag("init"), node_id: Schema.tag("n1"), node_ids: Schema.Tuple([Schema.tag("n1")]) })
])
const Line = Schema.Union([
  Schema.Struct({ kind: Schema.tag("text"), text: Schema.String }),
  Schema.Struct({ kind: Schema.tag("json"), value: Schema.Json }),
  Schema.Struct({ kind: Schema.tag("body"), body: Schema.Record(Schema.String, Schema.Json) }),
  Schema.Struct({
    kind: Schema.tag("mutated"),
    request: Request,
    id: Id,
    at: Index,
    remove: Id,
    insert: Schema.String
  }),
  Schema.Struct({ kind: Schema.tag("request"), request: Request })
])

/** Well-formed requests get ids from here on. No mutation of a small id reaches this range. */
const firstId = 1_000_000_000

const write = (line: typeof Line.Type, index: number): Envelope | string => {
  switch (line.kind) {
    case "text":
      return line.text
    case "json":
      return print(line.value)
    case "body":
      return message(line.body)
    case "mutated": {
      const text = print(message({ ...line.request, msg_id: line.id }))
      const at = line.at % text.length
      return text.slice(0, at) + line.insert.slice(0, 3) + text.slice(at + line.remove)
    }
    case "request":
      return message({ ...line.request, msg_id: firstId + index })
  }
}

export const Session = Schema.Struct({ lines: Schema.Array(Line) })

export const assertAnswersRequests = ({ lines }: typeof Session.Type) =>
  Effect.gen(function* () {
    const test = yield* TestNode
    const sent = yield* test.send(init(1), ...lines.map(write))
    const answers = sent.map(({ body }) => body).filter((body) => Number(body["in_reply_to"]) >= firstId)
    assert.deepStrictEqual(
      answers.map((body) => [body["type"], body["in_reply_to"]]),
      lines.flatMap((line, index) => (line.kind === "request" ? [[`${line.request.type}_ok`, firstId + index]] : []))
    )
    assert.deepStrictEqual(
      sent.map(({ body }) => body["msg_id"]),
      sent.map((_, index) => index)
    )
  }).pipe(Effect.provide(layerGossip()))
