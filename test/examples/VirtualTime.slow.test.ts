/**
 * The examples and the executable as processes in virtual time.
 */
import { readdirSync, readFileSync } from "node:fs"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Divergence from "../../src/harness/drivers/lockstep/Divergence.ts"
import * as Launcher from "../../src/harness/drivers/lockstep/Launcher.ts"
import * as LockstepRun from "../../src/harness/drivers/lockstep/LockstepRun.ts"
import * as Scenario from "../../src/harness/drivers/Scenario.ts"
import * as Workloads from "../../src/harness/workload/Workloads.ts"
import { dist, root } from "../process/Executable.ts"
import { Bundles } from "./Bundles.ts"

const read = (file: string) => readFileSync(`${root}docs/examples/${file}`, "utf8")

/** The workload in the table of the examples. A node without one extends gossip, and so handles `broadcast`. */
const workloadOf = (file: string): Workloads.Name => {
  const row = read("README.md")
    .split("\n")
    .find((line) => line.startsWith(`| [\`${file}\`]`))
  return Workloads.names.find((name) => row?.split("|")[3]?.includes(`\`${name}\``)) ?? "broadcast"
}

const examples = readdirSync(`${root}docs/examples`)
  .filter((file) => file.endsWith(".ts") && read(file).includes("export const parts"))
  .map((file) => ({ name: file.replace(/\.ts$/, ""), workload: workloadOf(file) }))

const scenario = {
  ...Scenario.defaults,
  node_count: 2,
  rate: 20,
  time_limit: 2000,
  quiet: 0,
  faults: [{ fault: { _tag: "Crash", nodes: ["n0"] }, from: 800, to: 1000 }]
} as const

/** Runs a program twice with one seed. In each run, one of its two nodes is killed and restarted. */
const assertRepeats = Effect.fnUntraced(function* (file: string, args: ReadonlyArray<string>, name: Workloads.Name) {
  const shims = `${yield* dist}/cli/shims`
  const launcher = Launcher.make({ args, file, speaksLockstep: false })
  const launch = yield* Effect.provideService(launcher, Launcher.ShimFolder, shims)
  yield* Workloads.workloads[name]((make) =>
    Effect.gen(function* () {
      const once = LockstepRun.run({ clients: 2, launch, nodes: ["n0", "n1"], scenario, workload: make() })
      const first = yield* once
      assert.isEmpty(first.failures)
      assert.lengthOf(
        first.transmissions.filter(({ type }) => type === "init_ok"),
        3
      )
      assert.isTrue(first.operations.some(({ ending }) => ending === "ok"))
      assert.isUndefined(Divergence.find(first, yield* once))
    })
  )
}, Effect.scoped)

layer(Layer.provideMerge(Bundles.layer, NodeServices.layer), { excludeTestServices: true })(
  "a node on the library in virtual time",
  (it) => {
    it.effect.each(examples)("the example $name repeats its run of $workload, with a kill", ({ name, workload }) =>
      Bundles.use((folder) => assertRepeats(`${folder}/serve.cjs`, [name], workload))
    )

    it.effect("the executable repeats its run, with a kill", () =>
      Effect.flatMap(dist, (folder) => assertRepeats(`${folder}/maelstrom-gossip.cjs`, [], "broadcast"))
    )
  }
)
