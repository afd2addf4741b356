/**
 * The world starts a workload when every node has answered `init`. A node on a broker takes no `init`, because the
 * membership gives it its identity. So this answers in its place.
 *
 * For the first processes it answers when they have discovered their peers and ended their initial sync, so that the
 * workload meets a cluster that has formed. For a process that restarts, it answers as soon as that has joined.
 */
import * as Result from "effect/Result"
import { print } from "../../../node/protocol/JsonText.ts"
import { envelope } from "../../../node/protocol/Wire.ts"
import type { Frame } from "../network/Network.ts"

type Milestone = "joined" | "discovered" | "synced"

/** The setup of one process. */
export class BrokerSetup {
  readonly #send: (frame: Frame) => void
  readonly #pending: Set<Milestone>
  #init: Frame | undefined

  constructor(send: (frame: Frame) => void, awaitsPeers: boolean) {
    this.#send = send
    this.#pending = new Set(awaitsPeers ? ["discovered", "synced"] : ["joined"])
  }

  /** Takes a message if it is `init`, and returns whether it did. */
  take(message: Frame): boolean {
    if (message.type !== "init") return false
    this.#init = message
    this.#answer()
    return true
  }

  reach(milestone: Milestone): void {
    this.#pending.delete(milestone)
    this.#answer()
  }

  #answer(): void {
    if (this.#pending.size > 0 || this.#init === undefined) return
    const { dest: src, src: dest, text } = this.#init
    this.#init = undefined
    const body = { type: "init_ok", in_reply_to: Result.getOrThrow(envelope(text)).body["msg_id"] }
    this.#send({ src, dest, type: body.type, text: print({ src, dest, body }) })
  }
}
