/** Joins a cluster, and closes the node: `node JoinAndClose.mjs URL`. */
import { fail } from "node:assert"
import process from "node:process"
import { join } from "maelstrom-gossip/promises"

setTimeout(() => fail("close() hangs"), 60_000).unref()
await (await join({ servers: process.argv[2], cluster: "shop", node: "a", inMemory: true })).close()
