/**
 * The figures, charts and tables in the page of a run, as a browser shows them.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import type { Page } from "playwright-core"
import { file } from "../process/Executable.ts"
import { browse, simulate, textsOf, visit } from "./Browser.ts"

const Results = Schema.fromJsonString(
  Schema.Struct({
    valid: Schema.Union([Schema.Boolean, Schema.Literal("unknown")]),
    complete: Schema.Boolean,
    availability: Schema.Finite,
    net: Schema.Struct({ servers: Schema.Struct({ msgs_per_op: Schema.Finite }) }),
    set: Schema.Struct({
      lost: Schema.Array(Schema.Finite),
      incomplete: Schema.Array(Schema.Struct({ value: Schema.Finite, nodes: Schema.Array(Schema.String) })),
      stable_latencies: Schema.Struct({ "0.5": Schema.Finite })
    }),
    spread: Schema.Struct({ coverage: Schema.Finite, rmr: Schema.Finite, ldh: Schema.Finite }),
    quiet: Schema.Struct({ server_messages: Schema.Finite }),
    by_type: Schema.Record(Schema.String, Schema.Finite)
  })
)

/** Records each text that is drawn on a canvas, and how the labels of partitions are aligned. */
const recordDrawnTexts = `{
  globalThis.drawn = []
  globalThis.alignments = []
  const { fillText } = CanvasRenderingContext2D.prototype
  CanvasRenderingContext2D.prototype.fillText = function (text, ...position) {
    drawn.push(text)
    if (text === "partition") alignments.push(this.textAlign)
    fillText.call(this, text, ...position)
  }
}`

/** Opens the page of a run with a partition, and expands its charts. */
const open = Effect.fnUntraced(function* (colorScheme: "light" | "dark", width = 1200) {
  const scenario = "--node-count 5 --nemesis partition --nemesis-interval 2 --latency 50 --rate 20 --time-limit 10"
  const folder = yield* simulate(scenario)
  const results = yield* Schema.decodeEffect(Results)(yield* file(folder, "results.json"))
  const opened = yield* visit(`${folder}/index.html`, { colorScheme, width, before: recordDrawnTexts })
  yield* Effect.promise(() => opened.page.locator("#more > summary").click())
  return { ...opened, results }
})

/** How many pixels of a chart have exactly the colour of this name. */
const pixelsOf = (page: Page, chart: string, colour: string) =>
  Effect.promise(() =>
    page.evaluate<number>(`{
      const { data } = document.querySelector("#${chart} canvas").getContext("2d").getImageData(0, 0, 9999, 9999)
      const hex = getComputedStyle(document.documentElement).getPropertyValue("${colour}").trim()
      const [r, g, b] = [1, 3, 5].map((at) => parseInt(hex.slice(at, at + 2), 16))
      let count = 0
      for (let i = 0; i < data.length; i += 4) {
        if (data[i] === r && data[i + 1] === g && data[i + 2] === b && data[i + 3] === 255) count++
      }
      count
    }`)
  )

/** The cells of the table under a heading, row by row. */
const rowsOf = (page: Page, heading: string) =>
  Effect.map(textsOf(page, `section:has(h2:text-is("${heading}")) tbody tr`), (rows) =>
    rows.map((row) => row.split("\t"))
  )

/** The time under the pointer, at a fraction of a chart's width. */
const timeUnderPointer = async (page: Page, chart: string, share: number) => {
  const plot = page.locator(`#${chart} .u-over`)
  await plot.hover({ position: { x: share * ((await plot.boundingBox())?.width ?? NaN), y: 100 } })
  await page.evaluate("new Promise(requestAnimationFrame)")
  return Number.parseFloat((await page.locator(`#${chart} .u-value`).first().innerText()).replace(",", ""))
}

