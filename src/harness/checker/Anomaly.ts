/**
 * What breaks a rule, with the requests that prove it.
 */
import * as Arr from "effect/Array"
import type { Operation } from "../history/History.ts"
import { print } from "../../protocol/JsonText.ts"
import * as Words from "../../text/Words.ts"

/**
 * Something that a history shows and that a rule forbids.
 *
 * @category models
 * @since 0.2.0
 */
export interface Anomaly {
  /** What Jepsen calls it. */
  readonly name: string
  /** What is wrong, in one sentence, which calls the requests #1, #2 and so on. */
  readonly text: string
  /** The requests that prove it. */
  readonly requests: ReadonlyArray<Operation>
}

/** How many requests of an anomaly are told. */
const mostRequests = 12

/** How long a request may be when it is told, in characters. */
const longest = 200

/** The end of a long text counts: there stands what was added last. */
const shorten = (text: string): string =>
  text.length > longest ? `${text.slice(0, longest / 4)} … ${text.slice(-(longest * 3) / 4)}` : text

/** A list without what {@link shorten} would leave out anyway. Reads may show many thousands of values. */
const shortenList = (value: unknown): unknown =>
  Array.isArray(value) && value.length > longest
    ? [...value.slice(0, longest / 4), ...value.slice(-(longest * 3) / 4)]
    : value

const fields = (body: object): string =>
  shorten(
    print(
      Object.fromEntries(
        Object.entries(body).flatMap(([name, value]) => (name === "type" ? [] : [[name, shortenList(value)]]))
      )
    )
  )

const time = (ms: number): string => Words.number(ms, Number.isInteger(ms) ? 0 : 1)

/** What a request asked for, together with what was answered. */
export const content = ({ reply, request }: Operation): string => fields({ ...request, ...reply })

/** A request in one line, with what was answered, or why it did not succeed. */
const tell = (operation: Operation): string => {
  const { client, completed, ending, f, invoked, node, reason } = operation
  const failure = ending === "ok" ? "" : ` ${ending === "fail" ? "was refused" : "is in doubt"}: ${reason}`
  const what = content(operation) + failure
  // Histories of other programs may leave out the node.
  return `${node === "" ? client : node}, ${time(invoked)}–${time(completed)} ms: ${f} ${what}`
}

/** The requests of an anomaly, a line each, with the numbers by which its text calls them. */
export const requests = ({ requests: all }: Anomaly): ReadonlyArray<string> => [
  ...all.slice(0, mostRequests).map((request, place) => `#${place + 1} ${tell(request)}`),
  ...(all.length > mostRequests ? [`and ${Words.number(all.length - mostRequests)} more`] : [])
]

/** An anomaly in one sentence. */
const sentence = (anomaly: Anomaly): string => `${anomaly.name}: ${anomaly.text}; ${requests(anomaly).join("; ")}`

/** How many anomalies of one name are told. */
const most = 3

/** The first anomalies of each name, and what a verdict says of them all. */
export const report = (all: ReadonlyArray<Anomaly>) => {
  const groups = Object.values(Arr.groupBy(all, ({ name }) => name))
  return {
    anomalies: groups.flatMap((same) => same.slice(0, most)),
    problems: groups.flatMap((same) => [
      ...same.slice(0, most).map(sentence),
      ...(same.length > most ? [`${same[0].name}: ${Words.number(same.length - most)} more`] : [])
    ])
  }
}
