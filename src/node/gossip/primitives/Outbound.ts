/**
 * Sends items to peers, in messages of bounded size.
 */
import type { Env } from "../../runtime/parts/Component.ts"
import type { NodeId } from "../../protocol/Message.ts"
import type { Value } from "../../protocol/Value.ts"
import * as Batches from "../data/Batches.ts"
import type { Item } from "../data/Replica.ts"
import { boundsOf, countSent, type State } from "../State.ts"
import type { SendBatch } from "../Step.ts"

/** All other nodes. */
export const peersOf = ({ nodes, self }: Env): ReadonlyArray<NodeId> => nodes.filter((node) => node !== self)

/**
 * Sends all these items to each of the receivers. `bodyOf` makes the message for one batch, and may add `extraBytes` to
 * the fields that every message has room for.
 */
export const sendItems = (
  state: State,
  receivers: ReadonlyArray<NodeId>,
  items: ReadonlyArray<Item>,
  bodyOf: (values: ReadonlyArray<Value>, isLast: boolean) => SendBatch["body"],
  extraBytes = 0
): readonly [State, ReadonlyArray<SendBatch>] => {
  const { message_bytes, message_values } = boundsOf(state)
  const batches: Array<SendBatch> = []
  let from = 0
  for (const values of Batches.chunkPacked(items, { message_values, message_bytes: message_bytes - extraBytes })) {
    const to = from + values.length
    // Each batch goes to all receivers before the next batch does, because consecutive messages with the same body are
    // encoded and printed only once.
    batches.push({
      _tag: "SendBatch",
      body: bodyOf(values, to === items.length),
      items: items.slice(from, to),
      receivers
    })
    from = to
  }
  return [countSent(state, batches.length * receivers.length), batches]
}
