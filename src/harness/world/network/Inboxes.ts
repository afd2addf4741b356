/**
 * Maelstrom's network model: each server has one inbox, ordered by deadline, with head-of-line blocking.
 *
 * The inbox's reader takes the message with the earliest deadline, and drops it if its link is cut at that moment.
 * Otherwise the reader waits until the message is due, and delivers it. Anything that arrives meanwhile waits behind
 * it, even a client's message, which has no latency.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { Transmission } from "../../history/History.ts"
import type { Router, DeliveryQueue } from "./Network.ts"
import * as Scatter from "./Scatter.ts"
import type { Event } from "../time/Time.ts"

/**
 * A message with its deadline in ms since the start. The same object is scheduled twice, first to enter the inbox and
 * then to be delivered. That saves allocations: thousands of messages are in flight at once.
 */
class QueuedMessage implements Event {
  readonly transmission: Transmission
  readonly deadline: number
  readonly #inbox: Inbox
  #hasArrived = false

  constructor(transmission: Transmission, deadline: number, inbox: Inbox) {
    this.transmission = transmission
    this.deadline = deadline
    this.#inbox = inbox
  }

  /** Enqueues the message on the first call, and delivers it on the second. */
  run(): void {
    if (this.#hasArrived) return this.#inbox.deliver(this)
    this.#hasArrived = true
    this.#inbox.put(this)
  }
}

/** The inbox of a server and its reader. */
class Inbox {
  readonly #router: Router
  /** Ordered by deadline. Excludes the message that the reader is waiting on. */
  readonly #waiting: Array<QueuedMessage> = []
  #isReading = false

  constructor(router: Router) {
    this.#router = router
  }

  put(message: QueuedMessage): void {
    if (!this.#isReading) return this.#read(message)
    // Deadlines mostly arrive in order, so search for the insertion point from the end.
    let index = this.#waiting.length
    while (index > 0 && (this.#waiting[index - 1]?.deadline ?? 0) > message.deadline) index--
    if (index === this.#waiting.length) this.#waiting.push(message)
    else this.#waiting.splice(index, 0, message)
  }

  /** Delivers the message that the reader was waiting on, and takes the next. */
  deliver({ transmission }: QueuedMessage): void {
    this.#router.deliver(transmission)
    this.#read(this.#waiting.shift())
  }

  #read(first: QueuedMessage | undefined): void {
    this.#isReading = false
    for (let next = first; next !== undefined; next = this.#waiting.shift()) {
      if (this.#router.dropIfCut(next.transmission)) continue
      this.#isReading = true
      this.#router.time.schedule(next.deadline, next)
      return
    }
  }
}

/**
 * Makes one inbox per server. Clients have none: a message to a client is delivered when it is due. Messages between
 * servers are additionally delayed by `scatter`.
 */
export const make = (router: Router, servers: Iterable<NodeId>, scatter = Scatter.none): DeliveryQueue => {
  const { time } = router
  const inboxes = new Map([...servers].map((name) => [name, new Inbox(router)]))
  return {
    put: (transmission, deadline) => {
      const inbox = inboxes.get(transmission.dest)
      if (inbox === undefined) {
        time.at(deadline, () => router.deliver(transmission))
        return
      }
      const { now } = time
      const start = inboxes.has(transmission.src) ? scatter(transmission, now) : now
      // Always a separate event, so that no node receives a message while it is still sending.
      time.schedule(start, new QueuedMessage(transmission, deadline + start - now, inbox))
    }
  }
}
