/**
 * The effects of a component step or a handler, as data: replies, messages, calls, metric increments and log lines.
 *
 * A step returns bodies as typed members of their union. {@link of} makes constructors that know the union, so that a
 * misspelt type or field does not compile. As soon as the step has returned, {@link encoder} encodes each body with its
 * schema, so that a body that does not fit its schema is reported as a defect of that step.
 *
 * @module
 * @since 0.1.0
 */
import type * as Duration from "effect/Duration"
import type * as Metric from "effect/Metric"
import type { NodeId, Tagged, WireBody } from "../../protocol/Message.ts"
import type { Header } from "../../protocol/Wire.ts"

/**
 * Answers a message. It is sent only if that message has a `msg_id`.
 *
 * @category models
 * @since 0.1.0
 */
export interface Reply<Body> {
  readonly _tag: "Reply"
  readonly body: Body
  /** The message to answer. Default: the one that the step is handling. */
  readonly received?: Header
}

/**
 * Sends a message to a node, a client or a service.
 *
 * @category models
 * @since 0.1.0
 */
export interface Send<Body> {
  readonly _tag: "Send"
  readonly to: NodeId
  readonly body: Body
}

/**
 * Calls a node or a service. The reply or the failure comes back later as a `Returned` input. The request is sent after
 * the step's other messages.
 *
 * @category models
 * @since 0.1.0
 */
export interface Call<Body> {
  readonly _tag: "Call"
  readonly to: NodeId
  readonly body: Body
  /** How long to wait for the reply. Default: `Rpc.CallTimeout`. */
  readonly timeout: Duration.Input | undefined
}

/**
 * Increments a metric.
 *
 * @category models
 * @since 0.1.0
 */
export interface Count {
  readonly _tag: "Count"
  readonly metric: Metric.Counter<number>
  readonly by: number
}

/**
 * Writes a line to the node's log.
 *
 * @category models
 * @since 0.1.0
 */
export interface Note {
  readonly _tag: "Note"
  readonly text: string
  /** Default: `Debug`. */
  readonly level?: "Debug" | "Info" | "Warn"
  /**
   * Limits the rate of logging: a node logs at most one note with the same topic every ten seconds. Use only a few
   * different topics, because the node remembers each of them. Default: no limit.
   *
   * @since 0.4.0
   */
  readonly topic?: string
  /**
   * Notes with a `topic` often warn of a fault that lasts, such as "the queue is full". Set this on the note that says
   * that the fault is over, such as "the queue has room again", and give it the same topic. The node logs that note
   * only if it has logged a warning on the topic, and then even if the log shows only warnings. Default: false.
   *
   * @since 0.9.0
   */
  readonly endsTopic?: boolean
  /**
   * Makes the note the report of a defect. See {@link defect}.
   *
   * @since 0.11.0
   */
  readonly defect?: { readonly thrown: unknown }
}

/**
 * An effect of a component step or a handler. Messages are sent in list order, each with the next `msg_id`.
 *
 * @category models
 * @since 0.1.0
 */
export type Output<Body> = Reply<Body> | Send<Body> | Count | Note

/**
 * Constructors of outputs whose bodies are members of a union.
 *
 * @category models
 * @since 0.1.0
 */
export interface Outputs<Body> {
  /**
   * Answers the message being handled, or an earlier one whose header the component saved. That is how a component
   * answers its client after a call has returned.
   */
  readonly reply: (body: Body, received?: Header) => Output<Body>
  readonly send: (to: NodeId, body: Body) => Output<Body>
  /** Makes a call. Only a component that declares `returns` may do so. */
  readonly call: (to: NodeId, body: Body, options?: { readonly timeout?: Duration.Input }) => Call<Body>
}

/**
 * Makes the constructors for a union of bodies.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Schema from "effect/Schema"
 * import { Message, Output } from "maelstrom-gossip"
 *
 * const Sent = Message.union(Message.body("add_ok", {}), Message.body("sum", { value: Schema.Int }))
 * const { reply, send } = Output.of<typeof Sent.Type>()
 *
 * // A step returns such a list beside its next state.
 * const outputs = [reply({ type: "add_ok" }), send("n2", { type: "sum", value: 42 })]
 * assert.deepEqual(outputs[1], { _tag: "Send", to: "n2", body: { type: "sum", value: 42 } })
 * ```
 *
 * @category constructors
 * @since 0.1.0
 */
export const of = <Body>(): Outputs<Body> => ({
  reply: (body, received) => (received === undefined ? { _tag: "Reply", body } : { _tag: "Reply", body, received }),
  send: (to, body) => ({ _tag: "Send", to, body }),
  call: (to, body, { timeout } = {}) => ({ _tag: "Call", to, body, timeout })
})

/**
 * Increments a metric by a number.
 *
 * @category constructors
 * @since 0.1.0
 */
export const count = (metric: Metric.Counter<number>, by: number): Count => ({ _tag: "Count", metric, by })

/**
 * Writes a line to the node's log. Default level: `Debug`.
 *
 * @category constructors
 * @since 0.1.0
 */
export const note = (text: string, level?: Note["level"]): Note =>
  level === undefined ? { _tag: "Note", text } : { _tag: "Note", text, level }

/**
 * Reports an exception that a step has caught as a defect: the node logs it with its stack, and a test or a simulation
 * fails. Unlike an exception that leaves the step, it does not undo the step. `what` names the code that has thrown.
 *
 * @category constructors
 * @since 0.11.0
 */
export const defect = (what: string, thrown: unknown): Note => ({ _tag: "Note", text: what, defect: { thrown } })

/**
 * Makes the function that encodes the body of an output. It throws if the body does not fit its schema.
 *
 * @category encoding
 * @since 0.1.0
 */
export const encoder =
  <Body extends Tagged>(encode: (body: Body) => WireBody) =>
  (output: Output<Body>): Output<WireBody> => {
    switch (output._tag) {
      case "Reply":
        return output.received === undefined
          ? { _tag: "Reply", body: encode(output.body) }
          : { _tag: "Reply", body: encode(output.body), received: output.received }
      case "Send":
        return { _tag: "Send", to: output.to, body: encode(output.body) }
      case "Count":
      case "Note":
        return output
    }
  }
