/** Builds and reads tables of the map. */
import * as Arr from "effect/Array"
import { emptyTable, Table } from "../../../../src/service/map/data/Table.ts"
import * as Views from "../../../../src/service/map/data/Views.ts"

export const held = (table: Table) =>
  Arr.range(0, 49)
    .flatMap((key) => Views.heldVersions(table, `k${key}`).map(({ seq, writer }) => `${writer}${seq}`))
    .toSorted()

export const shown = (table: Table, key: string) => Views.lookup(table, key).map(({ value }) => value)

export const replay = (...records: ReadonlyArray<ReadonlyArray<unknown>>): Table => {
  const builder = emptyTable.toBuilder()
  for (const record of records) builder.add(record, 0)
  return new Table(builder.build(), 0)
}
