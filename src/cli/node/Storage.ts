/**
 * `--data`: a node with a journal.
 */
import * as Effect from "effect/Effect"
import * as FileJournal from "../../service/journal/FileJournal.ts"
import * as Node from "./Node.ts"
import * as Process from "../Process.ts"

/** The options of a node's journal. */
export interface Options {
  /** The folder of the journal; undefined: no journal. */
  readonly data: string | undefined
  readonly durability: FileJournal.Durability
  /** Default: none, as under Maelstrom. */
  readonly cluster?: string | undefined
  /** Whether `--node` was left out. Default: false. */
  readonly hasDefaultName?: boolean | undefined
}

/** Maps a journal error to its exit code: 2 at startup, 3 later. */
const toProcessError = ({ during, message }: FileJournal.JournalError) =>
  during === "start" ? new Process.UsageError({ message }) : new Process.OutputFailed({ message })

/** Runs a node, with a journal if `data` is given. */
export const withJournal = Effect.fnUntraced(function* <E, R>(
  { cluster, data, durability, hasDefaultName }: Options,
  node: Effect.Effect<void, E, R>
) {
  if (data === undefined) return yield* node
  yield* node.pipe(
    FileJournal.keepIn({ folder: data, durability, cluster, hasDefaultName }),
    Effect.mapError((error) => (error instanceof FileJournal.JournalError ? toProcessError(error) : error))
  )
})

/** Runs a node on standard input and output. */
export const serve = ({ data, durability, ...options }: Options & Node.Options) =>
  withJournal({ data, durability }, Node.serve(options))
