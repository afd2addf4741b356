/**
 * Maelstrom's echo workload: a node is to answer with what it was told.
 *
 * @module
 * @since 0.1.0
 */
import * as EchoChecker from "../checker/echo/Echo.ts"
import * as Message from "../../protocol/Message.ts"
import { Value } from "../../protocol/Value.ts"
import * as Workload from "./Workload.ts"

/**
 * Asks a node to repeat something.
 *
 * @category schemas
 * @since 0.1.0
 */
export const Echo = Message.body("echo", { echo: Value })
/**
 * Repeats it.
 *
 * @category schemas
 * @since 0.1.0
 */
export const EchoOk = Message.body("echo_ok", { echo: Value })

/** How many different texts clients send. */
const texts = 128

/**
 * Maelstrom's `echo`: valid if every answer equals its question, unknown if there is no answer. An error that says that nothing was
 * done is a wrong answer too. No answer is none, and neither is an error that leaves open what was done.
 *
 * @category workloads
 * @since 0.1.0
 */
export const echo = Workload.make({
  name: "echo",
  calls: [Workload.update(Echo, EchoOk)],
  poolSize: () => 1,
  requests: function* (random) {
    for (;;) yield { type: "echo", echo: `Please echo ${Math.floor(random.nextDoubleUnsafe() * texts)}` }
  },
  check: EchoChecker.check
})
