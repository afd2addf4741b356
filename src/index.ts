/**
 * Gossip broadcast for Maelstrom as a library.
 *
 * Every public module is exported twice: as a namespace from here, and under its own path
 * (`maelstrom-gossip/node/Handler`). An import by path loads only what it uses, so the program starts faster. Other
 * modules are internal. What most programs need:
 *
 * - a node: `Node.run`, given its parts as layers, and `StdioRuntime.runMain`, which runs it as a process
 * - the parts of a node: `Gossip.Gossip.layer`, `ReplicatedMap.ReplicatedMap.layer`; for messages of your own,
 *   `Handler.layer` or `Component.layer`
 * - calls to other nodes and to services: `Rpc.call`, which fails with a `CallError`, and `Rpc.send`
 * - the messages themselves: `Message.body`, `Message.union`; the messages of Maelstrom's broadcast workload are in
 *   `Broadcast`
 * - Maelstrom's services: `SeqKv.SeqKv.layer`, `LinKv`, `LwwKv`, `LinTso`; `Kv.schema` gives their keys and values
 *   types
 * - what you can replace with a layer of your own: `Forwarding`, `Peers`, `Settings`, `Transport`
 * - workloads, which generate requests and check the history: `Workload.make`; built in are `BroadcastWorkload`,
 *   `Echo`, `UniqueIds`, `GSet`, `Counter`, `Kafka`, `LinKvWorkload`, `TxnListAppend` and `TxnRwRegister`
 * - tests: `TestNode` for one node, `TestCluster` for several, `Simulation.simulate` with a `Scenario` for random
 *   faults, `Run.start` for a simulated run that you drive by hand, `Search.search` to find a failing run and shrink
 *   it, `Comparison.compare` to compare variants, `Challenge.run` for a challenge of Gossip Glomers,
 *   `Epidemic.spread` to follow values through a million nodes
 * - the result of a run: `History`, `Verdict`, `Report`; `Account` for its text report, `RunPage` for its HTML report,
 *   `Explain` to trace how one value spread
 */
export * as Account from "./harness/report/TextReport.ts"
export * as Courses from "./harness/checker/propagation/Propagation.ts"
export * as Explain from "./harness/report/Explain.ts"
export * as Forgotten from "./harness/checker/set/Forgotten.ts"
export * as History from "./harness/history/History.ts"
export * as Quantiles from "./harness/checker/Quantiles.ts"
export * as Report from "./harness/checker/Report.ts"
export * as Comparison from "./harness/comparison/Comparison.ts"
export * as Epidemic from "./harness/epidemic/Epidemic.ts"
export * as RunPage from "./harness/report/RunPage.ts"
export * as SetFull from "./harness/checker/set/SetFull.ts"
export * as Spread from "./harness/checker/propagation/Spread.ts"
export * as Verdict from "./harness/checker/Verdict.ts"
export * as Forwarding from "./node/gossip/Forwarding.ts"
export * as Gossip from "./node/api/Gossip.ts"
export * as Hosts from "./node/gossip/Hosts.ts"
export * as Peers from "./node/gossip/Peers.ts"
export * as Settings from "./node/api/Settings.ts"
export * as ReplicatedMap from "./service/map/ReplicatedMap.ts"
export * as FileJournal from "./service/journal/FileJournal.ts"
export * as CallError from "./node/runtime/contract/CallError.ts"
export * as ClusterError from "./harness/world/ClusterError.ts"
export * as Component from "./node/runtime/parts/Component.ts"
export * as Handler from "./node/runtime/parts/Handler.ts"
export * as Journal from "./node/runtime/persistence/Journal.ts"
export * as Metrics from "./node/runtime/diagnostics/Metrics.ts"
export * as Node from "./node/runtime/loop/Node.ts"
export * as Output from "./node/runtime/contract/Output.ts"
export * as Registry from "./node/runtime/contract/Registry.ts"
export * as RequestError from "./node/runtime/contract/RequestError.ts"
export * as Rpc from "./node/runtime/loop/Rpc.ts"
export * as Self from "./node/runtime/loop/Self.ts"
export * as State from "./node/runtime/step/State.ts"
export * as StdioRuntime from "./node/runtime/process/StdioRuntime.ts"
export * as Transport from "./node/runtime/transport/Transport.ts"
export * as Promises from "./promises.ts"
export * as Broadcast from "./node/protocol/Broadcast.ts"
export * as Message from "./node/protocol/Message.ts"
export * as Value from "./node/protocol/Value.ts"
export * as Wire from "./node/protocol/Wire.ts"
export * as Kv from "./node/kv/Kv.ts"
export * as LinKv from "./node/kv/LinKv.ts"
export * as LinTso from "./node/kv/LinTso.ts"
export * as LwwKv from "./node/kv/LwwKv.ts"
export * as SeqKv from "./node/kv/SeqKv.ts"
export * as Challenge from "./harness/challenge/Challenge.ts"
export * as Run from "./harness/drivers/simulation/Run.ts"
export * as Scenario from "./harness/drivers/Scenario.ts"
export * as Script from "./harness/search/Script.ts"
export * as Search from "./harness/search/Search.ts"
export * as Simulation from "./harness/drivers/simulation/Simulation.ts"
export * as TestCluster from "./harness/drivers/testing/TestCluster.ts"
export * as TestNode from "./harness/drivers/testing/TestNode.ts"
export * as NatsTransport from "./service/nats/NatsTransport.ts"
export * as StandaloneTransport from "./service/StandaloneTransport.ts"
export * as StdioTransport from "./node/runtime/transport/StdioTransport.ts"
export * as BroadcastWorkload from "./harness/workload/Broadcast.ts"
export * as Counter from "./harness/workload/Counter.ts"
export * as Echo from "./harness/workload/Echo.ts"
export * as GSet from "./harness/workload/GSet.ts"
export * as Kafka from "./harness/workload/Kafka.ts"
export * as LinKvWorkload from "./harness/workload/LinKv.ts"
export * as TxnListAppend from "./harness/workload/TxnListAppend.ts"
export * as TxnRwRegister from "./harness/workload/TxnRwRegister.ts"
export * as UniqueIds from "./harness/workload/UniqueIds.ts"
export * as Workload from "./harness/workload/Workload.ts"
