/**
 * What the client commands print. Whoever can write to a cluster chooses its keys, values and names, so none of their
 * control characters may reach a terminal.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Stdio from "effect/Stdio"
import * as Stream from "effect/Stream"
import { printable } from "../../node/text/Untrusted.ts"
import * as Terminal from "../../harness/report/Terminal.ts"
import type { Value } from "../../node/protocol/Value.ts"
import { forUser } from "../../service/client/RequestJson.ts"
import * as Process from "../Process.ts"

/** Formats JSON on one line. It also escapes DEL, C1 and bidi controls, which JSON allows and a terminal would obey. */
export const json = (value: unknown): string => printable(forUser(JSON.stringify(value)))

/** Formats a key as it is, or as a JSON string if it has a control character or begins with a double quote. */
export const key = (text: string): string => (/^"|[\t\n]/.test(text) || printable(text) !== text ? json(text) : text)

/** Escapes control characters if standard output is a terminal. A program gets the text as it is. */
export const escapeForTerminal: Effect.Effect<(text: string) => string, never, Stdio.Stdio> = Stdio.Stdio.use(
  ({ stdoutIsTerminal }) => Effect.map(stdoutIsTerminal, (isTerminal) => (isTerminal ? printable : (text) => text))
)

/** Writes a line to standard error. */
export const note = (text: string): Effect.Effect<void> => Console.error(Terminal.line(text))

/** Prints each element of a stream on its own line, with backpressure, until the stream ends or stdout is closed. */
export const print = Effect.fnUntraced(function* <A, E, R>(
  pages: Stream.Stream<ReadonlyArray<A>, E, R>,
  format: (element: A) => string
) {
  const stdio = yield* Stdio.Stdio
  const write = (elements: ReadonlyArray<A>) =>
    Stream.run(Stream.make(`${elements.map((element) => format(element)).join("\n")}\n`), stdio.stdout()).pipe(
      // After a write error, wait for `outputClosed` to win the race below. `Process` reports any error but EPIPE.
      Effect.catch(() => Effect.never)
    )
  yield* Effect.raceFirst(
    Process.outputClosed,
    Stream.runForEach(pages, (elements) => (elements.length === 0 ? Effect.void : write(elements)))
  )
})

/** Prints values of the set. Scripts compare these lines, so their form in a pipe must not change. */
export const printValues = <E, R>(pages: Stream.Stream<ReadonlyArray<Value>, E, R>) =>
  Effect.flatMap(escapeForTerminal, (escape) => print(pages, (value) => escape(JSON.stringify(value))))
