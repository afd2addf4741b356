/**
 * Joins and closes with real timers, after an earlier test has used mock timers: `node AfterMockTimers.mjs URL`.
 */
import { fail } from "node:assert"
import process from "node:process"
import { mock } from "node:test"

// The named exports of this module keep the mocks for ever.
mock.timers.enable()
await import("node:timers/promises")
mock.timers.reset()

setTimeout(() => fail("close() hangs"), 60_000).unref()
const { join } = await import("maelstrom-gossip/promises")
await (await join({ servers: process.argv[2], cluster: "shop", node: "a" })).close()
