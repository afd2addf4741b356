/** The round trip of a message: encoded, printed, parsed and decoded. */
import { assert } from "@effect/vitest"
import * as Schema from "effect/Schema"
import * as Base from "../../../src/node/gossip/Messages.ts"
import * as Gossip from "../../../src/node/replication/Messages.ts"
import * as Broadcast from "../../../src/node/protocol/Broadcast.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Wire from "../../../src/node/protocol/Wire.ts"
import { withoutNegativeZero } from "./Json.ts"

/** Every message of this package. */
export const members = [
  Message.Init,
  Message.InitOk,
  Message.ErrorReply,
  Broadcast.Topology,
  Broadcast.TopologyOk,
  Broadcast.Broadcast,
  Broadcast.BroadcastOk,
  Broadcast.Read,
  Broadcast.ReadOk,
  Gossip.Gossip,
  Base.GossipSketch,
  Base.GossipRepair,
  Base.GossipStats,
  Base.GossipStatsOk,
  Base.Configure,
  Base.ConfigureOk
] as const
export const Body = Message.union(...members)
export type Body = typeof Body.Type

export const encode = Wire.encoder<Body>(Body.cases)
const read = Wire.reader(Body.cases)

/** Normalizes a body for comparison: no undefined members, and 0 for −0. */
const comparable = (body: unknown): unknown => withoutNegativeZero(JSON.parse(JSON.stringify(body)))
export const AnyMessage = Schema.Struct({
  src: Message.NodeId,
  dest: Message.NodeId,
  body: Body,
  in_reply_to: Schema.UndefinedOr(Message.MessageId),
  msg_id: Message.MessageId
})

export const assertRoundTrip = ({ body, dest, in_reply_to, msg_id, src }: typeof AnyMessage.Type) => {
  const line = Wire.printer()({ src, dest, body: encode(body), in_reply_to, msg_id })
  const reading = read(line)
  if (reading._tag !== "Received") return assert.fail(reading._tag)
  const { message, ...header } = reading
  assert.deepStrictEqual(header, {
    _tag: "Received",
    from: src,
    to: dest,
    id: msg_id === 0 ? 0 : msg_id,
    isReply: in_reply_to !== undefined
  })
  assert.deepStrictEqual(comparable(message), comparable(body))
}
