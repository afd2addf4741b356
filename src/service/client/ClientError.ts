/**
 * The error of a client that has reached its cluster, but has found no node that can do what it asks.
 */
import * as Data from "effect/Data"

/** The message says which nodes were asked, and what to do. */
export class ClientError extends Data.TaggedError("ClientError")<{ readonly message: string }> {}
