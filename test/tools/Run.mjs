/**
 * Runs a benchmark or a soak test by name: `npm run bench -- NAME ARGUMENTS`, `npm run soak -- NAME ARGUMENTS`. Without
 * a name, it runs the first of the list. `npm run soak` without any argument runs `starts` before that.
 */
import { spawnSync } from "node:child_process"
import process from "node:process"

/**
 * @typedef {object} Tool
 * @property {string} about
 * @property {string} files The program, then those that it spawns; relative to this folder.
 * @property {boolean} [builds] Whether the executable is built first, unless `--dist` names a build.
 */

/** @type {Readonly<Record<string, Readonly<Record<string, Tool>>>>} */
const lists = {
  // prettier-ignore
  bench: {
    node: { about: "speed and memory of the node and the simulator", files: "bench/Main.ts bench/Bare.ts bench/EchoNode.ts bench/Router.ts", builds: true },
    http: { about: "requests per second over HTTP, beside etcd", files: "http/Main.ts", builds: true },
    connections: { about: "requests on new and on open connections at a busy node", files: "http/ConnectionsMain.ts", builds: true },
    import: { about: "import, renewal and remove --prefix of many keys, and requests behind the blocklist recipe", files: "service/ImportMain.ts", builds: true },
    limits: { about: "the memory of a full node as in the manifest, with every limit at its edge", files: "limits/Main.ts", builds: true },
    map: { about: "the map's memory, journal, reads, expiry and startup; blocklists beside etcd", files: "service/MapMain.ts", builds: true },
    membership: { about: "idle traffic and failure detection, among up to 1,000 nodes", files: "service/MembershipMain.ts", builds: true },
    repair: { about: "what repair costs, on NATS", files: "service/RepairMain.ts" },
    service: { about: "throughput and latency, beside etcd and JetStream KV", files: "service/ServiceMain.ts service/Member.ts" },
    sites: { about: "three sites that are apart, beside etcd and JetStream KV", files: "sites/Main.ts sites/Proxy.ts", builds: true },
    trials: { about: "recovery from kills, pauses and partitions, on NATS", files: "../nats/Main.ts", builds: true },
    search: { about: "how soon search finds planted bugs", files: "search/Main.ts", builds: true },
    "virtual-time": { about: "test in real and in virtual time", files: "virtual-time/Main.ts", builds: true },
    judging: { about: "how the time to judge a history grows with its length", files: "judging/Main.ts" }
  },
  // prettier-ignore
  soak: {
    gossip: { about: "many seeds of every profile under every fault", files: "soak/Main.ts soak/Worker.ts" },
    map: { about: "the map in random clusters under random faults", files: "soak/MapMain.ts soak/MapWorker.ts" },
    starts: { about: "every start of three nodes, with every kind of disk and fault", files: "starts/Main.ts starts/Worker.ts" },
    mutants: { about: "which random bugs in the pure core the quick tests miss", files: "mutants/Main.ts" },
    search: { about: "search on the project's own nodes", files: "soak/SearchMain.ts", builds: true }
  }
}

const [node = "", script = "", list = "", ...given] = process.argv
const tools = new Map(Object.entries(lists[list] ?? {}))
const [first = ""] = tools.keys()
const [name = "", ...args] = given[0]?.startsWith("-") === false ? given : [first, ...given]
const tool = tools.get(name)

if (tool === undefined) {
  const choices = [...tools].map(([known, { about }]) => `  ${known.padEnd(14)}${about}`)
  console.error([`There is no "${name}". Use npm run ${list} -- NAME, with one of:`, ...choices].join("\n"))
  process.exit(2)
}

if (tool.builds === true && !args.some((argument) => /^--dist(=|$)/.test(argument))) {
  const { status } = spawnSync(node, ["src/build/Main.ts"], { stdio: "inherit" })
  if (status !== 0) process.exit(1)
}

if (list === "soak" && given.length === 0) {
  const { status } = spawnSync(node, [script, list, "starts"], { stdio: "inherit" })
  if (status !== 0) process.exit(1)
}

// The tool runs in this process, so that signals reach it and it can stop the servers that it started.
process.argv = [node, "test/tools/Bundle.mjs", ...tool.files.split(" ").map((file) => `test/tools/${file}`), ...args]
await import("./Bundle.mjs")
