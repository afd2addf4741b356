/**
 * Measures every figure in the documentation, and writes the tables and charts in `docs/` and the README.
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as NodeServices from "@effect/platform-node/NodeServices"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Sections from "../tables/Sections.ts"
import * as Soak from "../soak/Table.ts"
import * as Absence from "./Absence.ts"
import * as FixedWait from "./FixedWait.ts"
import * as Frontier from "./Frontier.ts"
import * as Glomers from "./Glomers.ts"
import * as Laws from "./Laws.ts"
import * as Partitions from "./Partitions.ts"
import * as Profiles from "./Profiles.ts"

const folder = "docs"

const underFaults = `Each profile in the standard run, with faults that come and go every few seconds: one kind of them, or all but amnesia together.
\`npm run soak -- --seeds 4\` writes this table, and says of each run that failed what was wrong and how to repeat it.

- **complete**: runs that were valid and complete.
- **healings**: partitions after which nothing else was wrong until every node had every value. The next columns are how long
  that took, and the share that took no longer than 2 s, or 4 s with \`frugal\`.
- **forgotten**: values that are missing because every node that had them lost its memory before any other node learned them;
  **by several**: those that more than one node had.
- **quiet**: the most messages between nodes from 3 s after the last broadcast of a run.
- **failed**: runs in which anything else was missing, a read showed a value twice, a partition took three times as long as
  above to heal, or a node had a defect.`

const main = Effect.gen(function* () {
  const fs = yield* FileSystem.FileSystem
  const { rows, text: profiles } = yield* Profiles.standard
  const sizes = yield* Profiles.bySize(rows)
  const exponential = yield* Profiles.exponential
  const sections = [
    "# Measurements",
    "These are of the simulator. [BENCHMARKS.md](BENCHMARKS.md) has the service beside etcd and JetStream KV.",
    "`npm run figures` writes this page, but for the table [under faults](#under-faults). The standard run has 25 nodes, a\n" +
      "constant latency of 100 ms, 100 requests a second (half of them broadcasts) for 20 s, then 10 s of quiet, and Maelstrom's\n" +
      "network and judge. Unless a section says otherwise, tables show means over the seeds 1 to 20, with the worst seed in\n" +
      "parentheses.",
    "- **msgs/op**: messages between nodes per request of a client, all of them counted.\n" +
      "- **median** and **max**: of the stable latencies of a run.\n" +
      "- **quiet messages**: messages between nodes from 3 s after the last broadcast.\n" +
      "- **bytes/op**: bytes between nodes per request.\n" +
      "- **of the least**: the bytes as a multiple of what n copies of every value would take in the same number of messages with\n" +
      "  values, if these messages had nothing else in them.\n" +
      "- **RMR**: relative message redundancy, how many copies of a value a node gets beyond the first.",
    "## Profiles",
    profiles,
    "## Profiles by the size of the cluster",
    "The request rate is the same. With 100 nodes there are 5 seeds, with 500 nodes 2. Meetings take as long in a large cluster as in\n" +
      "a small one. `default` even seems quicker there. The reason is Maelstrom's network, where a read waits behind the message that\n" +
      "its node receives next. In a small cluster that is mostly a forwarded value. In a large one forwarding reaches few nodes before\n" +
      "the list does, so it is mostly the list, and the read shows what is in it. With `--network ideal` there is no such difference.",
    sizes,
    "## Exponential latency",
    "The latency has a mean of 100 ms. Two hosts make it unlikely that a value comes too late everywhere. They also send\n" +
      "everything twice, which shows in the bytes.",
    exponential,
    "## Latency unknown",
    "The profile `fast` at four latencies. Its hosts measure how long they must wait. Beside it are hosts that know it: they wait 0 to\n" +
      "30 ms longer than the latency, and then until nobody has come for 12 ms, like all hosts. The table has the wait with the lowest\n" +
      "median, and the fewest messages that any of them takes. Seeds 1 to 5.",
    yield* FixedWait.table,
    "## Clocks that are off",
    "Each clock is off by a random part of this throughout the run.",
    yield* Profiles.clocks(rows),
    "## One node absent",
    "One node is down or paused from the first request to the last, and then catches up. The profile is `fast`, with one host\n" +
      "and with two. The seeds are the first 20 under which the fault strikes one node only. The latencies are what the clients\n" +
      "of the other nodes see, while its own wait for it. All nodes count for validity and completeness.",
    yield* Absence.table,
    "## Time between meetings",
    "The profile `fast` with another T in ms, seeds 1 to 5.",
    yield* Frontier.draw(folder, rows),
    "![Messages per request against the median stable latency](frontier-median.svg)\n" +
      "![Messages per request against the maximum stable latency](frontier-slowest.svg)",
    "## Meetings and their formulas",
    "The profile `fast`; [PLAN.md](PLAN.md) has the formulas. Means over 5 seeds, or over 2 from 100 nodes on.",
    yield* Laws.meetings(folder),
    "![Messages per request against the number of nodes](meetings.svg)",
    "## Coverage of forwarding once, at once",
    "Without meetings and repair, a value reaches the share z = 1 − e^(−Kz) of a large cluster.",
    yield* Laws.coverage(folder),
    "![Coverage of forwarding once against its fixed point](coverage.svg)",
    "## Under faults",
    underFaults,
    Soak.find(yield* fs.readFileString(Soak.document)),
    "## Partitions",
    "![Values that nodes lack while partitions come and go](partitions.svg)"
  ]
  yield* Partitions.draw(folder)
  yield* fs.writeFileString(Soak.document, `${sections.join("\n\n")}\n`)
  const update = Effect.fnUntraced(function* (page: string, tables: Readonly<Record<string, string>>) {
    yield* fs.writeFileString(page, Sections.update(yield* fs.readFileString(page), "npm run figures", tables))
  })
  yield* update("README.md", { profiles })
  yield* update(`${folder}/GLOMERS.md`, {
    broadcasts: yield* Glomers.broadcastTable,
    others: yield* Glomers.otherTable
  })
})

NodeRuntime.runMain(Effect.provide(main, NodeServices.layer))
