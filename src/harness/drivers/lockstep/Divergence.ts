/**
 * Compares two runs of one scenario. In virtual time they are identical, unless the nodes depend on something that the
 * harness does not control.
 */
import { number } from "../../../node/text/Words.ts"
import type { Failure, History, Transmission } from "../../history/History.ts"

/** How many characters are shown on either side of the first one that differs. */
const contextLength = 40

/** The first index at which two sequences differ; undefined if they are equal. */
const firstDifference = <A>(a: ArrayLike<A>, b: ArrayLike<A>, isEqual: (x: A, y: A) => boolean): number | undefined => {
  for (let index = 0; index < Math.max(a.length, b.length); index++) {
    const x = a[index]
    const y = b[index]
    if (x === undefined || y === undefined || !isEqual(x, y)) return index
  }
  return undefined
}

const describeMessage = (message: Transmission | undefined, column: number): string => {
  if (message === undefined) return "there was no further message"
  const { by, dest, sent, src, text } = message
  const from = Math.max(0, column - contextLength)
  const to = column + contextLength
  const excerpt = `${from > 0 ? "…" : ""}${text.slice(from, to)}${to < text.length ? "…" : ""}`
  return `${by ?? src} wrote to ${dest} at ${number(sent)} ms: ${excerpt}`
}

const describeFailure = (failure: Failure | undefined): string =>
  failure === undefined
    ? "there was no further failure"
    : `at ${number(failure.at)} ms, ${failure.node} ${failure.text}`

/** What each of two runs did where they first differ. */
export interface Divergence {
  readonly first: string
  readonly second: string
}

type Compared = Pick<History, "failures" | "transmissions">

/**
 * Finds the first message or failure in which two histories differ. Logs are not compared: they may contain memory
 * addresses, which differ between runs.
 */
export const find = (first: Compared, second: Compared): Divergence | undefined => {
  const index = firstDifference(
    first.transmissions,
    second.transmissions,
    (a, b) => a.sent === b.sent && a.text === b.text
  )
  if (index !== undefined) {
    const a = first.transmissions[index]
    const b = second.transmissions[index]
    const column = firstDifference(a?.text ?? "", b?.text ?? "", Object.is) ?? 0
    return { first: describeMessage(a, column), second: describeMessage(b, column) }
  }
  const failures = first.failures ?? []
  const others = second.failures ?? []
  const failure = firstDifference(failures, others, (a, b) => a.at === b.at && a.node === b.node && a.text === b.text)
  return failure === undefined
    ? undefined
    : { first: describeFailure(failures[failure]), second: describeFailure(others[failure]) }
}

/** The warning for a user, as lines. */
export const explain = ({ first, second }: Divergence): ReadonlyArray<string> => [
  "warning: the nodes are not deterministic, so a seed does not repeat their run. Two runs of one seed differ:",
  `  in the first, ${first}`,
  `  in the second, ${second}`,
  "Look for what stays real: memory addresses (a set of objects), the times and random names of files, generated keys, port numbers,",
  "the use of CPU and memory, subprocesses, worker threads, vm contexts and native code. docs/tester/VIRTUAL-TIME.md has the full list."
]
