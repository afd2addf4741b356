/**
 * A defect: an unexpected exception, which means a bug.
 *
 * A node survives the defects of its handlers and of its components' steps. They are logged with their stacks, and a
 * simulated run that has one is not valid. For the defects that stop a node, see `Stepper.supervise`.
 */
import * as Cause from "effect/Cause"
import * as Predicate from "effect/Predicate"
import type { NodeId } from "../../protocol/Message.ts"

/** Formats any thrown value as one line. */
export const textOf = (thrown: unknown): string => {
  const [error] = Cause.prettyErrors(Cause.die(thrown))
  return `${error?.name}: ${error?.message}`
}

/** The stack frames of a thrown value, followed by those of its cause. */
export const stackOf = (thrown: unknown): ReadonlyArray<string> => {
  if (!Predicate.isError(thrown)) return []
  const { cause, stack = "" } = thrown
  const frames = stack.split("\n").map((line) => line.trim())
  return [
    ...frames.filter((line) => line.startsWith("at ")),
    ...(cause === undefined ? [] : [`caused by ${textOf(cause)}`, ...stackOf(cause)])
  ]
}

/** An unexpected exception, and where it was thrown. */
export class Defect {
  readonly _tag = "Defect"
  /** Which part of the node threw, and the type of the message or the event that it handled. */
  readonly what: string
  readonly thrown: unknown
  /** The sender of the message being handled, if known. */
  readonly from: NodeId | undefined
  constructor(what: string, thrown: unknown, from?: NodeId) {
    this.what = what
    this.thrown = thrown
    this.from = from
  }
  /** Where it happened: `what`, and the sender if known. */
  get where(): string {
    return this.from === undefined ? this.what : `${this.what} from ${this.from}`
  }
}
