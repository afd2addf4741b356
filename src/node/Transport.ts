/**
 * How a node is connected to the world: lines come in, messages go out.
 *
 * What carries them is a layer: standard input and output, memory in tests, a simulated network. The transport is the edge:
 * it prints what the node sends, so that every message is text on its way, wherever a node runs.
 *
 * @module
 * @since 0.1.0
 */
import * as Context from "effect/Context"
import * as Data from "effect/Data"
import type * as Duration from "effect/Duration"
import type * as Effect from "effect/Effect"
import type * as Stream from "effect/Stream"
import type { Line } from "../protocol/Lines.ts"
import type { Outgoing } from "../protocol/Wire.ts"
import type { Health } from "./Link.ts"
import type { Identity } from "./State.ts"

export type { Health, Link } from "./Link.ts"

/**
 * Nobody reads what the node writes any more.
 *
 * @category errors
 * @since 0.1.0
 */
export class OutputClosed extends Data.TaggedError("OutputClosed")<{ readonly cause: unknown }> {
  override readonly message = "what this node sends cannot be written any more"
}

/**
 * What the node should read cannot be read.
 *
 * @category errors
 * @since 0.1.0
 */
export class InputFailed extends Data.TaggedError("InputFailed")<{ readonly cause: unknown }> {
  override readonly message = "what others send to this node cannot be read any more"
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
 * const init = '{"src": "c1", "dest": "n1", "body": {"type": "init", "msg_id": 1, "node_id": "n1", "node_ids": ["n1"]}}'
 * const sent: Array<string> = []
 *
 * // Brings one line, then ends, and keeps what the node sends.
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
    /** Prints and sends messages, together and in this order. Suspends while the reader lags behind. */
    readonly send: (messages: ReadonlyArray<Outgoing>) => Effect.Effect<void>
    /**
     * Who this node is and who all nodes are: at once, and again after each change. Left out: an `init` says it, once. The node
     * reads nothing before it knows.
     */
    readonly members?: Stream.Stream<Identity>
    /** Fails when nobody reads what is sent any more. Left out: that never happens. */
    readonly closed?: Effect.Effect<void, OutputClosed>
    /** How many bytes the printed body of a message may have. Left out: any number. */
    readonly maxBytes?: number
    /**
     * Whether parts may batch what they send for lines that arrive together (`env.more`). A busy node then sends fewer messages. Left
     * out: they may not, so what a node sends does not depend on how its input is cut into chunks.
     */
    readonly batches?: boolean
    /**
     * How long a node that is interrupted may take for what it still has to do and to say. Left out: it says nothing more, as if it
     * had been killed.
     */
    readonly farewell?: Duration.Input
    /**
     * Is told whenever the health of the node's parts changes, if `members` come with a `link`. `components` names those that have one.
     *
     * @since 0.3.0
     */
    readonly onHealth?: (health: Health, components: ReadonlyArray<string>) => void
  }
>()("maelstrom-gossip/node/Transport") {}
