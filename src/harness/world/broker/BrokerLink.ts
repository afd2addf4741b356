/**
 * The link between one node's machine and the broker: its active faults, and its current connection (session).
 */
import { overlapping, type Undo } from "../../faults/Injector.ts"
import type { Time } from "../time/Time.ts"

/** The default `max_payload` of NATS. */
const defaultMaxBytes = 1024 * 1024

/** One TCP connection to the broker. A message is lost if its receiver has reconnected since the message was sent. */
export interface Session {
  /** How many bytes from other nodes it has carried. */
  receivedBytes: number
  /**
   * Whether the connection was closed while the broker was frozen. If so, the undelivered messages that were sent on it
   * are lost.
   */
  isAbandoned: boolean
}

/** A link breaks when its session has carried more than `bytes`. */
interface Flap {
  readonly bytes: number
  readonly breakLink: () => void
}

/** The link of a node. It outlives the node's processes. */
export class BrokerLink {
  /** Undefined while the node has no connection. */
  session: Session | undefined
  maxBytes = defaultMaxBytes
  isHung = false
  /** Whether a process that has not joined yet is still replaying its journal. */
  isReplaying = false
  /** Tells the node's process that a fault has begun or ended. */
  onChange: (() => void) | undefined
  readonly #time: Time
  readonly #onResume: () => void
  #outages = 0
  #flap: Flap | undefined

  /** `onResume` is called when the broker of this link no longer hangs. */
  constructor(time: Time, onResume: () => void) {
    this.#time = time
    this.#onResume = onResume
  }

  /** Whether a client can connect now. */
  get isUp(): boolean {
    return this.#outages === 0 && !this.isHung
  }

  open(): void {
    this.session = { receivedBytes: 0, isAbandoned: false }
  }

  close(): void {
    if (this.session !== undefined) this.session.isAbandoned = this.isHung
    this.session = undefined
  }

  /**
   * Adds a message from another node to the session's byte count. Returns false if that makes a flapping link break,
   * which loses the message.
   */
  carry(session: Session, bytes: number): boolean {
    session.receivedBytes += bytes
    if (this.#flap === undefined || session.receivedBytes <= this.#flap.bytes) return true
    this.#flap.breakLink()
    return false
  }

  readonly hang: (isHung: true) => Undo = overlapping<boolean>(false, (isHung) => {
    this.isHung = isHung
    this.onChange?.()
    if (!isHung) this.#onResume()
  })

  readonly limitPayload: (bytes: number) => Undo = overlapping(defaultMaxBytes, (bytes) => {
    this.maxBytes = bytes
    this.onChange?.()
  })

  readonly delayJoin: (isReplaying: true) => Undo = overlapping<boolean>(false, (isReplaying) => {
    this.isReplaying = isReplaying
    this.onChange?.()
  })

  disconnect(): Undo {
    let isOver = false
    this.#outages++
    this.close()
    this.onChange?.()
    return () => {
      if (isOver) return
      isOver = true
      this.#outages--
      this.onChange?.()
    }
  }

  readonly #setFlap = overlapping<Flap | undefined>(undefined, (flap) => (this.#flap = flap))

  flap(bytes: number, downMs: number): Undo {
    let reconnect: Undo | undefined
    const breakLink = (): void => {
      reconnect = this.disconnect()
      this.#time.after(downMs, reconnect)
    }
    const undo = this.#setFlap({ bytes, breakLink })
    breakLink()
    return () => {
      undo()
      reconnect?.()
    }
  }
}
