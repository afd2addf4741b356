/**
 * The limits of the HTTP port, besides those of the map. docs/service/HTTP.md states them.
 */

/** Sizes, counts and timeouts. */
export const limits = {
  /**
   * The default size limit of a NATS message. The node refuses a value that comes too close to it. A page of results
   * has the same limit, so that a client can post it back.
   */
  bodyBytes: 1024 * 1024,
  /** A body of up to this size is received without waiting for other uploads. It can still wait for `parsedBytes`. */
  smallBodyBytes: 16 * 1024,
  /**
   * Bodies are received without waiting until together they hold this much. The uploads that are then queued and
   * admitted may reserve as much again.
   */
  uploadBytes: 32 * 1024 * 1024,
  /** The heap of the parsed bodies whose writes are not done. */
  parsedBytes: 16 * 1024 * 1024,
  /** The memory that slow clients may always use for overwritten values, even if the map is at its memory limit. */
  minOldValueBytes: 8 * 1024 * 1024,
  /**
   * The most open connections, including those of watchers and announcements. These two kinds stay open for long, so
   * they have lower limits of their own, which leave connections free for ordinary requests.
   */
  connections: 1024,
  watchers: 256,
  announcements: 256,
  /** A client has this long to send a request. */
  requestTimeoutMs: 30_000,
  /**
   * Above the 90 s for which Go's client reuses a connection. If the server closed it first, a request could be lost in
   * the race.
   */
  idleTimeoutMs: 120_000,
  /**
   * A connection is reset when the kernel has accepted none of its unsent bytes for this long. Linux accepts more only
   * after a third of the send buffer has drained, which is 1.4 MB of the default 4 MiB. The client's kernel frees its
   * receive window in steps too, and that can double the amount. At 10 kB a second, 2.8 MB take 280 s.
   */
  sendTimeoutMs: 300_000,
  /** At the limit of connections or streams, a new client displaces one that has been stalled for this long. */
  displaceAfterMs: 15_000,
  keepAliveIntervalMs: 10_000
} as const
