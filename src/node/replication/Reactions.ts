/**
 * Where the two layers meet: what replication does about each fact and each hook of a step of gossip (see
 * ../gossip/Step.ts).
 */
import type * as Gossip from "../gossip/Step.ts"
import type { Output } from "../runtime/contract/Output.ts"
import type { Env } from "../runtime/parts/Component.ts"
import * as Delivery from "./Delivery.ts"
import * as Freshness from "./Freshness.ts"
import type { Sent } from "./Messages.ts"
import * as Outbound from "./Outbound.ts"
import * as Publish from "./Publish.ts"
import * as Pulls from "./Pulls.ts"
import { type State, type Step, withGossip } from "./State.ts"

const reactTo = (state: State, output: Gossip.Fact | Gossip.Hook, env: Env): Step => {
  switch (output._tag) {
    case "SendBatch":
      return Outbound.sendBatch(state, output, env)
    case "StartPull":
      return Pulls.enqueue(state, output.target, env)
    case "WriteStored":
      return [Publish.onWriteStored(Delivery.track(state, output.items, env), output.items), []]
    case "DigestEqual": {
      const renewed = Freshness.markEqual(state, output.peer, output.upToMs)
      return [output.via === "page" ? renewed : Delivery.onEqualDigest(renewed, output.peer, env), []]
    }
    case "PeerAhead":
      return [Freshness.markBehind(state, output.peer, output.upToMs), []]
    case "PageServed":
      return [Delivery.onProgress(state, env), []]
    case "PageStored":
      return Pulls.onPageStored(state, output)
    case "PageTimedOut":
      return [Pulls.onTimeout(state, output.peer, output.isFinal, env), []]
    case "PullCompleted":
      return Pulls.onCompleted(state, output.pull)
    case "PullEnded":
      return Pulls.onEnded(state, output.pull, output.isOutOfMemory, env)
  }
}

/** Turns a step of gossip into a step of replication. The outputs of each reaction take the place of their cause. */
export const react = (before: State, [gossip, outputs]: Gossip.Step, env: Env): Step => {
  let state = withGossip(before, gossip)
  const sent: Array<Output<Sent>> = []
  for (const output of outputs) {
    if (output._tag === "Reply" || output._tag === "Send" || output._tag === "Count" || output._tag === "Note") {
      sent.push(output)
      continue
    }
    const [next, more] = reactTo(state, output, env)
    state = next
    for (const one of more) sent.push(one)
  }
  return [state, sent]
}
