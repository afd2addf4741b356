/** The tests that take long, which `npm run test:slow` runs separately. */
import { defineConfig } from "vitest/config"
import base, { workersThatWait } from "../vitest.config.ts"

export default defineConfig({
  test: { ...base.test, include: ["test/**/*.slow.test.ts"], maxWorkers: workersThatWait }
})
