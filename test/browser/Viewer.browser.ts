/**
 * The viewer in the page of a run, and how it responds to clicks, keys and drags.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import type { Locator, Page } from "playwright-core"
import { assertMentions } from "../Mentions.ts"
import { emptyFolder, file, run } from "../process/Executable.ts"
import { browse, type PageOptions, simulate, textsOf, visit } from "./Browser.ts"

/** The run of `npm start`. */
const scenario = "--latency 50 --nemesis partition --nemesis-interval 3 --seed 2"

/** Opens the page of a run once its diagrams are there. */
const open = Effect.fnUntraced(function* (options: PageOptions = {}, flags = scenario) {
  const opened = yield* visit(`${yield* simulate(flags)}/index.html`, options)
  yield* Effect.promise(() => opened.page.locator("#cluster svg").waitFor())
  return opened
})

/** The texts of parts of a diagram. */
const allTexts = (page: Page, selector: string) => Effect.promise(() => page.locator(selector).allTextContents())

type Box = Readonly<Record<"bottom" | "left" | "right" | "top", number>>

/** The bounding boxes of parts of a diagram. */
const boxesOf = (page: Page, selector: string) =>
  Effect.promise(() =>
    page.locator(selector).evaluateAll((all) => all.map((one): Box => one.getBoundingClientRect().toJSON()))
  )

const title = (page: Page) => page.locator("section:has(#trace) h2").innerText()

/** The position of the scrubber, which moves during playback. */
const momentOf = (page: Page): Promise<string> => page.locator("input[type=range]").inputValue()

/** The coordinates of the timeline's dots, in the order of their values. */
const dotsOf = async (diagram: Locator): Promise<ReadonlyArray<{ readonly x: number; readonly y: number }>> => {
  const path = (await diagram.locator(".dots.plain").first().getAttribute("d")) ?? ""
  return [...path.matchAll(/M([\d.]+) ([\d.]+)/g)].map(([, x, y]) => ({ x: Number(x), y: Number(y) }))
}

