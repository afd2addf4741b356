/**
 * The flags that choose how runs are printed: `--json`, `--csv` and `--show`.
 */
import * as Effect from "effect/Effect"
import type * as Result from "effect/Result"
import * as Flag from "effect/cli/Flag"
import { parse } from "../../harness/report/Column.ts"
import type { Column } from "../../harness/report/Figure.ts"
import * as Process from "../Process.ts"
import * as Flags from "./Flags.ts"

/** What goes to standard output. */
export type Format = "text" | "json" | "csv"

/** The parser of `--show`. `parseKeys` finds the command's figures, or fails with the reason. */
export const showFlag = <Figure>(
  parseKeys: (keys: ReadonlyArray<string>) => Result.Result<ReadonlyArray<Figure>, string>
): Flag.Flag<ReadonlyArray<Figure> | undefined> =>
  Flag.atLeast(Flag.String("show"), 1).pipe(
    Flag.withMetavar("keys"),
    Flag.mapEffect((texts) =>
      Effect.mapError(
        Effect.fromResult(parseKeys(texts.flatMap((text) => text.split(",")).map((key) => key.trim()))),
        (why) => Flags.invalid("show", why)
      )
    ),
    Flag.withDefault(undefined)
  )

/** The flags of `simulate` and `test`. */
export const described = {
  json: Flags.toggle(
    "json",
    "Prints one JSON object per run, and then a summary object with the mean, minimum and maximum of each figure"
  ),
  csv: Flags.toggle(
    "csv",
    "Prints CSV with a row for each run: the varied flags, seed, valid, complete, passed (with --challenge), the figures and aborted"
  ),
  show: Flags.describe(
    "--show KEY,KEY",
    "With --runs, --vary or --csv: the figures to show, such as bytes_between_nodes,redundancy,hops. --csv alone prints all keys",
    showFlag(parse)
  )
}

/** The format that the flags ask for. */
export const formatOf = (given: {
  readonly csv: boolean
  readonly json: boolean
}): Effect.Effect<Format, Process.UsageError> =>
  given.csv && given.json
    ? Process.usage("--csv and --json: both print to standard output; give one of them")
    : Effect.succeed(given.csv ? "csv" : given.json ? "json" : "text")

/** The parsed flags of `simulate` or `test` that bear on the output. */
interface Given {
  readonly csv: boolean
  readonly json: boolean
  readonly show: ReadonlyArray<Column> | undefined
  readonly runs: number
  readonly shrink: boolean
  readonly challenge: ReadonlyArray<unknown>
  readonly vary: { readonly texts: ReadonlyArray<string> }
}

/** Like {@link formatOf}. It also refuses the flags that would have no effect. */
export const check = Effect.fnUntraced(function* (given: Given) {
  const format = yield* formatOf(given)
  if (given.csv && given.shrink) return yield* Process.usage("--csv and --shrink: a shrunk run has no row; use --json")
  const hasTable =
    format === "text" && !given.shrink && (given.runs > 1 || given.vary.texts.length > 0 || given.challenge.length > 1)
  if (given.show === undefined || hasTable || given.csv) return format
  return yield* Process.usage(
    "--show: chooses the columns of --runs, --vary or --csv, and cannot be combined with --json or --shrink"
  )
})
