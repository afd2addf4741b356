/**
 * Maelstrom's echo workload: a node must reply with the payload that it was sent.
 *
 * @module
 * @since 0.1.0
 */
import * as EchoChecker from "../checker/echo/Echo.ts"
import * as Message from "../../node/protocol/Message.ts"
import { Value } from "../../node/protocol/Value.ts"
import * as Workload from "./Workload.ts"

/**
 * Asks a node to return a payload.
 *
 * @category schemas
 * @since 0.1.0
 */
export const Echo = Message.body("echo", { echo: Value })
/**
 * The reply to an `echo`, with the same payload.
 *
 * @category schemas
 * @since 0.1.0
 */
export const EchoOk = Message.body("echo_ok", { echo: Value })

/** How many distinct payloads clients send. */
const payloadCount = 128

/**
 * Maelstrom's `echo`: valid if every reply equals its request, unknown if there is no reply. A definite error, whose
 * code says that the request had no effect, counts as a wrong reply. Timeouts and other errors leave the run valid.
 *
 * @category workloads
 * @since 0.1.0
 */
export const echo = Workload.make({
  name: "echo",
  mustSucceed: true,
  calls: [Workload.update(Echo, EchoOk)],
  poolSize: () => 1,
  requests: function* (random) {
    for (;;) yield { type: "echo", echo: `Please echo ${Math.floor(random.nextDoubleUnsafe() * payloadCount)}` }
  },
  neverBlocks: true,
  answersAll: true,
  check: EchoChecker.check
})
