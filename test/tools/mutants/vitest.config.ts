import { relative } from "node:path"
import { defineConfig } from "vitest/config"
import { BaseSequencer, type TestSpecification } from "vitest/node"
import base from "../../../vitest.config.ts"

const positionOf = ({ moduleId }: TestSpecification): number => process.argv.indexOf(relative(".", moduleId))

/** Runs the files in the order of the command line. */
class AsGiven extends BaseSequencer {
  override sort(files: Array<TestSpecification>): Promise<Array<TestSpecification>> {
    return Promise.resolve(files.toSorted((a, b) => positionOf(a) - positionOf(b)))
  }
}

export default defineConfig({
  ...base,
  test: {
    ...base.test,
    exclude: ["**/*.slow.test.ts"],
    setupFiles: ["test/tools/mutants/Setup.ts"],
    maxWorkers: 1,
    sequence: { sequencer: AsGiven },
    // This ends a test that waits for ever. One that computes for ever meets the limit on CPU time.
    testTimeout: 120_000,
    execArgv: [...(base.test?.execArgv ?? []), "--max-old-space-size=2048"]
  }
})
