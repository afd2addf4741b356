/**
 * The error for a program that cannot run in virtual time. It can occur at launch, or in the middle of a run.
 */
import * as Data from "effect/Data"

/** Virtual time cannot run a program. This says nothing about whether the program is right. */
export class Unsupported extends Data.TaggedError("Unsupported")<{
  /** The program's path, or the name of the node if a run had begun. */
  readonly subject: string
  /** Phrased to follow the subject: "is a native executable", "starts a child process". */
  readonly reason: string
  /**
   * What the user can do to run the program in virtual time, as a clause without a full stop; undefined if there is no
   * way.
   */
  readonly advice: string | undefined
  /** Whether the program is WebAssembly, which real time cannot run either. Default: false. */
  readonly isWebAssembly?: boolean | undefined
}> {
  /** What is wrong and what to do, phrased to follow the subject. */
  get predicate(): string {
    return [
      `${this.reason}, so it cannot run in virtual time.`,
      ...(this.advice === undefined ? [] : [`For virtual time, ${this.advice}.`]),
      this.isWebAssembly === true
        ? "Real time cannot run WebAssembly: for that, make a native build and give it to --bin"
        : "Plain test, without --virtual-time, runs any program in real time"
    ].join(" ")
  }

  override get message(): string {
    return `${this.subject} ${this.predicate}.`
  }
}
