import type { Table } from "../../../../src/service/map/data/Table.ts"

/** All deltas of a table. */
export const allDeltas = (table: Table) => [...table.deltaBatches(Infinity)].flat()
