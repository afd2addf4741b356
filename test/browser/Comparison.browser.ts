/**
 * The page of `--vary`, in a browser.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { browse, simulate, textsOf, visit } from "./Browser.ts"

const flags = "--node-count 8 --rate 20 --time-limit 1 --meeting-ms 0 --repair-interval-ms 0 --runs 2"

browse("the page of a comparison", (it) => {
  it.effect(
    "on a phone it plots every figure with a line for each second value, and the keyboard reaches the runs",
    () =>
      Effect.gen(function* () {
        const folder = yield* simulate(`${flags} --vary fanout=4,1,2 --vary latency=10,50`)
        const { consoleOutput, page, requests } = yield* visit(`${folder}/index.html`, { width: 360 })
        const figures = (yield* textsOf(page, "#runs th")).slice(4)
        assert.includeMembers(figures, ["coverage", "messages per request", "spread time, median"])
        assert.strictEqual(yield* Effect.promise(() => page.locator(".plot canvas").count()), figures.length)
        assert.isAtMost(yield* Effect.promise(() => page.evaluate<number>("document.documentElement.scrollWidth")), 360)
        // Headers wrap between words, and so take a few lines at most.
        assert.isBelow((yield* Effect.promise(() => page.locator("#runs thead").boundingBox()))?.height ?? NaN, 120)

        // The axis is in numeric order, so its left end is K = 1, which is the third row.
        const chart = page.locator(".plot").first()
        yield* Effect.promise(() => chart.locator(".u-over").hover({ position: { x: 5, y: 50 } }))
        const [coverage] = yield* textsOf(page, "#runs tbody tr:nth-child(3) td:nth-child(5)")
        yield* Effect.promise(() =>
          chart
            .locator(".u-series", { hasText: "latency=10" })
            .getByText(coverage ?? "none")
            .waitFor()
        )
        assert.deepStrictEqual(yield* Effect.promise(() => chart.locator(".u-label").allInnerTexts()), [
          "fanout",
          "latency=10",
          "latency=50"
        ])
        assert.deepStrictEqual([consoleOutput, requests.length], [[], 1])

        yield* Effect.promise(() => page.locator("#runs th button").first().press("Enter"))
        yield* Effect.promise(() => page.locator("#runs a").first().press("Enter"))
        yield* Effect.promise(() => page.waitForURL(/variant-3\/index\.html$/))
        assert.include((yield* textsOf(page, "pre")).join(), "--fanout 1")
      })
  )
})
