/**
 * The two meanings of `;` in a list. `192.0.2.2 ; allow` has a comment, but below `# IP address; Action` it has a
 * second column. Only words tell that header from the title `# A list; daily`, so both count: a needless refusal costs
 * a flag, but a missed header blocks an allowed address.
 *
 * Such a line does not by itself make a table of the list, because a stray quote in a comment would then break it.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Stream from "effect/Stream"
import type * as Process from "../../Process.ts"
import * as Lines from "./line/Lines.ts"
import { type Cells, splitLine } from "./table/Csv.ts"

/** The number of the last line above `firstRow` that has a `;` after other text. */
export const findHeaderLine = (
  text: Lines.Text,
  firstRow: Lines.Line | undefined
): Effect.Effect<number | undefined, Process.UsageError> =>
  Lines.readRaw(text).pipe(
    Stream.flattenIterable,
    Stream.take((firstRow?.number ?? 1) - 1),
    Stream.zipWithIndex,
    Stream.filter(([raw]) => /[^\s;]\s*;/.test(raw)),
    Stream.map(([, index]) => index + 1),
    Stream.runLast,
    Effect.map(Option.getOrUndefined)
  )

/** Whether a cell is the field of Spamhaus's DROP, such as `SBL1`. A known field is not unread text. */
export const isSpamhausField = (cell: string): boolean => /^SBL\d+$/.test(Lines.withoutComment(cell))

/** The cells that a comment would hide below such a header, as in `192.0.2.2 ; allow` or `192.0.2.2 #7; allow`. */
export const cellsOf = (line: Lines.Line): Cells => {
  const rest = (line.text.endsWith(";") ? ";" : "") + Lines.commentOf(line)
  return rest.includes(";") ? splitLine(rest.slice(rest.indexOf(";") + 1), ";") : []
}
