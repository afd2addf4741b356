/**
 * The connection's keepalive, which distinguishes a dead link from a slow one.
 *
 * Any byte that arrives shows that the link is alive. While the node only uploads, nothing but the answers to its pings
 * arrives, and a ping queues behind all data that was sent before it. So pings are interleaved with the data, and the
 * timeout grows with the number of bytes ahead of the oldest unanswered ping. The timeout does not grow at a node that
 * expects heartbeats from peers, because those arrive during an upload too.
 */
import * as Effect from "effect/Effect"
import type { Session } from "./Session.ts"

/** How often the link is checked. */
const tickMs = 250

/** The server is pinged after this long without a byte from it. */
const pingAfterMs = 1000

/**
 * After how long without a byte from the server the link counts as dead, while nothing is being uploaded. Peers may
 * declare a node dead 3.5 s after its server has frozen. So a node that can fail over to another server gives up
 * sooner, to be connected there in time.
 */
const timeoutMs = { withFailover: 2250, without: 4000 }

/** The slowest upload that counts as alive: about 0.5 Mbit/s. */
const minBytesPerSecond = 64 * 1024

/** The keepalive of one session. */
export interface Keepalive {
  /** To be called after each send. */
  readonly onSend: () => void
  /** Sets whether the node expects heartbeats from peers every second. Default: false. */
  readonly expectHeartbeats: (areExpected: boolean) => void
  /** Runs the keepalive, and returns when the link is dead. */
  readonly untilDead: Effect.Effect<void>
}

/** Makes the keepalive of a session. */
export const make = (
  session: Pick<Session, "bytesReceived" | "bytesSent" | "ping">,
  canFailOver: () => boolean = () => false
): Keepalive => {
  /** For each unanswered ping, oldest first: how many bytes were sent between the previous ping and this one. */
  const bytesAhead: Array<number> = []
  let sentAtLastPing = 0
  let expectsHeartbeats = false
  const ping = (): void => {
    const sent = session.bytesSent()
    bytesAhead.push(sent - sentAtLastPing)
    sentAtLastPing = sent
    void session.ping().then(() => bytesAhead.shift())
  }
  return {
    onSend: () => {
      if (session.bytesSent() - sentAtLastPing >= minBytesPerSecond) ping()
    },
    expectHeartbeats: (areExpected) => void (expectsHeartbeats = areExpected),
    untilDead: Effect.gen(function* () {
      let received = session.bytesReceived()
      // Count ticks instead of reading a clock, so that a pause of this process is not mistaken for a dead link.
      let silentMs = 0
      const uploadMs = (): number => (expectsHeartbeats ? 0 : (1000 * (bytesAhead[0] ?? 0)) / minBytesPerSecond)
      const limitMs = (): number => (canFailOver() ? timeoutMs.withFailover : timeoutMs.without) + uploadMs()
      while (silentMs < limitMs()) {
        if (silentMs >= pingAfterMs && bytesAhead.length === 0) ping()
        yield* Effect.sleep(tickMs)
        silentMs = session.bytesReceived() === received ? silentMs + tickMs : 0
        received = session.bytesReceived()
      }
    })
  }
}
