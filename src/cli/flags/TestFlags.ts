/**
 * The flags of `test`. Their names, syntax and defaults are Maelstrom's.
 */
import * as Effect from "effect/Effect"
import * as Flag from "effect/cli/Flag"
import type * as Models from "../../harness/checker/txn/Models.ts"
import * as Scenario from "../../harness/drivers/Scenario.ts"
import { lockstepKinds } from "../../harness/faults/Fault.ts"
import * as Workloads from "../../harness/workload/Workloads.ts"
import * as Range from "../../node/text/Range.ts"
import * as ChallengeFlag from "./ChallengeFlag.ts"
import * as Flags from "./Flags.ts"
import * as NodeNameFlags from "./NodeNameFlags.ts"
import * as OutputFlags from "./OutputFlags.ts"
import * as ScenarioFlags from "./ScenarioFlags.ts"
import * as Vary from "./Vary.ts"

const { defaults } = Scenario
const { shared } = ScenarioFlags

const defaultWorkload = "lin-kv"
/** How long the workload of `test` lasts. */
export const defaultTimeLimitMs = 60_000
const defaultMaxWrites = 16
const defaultModel = "strict-serializable"

const withTransactions = "With -w txn-rw-register or txn-list-append"
const withKeys = "With -w kafka, txn-rw-register or txn-list-append"

/** A number of clients: in all, or for each node. */
export interface Concurrency {
  readonly count: number
  readonly isPerNode: boolean
}

/** Parses a valid `--concurrency`, such as `2n`. */
export const parseConcurrency = (text: string): Concurrency => ({
  count: Number.parseInt(text, 10),
  isPerNode: text.endsWith("n")
})

/** The number of clients that a valid `--concurrency` gives to this many nodes. */
export const countClients = (text: string, nodeCount: number): number => {
  const { count, isPerNode } = parseConcurrency(text)
  return isPerNode ? count * nodeCount : count
}

/** `--concurrency`, with this default. */
export const concurrency = <const Default extends string | undefined>(
  defaultValue: Default
): Flags.Described<string | Default> => {
  const description =
    "The number of concurrent clients; with the suffix n, the number per node, so 2n is two clients per node"
  return {
    flag: "--concurrency",
    description,
    accepts: "1 to 99,999, optionally followed by `n`",
    defaultText: defaultValue === undefined ? "drawn" : Flags.code(defaultValue),
    parser: Flags.last(Flag.String("concurrency")).pipe(
      Flag.withMetavar("number"),
      Flag.filter(
        (text) => /^[1-9]\d{0,4}n?$/.test(text),
        () => "a number from 1 to 99,999, or one followed by n, as in 2n"
      ),
      Flag.withDefault(defaultValue),
      Flag.withDescription(`${description} (${defaultValue ?? "drawn"})`)
    )
  }
}

const consistencyModels = (): Flags.Described<ReadonlyArray<Models.Name>> => {
  const description = `${withTransactions}: the consistency models that transactions must satisfy, separated by commas`
  const parser = ScenarioFlags.consistencyModels.pipe(
    Flag.withDefault([defaultModel]),
    Flag.withDescription(`${description} (${defaultModel})`)
  )
  return {
    flag: "--consistency-models",
    description,
    accepts: "Jepsen's names",
    defaultText: Flags.code(defaultModel),
    parser
  }
}

const positive = Range.integer(1, 1_000_000)

/** `--max-writes-per-key` has no upper limit, because users give a huge number so that keys are never replaced. */
const maxWritesPerKey = (): Flags.Described<number> => {
  const description = `${withKeys}: the number of writes to a key after which clients replace it with a new key`
  const name = "max-writes-per-key"
  const accepts = "1 or more"
  const parser = Flags.last(Flag.String(name)).pipe(
    Flag.withMetavar("number"),
    Flag.mapEffect((text) =>
      Number.isInteger(Number(text)) && Number(text) > 0
        ? Effect.succeed(Number(text))
        : Effect.fail(Flags.invalidValue(name, text, `must be an integer, ${accepts}`))
    ),
    Flag.withDefault(defaultMaxWrites),
    Flag.withDescription(`${description}. ${accepts} (${defaultMaxWrites})`)
  )
  return { flag: `--${name}`, description, accepts, defaultText: String(defaultMaxWrites), parser }
}

/** Maelstrom has no limit on the rate and the time, and people use huge numbers to mean "unlimited". */
const unlimited = Range.number(0, 1e9)

