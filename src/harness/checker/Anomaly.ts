/**
 * Anomalies: violations that a checker finds in a history, with the operations that prove them.
 */
import * as Arr from "effect/Array"
import { cutMiddle } from "../../node/text/Untrusted.ts"
import type { Operation } from "../history/History.ts"
import * as JsonBodies from "../history/JsonBodies.ts"
import { print } from "../../node/protocol/JsonText.ts"
import type { Value } from "../../node/protocol/Value.ts"
import * as Words from "../../node/text/Words.ts"
import * as Finding from "./Finding.ts"

/**
 * A violation of a workload's rules that a history shows.
 *
 * @category models
 * @since 0.2.0
 */
export interface Anomaly {
  /** Jepsen's name for it, such as `G1a` or `lost-write`. */
  readonly name: string
  /**
   * What reports call it, if `name` also stands for another finding. Default: `name`.
   *
   * @since 0.7.0
   */
  readonly label?: string
  /** One sentence that explains it and refers to the operations as #1, #2 and so on. */
  readonly text: string
  /** The operations that prove it. */
  readonly requests: ReadonlyArray<Operation>
  /**
   * The value that it is about, if there is one.
   *
   * @since 0.3.0
   */
  readonly value?: Value
  /**
   * The category of its finding. Default: none.
   *
   * @since 0.5.0
   */
  readonly category?: Finding.Category
}

/** How many operations of an anomaly are printed. */
const maxOperations = 12

/** The maximum length of a printed operation, in characters. */
const maxChars = 200

/** Cuts the middle out of a long text and keeps more of its end, which holds the most recent additions. */
const shorten = (text: string): string => cutMiddle(text, maxChars, 1 / 4)

/** Drops early the elements that {@link shorten} would cut anyway. A read may return many thousands of values. */
const shortenList = (value: unknown): unknown =>
  Array.isArray(value) && value.length > maxChars
    ? [...value.slice(0, maxChars / 4), ...value.slice(-(maxChars * 3) / 4)]
    : value

const formatFields = (body: object): string =>
  shorten(
    print(
      Object.fromEntries(
        Object.entries(body).flatMap(([name, value]) => (name === "type" ? [] : [[name, shortenList(value)]]))
      )
    )
  )

const formatMs = (ms: number): string => Words.number(ms, Number.isInteger(ms) ? 0 : 1)

/** The fields of an operation's request and reply, as shortened JSON. */
export const formatContent = (operation: Operation): string => formatFields(JsonBodies.fieldsOf(operation))

/** Formats an operation as one line, with its reply or the reason why it did not succeed. */
const formatOperation = (operation: Operation, content: string, sentence: string): string => {
  const { client, completed, ending, f, invoked, node, reason = "" } = operation
  const why = sentence.includes(`: ${reason}`) ? "" : `: ${reason}`
  const failure = ending === "ok" ? "" : ` ${ending === "fail" ? "failed" : "is in doubt"}${why}`
  // Histories recorded by other tools may omit the node.
  return `${node === "" ? client : node}, ${formatMs(invoked)}–${formatMs(completed)} ms: ${f} ${content}${failure}`
}

/**
 * Formats operations, one line each, numbered from #1. `contentOf` formats their fields. If the lines follow a
 * `sentence` that quotes the error of an operation, they do not repeat that error.
 */
export const formatOperations = (
  all: ReadonlyArray<Operation>,
  contentOf: (operation: Operation) => string,
  sentence: string
): ReadonlyArray<string> =>
  Words.firstLines(
    all,
    maxOperations,
    (one, index) => `#${index + 1} ${formatOperation(one, contentOf(one), sentence)}`
  )

/** Reports the first anomalies of each name as findings of that kind. */
export const toFindings = (
  all: ReadonlyArray<Anomaly>,
  defaultCategory?: Finding.Category
): ReadonlyArray<Finding.Finding> =>
  Finding.reportByKind(
    all,
    ({ name }) => name,
    ({ category = defaultCategory, label, requests, text, value }) => ({
      text,
      operations: requests,
      ...(category && { category }),
      ...(label === undefined ? {} : { label }),
      ...(value === undefined ? {} : { value })
    })
  )

/** Builds the `anomalies` and the `findings` of a result. Each lists only the first few anomalies of each name. */
export const summarize = (all: ReadonlyArray<Anomaly>, defaultCategory?: Finding.Category) => ({
  anomalies: Object.values(Arr.groupBy(all, ({ name }) => name)).flatMap((same) => same.slice(0, Finding.maxPerKind)),
  findings: toFindings(all, defaultCategory)
})
