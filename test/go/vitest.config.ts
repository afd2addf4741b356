/**
 * The tests that need `go`. They run separately: `npm run test:go`.
 */
import { defineConfig } from "vitest/config"
import base from "../../vitest.config.ts"

export default defineConfig({ test: { ...base.test, include: ["test/go/**/*.go.ts"] } })
