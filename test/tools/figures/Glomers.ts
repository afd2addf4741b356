/**
 * The results of this project's nodes in the challenges of Gossip Glomers (https://fly.io/dist-sys).
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import type * as Layer from "effect/Layer"
import * as Echo from "../../../docs/examples/echo.ts"
import * as GCounter from "../../../docs/examples/g-counter.ts"
import * as Kafka from "../../../docs/examples/kafka.ts"
import * as KvCounter from "../../../docs/examples/kv-counter.ts"
import * as TxnRwRegister from "../../../docs/examples/txn-rw-register.ts"
import * as UniqueIds from "../../../docs/examples/unique-ids.ts"
import type { Profile } from "../../../src/node/gossip/Settings.ts"
import type { Judgement } from "../../../src/harness/checker/Verdict.ts"
import type { Provided } from "../../../src/node/runtime/loop/Node.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { gCounter } from "../../../src/harness/workload/Counter.ts"
import { echo } from "../../../src/harness/workload/Echo.ts"
import { kafka } from "../../../src/harness/workload/Kafka.ts"
import { txnRwRegister } from "../../../src/harness/workload/TxnRwRegister.ts"
import { uniqueIds } from "../../../src/harness/workload/UniqueIds.ts"
import type { Workload } from "../../../src/harness/workload/Workload.ts"
import type { Operation } from "../../../src/harness/history/History.ts"
import * as Markdown from "../tables/Markdown.ts"
import * as Rows from "./Rows.ts"
import * as Sample from "./Sample.ts"

/** The settings of a cluster, named after Maelstrom's flags. */
type Cluster = Partial<Pick<Scenario.Scenario, "node_count" | "rate" | "time_limit" | "latency" | "nemesis">>

const broadcasts: ReadonlyArray<Cluster & { readonly name: string; readonly profile: Profile }> = [
  { name: "3a", profile: "default", node_count: 1, rate: 10 },
  { name: "3b", profile: "default", node_count: 5, rate: 10 },
  { name: "3c", profile: "default", node_count: 5, rate: 10, nemesis: ["partition"] }
]

/** The table of the small broadcast challenges. 3d and 3e are the standard run, which the table of profiles has. */
export const broadcastTable = Effect.gen(function* () {
  const rows = yield* Effect.forEach(
    broadcasts,
    Effect.fnUntraced(function* ({ name, profile, ...cluster }) {
      yield* Console.error(`Gossip Glomers ${name}`)
      const scenario = { ...Scenario.defaults, time_limit: 20_000, ...cluster }
      const sample = yield* Sample.take({ profile, scenario, seeds: 20 })
      return [name, `\`${profile}\``, ...Rows.costsOf(sample), Rows.verdictOf(sample)]
    })
  )
  return Markdown.table(["challenge", "profile", ...Rows.costs, Rows.verdict], rows)
})

const on =
  <Op extends Operation, Judged extends Judgement>(
    parts: Layer.Layer<never, never, Provided>,
    workload: Workload<Op, Judged>
  ) =>
  (scenario: Scenario.Scenario) =>
    Effect.map(Simulation.simulate({ scenario, parts, workload }), ({ verdict }) => verdict)

const uncommitted = txnRwRegister({ consistencyModels: ["read-uncommitted"] })
const committed = txnRwRegister({ consistencyModels: ["read-committed"] })
const busy = { rate: 1000, time_limit: 20_000 }
const cut = { nemesis: ["partition"] } as const
const available = { availability: 1 }

const others: ReadonlyArray<{
  readonly name: string
  /** The file of the example. */
  readonly node: string
  readonly cluster: Partial<Scenario.Scenario>
  readonly judged: ReturnType<typeof on>
}> = [
  { name: "1", node: "echo", cluster: { node_count: 1 }, judged: on(Echo.parts, echo) },
  {
    name: "2",
    node: "unique-ids",
    cluster: { node_count: 3, ...busy, time_limit: 30_000, ...cut, ...available },
    judged: on(UniqueIds.parts, uniqueIds)
  },
  {
    name: "4",
    node: "kv-counter",
    cluster: { node_count: 3, ...busy, rate: 100, ...cut },
    judged: on(KvCounter.parts, gCounter)
  },
  {
    name: "4",
    node: "g-counter",
    cluster: { node_count: 3, ...busy, rate: 100, ...cut },
    judged: on(GCounter.parts, gCounter)
  },
  { name: "5a", node: "kafka", cluster: { node_count: 1, ...busy }, judged: on(Kafka.parts, kafka()) },
  { name: "5b, 5c", node: "kafka", cluster: { node_count: 2, ...busy }, judged: on(Kafka.parts, kafka()) },
  {
    name: "6a",
    node: "txn-rw-register",
    cluster: { node_count: 1, ...busy, ...available },
    judged: on(TxnRwRegister.parts, uncommitted)
  },
  {
    name: "6b",
    node: "txn-rw-register",
    cluster: { node_count: 2, ...busy, ...cut, ...available },
    judged: on(TxnRwRegister.parts, uncommitted)
  },
  {
    name: "6c",
    node: "txn-rw-register",
    cluster: { node_count: 2, ...busy, ...cut, ...available },
    judged: on(TxnRwRegister.parts, committed)
  }
]

const seeds = [1, 2, 3, 4, 5]

/** The table of all other challenges. */
export const otherTable = Effect.gen(function* () {
  const rows = yield* Effect.forEach(
    others,
    Effect.fnUntraced(function* ({ cluster, judged, name, node }) {
      yield* Console.error(`Gossip Glomers ${name}: ${node}`)
      const verdicts = yield* Effect.forEach(seeds, (seed) => judged({ ...Scenario.defaults, ...cluster, seed }))
      const messages = Sample.figure(verdicts.map(({ net }) => net.servers.msgs_per_op))
      const isFlawless = verdicts.every(({ complete, valid }) => valid === true && complete)
      return [name, `\`${node}.ts\``, Rows.figure(messages, 2), isFlawless ? "all" : "NOT ALL"]
    })
  )
  return Markdown.table(["challenge", "node", "msgs/op", Rows.verdict], rows)
})
