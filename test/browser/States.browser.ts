/**
 * The page of a simulation whose components describe their states.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import type * as RunPage from "../../src/harness/report/RunPage.ts"
import { counting, simulateCounting } from "../harness/world/Counting.ts"
import { assertMentions } from "../Mentions.ts"
import { emptyFolder, lib } from "../process/Executable.ts"
import { browse, textsOf, visit } from "./Browser.ts"

const open = Effect.fnUntraced(function* (...args: Parameters<typeof simulateCounting>) {
  const fs = yield* FileSystem.FileSystem
  const path = `${yield* emptyFolder}/run.html`
  // Only a build has the page's scripts.
  const file = `${yield* lib}/harness/report/RunPage.js`
  const { page } = yield* Effect.promise((): Promise<typeof RunPage> => import(file))
  yield* fs.writeFileString(path, page(yield* simulateCounting(...args)))
  const opened = yield* visit(path, { width: 390 })
  yield* Effect.promise(() => opened.page.locator("#timeline svg").waitFor())
  return opened
})

const violations = (before: number, after: number) => (before === 7 && after === 8 ? ["too late"] : [])

browse("the states of the nodes on the page", (it) => {
  it.effect("the user reads each node's line at any time, as text, and steps from change to change", () =>
    Effect.gen(function* () {
      const describe = (count: number) => `<b>${Math.floor(count / 4)}</b>`
      const { consoleOutput, page } = yield* open(counting({ describe, violations }))
      assertMentions((yield* textsOf(page, "#failure")).join(), "n0: <b>2</b>", "n2: <b>1</b>")
      yield* Effect.promise(async () => {
        const lines = async () => (await page.locator("#states .line").allInnerTexts()).join("")
        const slider = page.getByRole("slider", { name: "Time of the states" })
        // The page opens at the defect.
        assert.strictEqual(await lines(), "<b>2</b><b>1</b><b>1</b>")
        await slider.fill("6000000")
        assert.strictEqual(await lines(), "<b>1</b>".repeat(3))
        await page.getByRole("button", { name: "Next change" }).click()
        assert.strictEqual(await lines(), "<b>2</b><b>1</b><b>1</b>")
        assert.deepStrictEqual(await page.locator("#states .changed th").allInnerTexts(), ["n0"])
        await page.getByRole("button", { name: "Previous change" }).click()
        assert.strictEqual(await lines(), "<b>1</b>".repeat(3))
        await slider.press("End")
        assert.strictEqual(await lines(), "<b>2</b>".repeat(3))
        assert.lengthOf((await page.locator("#states .changes").first().getAttribute("d"))?.match(/M/g) ?? [], 3)
        assert.isAtMost(await page.evaluate<number>("document.documentElement.scrollWidth"), 390)
      })
      assert.deepStrictEqual(consoleOutput, [])
    })
  )

  it.effect("the timeline reaches a defect long after the last request, and a run without lines has no table", () =>
    Effect.gen(function* () {
      const { page } = yield* open(counting({ violations }), { time_limit: 1000 })
      const labels = yield* Effect.promise(() => page.locator("#timeline text").allTextContents())
      assert.includeMembers(labels, ["first defect", "8 s"])
      assert.isFalse(yield* Effect.promise(() => page.locator("#states").isVisible()))
    })
  )
})
