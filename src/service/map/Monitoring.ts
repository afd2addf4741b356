/**
 * The metrics of the map. All are read from its state at each scrape.
 */
import * as Gossip from "../../node/gossip/Monitoring.ts"
import { mapStateIn } from "../../node/gossip/Status.ts"
import { asTable, type Table } from "./data/Table.ts"

const readings = (
  ...all: ReadonlyArray<readonly [name: string, description: string, read: (table: Table) => number]>
): ReadonlyArray<Gossip.Reading> =>
  all.map(([name, description, read]) => [name, description, ({ store }) => read(asTable(store))])

/** Registers the metrics of the map, for as long as the scope is open. */
export const register = Gossip.registerReadings(mapStateIn, {
  gauges: readings(
    ["gossip_map_keys", "Keys that the map shows", ({ size }) => size],
    ["gossip_map_conflicts", "Keys with concurrent versions", ({ keys }) => keys.counts.conflicts],
    [
      "gossip_map_gone_ranges",
      "Ranges of replaced and removed versions; one stays for each process that wrote",
      ({ dots }) => dots.rangeCount
    ],
    ["gossip_map_memory_bytes", "Heap that the map takes", ({ heapBytes }) => heapBytes]
  ),
  counters: readings(["gossip_map_expiries", "Keys that have expired", ({ keys }) => keys.counts.expiries])
})
