/**
 * Where a node keeps its data: `--data` and `--durability`, and for `serve` also `--in-memory`.
 */
import * as Cause from "effect/Cause"
import * as Config from "effect/Config"
import * as Effect from "effect/Effect"
import * as Runtime from "effect/Runtime"
import * as FileJournal from "../../service/journal/FileJournal.ts"
import * as StorageChoice from "../../service/StorageChoice.ts"
import * as Node from "./Node.ts"
import * as Process from "../Process.ts"

/** The flags of a node's journal, without the fallback to their variables. */
export interface Flags {
  readonly data: string | undefined
  readonly durability: FileJournal.Durability | undefined
}

/** The environment variable of `--in-memory`. */
export const inMemoryVariable = "MAELSTROM_GOSSIP_IN_MEMORY"

const names: StorageChoice.Names = {
  data: `--data DIR (${Node.dataVariable})`,
  durability: `--durability (${Node.durabilityVariable})`,
  inMemory: `--in-memory (${inMemoryVariable})`
}

const read = <A>(variable: Config.Config<A>): Effect.Effect<A | undefined, Process.UsageError> =>
  Effect.mapError(Config.withDefault(variable, undefined), (error) => Process.usage(Process.formatConfigError(error)))

/** Fills in the journal's flags from their variables. */
const withVariables = Effect.fnUntraced(function* ({ data, durability }: Flags) {
  return {
    data: data ?? (yield* read(Config.String(Node.dataVariable))),
    durability: durability ?? (yield* read(Config.Literals(FileJournal.durabilities, Node.durabilityVariable)))
  }
})

/**
 * The journal of `serve`; undefined for a node in memory. `--data` overrides the variable of `--in-memory`, and
 * `--in-memory` overrides the variable of `--data`, together with the durability that the variables give that folder.
 */
export const choose = Effect.fnUntraced(function* (flags: Flags & { readonly inMemory: boolean | undefined }) {
  const filled = yield* withVariables(flags)
  const { data, durability } = flags.inMemory === true && filled.data !== undefined ? flags : filled
  const inMemory = flags.inMemory ?? (flags.data === undefined && (yield* read(Config.Boolean(inMemoryVariable))))
  const problem = StorageChoice.problemOf({ data, durability, inMemory }, names)
  if (problem !== undefined) return yield* Process.usage(problem)
  return data === undefined ? undefined : { folder: data, durability }
})

/** Maps a journal error to its exit code: 2 at startup, 3 later. */
export const toProcessError = ({
  during,
  message
}: FileJournal.JournalError): Process.UsageError | Process.OutputFailed =>
  during === "start" ? Process.usage(message) : new Process.OutputFailed({ message })

/**
 * Sets the exit code of a journal that has failed. It must come before any error handler, because after a signal Effect
 * skips that handler, and drops the error.
 */
export const markJournalFailure = <E>(cause: Cause.Cause<E>): Effect.Effect<void> => {
  const error = Cause.squash(cause)
  return error instanceof FileJournal.JournalError
    ? Process.setExitCode(toProcessError(error)[Runtime.errorExitCode])
    : Effect.void
}

/** Runs a node on standard input and output, with a journal if it has a data folder. */
export const serve = Effect.fnUntraced(function* (options: Flags & Node.Options) {
  const { data, durability } = yield* withVariables(options)
  if (data === undefined) {
    return yield* durability === undefined
      ? Node.serve(options)
      : Process.usage(`${names.durability} needs ${names.data}: without a folder, the node keeps nothing on disk`)
  }
  yield* Node.serve(options).pipe(
    FileJournal.keepIn({ folder: data, durability }),
    Effect.onError(markJournalFailure),
    Effect.catchTag("JournalError", (error) => Effect.fail(toProcessError(error)))
  )
})
