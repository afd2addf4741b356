/**
 * The connection's heartbeat, which distinguishes a dead link from a slow one.
 *
 * Any byte that arrives proves the link alive. In the other direction a ping queues behind all that was sent before it. So pings are
 * interleaved with the data, and the timeout grows with the bytes ahead of the oldest unanswered one.
 */
import * as Effect from "effect/Effect"
import type { Session } from "./Session.ts"

/** How long a link may be silent while nothing is being uploaded. */
const timeoutSeconds = 4

/** The slowest upload that counts as alive: about 0.5 Mbit/s. */
const minBytesPerSecond = 64 * 1024

/** The heartbeat of one session. */
export interface Heartbeat {
  /** To be called after each send. */
  readonly onSend: () => void
  /** Runs the heartbeat, and returns when the link is dead. */
  readonly untilDead: Effect.Effect<void>
}

/** Makes the heartbeat of a session. */
export const make = (session: Pick<Session, "bytesReceived" | "bytesSent" | "ping">): Heartbeat => {
  /** For each unanswered ping, oldest first: the bytes between the ping before it and itself. */
  const bytesAhead: Array<number> = []
  let sentAtLastPing = 0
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
    untilDead: Effect.gen(function* () {
      let received = session.bytesReceived()
      // Ticks are counted instead of reading a clock, so that a pause of this process is not held against the server.
      let silentSeconds = 0
      while (silentSeconds < timeoutSeconds + Math.floor((bytesAhead[0] ?? 0) / minBytesPerSecond)) {
        if (silentSeconds > 0 && bytesAhead.length === 0) ping()
        yield* Effect.sleep("1 second")
        silentSeconds = session.bytesReceived() === received ? silentSeconds + 1 : 0
        received = session.bytesReceived()
      }
    })
  }
}
