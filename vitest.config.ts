import { defineConfig } from "vitest/config"
import { BaseSequencer, type TestSpecification } from "vitest/node"

/** Files that are small and take long. */
const slow = [
  "planning/Forecast.slow",
  "map/Traps.slow",
  "search/WorkloadShapes.slow",
  "process/Spread.slow",
  "process/Heap.slow",
  "docs/Commands.slow",
  "examples/VirtualTime.slow",
  "map/Scripts.slow",
  "workload/Map.slow",
  "lockstep/LockstepRun.slow",
  "commands/Judge.slow",
  "nats/Convergence.slow",
  "nats/Membership.slow",
  "gossip/Convergence.slow",
  "soak/Map.slow",
  "soak/Search.slow",
  "gossip/Profiles.slow",
  "soak/Soak.slow",
  "http/Timeouts.slow",
  "process/LateReplies.slow",
  "nats/Benchmarks.nats",
  "nats/Trials.nats",
  "nats/MapChecker.nats"
]

const isSlow = ({ moduleId }: TestSpecification): boolean => slow.some((name) => moduleId.includes(`/${name}.`))

/**
 * Begins with the files that take long, so that no worker is left alone with one at the end. In a fresh clone, vitest knows no
 * durations and goes by the sizes of files.
 */
class SlowFirst extends BaseSequencer {
  override sort(files: Array<TestSpecification>): Promise<Array<TestSpecification>> {
    // oxlint-disable-next-line unicorn/no-array-sort -- this is the sequencer's, which returns another array
    return super.sort(files).then((sorted) => sorted.toSorted((a, b) => Number(isSlow(b)) - Number(isSlow(a))))
  }
}

export default defineConfig({
  test: {
    include: ["test/**/*.test.ts", "docs/examples/*.test.ts"],
    // Vite would turn each use of an import into a call of a getter, which slows every simulation.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    // These end what hangs. They are far above what any test takes, also on a machine with much else to do.
    testTimeout: 600_000,
    hookTimeout: 600_000,
    // Loading `effect` again for every file takes longer than most tests. Files share no state, because no module has any.
    isolate: false,
    // All cores: by default, vitest leaves one idle, which is half of a machine that has two.
    maxWorkers: "100%",
    sequence: { sequencer: SlowFirst },
    execArgv: [
      `--import=${new URL("test/Loader.ts", import.meta.url).href}`,
      // Simulations make many short-lived objects. With more room for new ones, fewer are copied before they die. Other
      // threads cannot help to collect them, because every core has tests to run.
      "--single-threaded-gc",
      "--min-semi-space-size=64",
      "--max-semi-space-size=64"
    ]
  }
})
