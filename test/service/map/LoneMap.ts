/**
 * The map's component without a node around it: no peers, no timers, and a clock that the caller sets.
 */
import * as Effect from "effect/Effect"
import { Peers } from "../../../src/node/gossip/Peers.ts"
import * as Settings from "../../../src/node/gossip/Settings.ts"
import { component } from "../../../src/service/map/Component.ts"
import type { Request, Sent } from "../../../src/service/map/Messages.ts"
import { tableOf, withTable } from "../../../src/service/map/State.ts"
import type { Input } from "../../../src/node/runtime/parts/Component.ts"
import { seeded } from "../../node/gossip/Seeded.ts"
import { allDeltas } from "./data/Deltas.ts"

export class LoneMap {
  readonly component = component(Settings.defaults, Effect.runSync(Effect.provide(Effect.service(Peers), Peers.layer)))
  state = this.component.initial
  nowMs = 1_798_000_000_000
  readonly #random

  constructor(seed: string) {
    this.#random = Effect.runSync(seeded(seed))
  }

  /** Takes a step, and returns the reply if there is one. */
  step(input: Input<Request>): Sent | undefined {
    return this.replies(input)[0]
  }

  replies(input: Input<Request>): ReadonlyArray<Sent> {
    const env = { self: "n0", nodes: ["n0"], now: this.nowMs, random: this.#random }
    const [state, outputs] = this.component.step(this.state, input, env)
    this.state = state
    return outputs.flatMap((output) => (output._tag === "Reply" ? [output.body] : []))
  }

  ask(message: Request): Sent | undefined {
    return this.step({ _tag: "Received", from: "c0", to: "n0", id: 1, isReply: false, message })
  }

  /** When the next tick is due; infinite if none is. */
  get dueMs(): number {
    return this.component.due?.(this.state, this.nowMs) ?? Infinity
  }

  /** Takes all deltas of another map, as repair would. */
  pull(from: LoneMap): void {
    this.state = withTable(
      this.state,
      tableOf(this.state)
        .merge(allDeltas(tableOf(from.state)), Infinity)
        .replica.applyPendingRemovals(Infinity)
    )
  }
}
