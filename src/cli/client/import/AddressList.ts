/**
 * Makes entries of the addresses of a list, as blocklists are published.
 */
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import type { Value } from "../../../node/protocol/Value.ts"
import * as Actions from "./Actions.ts"
import { expand } from "./Addresses.ts"
import type { Layout } from "./Layout.ts"
import type { Line } from "./Lines.ts"
import * as ListLines from "./ListLines.ts"
import type { Item } from "./Splitter.ts"

/** What every address of a list becomes. */
export interface Template {
  readonly prefix: string
  readonly value: Value
}

const itemsOf = (place: string, row: ListLines.Row, { prefix, value }: Template): ReadonlyArray<Item> => {
  if (Result.isFailure(row)) return [{ place, value: Result.fail(row.failure) }]
  const { addresses, warning } = row.success
  const entries = addresses
    .flatMap(expand)
    .map((one) => ({ place, value: Result.succeed({ key: prefix + one, value }) }))
  return warning === undefined ? entries : [...entries, { place, warning }]
}

/** The items of each chunk of lines. What a list allows is left out, whatever the form of its line. */
export const read = <E>(
  lines: Stream.Stream<ReadonlyArray<Line>, E>,
  layout: Layout,
  template: Template
): Stream.Stream<ReadonlyArray<Item>, E> =>
  Stream.suspend(() => {
    const actionOf = Actions.makeReader()
    const readLine = (line: Line): ListLines.Row => {
      const [row, action] = [ListLines.read(line, layout), actionOf(line)]
      if (Result.isFailure(row) || action === undefined) return row
      const { addresses, warning = "is imported, though its remark may mean that it is allowed" } = row.success
      if (layout.excluded.includes(action))
        return ListLines.leaveOut([], addresses, "is allowed by the list, not blocked")
      const isDoubtful = action === "vagueAllow" && !layout.isAllowlist && addresses.length > 0
      return isDoubtful ? Result.succeed({ addresses, warning }) : row
    }
    return Stream.map(lines, (chunk) =>
      chunk.flatMap((line) => itemsOf(`line ${line.number}`, readLine(line), template))
    )
  })
