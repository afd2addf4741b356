/**
 * `test`: runs executables in any language as a cluster, and checks the history. The names, syntax and defaults of its
 * flags are Maelstrom's.
 */
import * as Console from "effect/Console"
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import * as Path from "effect/Path"
import type * as PlatformError from "effect/PlatformError"
import * as Runtime from "effect/Runtime"
import * as Argument from "effect/cli/Argument"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import type * as Models from "../../harness/checker/txn/Models.ts"
import * as Report from "../../harness/checker/Report.ts"
import { record } from "../../harness/report/recording/Recorder.ts"
import * as Scenario from "../../harness/drivers/Scenario.ts"
import * as Range from "../../node/text/Range.ts"
import { quote } from "../../node/text/Shell.ts"
import type * as Driver from "../../harness/drivers/Driver.ts"
import * as Divergence from "../../harness/drivers/lockstep/Divergence.ts"
import * as Launcher from "../../harness/drivers/lockstep/Launcher.ts"
import * as LockstepRun from "../../harness/drivers/lockstep/LockstepRun.ts"
import type { Launch } from "../../harness/drivers/lockstep/SteppedProcess.ts"
import * as ProcessRun from "../../harness/drivers/process/ProcessRun.ts"
import { broadcast } from "../../harness/workload/Broadcast.ts"
import type { Workload } from "../../harness/workload/Workload.ts"
import * as Workloads from "../../harness/workload/Workloads.ts"
import { lockstepKinds } from "../../harness/faults/Fault.ts"
import type { History, Operation } from "../../harness/history/History.ts"
import { clientCount } from "../../harness/drivers/Requests.ts"
import * as Script from "../../harness/search/Script.ts"
import * as ScriptFile from "../input/ScriptFile.ts"
import * as ProgramSubject from "../runs/ProgramSubject.ts"
import * as Searches from "../runs/Searches.ts"
import * as Bin from "../input/Bin.ts"
import * as Flags from "../flags/Flags.ts"
import * as Folder from "../output/Folder.ts"
import * as Job from "../runs/Job.ts"
import * as NetLog from "../output/NetLog.ts"
import * as NodeNameFlags from "../flags/NodeNameFlags.ts"
import * as NodeLogs from "../output/NodeLogs.ts"
import * as Process from "../Process.ts"
import * as Runs from "../runs/Runs.ts"
import * as ScenarioFlags from "../flags/ScenarioFlags.ts"

const { defaults } = Scenario
const { shared } = ScenarioFlags

const defaultWorkload = "lin-kv"
const defaultTimeLimitMs = 60_000
const defaultMaxWrites = 16
const defaultModel = "strict-serializable"

const concurrency = (): Flags.Described<string> => {
  const description = "The number of concurrent clients; 2n is twice the number of nodes"
  const defaultText = "1n"
  return {
    flag: "--concurrency",
    description,
    accepts: "1 to 99,999, or that and `n`",
    defaultText: Flags.code(defaultText),
    parser: Flags.last(Flag.String("concurrency")).pipe(
      Flag.withMetavar("number"),
      Flag.withDefault(defaultText),
      Flag.filter(
        (text) => /^[1-9]\d{0,4}n?$/.test(text),
        () => "a number from 1 to 99,999, or one followed by n, as in 2n"
      ),
      Flag.withDescription(`${description} (${defaultText})`)
    )
  }
}

/** Resolves a `--concurrency` value, such as `2n`, to a number of clients. */
const clientsOf = (text: string, nodes: number): number => Number.parseInt(text, 10) * (text.endsWith("n") ? nodes : 1)

