/**
 * `--data`: a node with a journal.
 */
import * as Effect from "effect/Effect"
import * as FileJournal from "../../service/journal/FileJournal.ts"
import * as Node from "./Node.ts"
import * as Process from "../Process.ts"

/** The flags of a node's journal. */
export interface Options {
  /** The folder of the journal; undefined: no journal. */
  readonly data: string | undefined
  readonly durability: FileJournal.Durability
}

/** Maps a journal error to its exit code: 2 at startup, 3 later. */
export const toProcessError = ({
  during,
  message
}: FileJournal.JournalError): Process.UsageError | Process.OutputFailed =>
  during === "start" ? new Process.UsageError({ message }) : new Process.OutputFailed({ message })

/** Runs a node on standard input and output, with a journal if `data` is given. */
export const serve = Effect.fnUntraced(function* ({ data, durability, ...options }: Options & Node.Options) {
  if (data === undefined) return yield* Node.serve(options)
  yield* Node.serve(options).pipe(
    FileJournal.keepIn({ folder: data, durability }),
    Effect.catchTag("JournalError", (error) => Effect.fail(toProcessError(error)))
  )
})
