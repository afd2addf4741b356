/**
 * The flags of `search`. A setting that the command line does not fix is chosen at random for each run.
 */
import * as Flag from "effect/cli/Flag"
import * as Scenario from "../../harness/drivers/Scenario.ts"
import * as Faults from "../../harness/faults/Fault.ts"
import * as Programs from "../../harness/programs/Programs.ts"
import * as Range from "../../node/text/Range.ts"
import * as Flags from "./Flags.ts"
import * as ScenarioFlags from "./ScenarioFlags.ts"
import * as TestFlags from "./TestFlags.ts"

const { shared } = ScenarioFlags

/** A numeric setting that is chosen at random for each run, unless its flag is given. */
const drawn = (name: string, description: string, range: Range.Range) =>
  ScenarioFlags.optionalNumeric(name, description, range, "drawn")

const drawnChoice = <const Names extends ReadonlyArray<string>>(name: string, description: string, names: Names) => ({
  ...Flags.describe(`--${name}`, description, Flags.last(Flag.Literals(name, names)).pipe(Flag.withDefault(undefined))),
  accepts: Flags.codes(names),
  defaultText: "drawn"
})

/** The flags, apart from those of the simulated nodes. */
export const described = {
  workload: ScenarioFlags.workload(Programs.workloads, "broadcast"),
  bin: Flags.describe(
    "--bin FILE",
    "The program that each node runs, as for test; without it, the nodes of simulate",
    Flags.optionalText("bin", "file")
  ),
  real_time: Flags.toggle("real-time", "Searches in real time, even if the program could run in virtual time"),
  virtual_time: Flags.toggle(
    "virtual-time",
    "Fails if virtual time cannot run the program, instead of going on in real time"
  ),
  lockstep: Flags.toggle("lockstep", "The program speaks the lock-step protocol itself"),
  nemesis: ScenarioFlags.nemesis([...Faults.kinds, "kill"]),
  budget: ScenarioFlags.optionalNumeric(
    "budget",
    "How long to search, in seconds. Shrinking then gets the same time again, but at least 120 s, and more if the search ended early",
    Range.number(0, 1e9),
    "120, or no limit with --runs"
  ),
  runs: ScenarioFlags.optionalNumeric("runs", "The most runs to try", Range.integer(1, 1e9), "no limit"),
  jobs: ScenarioFlags.optionalNumeric(
    "jobs",
    "The most runs at a time",
    Range.integer(1, 256),
    "one for each core; in real time 12 for each core, at most 48"
  ),
  seed: ScenarioFlags.numeric("seed", "The seed of the first run"),
  node_count: drawn("node_count", "The number of nodes", Range.integer(1, 100)),
  concurrency: TestFlags.concurrency(undefined),
  rate: drawn("rate", "Client requests per second, in total", Scenario.ranges.rate),
  time_limit: drawn("time_limit", "The duration of each run's workload, in seconds", Range.number(0.001, 86_400)),
  latency: drawn("latency", "The mean latency between nodes in ms", Scenario.ranges.latency),
  latency_dist: drawnChoice("latency-dist", "The latency distribution", Scenario.latencyDistributions),
  topology: drawnChoice("topology", "The topology that is suggested to the nodes", Scenario.topologies),
  nemesis_interval: drawn("nemesis_interval", "The mean duration of a fault, in seconds", Range.number(0.001, 86_400)),
  loss_rate: drawn("loss_rate", shared.loss_rate.description, Scenario.ranges.loss_rate),
  duplicate_rate: drawn("duplicate_rate", shared.duplicate_rate.description, Scenario.ranges.duplicate_rate),
  availability: shared.availability,
  service_faults: shared.service_faults,
  publish: Flags.toggle("publish", "Without --bin: the nodes communicate as they do over NATS"),
  consistency_models: Flags.describe(
    "--consistency-models",
    "With --bin: the models that transactions must satisfy, as for test",
    Flag.withDefault(ScenarioFlags.consistencyModels, undefined)
  ),
  key_count: TestFlags.described.key_count,
  max_txn_length: TestFlags.described.max_txn_length,
  max_writes_per_key: TestFlags.described.max_writes_per_key,
  out: ScenarioFlags.out("script.json, the HTML report and the other files of the shrunk run"),
  force: shared.force,
  json: Flags.toggle("json", "Prints the result as one JSON object")
}
