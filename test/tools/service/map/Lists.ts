/**
 * A blocklist at one node with `--data`, beside one member of etcd: its load, a restart, and the memory after it. And
 * `import --dry-run` beside Python's `ipaddress`.
 */
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Schedule from "effect/Schedule"
import * as ChildProcess from "effect/process/ChildProcess"
import { emptyFolder } from "../../../process/Executable.ts"
import type * as Benchmark from "../Benchmark.ts"
import { nowMs } from "../Clock.ts"
import { attempt, freePorts, httpGet, loopback, poll, type Run, RunFailed, start, within } from "../Processes.ts"
import * as Usage from "../Usage.ts"
import { type Options, scaled, type Scenario, shuffled } from "./Scenario.ts"

const keyCount = 500_000
const prefix = "b/"
const ttlSeconds = 86_400

/** A kind of list. */
interface Kind {
  /** The line for an integer of 32 bits, in the spelling that `import` gives its key. */
  readonly lineOf: (bits: number) => string
  readonly value: string
  readonly hasTtl: boolean
}

interface List extends Kind {
  readonly lines: ReadonlyArray<string>
  readonly file: string
}

const addressOf = (bits: number): string => [24, 16, 8, 0].map((shift) => (bits >>> shift) & 255).join(".")

/** No group is zero, so the spelling is canonical. */
const networkOf = (bits: number): string =>
  `2a00:${[22, 11, 0].map((shift) => (0x1000 + ((bits >>> shift) & 0x7ff)).toString(16)).join(":")}::/64`

const domainOf = (bits: number): string => `ads.${bits.toString(36)}.example.com`

/** The lines are distinct, because an odd factor permutes the integers of 32 bits. */
const writeList = Effect.fnUntraced(function* (kind: Kind, scale: number) {
  const lines = shuffled(scaled(keyCount, scale), 1).map((index) => kind.lineOf(Math.imul(index + 1, 0x9e3779b1) >>> 0))
  const file = `${yield* emptyFolder}/list.txt`
  yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(file, `${lines.join("\n")}\n`))
  return { ...kind, lines, file } satisfies List
})

/** Runs a program to its end, and returns its processor time in seconds. */
const execute = Effect.fnUntraced(function* (command: string, args: ReadonlyArray<string>) {
  const beforeMs = Usage.childrenCpuMs()
  const options = { env: { PATH: process.env["PATH"] }, stdout: "ignore", stderr: "ignore" } as const
  const exitCode = Number(yield* (yield* ChildProcess.make(command, args, options)).exitCode)
  if (exitCode !== 0)
    return yield* new RunFailed({ message: `${command} ${args.join(" ")} has exited with ${exitCode}` })
  return (Usage.childrenCpuMs() - beforeMs) / 1000
}, Effect.scoped)

const importList = ({ dist }: Options, { file, hasTtl, value }: List, ...flags: ReadonlyArray<string>) => {
  const ttl = hasTtl ? ["--ttl", `${ttlSeconds}s`] : []
  const args = ["import", "--prefix", prefix, "--value", value, ...ttl, ...flags, file]
  return execute(process.execPath, [`${dist}/maelstrom-gossip.cjs`, ...args])
}

/** A server with a folder and ports of its own, which can be started again. */
interface Store {
  /** Returns the pid. */
  readonly start: Run<number>
  readonly isReady: Run<boolean>
  readonly load: Run<unknown>
  readonly hasLastKey: Run<boolean>
}

const makeNode = Effect.fnUntraced(function* (options: Options, list: List) {
  const data = yield* emptyFolder
  const [port] = yield* freePorts(1)
  const url = `http://${loopback}:${port}`
  const flags = ["--standalone", "--data", data, "--http-port", `${port}`, "--max-memory-mb", "2000"]
  return {
    start: start(process.execPath, [`${options.dist}/maelstrom-gossip.cjs`, "serve", ...flags]),
    isReady: Effect.map(httpGet(`${url}/readyz`), (body) => body === "ok\n"),
    load: importList(options, list, "--url", url),
    hasLastKey: Effect.map(httpGet(`${url}/v1/keys/${prefix}${list.lines.at(-1)}`), (body) => body === list.value)
  } satisfies Store
})

const putsPerTransaction = 250

