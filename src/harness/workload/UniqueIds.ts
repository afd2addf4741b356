/**
 * Maelstrom's unique-ids workload: nodes must generate ids that are unique across the cluster.
 *
 * @module
 * @since 0.1.0
 */
import * as IdsChecker from "../checker/ids/UniqueIds.ts"
import * as Message from "../../node/protocol/Message.ts"
import { Value } from "../../node/protocol/Value.ts"
import * as Workload from "./Workload.ts"

export type { Duplicate, IdsJudgement } from "../checker/ids/UniqueIds.ts"

/**
 * Asks a node for a new id.
 *
 * @category schemas
 * @since 0.1.0
 */
export const Generate = Message.body("generate", {})
/**
 * The reply to a `generate`: the id, which may be any JSON.
 *
 * @category schemas
 * @since 0.1.0
 */
export const GenerateOk = Message.body("generate_ok", { id: Value })

/**
 * Maelstrom's `unique-ids`: valid if no two ids are equal, unknown if there are none.
 *
 * @category workloads
 * @since 0.1.0
 */
export const uniqueIds = Workload.make({
  name: "unique-ids",
  mustSucceed: true,
  calls: [Workload.update(Generate, GenerateOk)],
  takesLateAnswers: true,
  requests: function* () {
    for (;;) yield { type: "generate" }
  },
  neverBlocks: true,
  answersAll: true,
  check: IdsChecker.check
})
