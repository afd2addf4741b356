/**
 * Maelstrom's g-set workload, a grow-only set: half of the requests add 0, 1, 2, …, and half of them read. At the end
 * every node is read. It has the same checker as broadcast.
 *
 * @module
 * @since 0.1.0
 */
import type * as SetFull from "../checker/set/SetFull.ts"
import * as SetRules from "../checker/set/SetRules.ts"
import * as Message from "../../node/protocol/Message.ts"
import { Value, Values } from "../../node/protocol/Value.ts"
import type { Operation } from "../history/History.ts"
import { listIn } from "../history/Replies.ts"
import { SetContents } from "./SetContents.ts"
import * as Workload from "./Workload.ts"

/**
 * Adds an element to the set.
 *
 * @category schemas
 * @since 0.1.0
 */
export const Add = Message.body("add", { element: Value })
/**
 * Acknowledges an `add`.
 *
 * @category schemas
 * @since 0.1.0
 */
export const AddOk = Message.body("add_ok", {})

/**
 * Reads the set.
 *
 * @category schemas
 * @since 0.1.0
 */
export const Read = Message.body("read", {})
/**
 * The reply to a `read`: all elements.
 *
 * @category schemas
 * @since 0.1.0
 */
export const ReadOk = Message.body("read_ok", { value: Values })

type GSetOperation = Operation<typeof Add.Type, typeof AddOk.Type> | Operation<typeof Read.Type, typeof ReadOk.Type>

const asSet: SetFull.SetOperations<GSetOperation> = {
  added: (operation) => (operation.f === "add" ? operation.request.element : undefined),
  shown: (operation) =>
    operation.f === "read" && operation.ending === "ok" ? listIn(operation.reply, "value") : undefined
}

/**
 * Maelstrom's `g-set`: valid if no element is lost, complete if the final read of every node shows every known element
 * once.
 *
 * @category workloads
 * @since 0.1.0
 */
export const gSet = Workload.make({
  name: "g-set",
  mustSucceed: true,
  calls: [Workload.attempt(Add, AddOk), Workload.query(Read, Message.body("read_ok", { value: SetContents }))],
  requests: function* (random) {
    for (let element = 0; ;) {
      yield random.nextDoubleUnsafe() >= 0.5 ? { type: "read" } : { type: "add", element: element++ }
    }
  },
  final: { type: "read" },
  neverBlocks: true,
  answersAll: true,
  check: (history) => SetRules.check(history, asSet)
})
