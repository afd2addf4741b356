/**
 * Answers `init` on behalf of a node on a broker. The world starts the workload when every node has answered `init`,
 * but such a node does not handle `init`: it gets its identity from the membership protocol.
 *
 * On a node's first start, the answer is sent once the node has discovered its peers and finished its initial sync, so
 * that the workload begins on a fully formed cluster. After a restart, it is sent as soon as the node has joined.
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

  /** Intercepts a message if it is `init`. Returns whether it was. */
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
