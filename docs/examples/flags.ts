/**
 * Feature flags as last-write-wins registers: any node can set them, and every node can read them.
 *
 * Gossip replicates a grow-only set, so a write does not replace an earlier one. Both stay in the set, and a read picks
 * the later one. All nodes agree, because they converge on the same set regardless of delivery order.
 *
 * A write's timestamp exceeds every one that its node knows for the flag, even if its clock is behind. A random number
 * breaks ties, such as between the two sides of a partition.
 *
 * Survives partitions, loss, duplication, reordering, pauses and crashes. Limits: a clock that is ahead wins for as
 * long as it is ahead. Every write stays in memory, which is fine for flags, but not for data that changes every
 * second.
 */
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Random from "effect/Random"
import * as Schema from "effect/Schema"
import { Gossip } from "maelstrom-gossip/gossip/Gossip"
import * as Handler from "maelstrom-gossip/node/Handler"
import * as Message from "maelstrom-gossip/protocol/Message"
import { Value } from "maelstrom-gossip/protocol/Value"

/** A write, as gossip carries it. */
const Write = Schema.Struct({ flag: Schema.String, value: Value, at: Schema.Int, random: Schema.Int })
type Write = typeof Write.Type
const isWrite = Schema.is(Write)

const isLater = (a: Write, b: Write) => a.at > b.at || (a.at === b.at && a.random > b.random)

/** The last write of each flag. */
const lastWrites = Effect.gen(function* () {
  const last = new Map<string, Write>()
  for (const write of yield* (yield* Gossip).known) {
    if (!isWrite(write)) continue
    const other = last.get(write.flag)
    if (other === undefined || isLater(write, other)) last.set(write.flag, write)
  }
  return last
})

const SetFlag = Handler.layer({
  request: Message.body("set_flag", { flag: Schema.String, value: Value }),
  sends: [Message.body("set_flag_ok", {})],
  handle: Effect.fnUntraced(function* ({ flag, value }, { reply }) {
    const before = (yield* lastWrites).get(flag)?.at ?? 0
    const at = Math.max(yield* Clock.currentTimeMillis, before + 1)
    yield* (yield* Gossip).add({ flag, value, at, random: yield* Random.nextInt })
    return [reply({ type: "set_flag_ok" })]
  })
})

const Flags = Handler.layer({
  request: Message.body("flags", {}),
  sends: [Message.body("flags_ok", { flags: Schema.Record(Schema.String, Value) })],
  handle: Effect.fnUntraced(function* (_, { reply }) {
    const flags = [...(yield* lastWrites).values()].map(({ flag, value }) => [flag, value] as const)
    return [reply({ type: "flags_ok", flags: Object.fromEntries(flags) })]
  })
})

export const parts = Layer.merge(SetFlag, Flags).pipe(Layer.provideMerge(Gossip.layer))
