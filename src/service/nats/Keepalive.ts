/**
 * The connection's keepalive, which distinguishes a dead link from a slow one.
 *
 * Any byte that arrives proves the link alive. In the other direction a ping queues behind all that was sent before it. So pings are
 * interleaved with the data, and the timeout grows with the bytes ahead of the oldest unanswered one. It does not grow at a node that expects
 * heartbeats, because those arrive during an upload too.
 */
import * as Effect from "effect/Effect"
import type { Session } from "./Session.ts"

/** How often the link is looked at. */
const tickMs = 250

/** A link that is silent for this long is pinged. */
const pingAfterMs = 1000

/**
 * How long a link may be silent while nothing is being uploaded. With another server to turn to, the node must be there before its peers
 * take it for dead, which they may do 3.5 s after its server has frozen.
 */
const timeoutMs = { withFailover: 2250, without: 4000 }

/** The slowest upload that counts as alive: about 0.5 Mbit/s. */
const minBytesPerSecond = 64 * 1024

/** The keepalive of one session. */
export interface Keepalive {
  /** To be called after each send. */
  readonly onSend: () => void
  /** Sets whether peers send something every second. At first they do not. */
  readonly expectHeartbeats: (areExpected: boolean) => void
  /** Runs the keepalive, and returns when the link is dead. */
  readonly untilDead: Effect.Effect<void>
}

/** Makes the keepalive of a session. */
export const make = (
  session: Pick<Session, "bytesReceived" | "bytesSent" | "ping">,
  canFailOver: () => boolean = () => false
): Keepalive => {
  /** For each unanswered ping, oldest first: the bytes between the ping before it and itself. */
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
      // Ticks are counted instead of reading a clock, so that a pause of this process is not held against the server.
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
