import { readFileSync } from "node:fs"
import { assert, it } from "@effect/vitest"
import { Fault } from "../../../src/harness/faults/Fault.ts"
import { flagsOf } from "../../../src/harness/search/CauseText.ts"
import { challenges } from "../../../src/harness/challenge/Table.ts"
import { candidatesFor, toScript } from "../../../src/harness/search/Challenges.ts"
import type { Script } from "../../../src/harness/search/Script.ts"
import { failure, script } from "./Outcomes.ts"

/** `--rate 5` is the default. */
const normalize = (flags: ReadonlyArray<string>): string =>
  flags
    .filter((flag) => flag !== "--rate 5")
    .toSorted()
    .join(" ")

it("the Gossip Glomers challenges that a search knows have the same flags as in the manual", () => {
  const page = readFileSync(new URL("../../../docs/tester/GLOMERS.md", import.meta.url), "utf8")
  const rows = [...page.matchAll(/^\| ([\w, ]+?) +\| `(-w .*)`/gm)]
  assert.sameMembers(
    challenges.map((one) => `${one.name} ${normalize(flagsOf(one))}`),
    rows.flatMap(([, names = "", flags = ""]) =>
      names.split(", ").map((name) => `${name} ${normalize(flags.split(/ (?=-)/))}`)
    )
  )
})

it("a challenge's script has its rate, length, clients and faults, but not the extra time that a search allows", () => {
  const scripts = challenges.filter(({ name }) => name === "6b").map((one) => toScript(one))
  const load = { rate: 1000, time_limit: 20_000, concurrency: 4, nemesis: ["partition"], availability: 1 } as const
  const rest = { seed: 1, quiet: 0, forbid_sharing: true, requests: [], faults: [], fates: [] }
  assert.deepStrictEqual(scripts, [{ workload: "txn-rw-register", nodes: ["n0", "n1"], ...load, ...rest }])
})

it.each([
  { workload: "broadcast", node_count: 25, names: ["3d"] },
  { workload: "kafka", node_count: 2, names: ["5b"] }
])("a search of $workload on $node_count nodes cites only $names", ({ names, node_count, workload }) => {
  const cited = candidatesFor({ ...failure, script: { ...script, workload } }, { node_count })
  assert.deepStrictEqual(
    cited.map(({ name }) => name),
    names
  )
})

it.each<[string, Partial<Script>]>([
  ["3b", { workload: "broadcast" }],
  ["3c", { workload: "broadcast", faults: [{ from: 0, to: 1, fault: Fault.Loss({ share: 1 }) }] }],
  ["6b", { workload: "txn-rw-register", consistency_models: ["read-uncommitted"] }],
  ["6c", { workload: "txn-rw-register", consistency_models: ["read-committed"] }]
])("Gossip Glomers challenge %s is the first choice for comparison with a failing run of %j", (name, run) => {
  assert.strictEqual(candidatesFor({ ...failure, script: { ...script, ...run } }, {})[0]?.name, name)
})
