/**
 * The nodes that `simulate` runs, one program for each workload.
 *
 * The executable's own node answers the broadcast workload. Examples of the documentation answer echo, unique-ids, lin-kv, kafka and
 * transactions. Sets and counters build on the node's gossip.
 */
import type * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Record from "effect/Record"
import type { Operation } from "../history/History.ts"
import type * as Report from "../checker/Report.ts"
import type { Judgement } from "../checker/Verdict.ts"
import type { Gossip } from "../../gossip/Gossip.ts"
import * as Parts from "../../gossip/Parts.ts"
import type { Provided } from "../../node/Node.ts"
import * as Counter from "../workload/Counter.ts"
import * as EchoWorkload from "../workload/Echo.ts"
import * as GSet from "../workload/GSet.ts"
import * as Kafka from "../workload/Kafka.ts"
import * as LinKv from "../workload/LinKv.ts"
import { txnListAppend } from "../workload/TxnListAppend.ts"
import { txnRwRegister } from "../workload/TxnRwRegister.ts"
import * as UniqueIds from "../workload/UniqueIds.ts"
import type { Workload } from "../workload/Workload.ts"
import type * as Scenario from "../drivers/Scenario.ts"
import * as Simulation from "../drivers/simulation/Simulation.ts"
import { echo, kafka, linKv, lists, registers, uniqueIds } from "./Examples.ts"
import { counter, gSet } from "./OnGossip.ts"

/** What is told how far a simulation is. */
type Watcher = Pick<Simulation.Options<never, never, never>, "progress">

/** Runs a workload on nodes that do nothing else. */
const alone =
  <Op extends Operation, Judged extends Judgement>(
    parts: Layer.Layer<never, never, Provided>,
    workload: Workload<Op, Judged>
  ) =>
  (scenario: Scenario.Scenario, _: Parts.Options, watcher: Watcher) =>
    Simulation.simulate({ ...watcher, scenario, parts, workload })

/** Runs a workload on nodes that also gossip. */
const onGossip =
  <Op extends Operation, Judged extends Judgement>(
    parts: Layer.Layer<never, never, Provided | Gossip>,
    workload: Workload<Op, Judged>
  ) =>
  (scenario: Scenario.Scenario, node: Parts.Options, watcher: Watcher) =>
    Simulation.simulate({ ...watcher, scenario, parts: Layer.provideMerge(parts, Parts.parts(node)), workload })

/** What registers keep to that are there for everybody, also when nodes do not reach each other. */
const model = "read-committed"

/** In a larger cluster each node is told only its own neighbours. These nodes look at nothing else. */
const mostWhole = 1000

/** Each workload on the nodes that answer it, by its name. */
const simulations = {
  broadcast: (scenario: Scenario.Scenario, node: Parts.Options, watcher: Watcher) => {
    const topology = scenario.node_count > mostWhole ? "own" : "whole"
    return Simulation.simulate({ ...watcher, scenario, parts: Parts.parts(node), topology })
  },
  echo: alone(echo, EchoWorkload.echo),
  "unique-ids": alone(uniqueIds, UniqueIds.uniqueIds),
  "g-set": onGossip(gSet, GSet.gSet),
  "g-counter": onGossip(counter, Counter.gCounter),
  "pn-counter": onGossip(counter, Counter.pnCounter),
  "lin-kv": alone(linKv, LinKv.linKv),
  kafka: alone(kafka, Kafka.kafka()),
  "txn-list-append": alone(lists, txnListAppend()),
  "txn-rw-register": alone(registers, txnRwRegister({ consistencyModels: [model] }))
}

/** The name of a workload. */
export type WorkloadName = keyof typeof simulations

/** The names of the workloads for which there is a program. */
export const workloads = Record.keys(simulations)

/** What there is to say of the nodes that answer a workload. */
export const note = (workload: WorkloadName): ReadonlyArray<string> =>
  workload === "broadcast"
    ? []
    : [
        `These nodes answer ${workload}. The executable itself answers broadcast only.`,
        ...(workload === "txn-rw-register" ? [`Transactions must keep to ${model}.`] : []),
        ""
      ]

/** Runs a workload on the nodes that answer it. The options apply to nodes that gossip. */
export const simulate = (
  workload: WorkloadName,
  scenario: Scenario.Scenario,
  node: Parts.Options,
  watcher: Watcher = {}
): Effect.Effect<Report.Report<Scenario.Scenario>, Effect.Error<ReturnType<(typeof simulations)[WorkloadName]>>> =>
  simulations[workload](scenario, node, watcher)
