/**
 * A short search on the project's own nodes, under every fault that they promise to survive.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Scenario from "../../src/harness/drivers/Scenario.ts"
import * as Programs from "../../src/harness/programs/Programs.ts"
import { run } from "../cli/CommandLine.ts"
import { live } from "../process/Executable.ts"

const nemesis = Scenario.faults.filter((kind) => kind !== "amnesia").join()

it.live.each(Programs.workloads)("a short search finds no failure in the nodes for %s", (workload) =>
  live(
    Effect.gen(function* () {
      const { exitCode, stdout } = yield* run(
        `search -w ${workload} --nemesis ${nemesis} --runs 6 --rate 15 --time-limit 2 --jobs 1`.split(" ")
      )
      assert.strictEqual(exitCode, 0, stdout)
    })
  )
)
