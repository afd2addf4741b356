/**
 * Answers the world's `init` for a node on a broker, which has its identity from the membership and gets no such message.
 *
 * A process that restarts is ready once it reads its input. The first ones are ready when they know their peers, so that the workload and
 * its faults meet a cluster that has formed.
 */
import * as Result from "effect/Result"
import { print } from "../../node/protocol/JsonText.ts"
import { envelope } from "../../node/protocol/Wire.ts"
import type { Frame } from "./Network.ts"

/** The setup of one process. */
export class BrokerSetup {
  readonly #send: (frame: Frame) => void
  readonly #awaitsPeers: boolean
  #isReady = false
  #init: Frame | undefined

  constructor(send: (frame: Frame) => void, awaitsPeers: boolean) {
    this.#send = send
    this.#awaitsPeers = awaitsPeers
  }

  /** Takes a message if it is `init`, and returns whether it did. */
  take(message: Frame): boolean {
    if (message.type !== "init") return false
    this.#init = message
    this.#answer()
    return true
  }

  readonly onJoined = (): void => (this.#awaitsPeers ? undefined : this.onDiscovered())

  readonly onDiscovered = (): void => {
    this.#isReady = true
    this.#answer()
  }

  #answer(): void {
    if (!this.#isReady || this.#init === undefined) return
    const { dest: src, src: dest, text } = this.#init
    this.#init = undefined
    const body = { type: "init_ok", in_reply_to: Result.getOrThrow(envelope(text)).body["msg_id"] }
    this.#send({ src, dest, type: body.type, text: print({ src, dest, body }) })
  }
}
