/**
 * The tests that need `python3`. They run separately: `npm run test:python`.
 */
import { defineConfig } from "vitest/config"
import base from "../../vitest.config.ts"

export default defineConfig({ test: { ...base.test, include: ["test/python/**/*.python.ts"] } })
