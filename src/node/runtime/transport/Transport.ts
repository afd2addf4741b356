/**
 * A node's transport: lines come in, messages go out.
 *
 * Each transport is a layer: standard input and output, memory in tests, a simulated network. The transport serializes
 * what the node sends, so every message travels as text, wherever the node runs.
 *
 * @module
 * @since 0.1.0
 */
import * as Context from "effect/Context"
import * as Data from "effect/Data"
import type * as Duration from "effect/Duration"
import type * as Effect from "effect/Effect"
import type * as Stream from "effect/Stream"
import type { Line } from "../../protocol/Lines.ts"
import type { Outgoing } from "../../protocol/Wire.ts"
import type { Health } from "../cluster/Link.ts"
import type { Identity } from "./Identity.ts"

export type { InitialSync } from "../persistence/InitialSync.ts"
export type { Health, Link } from "../cluster/Link.ts"
export type { Readiness } from "../cluster/Readiness.ts"

/**
 * The node's output was closed by its reader.
 *
 * @category errors
 * @since 0.1.0
 */
export class OutputClosed extends Data.TaggedError("OutputClosed")<{ readonly cause: unknown }> {
  override readonly message = "the node's output is closed"
}

/**
 * Reading the node's input failed.
 *
 * @category errors
 * @since 0.1.0
 */
export class InputFailed extends Data.TaggedError("InputFailed")<{ readonly cause: unknown }> {
  override readonly message = "the node's input cannot be read"
}

/**
 * The node's connection.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import * as Stream from "effect/Stream"
 * import { Gossip, Node, Transport, Wire } from "maelstrom-gossip"
 *
 * const init =
 *   '{"src": "c1", "dest": "n1", "body": {"type": "init", "msg_id": 1, "node_id": "n1", "node_ids": ["n1"]}}'
 * const sent: Array<string> = []
 *
 * // Delivers one line, then ends, and records what the node sends.
 * const transport = Transport.Transport.of({
 *   incoming: Stream.make(init),
 *   send: (messages) => Effect.sync(() => sent.push(...messages.map(Wire.printer())))
 * })
 *
 * const program = Node.run(Gossip.Gossip.layer).pipe(Effect.provideService(Transport.Transport, transport))
 * await Effect.runPromise(program)
 * assert.match(sent.join(), /"type": "init_ok"/)
 * ```
 *
 * @category services
 * @since 0.1.0
 */
export class Transport extends Context.Service<
  Transport,
  {
    /** The lines that arrive, in chunks as they arrive. Ends when no more will come. */
    readonly incoming: Stream.Stream<Line, InputFailed>
    /**
     * Serializes and sends a batch of messages, in order. Each message is plain data. Suspends while the reader lags
     * behind (backpressure).
     *
     * If `send` throws, dies or interrupts itself, the node stops with that defect. So if a message is only lost, as
     * when a peer is down, return normally. A fiber that `send` starts with `forkChild` may be interrupted as soon as
     * `send` has returned. Run such a fiber in a `FiberSet`, and wait for that set in a finalizer of the transport's
     * layer.
     */
    readonly send: (messages: ReadonlyArray<Outgoing>) => Effect.Effect<void>
    /**
     * A stream of membership updates. It must emit the node's identity at once, and again after each change of the
     * members. The node reads no lines before the first update. Default: the identity comes from `init`, once.
     */
    readonly members?: Stream.Stream<Identity>
    /** Fails when the output is closed. Default: never. */
    readonly closed?: Effect.Effect<void, OutputClosed>
    /**
     * Whether `send` writes to standard output. The node then sends its log to standard error. Default: false.
     *
     * @since 0.9.0
     */
    readonly usesStdout?: boolean
    /** The size limit for a serialized message body. Default: none. */
    readonly maxBytes?: number
    /**
     * Whether parts may batch their sends across the lines or local events of one node step (`env.more`), so that a
     * busy node sends fewer messages. Default: false, so that a node's output does not depend on how its input is
     * chunked.
     */
    readonly batches?: boolean
    /**
     * The grace period of a shutdown. An interrupted node first hands its writes to peers (it drains), and then sends
     * its last messages. Each of the two phases may take this long, except that the drain of a node without a journal
     * has no time limit, and that the second phase also waits for the journal's commits. The node waits for the drain
     * only if the updates in `members` have a `link`.
     *
     * Default: none; the node stops as if it had been killed.
     */
    readonly farewell?: Duration.Input
    /**
     * Ends `incoming` after the peers' lines that have arrived so far, and waits until the stream has been read to that
     * end. A node with a journal runs it after its drain. It stores these lines even if that outlasts `farewell`, but
     * gives up if its disk is idle and no line comes for twice `farewell`. Default: the node drops unread lines.
     *
     * @since 0.12.0
     */
    readonly endIncoming?: Effect.Effect<void>
    /**
     * Called whenever the health of the node's parts changes, provided that the updates in `members` have a `link`.
     * `components` has the names of the parts that report health.
     *
     * @since 0.3.0
     */
    readonly onHealth?: (health: Health, components: ReadonlyArray<string>) => void
    /**
     * Called at most once during the replay of the journal, when the replay first finds data. It is also called if the
     * replay fails after at least one record, because the unread records may hold data. The transport can then tell the
     * peers to wait for this node.
     *
     * @since 0.7.0
     */
    readonly onStoredData?: () => void
  }
>()("maelstrom-gossip/node/Transport") {}
