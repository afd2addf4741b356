import { defineConfig } from "vitest/config"
import base from "../../../vitest.config.ts"

export default defineConfig({
  ...base,
  test: {
    ...base.test,
    exclude: ["**/*.slow.test.ts"],
    setupFiles: ["test/tools/mutants/Setup.ts"],
    maxWorkers: 1,
    // This ends a test that waits for ever. One that computes for ever meets the limit on CPU time.
    testTimeout: 120_000,
    execArgv: [...(base.test?.execArgv ?? []), "--max-old-space-size=2048"],
    // Only the mutated file is transformed again.
    fsModuleCache: true,
    fsModuleCachePath: "transformed"
  }
})
