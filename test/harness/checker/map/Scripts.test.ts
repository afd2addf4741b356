/**
 * Runs in which the map once broke a promise, as `search` has found and shrunk them. `simulate --script FILE` replays one.
 */
import * as Fs from "node:fs"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Programs from "../../../../src/harness/programs/Programs.ts"
import * as Script from "../../../../src/harness/search/Script.ts"
import { toSimulated } from "../../../../src/harness/search/Validation.ts"

const cases = [
  ["broken-catch-up", "a pull that breaks half way makes no overwritten key vanish"],
  ["frozen-broker", "a broker that freezes ends no announcement"],
  ["expired-rival", "a lasting put shows when a concurrent one has expired"],
  ["due-when-full", "a node without room waits before it repeats a pull that has timed out"],
  ["lost-peers", "a node that has lost all its peers does not say that it is current"],
  ["healed-partition", "all nodes know each other again after a partition"],
  ["survivors", "a node that has pulled much from the only other survivor is ready", { message_values: 2 }],
  ["old-crash", "the last node stays current after a goodbye, though another was killed earlier"],
  ["backlog", "a node with a backlog does not say that it is current"],
  ["stutter", "a node that pauses again and again drops a dead peer's announcements"]
] as const

for (const [name, promise, settings = {}] of cases) {
  it.live(promise, () =>
    Effect.gen(function* () {
      const script = yield* Script.parse(Fs.readFileSync(new URL(`scripts/${name}.json`, import.meta.url), "utf8"))
      const node = { profile: "default", settings, peers: "all", publish: true } as const
      const { verdict } = yield* Programs.simulate("map", yield* toSimulated(script), node, { nodes: script.nodes })
      assert.deepStrictEqual([verdict.valid, verdict.complete, verdict.signature], [true, true, []])
    })
  )
}
