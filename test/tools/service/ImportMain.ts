/**
 * `npm run bench -- import`: `import` and `remove --prefix` of many keys at one node with `--data`, over HTTP and over NATS. Linux only.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as ChildProcess from "effect/process/ChildProcess"
import { cluster } from "../../nats/Servers.ts"
import { emptyFolder, text } from "../../process/Executable.ts"
import * as Benchmark from "./Benchmark.ts"
import * as Nodes from "./Nodes.ts"
import { freePorts, httpGet, indices, loopback, natsServer, poll, RunFailed, within } from "./Processes.ts"
import * as Usage from "./Usage.ts"

interface Options {
  readonly dist: string
  readonly keys: number
}

const prefix = "block/"

const listingOf = (keys: number): string =>
  indices(keys)
    .map((index) => `${JSON.stringify({ key: `${prefix}${index}`, value: { why: "abuse", by: "ops", index } })}\n`)
    .join("")

/** Runs a command, which must say that it has dealt with all keys. */
const time = Effect.fnUntraced(function* ({ dist, keys }: Options, nodePid: number, args: ReadonlyArray<string>) {
  const [beganMs, clientMs, nodeMs] = [performance.now(), Usage.childrenCpuMs(), Usage.cpuMs([nodePid])]
  const child = yield* ChildProcess.make(process.execPath, [`${dist}/maelstrom-gossip.cjs`, ...args], {
    stderr: "inherit"
  })
  const [stdout, exitCode] = [yield* text(child.stdout), Number(yield* child.exitCode)]
  const [name = ""] = args
  if (exitCode !== 0 || !stdout.includes(` ${keys} `)) {
    return yield* new RunFailed({ message: `${name} has exited with ${exitCode}: ${stdout}` })
  }
  return {
    [`${name}Wall`]: (performance.now() - beganMs) / 1000,
    [`${name}Client`]: (Usage.childrenCpuMs() - clientMs) / 1000,
    [`${name}Node`]: (Usage.cpuMs([nodePid]) - nodeMs) / 1000
  }
})

const over = (name: "http" | "nats"): Benchmark.Scenario<Options> => ({
  name,
  rows: () =>
    ["import", "remove"].flatMap((command) => [
      { id: `${command}Wall`, label: `${command}: seconds` },
      { id: `${command}Client`, label: "processor seconds of the command" },
      { id: `${command}Node`, label: "processor seconds of the node" }
    ]),
  run: Effect.fnUntraced(function* (options) {
    const [{ url }, data, [port = 0]] = [yield* natsServer(), yield* emptyFolder, yield* freePorts(1)]
    const file = `${yield* emptyFolder}/keys.jsonl`
    yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(file, listingOf(options.keys)))
    const pid = yield* Nodes.serve({ dist: options.dist, url, name: "n0", data, flags: ["--http-port", `${port}`] })
    const httpUrl = `http://${loopback}:${port}`
    yield* poll(httpGet(`${httpUrl}/readyz`), (body) => body === "ok\n").pipe(within(60, "the node to start"))
    const flags = name === "http" ? ["--url", httpUrl] : ["--nats", url, "--cluster", cluster]
    const imported = yield* time(options, pid, ["import", ...flags, file])
    yield* Usage.untilIdle([pid], 100)
    return { ...imported, ...(yield* time(options, pid, ["remove", ...flags, "--prefix", prefix])) }
  })
})

const method = "Each run has a fresh node. The times include the start of the command, and its check of the whole file."

const command = Command.make(
  "npm run bench -- import",
  {
    dist: Benchmark.flags.dist,
    runs: Benchmark.flags.runs,
    keys: Benchmark.positive(Flag.Int("keys"), 100_000, "How many keys the file has"),
    scenarios: Benchmark.selection("only", [over("http"), over("nats")])
  },
  Effect.fnUntraced(function* ({ dist, keys, runs, scenarios }) {
    const table = yield* Benchmark.measureScenarios(scenarios, { dist: yield* Nodes.install(dist), keys }, runs)
    yield* Console.log(`${table}\n\n- ${Benchmark.describeSetup(runs)}\n- ${method}`)
  })
)

Benchmark.runMain(Command.run(command, { version: "" }))
