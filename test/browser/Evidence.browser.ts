/**
 * The evidence on the page of a simulation.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Layer from "effect/Layer"
import * as Scenario from "../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../src/harness/drivers/simulation/Simulation.ts"
import type * as RunPage from "../../src/harness/report/RunPage.ts"
import { Gossip } from "../../src/node/api/Gossip.ts"
import { counting } from "../harness/world/Counting.ts"
import { assertMentions } from "../Mentions.ts"
import { emptyFolder, lib } from "../process/Executable.ts"
import { browse, textsOf, visit } from "./Browser.ts"

browse("the evidence on the page", (it) => {
  it.effect("the diagram of a defect ends at the defect, which is marked in the lane of its node", () =>
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const path = `${yield* emptyFolder}/run.html`
      // Only a build has the page's scripts.
      const file = `${yield* lib}/harness/report/RunPage.js`
      const built = yield* Effect.promise((): Promise<typeof RunPage> => import(file))
      const violations = (before: number, after: number) => (before === 1 && after === 2 ? ["too late"] : [])
      // With this latency, gossip is on its way at every moment.
      const run = yield* Simulation.simulate({
        scenario: { ...Scenario.defaults, node_count: 3, rate: 50, latency: 500, time_limit: 3000 },
        parts: Layer.merge(Gossip.layer, counting({ violations }))
      })
      const { at = NaN, node = "" } = run.verdict.defects[0] ?? {}
      yield* fs.writeFileString(path, built.page(run))
      const { consoleOutput, page } = yield* visit(path)

      const times = (yield* textsOf(page, "#failure > .sequence td.time")).map((text) => Number(text.replace(",", "")))
      assert.isAbove(times.length, 2)
      assert.deepStrictEqual([Math.max(...times), times.at(-1)], [Math.round(at), Math.round(at)])
      yield* Effect.promise(async () => {
        const last = page.locator("#failure > .sequence tbody tr").last()
        assertMentions(await last.innerText(), "defect", node)
        const mark = await last.locator("rect").boundingBox()
        const lane = await page.locator("#failure > .sequence thead text", { hasText: node }).boundingBox()
        assert(mark !== null && lane !== null)
        assert.closeTo(mark.x + mark.width / 2, lane.x + lane.width / 2, 2)
      })
      assert.deepStrictEqual(consoleOutput, [])
    })
  )
})
