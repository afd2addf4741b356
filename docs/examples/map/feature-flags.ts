/**
 * Feature flags with a gradual rollout, with Effect. A schema types the values, and any node may change a flag, also during a partition.
 * If two do so concurrently, all show the same one afterwards, and `conflicts` has the other until the flag is set again.
 *
 * A node that is not current goes on with the flags that it knew last. But it does not call a flag "off" that it has never heard of.
 */
import { createHash } from "node:crypto"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Option from "effect/Option"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as ReplicatedMap from "maelstrom-gossip/map/ReplicatedMap"
import * as Handler from "maelstrom-gossip/node/Handler"
import * as Message from "maelstrom-gossip/protocol/Message"

const Flag = Schema.Struct({ percent: Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 100 })) })

const flags = Effect.map(ReplicatedMap.ReplicatedMap, (map) => ReplicatedMap.schema(map, Flag))

/**
 * Fails if the node lacks a flag and is not current. The caller then gets an error, and keeps the answer that it had.
 * It uses `mirror`, because `get` returns nothing at a stale node, and waits at a node in its initial sync.
 */
const requireKnown = Effect.fnUntraced(function* (flag: string) {
  // The prefix also matches flags with longer names. Without the schema, a malformed one of those does no harm.
  const events = (yield* ReplicatedMap.ReplicatedMap).mirror(`flag/${flag}`)
  const first = yield* Stream.runHead(
    Stream.filter(events, (event) => event.type === "synced" || event.key === `flag/${flag}`)
  )
  if (Option.exists(first, (event) => event.type !== "synced" || event.current === true)) return
  return yield* Effect.fail({
    code: Message.ErrorCode.temporarilyUnavailable,
    message: `this node is not current, and does not know the flag ${flag}`
  })
})

/** From 0 to 99, and the same at every node. So a user keeps a feature while its rollout grows. */
const bucketOf = (flag: string, user: string) =>
  createHash("sha256").update(`${flag}/${user}`).digest().readUInt32BE() % 100

const SetFlag = Handler.layer({
  request: Message.body("set_flag", { flag: Schema.String, ...Flag.fields }),
  sends: [Message.body("set_flag_ok", {})],
  handle: Effect.fnUntraced(function* ({ flag, percent }, { reply }) {
    yield* (yield* flags).put(`flag/${flag}`, { percent })
    return [reply({ type: "set_flag_ok" })]
  })
})

const IsEnabled = Handler.layer({
  request: Message.body("is_enabled", { flag: Schema.String, user: Schema.String }),
  sends: [Message.body("is_enabled_ok", { enabled: Schema.Boolean })],
  handle: Effect.fnUntraced(function* ({ flag, user }, { reply }) {
    yield* requireKnown(flag)
    const found = yield* (yield* flags).get(`flag/${flag}`)
    const enabled = Option.exists(found, ({ percent }) => bucketOf(flag, user) < percent)
    return [reply({ type: "is_enabled_ok", enabled })]
  })
})

const Conflicts = Handler.layer({
  request: Message.body("conflicts", { flag: Schema.String }),
  sends: [Message.body("conflicts_ok", { conflicts: Schema.Array(Flag) })],
  handle: Effect.fnUntraced(function* ({ flag }, { reply }) {
    yield* requireKnown(flag)
    const [, ...others] = yield* (yield* flags).entries(`flag/${flag}`)
    return [reply({ type: "conflicts_ok", conflicts: others.map(({ value }) => value) })]
  })
})

export const parts = Layer.mergeAll(SetFlag, IsEnabled, Conflicts).pipe(
  Layer.provide(ReplicatedMap.ReplicatedMap.layer)
)
