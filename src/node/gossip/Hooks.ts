/**
 * Runs gossip on its own: carries out each hook of a step (see Step.ts) in the simplest way, and ignores the facts.
 */
import type { Output } from "../runtime/contract/Output.ts"
import type * as Component from "../runtime/parts/Component.ts"
import { send, type Sent } from "./Messages.ts"
import type { State } from "./State.ts"
import type { Step } from "./Step.ts"
import * as Pull from "./transitions/Pull.ts"

/** Turns a step of gossip into the step of a component. */
export const runDefaults = ([before, outputs]: Step, env: Component.Env): Component.Step<State, Sent> => {
  let state = before
  const sent: Array<Output<Sent>> = []
  for (const output of outputs) {
    switch (output._tag) {
      case "SendBatch":
        for (const receiver of output.receivers) sent.push(send(receiver, output.body))
        break
      case "StartPull": {
        // One pull at a time. If a difference remains after it, the next comparison finds that difference.
        if (state.pull !== undefined) break
        const [pulling, requests] = Pull.begin(state, output.target, env)
        state = pulling
        sent.push(...requests)
        break
      }
      case "Reply":
      case "Send":
      case "Count":
      case "Note":
        sent.push(output)
    }
  }
  return [state, sent]
}
