/** The tests that take long, which `npm run test:slow` runs separately. */
import { availableParallelism } from "node:os"
import { defineConfig } from "vitest/config"
import base from "../vitest.config.ts"

export default defineConfig({
  test: {
    ...base.test,
    include: ["test/**/*.slow.test.ts"],
    // Many of these tests wait in real time. Vitest would cap a percentage at 100.
    maxWorkers: Math.ceil(1.5 * availableParallelism())
  }
})
