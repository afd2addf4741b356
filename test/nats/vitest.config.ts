/** The tests that need `nats-server`, which `npm run test:nats` runs separately. */
import { defineConfig } from "vitest/config"
import base from "../../vitest.config.ts"

export default defineConfig({
  test: {
    ...base.test,
    include: ["test/nats/**/*.nats.ts"],
    globalSetup: "test/nats/Setup.ts"
  }
})