/** etcd is loaded as the node is, with JSON over HTTP. All keys of a load share one lease. */
const makeEtcd = Effect.fnUntraced(function* ({ hasTtl, lines, value }: List) {
  const data = yield* emptyFolder
  const [url, peerUrl] = (yield* freePorts(2)).map((port) => `http://${loopback}:${port}`)
  const post = (path: string, body: object) =>
    attempt(path, async () => {
      const response = await fetch(`${url}/v3/${path}`, { method: "POST", body: JSON.stringify(body) })
      if (!response.ok) throw new Error(await response.text())
      return response.text()
    })
  const load = Effect.gen(function* () {
    const lease: unknown = hasTtl ? JSON.parse(yield* post("lease/grant", { TTL: ttlSeconds })).ID : undefined
    for (const chunk of Arr.chunksOf(lines, putsPerTransaction)) {
      const success = chunk.map((line) => ({ requestPut: { key: btoa(prefix + line), value: btoa(value), lease } }))
      yield* post("kv/txn", { success })
    }
  })
  const read = post("kv/range", { key: btoa(`${prefix}${lines.at(-1)}`), serializable: true })
  return {
    start: start("etcd", [
      `--data-dir=${data}/etcd`,
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--initial-cluster=default=${peerUrl}`,
      `--max-txn-ops=${putsPerTransaction}`
    ]),
    isReady: Effect.map(httpGet(`${url}/health`), (body) => body.includes('"true"')),
    load,
    hasLastKey: Effect.map(read, (body) => body.includes(btoa(value)))
  } satisfies Store
})

/** Loads a list into a new store, `count` times. Returns the server's processor seconds for the last load. */
const measureLoad = Effect.fnUntraced(function* (store: Store, count: number) {
  const pid = yield* store.start
  yield* poll(store.isReady, (isReady) => isReady).pipe(within(60, "a server to start"))
  const untilLoaded = Effect.andThen(store.load, Usage.untilIdle([pid], 100))
  yield* Effect.replicateEffect(untilLoaded, count - 1)
  const beforeMs = Usage.cpuMs([pid])
  yield* untilLoaded
  return (Usage.cpuMs([pid]) - beforeMs) / 1000
}, Effect.scoped)

/** Both servers go on working for a moment after their first read, so the memory is measured this much later. */
const settleMs = 3000

const measureRestart = Effect.fnUntraced(function* (store: Store, { scale }: Options) {
  const beganMs = nowMs()
  const pid = yield* store.start
  yield* store.hasLastKey.pipe(
    Effect.filterOrFail((isFound) => isFound),
    Effect.retry(Schedule.spaced("20 millis")),
    within(120, "the first read")
  )
  const seconds = (nowMs() - beganMs) / 1000
  yield* Effect.sleep(settleMs * Math.min(1, scale))
  return { seconds, residentMiB: Usage.trackMemory(pid).beforeMiB }
}, Effect.scoped)

/** What `import --dry-run` does with a list of addresses: it normalizes them, drops duplicates, and prints the keys. */
const python = `
import ipaddress, sys
parse = lambda text: (ipaddress.ip_network if "/" in text else ipaddress.ip_address)(text)
print(*dict.fromkeys(f"${prefix}{parse(line.strip())}" for line in open(sys.argv[1])), sep="\\n")`

const rowsOf = (id: string, label: string, peer: string): ReadonlyArray<Benchmark.Row> => [
  { id, label },
  { id: `${id}Peer`, label: `the same for ${peer}` },
  { id: `${id}Ratio`, label: `÷ ${peer}` }
]

const sampleOf = (id: string, own: number, peer: number): Benchmark.Sample => ({
  [id]: own,
  [`${id}Peer`]: peer,
  [`${id}Ratio`]: own / peer
})

/** `loadCount` is 2 for a renewal. The dry run is measured only for what Python's `ipaddress` can read. */
const scenarioOf = (name: string, kind: Kind, loadCount: 1 | 2 = 1): Scenario => {
  const hasDryRun = kind.lineOf !== domainOf && loadCount === 1
  const loading = loadCount === 1 ? "load" : "renew"
  return {
    name: `list-${name}`,
    rows: ({ scale }) => [
      ...rowsOf("load", `processor seconds of the server to ${loading} ${scaled(keyCount, scale)} keys`, "etcd"),
      ...rowsOf("restart", "seconds from a restart to the first read", "etcd"),
      ...rowsOf("memory", "MiB of resident memory then", "etcd"),
      ...(hasDryRun ? rowsOf("dryRun", "processor seconds of import --dry-run", "Python") : [])
    ],
    run: Effect.fnUntraced(function* (options) {
      const list = yield* writeList(kind, options.scale)
      const node = yield* makeNode(options, list)
      const etcd = yield* makeEtcd(list)
      const load = sampleOf("load", yield* measureLoad(node, loadCount), yield* measureLoad(etcd, loadCount))
      const own = yield* measureRestart(node, options)
      const peer = yield* measureRestart(etcd, options)
      return {
        ...load,
        ...sampleOf("restart", own.seconds, peer.seconds),
        ...sampleOf("memory", own.residentMiB, peer.residentMiB),
        ...(hasDryRun &&
          sampleOf(
            "dryRun",
            yield* importList(options, list, "--dry-run"),
            yield* execute("python3", ["-c", python, list.file])
          ))
      }
    })
  }
}

const addresses: Kind = { lineOf: addressOf, value: "true", hasTtl: true }

/** All lists but the first have a time to live, as blocklists usually do. */
export const lists: ReadonlyArray<Scenario> = [
  scenarioOf("plain", { ...addresses, hasTtl: false }),
  scenarioOf("ttl", addresses),
  scenarioOf("networks", { ...addresses, lineOf: networkOf }),
  scenarioOf("domains", { ...addresses, lineOf: domainOf }),
  scenarioOf("objects", { ...addresses, value: '{"why":"abuse","by":"ops"}' }),
  scenarioOf("renewal", addresses, 2)
]
