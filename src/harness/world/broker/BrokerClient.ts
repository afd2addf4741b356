/**
 * A process's connection to the simulated broker. It behaves as the real `Connection` does: it disconnects from an
 * unresponsive broker, reconnects after a backoff, and keeps its subscriptions.
 */
import * as Effect from "effect/Effect"
import * as Latch from "effect/Latch"
import * as PubSub from "effect/PubSub"
import * as Stream from "effect/Stream"
import { byteLength } from "../../../node/protocol/JsonText.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { Connection, Message } from "../../../service/nats/ConnectionShape.ts"
import type { Broker } from "./Broker.ts"
import type { BrokerLink } from "./BrokerLink.ts"
import type { Gate } from "../time/Time.ts"

/**
 * How long after the broker freezes the client disconnects: 3 to 4.25 s. The real client disconnects 4 to 4.25 s after
 * it last received anything, which may have been up to a second before the freeze.
 */
const giveUp = { seconds: 3, maxJitterMs: 1250 }

/** The longest pause of the real client between two attempts to connect. */
const maxBackoffMs = 480

const noRequests = Effect.die("the simulated broker has no request-reply; only clients of a cluster use it")

/** The client of one process. */
export class BrokerClient {
  readonly #broker: Broker
  readonly #node: NodeId
  readonly #link: BrokerLink
  readonly #gate: Gate
  readonly #changes = Effect.runSync(PubSub.sliding<void>({ capacity: 1, replay: 1 }))
  readonly #replayed = Latch.makeUnsafe()
  readonly #unsubscribes = new Set<() => void>()
  /** The callbacks of the pings that have not been answered yet. */
  readonly #pings = new Set<() => void>()
  /** The pending timer. Replacing it cancels it, because a timer acts only if it is still stored here. */
  #timer: { readonly purpose: "dial" | "give up" } | undefined
  #wasConnected = false
  #connects = 0
  #maxBytes: number
  #isClosed = false

  /**
   * Connects at once if the link is up. All later callbacks pass through `gate`, which defers them while the process is
   * paused.
   */
  constructor(broker: Broker, node: NodeId, gate: Gate) {
    this.#broker = broker
    this.#node = node
    this.#link = broker.linkOf(node)
    this.#maxBytes = this.#link.maxBytes
    this.#gate = (run) => gate(() => (this.#isClosed ? undefined : run()))
    this.#link.onChange = () => this.#onLinkChange()
    if (this.#link.isUp) this.#connect()
  }

  /** Simulates a slow journal replay: waits until the fault that delays this node's join has ended, if there is one. */
  readonly awaitReplay = Effect.suspend(() => (this.#link.isReplaying ? this.#replayed.await : Effect.void))

  readonly connection: Connection = {
    maxBytes: () => this.#maxBytes,
    isConnected: () => this.#isConnected,
    connects: () => this.#connects,
    changes: Stream.fromPubSub(this.#changes),
    publish: (subject, payload, reply) => {
      if (!this.#isConnected || byteLength(payload) > this.#maxBytes) return false
      this.#broker.publish(this.#node, subject, payload, reply)
      return true
    },
    subscribe: (subject, onMessage) => {
      if (this.#isClosed) return () => undefined
      const gated = (message: Message) => this.#gate(() => onMessage(message))
      const unsubscribe = this.#broker.subscribe({ node: this.#node, subject, onMessage: gated })
      this.#unsubscribes.add(unsubscribe)
      return unsubscribe
    },
    request: () => noRequests,
    requestAll: () => noRequests,
    flush: Effect.callback<void>((resume) => this.#ping(() => resume(Effect.void))),
    // The real client needs this only to detect a dead link during a long upload. Simulated uploads take no time.
    expectHeartbeats: () => undefined,
    refused: Effect.never
  }

  /** The nodes that a message on this subject is sent to; none without a connection. */
  receiversOf(subject: string): ReadonlyArray<NodeId> {
    return this.#isConnected ? this.#broker.route(this.#node, subject).map(({ node }) => node) : []
  }

  /** Ends the connection for good, as the death of its process does. */
  close(): void {
    this.#isClosed = true
    this.#link.onChange = undefined
    this.#link.close()
    for (const unsubscribe of this.#unsubscribes) unsubscribe()
  }

  get #isConnected(): boolean {
    return !this.#isClosed && this.#link.session !== undefined
  }

  readonly #notify = (): void => void Effect.runSync(PubSub.publish(this.#changes, undefined))

  /** Calls `done` when the broker has answered, or the session has ended. */
  #ping(done: () => void): void {
    if (!this.#isConnected) return done()
    this.#pings.add(done)
    this.#broker.ping(this.#node, () => (this.#pings.delete(done) ? this.#gate(done) : undefined))
  }

  #connect(): void {
    this.#link.open()
    this.#wasConnected = true
    this.#connects++
    this.#maxBytes = this.#link.maxBytes
    this.#ping(() => this.#notify())
  }

  #onLinkChange(): void {
    const { isHung, isReplaying, isUp, maxBytes } = this.#link
    if (!isReplaying) this.#gate(() => this.#replayed.openUnsafe())
    if (this.#wasConnected && !this.#isConnected) {
      this.#wasConnected = false
      for (const done of this.#pings) this.#gate(done)
      this.#pings.clear()
      this.#gate(this.#notify)
    }
    if (this.#isConnected && !isHung && maxBytes !== this.#maxBytes) {
      this.#maxBytes = maxBytes
      this.#gate(this.#notify)
    }
    if (this.#isConnected && isHung)
      this.#startTimer("give up", giveUp.maxJitterMs, giveUp.seconds, () => this.#link.close())
    else if (!this.#isConnected && isUp) this.#startTimer("dial", maxBackoffMs, 0, () => this.#connect())
    else this.#timer = undefined
  }

  /**
   * Runs `action` after a random delay of up to `maxJitterMs`, plus `seconds`. Each second is a separate timer, so a
   * pause of the process counts as at most one second, however long it lasts.
   */
  #startTimer(purpose: "dial" | "give up", maxJitterMs: number, seconds: number, action: () => void): void {
    if (this.#timer?.purpose === purpose) return
    const timer = { purpose }
    this.#timer = timer
    const wait = (delayMs: number, secondsLeft: number): void =>
      this.#broker.time.after(delayMs, () =>
        this.#gate(() => {
          if (this.#timer !== timer) return
          if (secondsLeft > 0) return wait(1000, secondsLeft - 1)
          action()
          this.#onLinkChange()
        })
      )
    wait(maxJitterMs * this.#broker.draw(this.#node, purpose, this.#connects), seconds)
  }
}
