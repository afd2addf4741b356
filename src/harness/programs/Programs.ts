/**
 * The nodes that `simulate` runs, one program per workload.
 *
 * The executable's own node serves broadcast. The documentation's examples serve echo, unique-ids, lin-kv, kafka and
 * transactions. Sets and counters are built on gossip. The map workload runs the same replicated map as the `serve`
 * command.
 */
import type * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Record from "effect/Record"
import type { Operation } from "../history/History.ts"
import type * as Report from "../checker/Report.ts"
import type { Judgement } from "../checker/Verdict.ts"
import type { Gossip } from "../../node/api/Gossip.ts"
import * as Pages from "../../node/gossip/data/Pages.ts"
import * as Settings from "../../node/gossip/Settings.ts"
import * as Parts from "../../node/api/Parts.ts"
import type { Provided } from "../../node/runtime/loop/Node.ts"
import * as Counter from "../workload/Counter.ts"
import * as EchoWorkload from "../workload/Echo.ts"
import * as GSet from "../workload/GSet.ts"
import * as Kafka from "../workload/Kafka.ts"
import * as LinKv from "../workload/LinKv.ts"
import * as MapWorkload from "../workload/Map.ts"
import { txnListAppend } from "../workload/TxnListAppend.ts"
import { txnRwRegister } from "../workload/TxnRwRegister.ts"
import * as UniqueIds from "../workload/UniqueIds.ts"
import type { Workload } from "../workload/Workload.ts"
import type * as Scenario from "../drivers/Scenario.ts"
import * as Simulation from "../drivers/simulation/Simulation.ts"
import { parts as echo } from "./examples/echo.ts"
import { parts as kafka } from "./examples/kafka.ts"
import { parts as linKv } from "./examples/lin-kv.ts"
import { parts as lists } from "./examples/txn-list-append.ts"
import { parts as registers } from "./examples/txn-rw-register.ts"
import { parts as uniqueIds } from "./examples/unique-ids.ts"
import * as LimitedMap from "./LimitedMap.ts"
import { counter, gSet } from "./OnGossip.ts"
import * as Zones from "../history/Zones.ts"

/** The node names and the progress callback of a simulation. */
type ProgressOptions = Pick<Simulation.Options<never, never, never>, "nodes" | "progress">

/** Simulates a workload on nodes without gossip. */
const standalone =
  <Op extends Operation, Judged extends Judgement>(
    parts: Layer.Layer<never, never, Provided>,
    workload: Workload<Op, Judged>
  ) =>
  (scenario: Scenario.Scenario, _: Parts.Options, options: ProgressOptions) =>
    Simulation.simulate({ ...options, scenario, parts, workload })

/** Simulates a workload on nodes that also run gossip. */
const onGossip =
  <Op extends Operation, Judged extends Judgement>(
    parts: Layer.Layer<never, never, Provided | Gossip>,
    workload: Workload<Op, Judged>
  ) =>
  (scenario: Scenario.Scenario, node: Parts.Options, options: ProgressOptions) =>
    Simulation.simulate({ ...options, scenario, parts: Layer.provideMerge(parts, Parts.parts(node)), workload })

/** The consistency model of the register example, which stays available during partitions. */
const registerModel = "read-committed"

/**
 * In clusters above this size, `topology` lists only the receiver's own neighbours, which is all that the nodes use.
 */
const maxNodesWithFullTopology = 1000

/** The most fsyncs and timers that a node waits for in a row. This happens when it opens its journal. */
const maxWaitsInARow = 10

/**
 * The map workload, with time limits that allow for the network, disks and timers of a scenario, and for the size of
 * its nodes' pull responses.
 */
export const mapWorkload = (scenario: Scenario.Scenario, { profile = "default", settings }: Parts.Options) => {
  const { failure_timeout, publish, sync_time = 0, timer_lateness } = scenario
  const latency = Zones.maxLatency(scenario)
  const { message_values } = Pages.boundsOf(Settings.change(Settings.profiles[profile], settings))
  return MapWorkload.map({
    maxStallMs: Math.max(50, maxWaitsInARow * (sync_time + timer_lateness)),
    brokerLatencyMs: publish === true ? latency : undefined,
    failureTimeoutMs: publish === true ? failure_timeout : undefined,
    pullSpeed: { roundTripMs: 2 * (latency + sync_time + timer_lateness), valuesPerPage: message_values }
  })
}

/** The simulation of each workload, by name. */
const simulations = {
  broadcast: (scenario: Scenario.Scenario, node: Parts.Options, options: ProgressOptions) => {
    const topology = scenario.node_count > maxNodesWithFullTopology ? "own" : "whole"
    return Simulation.simulate({ ...options, scenario, parts: Parts.parts(node), topology })
  },
  echo: standalone(echo, EchoWorkload.echo),
  "unique-ids": standalone(uniqueIds, UniqueIds.uniqueIds),
  "g-set": onGossip(gSet, GSet.gSet),
  "g-counter": onGossip(counter, Counter.gCounter),
  "pn-counter": onGossip(counter, Counter.pnCounter),
  "lin-kv": standalone(linKv, LinKv.linKv),
  kafka: standalone(kafka, Kafka.kafka()),
  "txn-list-append": standalone(lists, txnListAppend()),
  "txn-rw-register": standalone(registers, txnRwRegister({ consistencyModels: [registerModel] })),
  map: (scenario: Scenario.Scenario, node: Parts.Options, options: ProgressOptions) => {
    const parts = Layer.merge(Parts.parts(node), Layer.provide(LimitedMap.layer, Parts.configuration(node)))
    return Simulation.simulate({ ...options, scenario, parts, workload: mapWorkload(scenario, node) })
  }
}

/** The name of a workload. */
export type WorkloadName = keyof typeof simulations

/** The workloads that have a program. */
export const workloads = Record.keys(simulations)

/** A note for the user about which nodes serve this workload. */
export const note = (workload: WorkloadName): ReadonlyArray<string> =>
  workload === "broadcast" || workload === "map"
    ? []
    : [
        `These nodes answer ${workload}. The executable itself answers broadcast only.`,
        ...(workload === "txn-rw-register" ? [`Transactions must satisfy ${registerModel}.`] : []),
        ""
      ]

/** Simulates a workload on its program. The `node` options apply only to nodes that gossip. */
export const simulate = (
  workload: WorkloadName,
  scenario: Scenario.Scenario,
  node: Parts.Options,
  options: ProgressOptions = {}
): Effect.Effect<Report.Report<Scenario.Scenario>, Effect.Error<ReturnType<(typeof simulations)[WorkloadName]>>> =>
  simulations[workload](scenario, node, options)
