/**
 * Maelstrom's broadcast workload: half of the requests broadcast 0, 1, 2, …, and half of them read. At the end every
 * node is read. The values are checked as a grow-only set: see `judge/SetFull`.
 *
 * @module
 * @since 0.1.0
 */
import type * as SetFull from "../checker/set/SetFull.ts"
import * as SetRules from "../checker/set/SetRules.ts"
import type { BroadcastOperation } from "../checker/Report.ts"
import { Broadcast, BroadcastOk, Read } from "../../node/protocol/Broadcast.ts"
import * as Message from "../../node/protocol/Message.ts"
import { listIn } from "../history/Replies.ts"
import { withLateReplies } from "./MaelstromClient.ts"
import { SetContents } from "./SetContents.ts"
import * as Workload from "./Workload.ts"

const asSet: SetFull.SetOperations<BroadcastOperation> = {
  added: (operation) => (operation.f === "broadcast" ? operation.request.message : undefined),
  shown: (operation) =>
    operation.f === "read" && operation.ending === "ok" ? listIn(operation.reply, "messages") : undefined
}

/**
 * Maelstrom's `broadcast`: valid if no value is lost, complete if the final read of every node shows every known value
 * once.
 *
 * @category workloads
 * @since 0.1.0
 */
export const broadcast = Workload.make({
  name: "broadcast",
  mustSucceed: true,
  calls: [
    Workload.update(Broadcast, BroadcastOk),
    withLateReplies(Workload.query(Read, Message.body("read_ok", { messages: SetContents })))
  ],
  requests: function* (random) {
    for (let value = 0; ;) {
      yield random.nextDoubleUnsafe() >= 0.5 ? { type: "read" } : { type: "broadcast", message: value++ }
    }
  },
  final: { type: "read" },
  topology: true,
  neverBlocks: true,
  answersAll: true,
  check: (history) => SetRules.check(history, asSet)
})
