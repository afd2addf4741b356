/** The profile `plain` is gossip fanout and nothing else. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as TestClock from "effect/testing/TestClock"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import * as Parts from "../../../src/node/api/Parts.ts"
import { Settings } from "../../../src/node/api/Settings.ts"
import { losslessProfiles } from "./Profiles.ts"

it.effect.each([
  { how: "is started with", settings: Settings.layer({}, "plain"), configure: undefined },
  { how: "is configured to", settings: Settings.layer(), configure: { type: "configure", profile: "plain" } }
])("a node that $how plain forwards a value once, to two peers other than its source", ({ configure, settings }) =>
  Effect.gen(function* () {
    const { ask, nodes, sent } = yield* TestCluster
    if (configure !== undefined) for (const node of nodes) yield* ask(node, configure)
    yield* ask("n0", { type: "broadcast", message: 42 })
    yield* TestClock.adjust("10 minutes")

    const gossip = (yield* sent).filter(({ dest, src }) => nodes.includes(src) && nodes.includes(dest))
    assert.isAbove(gossip.length, 2)
    for (const node of new Set(["n0", ...gossip.map(({ dest }) => dest)])) {
      const source = gossip.find(({ dest }) => dest === node && node !== "n0")?.src
      const own = gossip.filter(({ src }) => src === node)
      assert.deepStrictEqual(
        own.map(({ body }) => body["messages"]),
        [[42], [42]]
      )
      assert.strictEqual(new Set([node, source, ...own.map(({ dest }) => dest)]).size, 4)
    }
  }).pipe(Effect.provide(TestCluster.layer(Layer.provide(Gossip.layer, settings), { nodes: 9, seed: 1, latency: 10 })))
)

it("a node of the service goes on publishing with plain, unless it is also given a fanout", () => {
  const publishes = (profile: Parts.Options["profile"], fanout?: number) =>
    Parts.ofService({ profile, settings: { fanout }, peers: "all" }).publish
  assert.deepStrictEqual([publishes("plain"), publishes("plain", 2)], [true, false])
  for (const profile of losslessProfiles) assert.isFalse(publishes(profile))
})
