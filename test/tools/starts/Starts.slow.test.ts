/** A seeded part of what `npm run soak -- starts` runs. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"
import { check } from "./Check.ts"
import { all } from "./Starts.ts"

const sample = Effect.runSync(Random.withSeed(Random.shuffle(all.keys()), 1)).slice(0, 60)

it.each(sample)("in start %i, no node denies keys or stays out of service with the data", (index) => {
  assert.deepStrictEqual(check(index).problems, [])
})

const checkInDiscovery = (kinds: string, fault: string) =>
  check(all.findIndex((start) => start.kinds.join() === kinds && start.fault === fault && start.phase === "discovery"))

const cells = ["keyless", "running-keyless", "running", "complete"].flatMap((kind) =>
  ["goodbye", "killed"].map((fault) => ({ kind, fault }))
)

it.each(cells)("joiners wait for a $kind node ($fault) only if its data can come back", ({ fault, kind }) => {
  assert.deepStrictEqual(checkInDiscovery(`${kind},none,empty`, fault), { problems: [], isExcused: false })
})

it("new nodes deny no key while a healthy disk is being replayed", () => {
  assert.deepStrictEqual(checkInDiscovery("none,none,complete", "no-room"), { problems: [], isExcused: false })
})
