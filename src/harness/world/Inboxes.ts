/**
 * Maelstrom's inboxes: each server has one, ordered by deadline.
 *
 * The reader of an inbox takes the message with the earliest deadline. It drops the message if the sender is cut off at that
 * moment. Otherwise it waits until the message is due, and delivers it. Whatever arrives meanwhile waits behind it, even a
 * message from a client, which has no latency.
 */
import type { NodeId } from "../../protocol/Message.ts"
import type { Transmission } from "../history/History.ts"
import type { Carrier, Post } from "./Network.ts"
import * as Scatter from "./Scatter.ts"
import type { Event } from "./Time.ts"

/**
 * A message with its deadline in ms since the start. It is both events on the way of the message, arrival in the inbox and
 * delivery, because thousands of messages are under way at once.
 */
class Parcel implements Event {
  readonly transmission: Transmission
  readonly deadline: number
  readonly #inbox: Inbox
  #hasArrived = false

  constructor(transmission: Transmission, deadline: number, inbox: Inbox) {
    this.transmission = transmission
    this.deadline = deadline
    this.#inbox = inbox
  }

  /** Puts the message into the inbox the first time, and delivers it the second time. */
  run(): void {
    if (this.#hasArrived) return this.#inbox.deliver(this)
    this.#hasArrived = true
    this.#inbox.put(this)
  }
}

/** The inbox of a server and its reader. */
class Inbox {
  readonly #carrier: Carrier
  /** Ordered by deadline; without the message that the reader has taken. */
  readonly #waiting: Array<Parcel> = []
  #isReading = false

  constructor(carrier: Carrier) {
    this.#carrier = carrier
  }

  put(parcel: Parcel): void {
    if (!this.#isReading) return this.#read(parcel)
    // Deadlines mostly come in order, so the search for the place of a new message starts at the end.
    let at = this.#waiting.length
    while (at > 0 && (this.#waiting[at - 1]?.deadline ?? 0) > parcel.deadline) at--
    if (at === this.#waiting.length) this.#waiting.push(parcel)
    else this.#waiting.splice(at, 0, parcel)
  }

  /** Delivers the message that the reader has taken, and takes the next. */
  deliver({ transmission }: Parcel): void {
    this.#carrier.deliver(transmission)
    this.#read(this.#waiting.shift())
  }

  #read(first: Parcel | undefined): void {
    this.#isReading = false
    for (let next = first; next !== undefined; next = this.#waiting.shift()) {
      if (this.#carrier.dropIfCut(next.transmission)) continue
      this.#isReading = true
      this.#carrier.time.schedule(next.deadline, next)
      return
    }
  }
}

/**
 * The inboxes of these servers. Clients have none: a message to one of them is delivered when it is due. Messages between servers
 * scatter on their way.
 */
export const make = (carrier: Carrier, servers: Iterable<NodeId>, scatter = Scatter.none): Post => {
  const { time } = carrier
  const inboxes = new Map([...servers].map((name) => [name, new Inbox(carrier)]))
  return {
    put: (transmission, deadline) => {
      const inbox = inboxes.get(transmission.dest)
      if (inbox === undefined) {
        time.at(deadline, () => carrier.deliver(transmission))
        return
      }
      const { now } = time
      const start = inboxes.has(transmission.src) ? scatter(transmission.src, now) : now
      // An event of its own, so that no node receives anything while it is still sending.
      time.schedule(start, new Parcel(transmission, deadline + start - now, inbox))
    }
  }
}
