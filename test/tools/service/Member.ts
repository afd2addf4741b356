/**
 * An application that is a node: `node Member.mjs DIST URL CLUSTER NAME DATA set|map`. It prints each key that it learns, and when.
 */
import { pathToFileURL } from "node:url"
import type * as Promises from "../../../src/promises.ts"
import { nowMs } from "./Clock.ts"

/** A write for each value would wake the benchmark while other nodes are still at work. */
const flushIntervalMs = 500

const [dist = "", servers = "", cluster = "", node, data = "", part] = process.argv.slice(2)
const { join }: typeof Promises = await import(pathToFileURL(`${dist}/lib/promises.js`).href)
const gossip = await join({ servers, cluster, node, data })

const lines: Array<string> = []
setInterval(() => lines.length > 0 && process.stdout.write(lines.splice(0).join("")), flushIntervalMs)
// Node writes the profile of `--cpu-prof` on exit, but not when a signal ends it.
process.on("SIGTERM", () => process.exit())

if (part === "map") {
  for await (const { key } of gossip.map.watch()) lines.push(`${key} ${nowMs()}\n`)
} else {
  for await (const value of gossip.learned()) {
    const atMs = nowMs()
    if (typeof value === "object" && value !== null && "k" in value) lines.push(`${String(value.k)} ${atMs}\n`)
  }
}