const consistencyModels = (): Flags.Described<ReadonlyArray<Models.Name>> => {
  const description = "The models that transactions must satisfy, separated by commas"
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

/** It has no upper limit, because a huge number is the way to keep keys for ever. */
const maxWritesPerKey = (): Flags.Described<number> => {
  const description = "The number of writes after which a key is retired for a new one"
  const [name, accepts] = ["max-writes-per-key", "1 or more"]
  const parser = Flags.last(Flag.String(name)).pipe(
    Flag.withMetavar("number"),
    Flag.map(Number),
    Flag.mapEffect((count) =>
      Number.isInteger(count) && count > 0
        ? Effect.succeed(count)
        : Effect.fail(Flags.invalid(name, `must be an integer, ${accepts}`))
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
  bin: Flags.describe(
    "--bin FILE",
    "The program that each node runs",
    Flags.last(Flag.String("bin")).pipe(Flag.withMetavar("file"))
  ),
  virtual_time: Flags.toggle(
    "virtual-time",
    "Runs Node.js, Python or Go nodes in virtual time: faster, repeatable, and with the fault clock"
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
  concurrency: concurrency(),
  latency: shared.latency,
  latency_dist: shared.latency_dist,
  topology: shared.topology,
  nemesis: ScenarioFlags.nemesis(lockstepKinds),
  nemesis_interval: shared.nemesis_interval,
  loss_rate: shared.loss_rate,
  duplicate_rate: shared.duplicate_rate,
  service_faults: shared.service_faults,
  availability: shared.availability,
  consistency_models: consistencyModels(),
  key_count: Flags.numeric("key-count", "How many keys are in use at a time", positive, 10),
  max_txn_length: Flags.numeric(
    "max-txn-length",
    "The maximum number of micro-operations in a transaction",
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
  log_stderr: Flags.toggle("log-stderr", "Shows the nodes' standard error, each line prefixed with its node"),
  log_net_send: Flags.toggle("log-net-send", "Shows every message on standard error when it is sent"),
  log_net_recv: Flags.toggle("log-net-recv", "Shows every message on standard error when it is delivered"),
  script: Flags.describe(
    "--script FILE",
    "With --virtual-time: replays a script.json",
    Flags.optionalText("script", "file")
  ),
  shrink: Flags.toggle(
    "shrink",
    "With --virtual-time: shrinks the first failing run to a small script, and shows that instead"
  ),
  out: ScenarioFlags.out("results, operations, messages (compressed above 10 MB), node logs and an HTML report"),
  force: shared.force,
  json: shared.json
}

/** Jepsen's flags for SSH, teardown and its own log. Maelstrom inherits them; here they are accepted and ignored. */
const ignored = [
  ...["no-ssh", "strict-host-key-checking", "leave-db-running", "logging-json"].map((name) => Flag.Boolean(name)),
  ...["username", "password", "ssh-private-key"].map((name) => Flag.String(name))
].map((flag: Flag.Flag<unknown>) => flag.pipe(Flag.withHidden, Flag.atLeast(0)))

const flags = {
  ...Flags.parsers(described),
  ignored,
  args: Argument.String("args").pipe(
    Argument.withDescription("Arguments for the nodes; they follow --"),
    Argument.variadic()
  )
}

/** The specification of one run of executables. */
interface ProcessJob extends Job.Spec, Pick<ProcessRun.Options<never>, "args" | "clients" | "file" | "nodes" | "tap"> {
  readonly scenario: Driver.Scenario
  readonly isLogShown: boolean
  /** Whether virtual time runs it twice, to check that the nodes are deterministic. */
  readonly isRepeated: boolean
  readonly workload: Workloads.Name
  /** The options of the workload. */
  readonly options: Workloads.Options
}

/** Where the logs and the progress of a run go. */
type Sinks = Pick<ProcessRun.Options<never>, "log" | "progress">

/** Runs the executables in real time. They share a temporary working directory. */
const runInRealTime = Effect.fnUntraced(function* <Op extends Operation>(
  job: ProcessJob,
  workload: Workload<Op>,
  sinks: Sinks
) {
  const folder = yield* FileSystem.FileSystem.use((fs) => fs.makeTempDirectoryScoped({ prefix: "maelstrom-gossip-" }))
  return yield* ProcessRun.run({ ...job, ...sinks, folder, workload })
}, Effect.scoped)

/** Runs the executables in virtual time. A script has been validated when it was read. */
const runInVirtualTime = <Op extends Operation>(options: LockstepRun.Options<Op>) =>
  Effect.catchTag(LockstepRun.run(options), "InvalidOptions", Effect.die)

/** Runs the executables in virtual time if there is a `launch`, and otherwise in real time. Checks the history. */
const runAndCheck = (job: ProcessJob, launch: Launch | undefined, sinks: Sinks) => {
  const { nodes, options, scenario, workload: name } = job
  const run = <Op extends Operation>(workload: Workload<Op>) =>
    launch === undefined
      ? runInRealTime(job, workload, sinks)
      : runInVirtualTime({ ...job, ...sinks, launch, workload })
  if (name !== "broadcast") {
    return Workloads.workloads[name]((make) => {
      const workload = make(options)
      return Effect.map(run(workload), (history): Report.Report<Driver.Scenario> =>
        Report.assess(scenario, workload, history)
      )
    })
  }
  return Effect.map(run(broadcast), (history): Report.Report<Driver.Scenario> => {
    const report = Report.assessBroadcast(scenario, broadcast, history)
    // Nodes may gossip values in their own message formats. Propagation cannot be traced then, so report without it.
    return nodes.length === 1 || record(report).isReadable ? report : Report.assess(scenario, broadcast, history)
  })
}

/** Runs a job again in virtual time, and compares the histories. */
const findDivergence = (job: ProcessJob, launch: Launch, first: History) =>
  Workloads.workloads[job.workload]((make) =>
    LockstepRun.findDivergence({ ...job, launch, workload: make(job.options) }, first)
  ).pipe(Effect.catchTag("InvalidOptions", Effect.die))

/** Performs one run. */
const perform = Effect.fnUntraced(function* (job: ProcessJob, launch: Launch | undefined, progress: Job.OnProgress) {
  const { folder: out, isLogShown, nodes } = job
  const toNotWritten = Effect.mapError((error: PlatformError.PlatformError) => Folder.notWritten(out ?? "", error))
  const logs = yield* toNotWritten(NodeLogs.make(out, nodes, isLogShown))
  const report = yield* runAndCheck(job, launch, { log: logs.log, progress })
  const divergence =
    launch !== undefined && job.isRepeated ? yield* findDivergence(job, launch, report.history) : undefined
  const done = yield* Job.finish(report, { ...job, hasScript: launch !== undefined }, { evidence: true })
  const files = [...done.files, ...(yield* toNotWritten(logs.written))]
  return divergence === undefined
    ? { ...done, files }
    : { ...done, files, explanation: Divergence.explain(divergence), hasDiverged: true }
}, Effect.scoped)

/** Reads a script, and puts it in the place of a job's scenario. */
const readScript = Effect.fnUntraced(function* (path: string, job: ProcessJob) {
  const read = yield* ScriptFile.readJson(path, Workloads.names)
  if (read === undefined) {
    return yield* new Process.UsageError({
      message: `--script: ${path} is not a file with a JSON object, as --out writes it`
    })
  }
  const { script, workload } = read
  const { consistency_models: models = [defaultModel], nodes } = script
  const scenario = Script.toScenario(script)
  const replayed: ProcessJob = {
    ...job,
    clients: clientCount(scenario),
    nodes,
    options: { ...job.options, consistencyModels: models },
    scenario,
    workload
  }
  return replayed
})

/** The defaults of the flags, which the command that reproduces a run omits. */
const flagDefaults = {
  ...defaults,
  workload: defaultWorkload,
  time_limit: defaultTimeLimitMs,
  concurrency: "1n",
  nemesis: "",
  consistency_models: defaultModel,
  key_count: 10,
  max_txn_length: 4,
  max_writes_per_key: defaultMaxWrites,
  virtual_time: false,
  lockstep: false
}

/** `--bin` is a command instead of a file, or a program that virtual time does not support: exit code 3. */
class WrongBin extends Data.TaggedError("WrongBin")<{ readonly message: string }> {
  override readonly [Runtime.errorExitCode] = 3
  override readonly [Runtime.errorReported] = false
}

const printHint = (hint: string | undefined) => (hint === undefined ? Effect.void : Console.error(`hint: ${hint}`))

/** The subcommand. */
export const test = Command.make(
  "test",
  flags,
  Effect.fnUntraced(
    function* ({
      args,
      bin,
      force,
      json,
      log_net_recv,
      log_net_send,
      log_stderr,
      out,
      runs,
      script,
      shrink,
      ...others
    }) {
      const { ignored: _, node, node_count, nodes: nodeList, nodes_file, ...given } = others
      const { concurrency: clients, consistency_models, key_count, max_txn_length, max_writes_per_key } = given
      const isVirtual = given.virtual_time || given.lockstep
      if (!isVirtual && given.nemesis.includes("clock")) {
        const message = "--nemesis: clock needs --virtual-time; in real time, test cannot set the clock of a process"
        return yield* new Process.UsageError({ message })
      }
      if (!isVirtual && (shrink || script !== undefined)) {
        const message = `--${shrink ? "shrink" : "script"}: needs --virtual-time; in real time, a run cannot be repeated`
        return yield* new Process.UsageError({ message })
      }
      const cluster = yield* NodeNameFlags.resolve({ node, node_count, nodes: nodeList, nodes_file })
      const nodes = cluster.names
      const advice = yield* Bin.adviseOnCommand(bin, args)
      if (advice !== undefined) return yield* new WrongBin({ message: advice })
      const file = (yield* Path.Path).resolve(bin)
      const launch = isVirtual
        ? yield* Effect.mapError(
            Launcher.make({ args, file, speaksLockstep: given.lockstep }),
            ({ message }) => new WrongBin({ message })
          )
        : undefined
      const folder = Option.getOrUndefined(out)
      const { availability, duplicate_rate, latency, latency_dist, loss_rate } = given
      const { nemesis, nemesis_interval, rate, time_limit, topology, workload } = given
      const command = (seed: number, extraFlags: ScenarioFlags.FlagValues = []) => {
        const { seed: _seed, ...rest } = given
        const words = ScenarioFlags.nonDefault(
          { ...rest, nemesis: nemesis.join(), consistency_models: consistency_models.join() },
          flagDefaults
        )
        const line = ScenarioFlags.formatCommand(`${Process.executablePath()} test`, [
          ["bin", bin],
          ...words,
          ...cluster.flags,
          ["seed", seed],
          ...extraFlags
        ])
        return args.length === 0 ? line : `${line} -- ${args.map(quote).join(" ")}`
      }
      const drawnJob = (index: number): ProcessJob => {
        const seed = given.seed + index
        return {
          args,
          clients: clientsOf(clients, nodes.length),
          command: command(seed),
          file,
          folder: folder === undefined ? undefined : Folder.pathOfRun(folder, runs === 1, seed),
          isLogShown: log_stderr,
          isRepeated: index === 0,
          nodes,
          tap: NetLog.make({ showsSends: log_net_send, showsDeliveries: log_net_recv }),
          options: {
            consistencyModels: consistency_models,
            keyCount: key_count,
            maxTxnLength: max_txn_length,
            maxWritesPerKey: max_writes_per_key
          },
          scenario: {
            ...defaults,
            availability,
            duplicate_rate,
            latency,
            latency_dist,
            loss_rate,
            nemesis,
            nemesis_interval,
            node_count: nodes.length,
            quiet: Workloads.workloads[workload]((make) => make().asksLast === true) ? defaults.quiet : 0,
            rate,
            seed,
            service_faults: given.service_faults,
            time_limit,
            topology
          },
          workload
        }
      }
      const subjectOf = ({ options, workload: name }: ProcessJob, launched: Launch) =>
        ProgramSubject.make({ args, bin, launch: launched, options, speaksLockstep: given.lockstep, workload: name })
      let job = drawnJob
      if (launch !== undefined && script !== undefined) {
        const replayed = yield* readScript(script, drawnJob(0))
        const { lockstep: _lockstep, virtual_time: _virtual, ...settings } = given
        const scripted = { ...settings, runs, workload: workload === replayed.workload ? defaultWorkload : workload }
        yield* ScriptFile.refuseSettings([
          ...ScenarioFlags.nonDefault(
            { ...scripted, nemesis: nemesis.join(), consistency_models: consistency_models.join() },
            { ...flagDefaults, runs: 1 }
          ),
          ...cluster.flags
        ])
        job = () => ({ ...replayed, command: subjectOf(replayed, launch).replayCommand(script) })
      }
      if (folder !== undefined) yield* Folder.prepare(folder, force)
      if (launch !== undefined && shrink) {
        const scriptOf = (index: number) => {
          const { clients: count, nodes: names, scenario, workload: name } = job(index)
          return Script.fromScenario(name, { ...scenario, concurrency: count }, names)
        }
        yield* Searches.shrinkFirstFailure(subjectOf(job(0), launch), { folder, isJson: json, jobs: 1, runs, scriptOf })
      }
      return yield* Runs.execute(job, {
        command: command(given.seed, [["runs", runs]]),
        folder,
        isJson: json,
        note: [],
        runs,
        start: () => Effect.succeed((one, progress) => perform(one, launch, progress)),
        threads: 1,
        showsFirstFailure: true,
        time: isVirtual ? "virtual" : "real"
      }).pipe(Effect.tapErrorTag("NotRun", () => Effect.flatMap(Bin.adviseOnArguments(bin, args), printHint)))
    },
    Effect.tapErrorTag(["WrongBin", "NotWritten"], ({ message }) => Console.error(`maelstrom-gossip: ${message}`)),
    Effect.scoped
  )
).pipe(
  Command.withDescription(
    "Runs executables as the nodes of a cluster and checks them as Maelstrom does. " +
      "Exit code 0 if every run is valid and complete, 1 if not, 3 if the nodes cannot be run or files cannot be written. " +
      "In real time, two runs with one seed are similar; with --virtual-time, they are identical."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} test -w echo --bin ./node.py --time-limit 5`,
      description: "Five nodes of your own, in any language"
    },
    {
      command: `${Process.executablePath()} test -w broadcast --bin ./node.py --virtual-time`,
      description: "A minute of requests in a few seconds, and the same run every time"
    },
    {
      command: `${Process.executablePath()} test -w g-set --bin ./node -- --loud`,
      description: "Arguments after -- go to the nodes"
    }
  ])
)