/** Drags over an element, between two fractions of its width. */
const drag = async (page: Page, selector: string, from: number, to: number) => {
  const element = page.locator(selector)
  const { width = NaN } = (await element.boundingBox()) ?? {}
  await element.hover({ position: { x: from * width, y: 50 } })
  await page.mouse.down()
  await element.hover({ position: { x: to * width, y: 50 } })
  await page.mouse.up()
}

const manyFaults = "--node-count 25 --nemesis partition,one-way,pause,crash,clock,loss --nemesis-interval 2 --seed 4"

const percent = (share: number) => `${(100 * share).toFixed(1)} %`

browse("the page of a run", (it) => {
  it.effect(
    "the trace, the diagrams and the chart say only that nodes received a value that they lack in the end",
    () =>
      Effect.gen(function* () {
        const folder = yield* simulate("--node-count 1 --nemesis amnesia --nemesis-interval 2")
        const { page } = yield* visit(`${folder}/index.html`, { before: recordDrawnTexts })
        yield* Effect.promise(() => page.locator("#more > summary").click())
        yield* Effect.promise(() => page.waitForFunction(`drawn.some((text) => text.startsWith("nodes that"))`))
        assert.include(yield* Effect.promise(() => page.evaluate<string>("drawn.join()")), "nodes that received")
        const viewer = yield* Effect.promise(() => page.locator("#viewer").textContent())
        assert.include(viewer, "n0 received it")
        assert.notMatch(viewer ?? "", /learned it|knows value|lost it\b/)
      })
  )

  it.effect.each(["light", "dark"] as const)("the page draws its charts and shows its figures, %s", (colorScheme) =>
    Effect.gen(function* () {
      const { consoleOutput, page, requests, results } = yield* open(colorScheme)
      const { net, quiet, set, spread } = results

      assert.deepStrictEqual(yield* textsOf(page, ".verdict > span"), [
        results.valid === true ? "valid" : results.valid === false ? "not valid" : "validity unknown",
        results.complete ? "complete" : "not complete"
      ])
      const labels = yield* textsOf(page, "dt")
      const figures = yield* textsOf(page, "dd")
      const shown = Object.fromEntries(labels.map((label, index) => [label, figures[index]]))
      assert.include(shown, {
        "Messages per request": net.servers.msgs_per_op.toFixed(2),
        "Stable latency, median": `${set.stable_latencies["0.5"].toLocaleString("en-US")} ms`,
        Availability: percent(results.availability),
        Coverage: percent(spread.coverage),
        Redundancy: spread.rmr.toFixed(2),
        Hops: spread.ldh.toFixed(2)
      })
      assert.deepInclude(yield* rowsOf(page, "Figures"), ["messages when quiet", String(quiet.server_messages)])

      const counts = (yield* rowsOf(page, "Messages")).map(([type = "", ...numbers]) => [
        type,
        numbers.slice(0, 2).reduce((sum, number) => sum + Number(number.replace(",", "")), 0)
      ])
      assert.deepStrictEqual(Object.fromEntries(counts), results.by_type)
      const problems = yield* rowsOf(page, "Values with problems")
      assert.sameMembers(
        problems.filter(([, what]) => what?.includes("lost")).map(([value]) => Number(value)),
        [...set.lost]
      )
      assert.sameDeepMembers(
        problems.filter(([, what]) => what?.includes("missing")).map(([value, , nodes]) => [value, nodes]),
        set.incomplete.map(({ nodes, value }) => [String(value), nodes.join(", ")])
      )
      const faults = yield* rowsOf(page, "Faults")
      assert.isNotEmpty(faults)
      for (const [fault] of faults) assert.strictEqual(fault, "partition")

      // While no cursor is over a chart, its legend says what the curves reach and how many messages there were in all.
      const legends = yield* textsOf(page, "#coverage .u-value, #everywhere .u-value")
      assert.include(legends, "100.0 %")
      for (const text of legends) assert.match(text, /^[\d.,]+ (%|ms)$/)
      const gossiped = yield* textsOf(page, "#traffic .u-series:has(.u-label:text-is('gossip')) .u-value")
      assert.deepStrictEqual(gossiped, [`${results.by_type["gossip"]?.toLocaleString("en-US")} in all`])

      assert.deepStrictEqual(consoleOutput, [])
      assert.lengthOf(requests, 1)

      // This comes last, because Chromium logs a warning when pixels are read back.
      for (const [chart, colour] of [
        ["coverage", "--series-0"],
        ["everywhere", "--series-1"],
        ["traffic", "--series-0"],
        ["traffic", "--dropped"]
      ] as const) {
        assert.isAbove(yield* pixelsOf(page, chart, colour), 200, `${colour} in ${chart}`)
      }
    })
  )

  it.effect("each fault in the table can be expanded to all its nodes, and a ring to whom each node hears", () =>
    Effect.gen(function* () {
      const folder = yield* simulate(`${manyFaults} --time-limit 20`)
      const { page } = yield* visit(`${folder}/index.html`)
      yield* Effect.promise(() => page.locator("#more > summary").click())
      const kinds = new Set<string>()
      const rows = page.locator(`section:has(h2:text-is("Faults")) > .rows tr`).filter({ hasText: /\d more|ring of/ })
      for (const row of yield* Effect.promise(() => rows.all())) {
        const summary = yield* Effect.promise(() => row.locator("summary").innerText())
        yield* Effect.promise(() => row.locator("summary").click())
        const [kind = "", , , what = ""] = yield* Effect.promise(() => row.locator("td").allInnerTexts())
        const leftOut = [...summary.matchAll(/and (\d+) more/g)].reduce((sum, [, count]) => sum + Number(count), 0)
        const isRing = summary.startsWith("ring")
        const named = what.slice(summary.length).match(isRing ? /n\d+ hears n\d/g : /n\d+/g)
        assert.strictEqual(named?.length, isRing ? 25 : leftOut + (summary.match(/n\d+/g)?.length ?? 0), summary)
        kinds.add(isRing ? "ring" : kind)
      }
      assert.includeMembers([...kinds], ["ring", "partition", "one-way", "pause", "clock"])
    })
  )

  it.effect("on a phone, no table breaks a number across lines, and the page does not scroll sideways", () =>
    Effect.gen(function* () {
      const { page } = yield* visit(`${yield* simulate(manyFaults)}/index.html`, { width: 390 })
      yield* Effect.promise(async () => {
        const broken = await page.evaluate<Array<string>>(`{
          for (const details of document.querySelectorAll("details")) details.open = true
          const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT)
          const found = []
          while (walker.nextNode()) {
            const text = walker.currentNode
            if (text.parentElement.closest(".rows td") === null) continue
            for (const { 0: number, index } of text.data.matchAll(/\\d([\\d.,]*\\d)?(\\s(ms|%))?/g)) {
              const range = new Range()
              range.setStart(text, index)
              range.setEnd(text, index + number.length)
              const lineCount = new Set([...range.getClientRects()].map(({ top }) => top)).size
              if (lineCount > 1) found.push(number + " in " + text.data)
            }
          }
          found
        }`)
        assert.deepStrictEqual(broken, [])
        assert.isAtMost(await page.evaluate<number>("document.documentElement.scrollWidth"), 390)
      })
    })
  )

  it.effect("a drag zooms each chart in, and a double click zooms it out", () =>
    Effect.gen(function* () {
      const { page } = yield* open("light")
      const timeAt = (chart: string, share: number) => timeUnderPointer(page, chart, share)
      for (const chart of ["coverage", "everywhere", "traffic"]) {
        yield* Effect.promise(async () => {
          const end = await timeAt(chart, 0.99)
          await timeAt(chart, 0.4)
          await page.mouse.down()
          const until = await timeAt(chart, 0.6)
          await page.mouse.up()
          assert.isBelow(until, end)
          assert.isAtMost(await timeAt(chart, 0.99), until, chart)
          await page.locator(`#${chart} .u-over`).dblclick()
          assert.strictEqual(await timeAt(chart, 0.99), end, chart)
        })
      }
    })
  )

  it.effect("a click on a chart selects no time range, even if the pointer slips down", () =>
    Effect.gen(function* () {
      const { page } = yield* open("light")
      yield* Effect.promise(async () => {
        const chart = page.locator("#traffic .u-over")
        await chart.hover({ position: { x: 200, y: 50 } })
        await page.mouse.down()
        await chart.hover({ position: { x: 200, y: 53 } })
        await page.mouse.up()
        assert.match(await page.locator(".heading h2").innerText(), /^Trace of value/)
      })
    })
  )

  it.effect("charts and diagrams with the same time axis zoom together, and a fault keeps its label", () =>
    Effect.gen(function* () {
      const { consoleOutput, page } = yield* open("light")
      const endOf = (chart: string) => timeUnderPointer(page, chart, 0.99)
      const title = page.locator(".heading h2")
      yield* Effect.promise(async () => {
        const whole = await endOf("everywhere")
        await drag(page, "#coverage .u-over", 0.4, 0.6)
        assert.isBelow(await endOf("everywhere"), whole)
        assert.strictEqual(await endOf("everywhere"), await endOf("coverage"))
        await page.locator("#everywhere .u-over").dblclick()
        assert.strictEqual(await endOf("coverage"), whole)

        const assertSameRange = async () => {
          const [, to] = /to ([\d.]+) s/.exec(await title.innerText()) ?? []
          assert.closeTo(await endOf("traffic"), Number(to), 0.25)
        }
        await drag(page, "#timeline", 0.1, 0.7)
        await assertSameRange()
        await drag(page, "#traffic .u-over", 0.1, 0.6)
        await assertSameRange()
        await page.locator("#traffic .u-over").dblclick()
        assert.match(await title.innerText(), /^Trace of value/)
        assert.isAbove(await endOf("traffic"), 15)

        // The label is drawn from the left edge of its fault, so any other alignment moves it off the fault.
        const alignments = await page.evaluate<ReadonlyArray<string>>("alignments")
        assert.isNotEmpty(alignments)
        for (const alignment of alignments) assert.oneOf(alignment, ["left", "start"])
      })
      assert.deepStrictEqual(consoleOutput, [])
    })
  )

  it.effect.each([390, 700, 1200])("a logarithmic axis labels its powers of ten, %s pixels wide", (width) =>
    Effect.gen(function* () {
      const { page } = yield* open("light", width)
      const drawn = yield* Effect.promise(() => page.evaluate<ReadonlyArray<string>>("drawn"))
      const [from, to] = ["ms after the first node (logarithmic)", "nodes that know the value"].map((label) =>
        drawn.indexOf(label)
      )
      const marks = drawn.slice((from ?? 0) + 1, to).filter((text) => text !== "")
      assert.deepStrictEqual(marks, ["0", "10", "100", "1,000"])
    })
  )

  it.effect("overlapping faults shade the chart of messages no more than a single fault does", () =>
    Effect.gen(function* () {
      const folder = yield* simulate("--nemesis partition,pause,loss,duplicate,reorder,crash --nemesis-interval 1")
      const { page } = yield* visit(`${folder}/index.html`)
      yield* Effect.promise(() => page.locator("#more > summary").click())
      yield* Effect.promise(() => page.locator("#traffic canvas").waitFor())
      // Curves and grid lines cover few pixels, so the frequent opacities are those of the background and the shades.
      const opacities = yield* Effect.promise(() =>
        page.evaluate<Array<number>>(`{
          const canvas = document.querySelector("#traffic canvas")
          const { data } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height)
          const counts = new Array(255).fill(0)
          for (let i = 3; i < data.length; i += 4) if (data[i] < 255) counts[data[i]]++
          counts.flatMap((count, opacity) => (opacity > 0 && count > data.length / 4 / 50 ? [opacity] : []))
        }`)
      )
      assert.lengthOf(opacities, 1)
    })
  )
})
