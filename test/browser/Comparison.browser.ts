/**
 * The page of `--vary`, in a browser.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type { Page } from "playwright-core"
import { assertMentions } from "../Mentions.ts"
import { browse, simulate, textsOf, visit } from "./Browser.ts"

const flags = "--node-count 8 --rate 20 --time-limit 1 --meeting-ms 0 --repair-interval-ms 0 --runs 2"

/** Records each text that is drawn on a canvas: its chart, and where it begins. */
const before = `window.drawn = []
  const { fillText } = CanvasRenderingContext2D.prototype
  CanvasRenderingContext2D.prototype.fillText = function (text, x, y) {
    const left = x - (this.textAlign === "right" ? this.measureText(text).width : 0)
    drawn.push({ text, left, chart: this.canvas.closest("section").querySelector("h2").textContent })
    fillText.call(this, text, x, y)
  }`

const drawnTexts = (page: Page) =>
  Effect.promise(() => page.evaluate<Array<{ text: string; left: number; chart: string }>>("drawn"))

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

  it.effect("the labels of an axis are whole, also from 10,000 ms on", () =>
    Effect.gen(function* () {
      const folder = yield* simulate(
        "--vary latency=100,1000,3000 --nemesis partition --time-limit 30 --nemesis-interval 20 --seed 2"
      )
      const texts = yield* drawnTexts((yield* visit(`${folder}/index.html`, { before })).page)
      assert.isNotEmpty(texts.filter(({ text }) => /^\d\d,\d{3} ms$/.test(text)))
      assert.isEmpty(texts.filter(({ left, text }) => /\d/.test(text) && left < 0))
    })
  )

  it.effect("the axis of a coverage fits the data, and spread draws an infection curve for each variant", () =>
    Effect.gen(function* () {
      const folder = yield* simulate("--node-count 5000 --values 5 --vary fanout=4.2,5.8", "spread")
      const { consoleOutput, page } = yield* visit(`${folder}/index.html`, { before })
      const ticks = (yield* drawnTexts(page)).filter(
        ({ chart, text }) => chart === "Coverage, mean" && text.endsWith("%")
      )
      assert.isAbove(new Set(ticks.map(({ text }) => text)).size, 2)
      assert.isAbove(Math.min(...ticks.map(({ text }) => Number.parseFloat(text))), 98)
      assert.deepStrictEqual((yield* textsOf(page, "#curves .u-label")).slice(1), ["fanout=4.2", "fanout=5.8"])
      assert.deepStrictEqual(consoleOutput, [])
    })
  )

  it.effect("on a phone, times and varied numbers that span orders of magnitude get logarithmic axes", () =>
    Effect.gen(function* () {
      const folder = yield* simulate("--values 3 --fanout 1 --vary node-count=10,100,1000,10000", "spread")
      const { consoleOutput, page } = yield* visit(`${folder}/index.html`, { before, width: 390 })
      const texts = yield* drawnTexts(page)
      const leftsOf = (name: string, labels: ReadonlyArray<string>) =>
        labels.map((label) => texts.find(({ chart, text }) => chart === name && text === label)?.left ?? NaN)
      const [ten = 0, hundred = 0, thousand = 0] = leftsOf("Coverage, mean", ["10", "100", "1000"])
      assert.closeTo(hundred - ten, thousand - hundred, 2)
      const [early = 0, late = 0] = leftsOf("Infection curve", ["100 ms", "1,000 ms"])
      assert.isAbove(late - early, 60)
      assert.deepStrictEqual(consoleOutput, [])
    })
  )

  it.effect("on a logarithmic axis, a curve with a long tail has its true share at an early time", () =>
    Effect.gen(function* () {
      // Two of the four nodes have the value after 10 ms, however slow the link to the other zone is.
      const zones = "--node-count 4 --values 1 --fanout 3 --latency 10 --zones 2 --vary zone-latency=20,60000"
      const { page } = yield* visit(`${yield* simulate(zones, "spread")}/index.html`)
      yield* Effect.promise(() => page.locator("#curves .u-over").hover({ position: { x: 200, y: 50 } }))
      yield* Effect.promise(() => page.locator("#curves .u-value").getByText("ms").waitFor())
      const [time = "", ...shares] = yield* textsOf(page, "#curves .u-value")
      assert.match(time, /^[2-9]\d ms$/)
      assert.deepStrictEqual(shares, ["100.0 %", "50.0 %"])
    })
  )

  it.effect.each([1200, 360])("at a width of %i px, a curve keeps labels on its axis at every zoom", (width) =>
    Effect.gen(function* () {
      const folder = yield* simulate("--values 3 --vary latency=10,1000", "spread")
      const { page } = yield* visit(`${folder}/index.html`, { before, width })
      const area = page.locator("#curves .u-over")
      for (let zoom = 0; zoom < 3; zoom++) {
        const { width: areaWidth = 0 } = (yield* Effect.promise(() => area.boundingBox())) ?? {}
        const at = (share: number) => ({ x: share * areaWidth, y: 50 })
        yield* Effect.promise(() => page.evaluate("drawn = []"))
        yield* Effect.promise(() => area.dragTo(area, { sourcePosition: at(0.55), targetPosition: at(0.7) }))
        yield* Effect.promise(() => page.waitForFunction("drawn.length > 0"))
        assert.isNotEmpty((yield* drawnTexts(page)).filter(({ text }) => /\d ms$/.test(text)))
      }
    })
  )

  it.effect("each of 24 curves has its own marker, and on a phone the scrolled table keeps the names of its rows", () =>
    Effect.gen(function* () {
      const grid = "--node-count 20 --values 2 --vary fanout=1,2,3,4,5,6 --vary latency=10,20,30,40"
      const { page } = yield* visit(`${yield* simulate(grid, "spread")}/index.html`, { width: 360 })
      const markers = yield* Effect.promise(() =>
        page.evaluate<Array<string>>(`[...document.querySelectorAll("#curves .u-marker")].map((m) => m.style.cssText)`)
      )
      assert.strictEqual(new Set(markers.slice(1)).size, 24)

      yield* Effect.promise(() => page.evaluate(`document.querySelector(".rows").scrollLeft = 10_000`))
      const boxOf = (selector: string) =>
        Effect.promise(async () => (await page.locator(selector).boundingBox()) ?? assert.fail())
      const fanout = yield* boxOf("#runs tbody tr:first-child td:nth-child(1)")
      const latency = yield* boxOf("#runs tbody tr:first-child td:nth-child(2)")
      assert.closeTo(fanout.x, (yield* boxOf(".rows")).x, 1)
      assert.closeTo(latency.x, fanout.x + fanout.width, 1)
      assert.isBelow((yield* boxOf("#runs tbody tr:first-child td:nth-child(3)")).x, 0)
    })
  )

  it.effect.each([1, 2])("with --runs %i, each page of a variant names it, and links back to the curves", (runs) =>
    Effect.gen(function* () {
      const folder = yield* simulate(`--time-limit 1 --latency 10 --runs ${runs} --vary fanout=1,2`)
      for (const path of runs === 1 ? ["variant-2"] : ["variant-2", "variant-2/seed-1"]) {
        const { page } = yield* visit(`${folder}/${path}/index.html`)
        assertMentions((yield* textsOf(page, "header nav")).join(), "fanout=2")
        yield* Effect.promise(() => page.locator("header nav a").click())
        yield* Effect.promise(() => page.locator("#curves canvas").waitFor())
        assert.strictEqual(page.url(), `file://${folder}/index.html`)
      }
    })
  )

  it.effect("the median of two runs in their overview is their mean", () =>
    Effect.gen(function* () {
      const { page } = yield* visit(`${yield* simulate(flags)}/index.html`)
      const [one = 0, other = 0] = (yield* textsOf(page, "#runs td:nth-child(3)")).map(Number)
      assert.isAbove(Math.abs(one - other), 0.1)
      assert.closeTo(Number((yield* textsOf(page, "dd"))[0]), (one + other) / 2, 0.011)
    })
  )
})
