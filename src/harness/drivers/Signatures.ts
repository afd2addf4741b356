/**
 * The types in the signatures of the public functions that run nodes made of layers. Left to the compiler, they would
 * have one nested `Exclude` for each service that the harness provides.
 */
import type { Scope } from "effect/Scope"
import type { Conflict } from "../../node/runtime/contract/Registry.ts"
import type { Provided } from "../../node/runtime/loop/Node.ts"
import type { InputFailed, OutputClosed, Transport } from "../../node/runtime/transport/Transport.ts"

/**
 * The services that you must provide to parts that need `R`: all but those of the node itself, its `Transport` and its
 * `Scope`.
 *
 * @category models
 * @since 0.8.11
 */
// Not one `Exclude` of a union: for a generic `R`, that would not be assignable to `Exclude<R, Provided>`.
export type Requirements<R> = Exclude<Exclude<Exclude<R, Provided>, Transport>, Scope>

/**
 * The errors of a node whose parts may fail with `E`.
 *
 * @category errors
 * @since 0.8.11
 */
export type NodeError<E> = E | Conflict | InputFailed | OutputClosed