browse("the diagrams of a run", (it) => {
  it.effect("the diagrams begin with the slowest value, with the same trace as --explain prints", () =>
    Effect.gen(function* () {
      const { consoleOutput, page, requests } = yield* open()
      assert.strictEqual(yield* Effect.promise(() => title(page)), "Trace of value 4")
      const { stdout } = yield* run("", { args: ["simulate", ...scenario.split(" "), "--explain", "4"] })
      const sentences = yield* textsOf(page, ".words li")
      assert.isAbove(sentences.length, 1)
      for (const sentence of sentences) assert.include(stdout.replaceAll(/\n */g, " "), sentence)
      assert.deepStrictEqual(consoleOutput, [])
      assert.lengthOf(requests, 1)
    })
  )

  it.effect("the lengths of skipped gaps stand above the times of the axis, are never 0, and have a legend", () =>
    Effect.gen(function* () {
      const { page } = yield* open({}, "--latency 0.1 --latency-dist exponential --nemesis partition --seed 9")
      const lengths = yield* allTexts(page, "#trace .fold-length")
      assert.include(lengths.join(), "<1 ms")
      const [length] = yield* boxesOf(page, "#trace .fold-length")
      const [time] = yield* boxesOf(page, "#trace .tick")
      assert.isAtMost(length?.bottom ?? NaN, time?.top ?? NaN)
      assertMentions((yield* allTexts(page, "section:has(#trace)")).join(), "grey band")
    })
  )

  it.effect("the label of a node's highest lag stands at that lag, not at a later and lower one", () =>
    Effect.gen(function* () {
      const { page } = yield* open({}, "--nemesis partition --time-limit 20 --rate 10 --seed 1")
      const darkest = yield* boxesOf(page, "#timeline .lag-4")
      const all = yield* boxesOf(page, "#timeline .lag")
      const peak = darkest[0] ?? assert.fail("no node lacked 16 values")
      const isInRow = ({ bottom, top }: Box) => top < peak.bottom && bottom > peak.top
      const later = all.findLast(isInRow)
      const label = (yield* boxesOf(page, "#timeline .on-bar")).find(isInRow)
      assert.isAbove(later?.left ?? NaN, peak.right + 100)
      assert.isBelow(label?.left ?? NaN, peak.right + 30)
      assert.isAbove(label?.right ?? NaN, peak.left)
    })
  )

  it.effect("the diagrams follow a click on a dot, the arrow keys, and a drag over a time range", () =>
    Effect.gen(function* () {
      const { consoleOutput, page } = yield* open()
      yield* Effect.promise(async () => {
        const timeline = page.locator("#timeline")
        const dots = await dotsOf(timeline)
        assert.isAbove(dots.length, 8)
        await timeline.click({ position: dots[8] ?? { x: 0, y: 0 } })
        assert.strictEqual(await title(page), "Trace of value 8")
        await page.keyboard.press("ArrowRight")
        assert.strictEqual(await title(page), "Trace of value 9")
        await page.keyboard.press("ArrowLeft")
        await page.keyboard.press("ArrowLeft")
        assert.strictEqual(await title(page), "Trace of value 7")

        const { x, y } = (await timeline.boundingBox()) ?? { x: 0, y: 0 }
        await page.mouse.move(x + 200, y + 40)
        await page.mouse.down()
        await page.mouse.move(x + 300, y + 50)
        await page.mouse.up()
        assert.match(await title(page), /^All messages from 1\.\d s to 2\.\d s$/)
        await page.keyboard.press("Escape")
        assert.strictEqual(await title(page), "Trace of value 7")
        await page.keyboard.press("Shift+ArrowRight")
        assert.match(await title(page), /^All messages from 3\.\d s to 6\.\d s$/)
        await page.keyboard.press("Escape")
        // A drag outside the time axis selects nothing.
        await page.mouse.move(x + 2, y + 40)
        await page.mouse.down()
        await page.mouse.move(x + 30, y + 40)
        await page.mouse.up()
        assert.strictEqual(await title(page), "Trace of value 7")
      })
      assert.deepStrictEqual(consoleOutput, [])
    })
  )

  it.effect("every fault is labelled in the timeline, however short it was", () =>
    Effect.gen(function* () {
      const flags = "--latency 100 --nemesis amnesia --nemesis-interval 2 --time-limit 20 --seed 3"
      const { page } = yield* open({}, flags)
      const bars = yield* allTexts(page, "#timeline .fault title")
      assert.isAbove(bars.length, 4)
      const names = yield* allTexts(page, "#timeline text.alert:not(.name)")
      assert.sameMembers(
        bars.map((bar) => bar.split(",")[0] ?? ""),
        [...names]
      )
    })
  )

  it.effect("the timeline draws every fault, however many overlap, and says how many labels have no room", () =>
    Effect.gen(function* () {
      const script = `${yield* emptyFolder}/script.txt`
      const lines = Array.from({ length: 14 }, (_, node) => `${1000 + node} pause n${node}`)
      yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(script, lines.join("\n")))
      const { page } = yield* open({}, `--node-count 15 --rate 1 --script ${script}`)
      assert.lengthOf(yield* allTexts(page, "#timeline .fault title"), 14)
      const labels = yield* allTexts(page, "#timeline text.alert:not(.name)")
      const [caption] = yield* textsOf(page, "section:has(#timeline) > p")
      assertMentions(caption, `${14 - labels.length} of the 14 faults`)
    })
  )

  it.effect("on a phone, a tap on a fault's bar names the fault and keeps the selection, however thin the bar is", () =>
    Effect.gen(function* () {
      const script = `${yield* emptyFolder}/script.txt`
      const lines = ["1000 cut-off n4", "1500 broadcast n4 true", "4000 heal n4", "8000 pause n2", "8010 heal n2"]
      yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(script, lines.join("\n")))
      const { consoleOutput, page } = yield* open({ hasTouch: true, width: 390 }, `--latency 50 --script ${script}`)
      /** Taps 5 pixels to the left of a bar's centre, and returns what the page says below that diagram. */
      const tap = async (diagram: string, index: number) => {
        const bar = page.locator(`${diagram} rect.fault`).nth(index)
        // The rest of the diagram is then below the screen.
        await bar.evaluate((one) => {
          one.scrollIntoView({ block: "end" })
          one.ownerDocument.defaultView?.scrollBy(0, 30)
        })
        const { height = NaN, width = NaN, x = NaN, y = NaN } = (await bar.boundingBox()) ?? {}
        await page.touchscreen.tap(x + width / 2 - 5, y + height / 2)
        const line = page.locator(`${diagram} + .clicked-fault`)
        const { height: lineHeight = NaN, y: lineY = NaN } = (await line.boundingBox()) ?? {}
        assert.isAtMost(lineY + lineHeight, (page.viewportSize()?.height ?? NaN) + 1)
        return line.innerText()
      }
      yield* Effect.promise(async () => {
        const selected = await title(page)
        assertMentions(await tap("#timeline", 1), "n2", "paused", "8.0 s")
        assertMentions(await tap("#timeline", 0), "n4", "cut off", "1.0 s", "4.0 s")
        assertMentions(await tap("#trace", 0), "n4", "cut off")
        assert.strictEqual(await title(page), selected)

        const timeline = page.locator("#timeline")
        await timeline.tap({ position: (await dotsOf(timeline)).at(-1) ?? { x: 0, y: 0 } })
        assert.notStrictEqual(await title(page), selected)
        assert.deepStrictEqual(await page.locator(".clicked-fault").allInnerTexts(), ["", ""])
      })
      assert.deepStrictEqual(consoleOutput, [])
    })
  )

  it.effect("a click on an arrow, or a key, shows the text of the message", () =>
    Effect.gen(function* () {
      const { consoleOutput, page } = yield* open()
      yield* Effect.promise(async () => {
        const trace = page.locator("#trace")
        await trace.focus()
        await page.keyboard.press("ArrowDown")
        const text = page.locator(".message pre")
        await text.waitFor()
        assert.include(JSON.parse(await text.innerText()), { src: "c4", dest: "n4" })

        const path = (await trace.locator("path.delivery").first().getAttribute("d")) ?? ""
        const [x1 = 0, y1 = 0, x2 = 0, y2 = 0] = path.match(/[\d.]+/g)?.map(Number) ?? []
        await trace.click({ position: { x: (x1 + x2) / 2, y: (y1 + y2) / 2 } })
        await page.locator(".message pre", { hasNotText: "c4" }).waitFor()
        assert.include(JSON.parse(await text.innerText()), { src: "n4" })
      })
      assert.deepStrictEqual(consoleOutput, [])
    })
  )

  it.effect("a page that has no room for the texts of messages says in which line of which file they are", () =>
    Effect.gen(function* () {
      const folder = yield* simulate(scenario)
      const fs = yield* FileSystem.FileSystem
      const html = yield* file(folder, "index.html")
      yield* fs.writeFileString(`${folder}/index.html`, html.replace(/(?<=id="texts">)[^<]*/, "[]"))
      const { page } = yield* visit(`${folder}/index.html`)
      const shown = yield* Effect.promise(async () => {
        await page.locator("#trace svg").waitFor()
        await page.locator("#trace").focus()
        await page.keyboard.press("ArrowDown")
        return page.locator(".message pre").innerText()
      })
      const [, line = "0"] = /line (\d+) of messages\.jsonl/.exec(shown) ?? []
      const text = (yield* file(folder, "messages.jsonl")).split("\n")[Number(line) - 1] ?? ""
      assert.deepInclude(JSON.parse(text), { src: "c4", dest: "n4", type: "broadcast" })
    })
  )

  it.effect("the diagrams stand still at first, and move by play, the space key, the next event and the scrubber", () =>
    Effect.gen(function* () {
      const { consoleOutput, page } = yield* open()
      yield* Effect.promise(async () => {
        const first = await momentOf(page)
        await page.waitForTimeout(200)
        assert.strictEqual(await momentOf(page), first)

        await page.getByRole("slider", { name: "Moment" }).fill("1")
        const early = await page.locator(".now strong").innerText()
        assert.match(early, /^2\.\d+ s$/)
        const moves = () => page.locator(".now strong", { hasNotText: early }).waitFor()
        await page.getByRole("button", { name: "Play" }).click()
        await moves()
        await page.getByRole("button", { name: "Pause" }).click()
        await page.getByRole("slider", { name: "Moment" }).fill("1")
        await page.locator("#timeline").focus()
        await page.keyboard.press("Space")
        await moves()
        await page.keyboard.press("Space")
        await page.getByRole("button", { name: "Play" }).waitFor()
        await page.getByRole("slider", { name: "Moment" }).fill("1")
        await page.keyboard.press("Space")
        await moves()
        await page.keyboard.press("Space")

        await page.getByRole("slider", { name: "Moment" }).fill("0")
        await page.getByRole("button", { name: "Next event" }).click()
        assert.strictEqual(await page.locator(".now strong").innerText(), "2.01 s")
        assert.strictEqual(await page.locator("#cluster .knows").textContent(), "n4")
      })
      assert.deepStrictEqual(consoleOutput, [])
    })
  )

  it.effect("the space key steps from event to event if the user prefers reduced motion", () =>
    Effect.gen(function* () {
      const { page } = yield* open({ reducedMotion: "reduce" })
      yield* Effect.promise(async () => {
        assert.isFalse(await page.getByRole("button", { name: "Play" }).isVisible())
        await page.getByRole("slider", { name: "Moment" }).fill("0")
        await page.locator("#timeline").focus()
        await page.keyboard.press("Space")
        const moment = await momentOf(page)
        await page.waitForTimeout(200)
        assert.strictEqual(await momentOf(page), moment)
        assert.notStrictEqual(moment, "0")
      })
    })
  )

  it.effect.each(["light", "dark"] as const)("the diagrams fit on a phone, %s", (colorScheme) =>
    Effect.gen(function* () {
      const { consoleOutput, page } = yield* open({ colorScheme, width: 390 })
      const widest = yield* Effect.promise(() => page.evaluate<number>("document.documentElement.scrollWidth"))
      assert.isAtMost(widest, 390)
      // Even a single tick has as many decimals as several would.
      const marks = (yield* allTexts(page, "#trace .tick")).filter((text) => !text.endsWith("pass"))
      assert.isNotEmpty(marks)
      assert.include(marks, "2.0 s")
      assert.deepStrictEqual(consoleOutput, [])
    })
  )

  it.effect("the diagrams of a run without values say so, and no label is cut off", () =>
    Effect.gen(function* () {
      const { consoleOutput, page } = yield* open({}, "--time-limit 0")
      yield* Effect.promise(async () => {
        const timeline = page.locator("#timeline")
        assertMentions(await page.locator("section:has(#timeline) > p").first().innerText(), "No client")
        assert.strictEqual(await timeline.getAttribute("aria-valuetext"), "nothing")
        assert.notInclude(await page.locator("body").innerText(), "undefined")
        const [diagram, last] = await Promise.all([
          timeline.boundingBox(),
          timeline.locator(".tick").last().boundingBox()
        ])
        const rightOf = (box: typeof diagram) => (box === null ? NaN : box.x + box.width)
        assert.isAtMost(rightOf(last), rightOf(diagram) + 1)
      })
      assert.deepStrictEqual(consoleOutput, [])
    })
  )

  it.effect("the diagrams of another workload show its requests, and describe the outcome of the selected one", () =>
    Effect.gen(function* () {
      const { consoleOutput, page } = yield* open({}, "--workload lin-kv --latency 30 --time-limit 5")
      yield* Effect.promise(async () => {
        assert.isAbove((await dotsOf(page.locator("#timeline"))).length, 5)
        assert.match(await page.locator(".heading h2").innerText(), /\bn\d\b.*\d\.\d\d s.*\d+ ms/)
        assert.include(await page.locator("#request").innerText(), '"key"')
        // The service has a row, and the arrow keys reach its messages.
        assert.include(await page.locator("#trace .name").allTextContents(), "lin-kv")
        await page.locator("#trace").press("ArrowDown")
        assert.include(await page.locator(".message pre").innerText(), "lin-kv")
      })
      assert.deepStrictEqual(consoleOutput, [])
    })
  )
})
