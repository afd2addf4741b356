/**
 * Joins and closes with real timers, after an earlier test has used mock timers: `node AfterMockTimers.mjs URL`.
 */
import { mock } from "node:test"

// The named exports of these modules keep the mocks for ever.
mock.timers.enable()
await Promise.all([import("node:timers"), import("node:timers/promises")])
mock.timers.reset()

await import("./JoinAndClose.mjs")
