/**
 * The error of a port that cannot be opened.
 */
import * as Data from "effect/Data"

/** A server of the node cannot listen. The message is the system's, and names the address. */
export class ListenError extends Data.TaggedError("ListenError")<{
  readonly server: "http" | "metrics"
  readonly port: number
  readonly message: string
}> {}