/** The flags, as the documentation shows them. */
export const described = {
  workload: ScenarioFlags.workload(Workloads.names, defaultWorkload),
  challenge: ChallengeFlag.described,
  bin: Flags.describe(
    "--bin FILE",
    "The program that each node runs; required. Here and in its arguments, {challenge} stands for the name of the challenge",
    Flags.optionalText("bin", "file")
  ),
  virtual_time: Flags.toggle(
    "virtual-time",
    "Runs Node.js, Python or Go nodes in virtual time, which is repeatable, and allows --nemesis clock. It skips all waits, so it is faster unless the nodes exchange thousands of messages a second"
  ),
  lockstep: Flags.toggle("lockstep", "Like --virtual-time, for a program that speaks the lock-step protocol itself"),
  ...NodeNameFlags.described,
  time_limit: Flags.numeric(
    "time-limit",
    "The duration of the workload, in seconds",
    unlimited,
    defaultTimeLimitMs / 1000,
    1000
  ),
  // Rate 0 is allowed, because Maelstrom's chapter on Raft uses it to watch elections.
  rate: Flags.numeric("rate", shared.rate.description, unlimited, defaults.rate),
  concurrency: concurrency("1n"),
  latency: shared.latency,
  latency_dist: shared.latency_dist,
  zones: shared.zones,
  zone_latency: shared.zone_latency,
  topology: ScenarioFlags.topology("With -w broadcast"),
  network: shared.network,
  nemesis: ScenarioFlags.nemesis(lockstepKinds),
  nemesis_interval: shared.nemesis_interval,
  loss_rate: shared.loss_rate,
  duplicate_rate: shared.duplicate_rate,
  service_faults: shared.service_faults,
  availability: shared.availability,
  consistency_models: consistencyModels(),
  key_count: Flags.numeric("key-count", `${withKeys}: how many keys are in use at a time`, positive, 10),
  max_txn_length: Flags.numeric(
    "max-txn-length",
    `${withTransactions}: the maximum number of reads and writes (micro-operations) in a transaction`,
    positive,
    4
  ),
  max_writes_per_key: maxWritesPerKey(),
  seed: shared.seed,
  // `--test-count` is Maelstrom's name.
  runs: {
    ...shared.runs,
    flag: "--runs, --test-count",
    parser: Flag.withAlias(shared.runs.parser, "test-count")
  },
  vary: Vary.described("a flag without its dashes, or occurs as {NAME} in the arguments for the nodes"),
  jobs: ScenarioFlags.optionalNumeric(
    "jobs",
    "In virtual time: how many runs are made at once",
    Range.integer(1, 256),
    "one for each core; 1 if logs are shown"
  ),
  log_stderr: Flags.toggle("log-stderr", "Shows the nodes' standard error, each line prefixed with its node's name"),
  log_net_send: Flags.toggle("log-net-send", "Shows every message on standard error when it is sent"),
  log_net_recv: Flags.toggle("log-net-recv", "Shows every message on standard error when it is delivered"),
  script: Flags.describe(
    "--script FILE",
    "Replays the run in a script.json, a file that search and --out write",
    Flags.optionalText("script", "file")
  ),
  tries: Flags.numeric(
    "tries",
    "With --script: replays the script up to this many times, and stops at the first failure",
    Range.integer(1, 1000),
    1
  ),
  shrink: Flags.toggle(
    "shrink",
    "Shrinks the first failing run to a small script that still fails, and shows the run of that script"
  ),
  out: ScenarioFlags.out(
    "the script, results, operations, messages (compressed above 10 MB), node logs and an HTML report"
  ),
  force: shared.force,
  ...OutputFlags.described
}

const ignoredToggles = ["no-ssh", "strict-host-key-checking", "leave-db-running", "logging-json"]
const ignoredTexts = ["username", "password", "ssh-private-key"]

/** Jepsen's flags for SSH, teardown and its own log. Maelstrom inherits them; here they are accepted and ignored. */
export const ignoredNames: ReadonlyArray<string> = [...ignoredToggles, ...ignoredTexts]

/** The parsers of the {@link ignoredNames}. */
export const ignored = [
  ...ignoredToggles.map((name) => Flag.Boolean(name)),
  ...ignoredTexts.map((name) => Flag.String(name))
].map((flag: Flag.Flag<unknown>) => flag.pipe(Flag.withHidden, Flag.atLeast(0)))

/** The options of a workload, from their flags. */
export const workloadOptionsOf = (given: {
  readonly consistency_models: ReadonlyArray<Models.Name> | undefined
  readonly key_count: number
  readonly max_txn_length: number
  readonly max_writes_per_key: number
}): Workloads.Options => ({
  consistencyModels: given.consistency_models ?? [defaultModel],
  keyCount: given.key_count,
  maxTxnLength: given.max_txn_length,
  maxWritesPerKey: given.max_writes_per_key
})
