/**
 * What the playground tells a student who experiments with its scenes.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import type { Page } from "playwright-core"
import { assertMentions } from "../Mentions.ts"
import { dist, emptyFolder, run } from "../process/Executable.ts"
import { browse, textsOf, visit } from "./Browser.ts"
import { act, open, scriptOf, seekToEnd, settle } from "./Playground.ts"

const headlineOf = (page: Page): Promise<string> => page.locator("#headline").innerText()

/** Follows the link to a scene, and waits for its run. */
const choose = async (page: Page, name: string): Promise<void> => {
  const link = page.getByRole("link", { name })
  await link.click()
  await link.and(page.locator("[aria-current=true]")).waitFor()
  await settle(page)
}

const submit = async (page: Page, field: string, value: string): Promise<void> => {
  await page.locator(`[name=${field}]`).fill(value)
  await page.getByRole("button", { name: "Simulate" }).click()
  await settle(page)
}

/** All that a refusal must leave as it is. */
const stateOf = async (page: Page) => ({
  url: page.url(),
  historyLength: await page.evaluate<number>("history.length"),
  script: await scriptOf(page),
  command: await page.locator("#command").innerText(),
  value: await page.getByLabel("Value", { exact: true }).inputValue(),
  viewer: (await page.locator("#viewer").innerHTML()).replace(await page.locator("#status").innerHTML(), "")
})

browse("the scenes of the playground", (it) => {
  it.effect("plain fanout misses some of 25 nodes, and its coverage grows with K, by a link or by the form", () =>
    Effect.gen(function* () {
      const { consoleOutput, page } = yield* open()
      const coverage = async () => Number(/Coverage.*?([\d.]+) %/.exec(await headlineOf(page))?.[1])
      yield* Effect.promise(async () => {
        await choose(page, "Plain fanout")
        await seekToEnd(page)
        assert.strictEqual(await page.locator("#cluster .member").count(), 25)
        const reached = await page.locator("#cluster .knows").count()
        assert.isBelow(reached, 25)
        assertMentions(await page.locator(".coverage").innerText(), `${reached} of 25`)
        const withTwo = await coverage()
        await choose(page, "K = 3")
        const withThree = await coverage()
        assert.isAbove(withThree, withTwo)
        await page.getByText("Settings of the nodes").click()
        await submit(page, "fanout", "4")
        assert.isAbove(await coverage(), withThree)
        await choose(page, "K = 6")
        assertMentions(await headlineOf(page), "Every node")
        await choose(page, "K = 2")
        assert.strictEqual(await coverage(), withTwo)
      })
      assert.deepStrictEqual(consoleOutput, [])
    })
  )

  it.effect.each(["Plain fanout", "K = 3"])("after a click on the link %s, space and the arrow keys work", (name) =>
    Effect.gen(function* () {
      const { page } = yield* open({ reducedMotion: "reduce" })
      yield* Effect.promise(() => choose(page, name))
      for (const [key, selector] of Object.entries({ Space: ".now strong", ArrowRight: ".heading h2" })) {
        const before = yield* textsOf(page, selector)
        yield* Effect.promise(() => page.keyboard.press(key))
        assert.notDeepEqual(yield* textsOf(page, selector), before, key)
      }
    })
  )

  it.effect("after a broadcast at a crashed node, the headline says what the terminal says", () =>
    Effect.gen(function* () {
      const { page } = yield* open()
      yield* Effect.promise(async () => {
        await act(page, "n5", "Crash it")
        await act(page, "n5", "Broadcast")
      })
      const cwd = yield* emptyFolder
      const script = yield* textsOf(page, "#script code")
      yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(`${cwd}/script.txt`, script.join("\n")))
      const [command = ""] = yield* textsOf(page, "#command")
      const { stdout } = yield* run("", { args: command.split(" ").slice(1), cwd })
      const [, sentence = "?"] = /^unanswered +(.*"news")$/m.exec(stdout) ?? []
      const [headline] = yield* textsOf(page, "#headline")
      assertMentions(headline, sentence, "no node")
      assert.notMatch(headline ?? "", /everything|every value/)
    })
  )

  it.effect("a refused action or cluster changes nothing, so a reload shows the run", () =>
    Effect.gen(function* () {
      const { consoleOutput, page } = yield* open({ reducedMotion: "reduce" })
      const assertRefused = async (attempt: () => Promise<void>, ...facts: ReadonlyArray<string>) => {
        const before = await stateOf(page)
        await attempt()
        assertMentions(await page.locator("#headline.alert").innerText(), ...facts)
        assert.deepStrictEqual(await stateOf(page), before)
      }
      yield* Effect.promise(async () => {
        await act(page, "n5", "Pause it")
        await act(page, "n5", "Broadcast")
        const headline = await headlineOf(page)
        await page.getByLabel("Value", { exact: true }).fill("9007199254740993")
        await assertRefused(() => act(page, "n5", "Broadcast"), "2^53")
        await assertRefused(() => submit(page, "rate", "5000"), "10,000", "simulate", "--rate 5000")
        await page.reload()
        await page.locator("#cluster svg").waitFor()
        assert.strictEqual(await headlineOf(page), headline)
      })
      assert.deepStrictEqual(consoleOutput, [])
    })
  )

  it.effect("a link with several invalid lines shows its run once each of them is undone", () =>
    Effect.gen(function* () {
      const { page } = yield* visit(`${yield* dist}/playground.html#do=1+crash+n7&do=2+crash+n8`)
      yield* Effect.promise(async () => {
        await page.locator("#headline.alert", { hasText: "n7" }).waitFor()
        await page.getByRole("button", { name: "Undo 1 crash n7" }).click()
        await page.locator("#headline.alert", { hasText: "n8" }).waitFor()
        await page.getByRole("button", { name: "Undo 2 crash n8" }).click()
        await page.locator("#cluster svg").waitFor()
      })
    })
  )

  it.effect("a scene keeps its run in another cluster, unless the user drops the script", () =>
    Effect.gen(function* () {
      const { page } = yield* open()
      const assertKept = async (field: string, value: string, lineCount: number) => {
        await choose(page, "Cut off, and back")
        await submit(page, field, value)
        assert.lengthOf(await scriptOf(page), lineCount)
        assertMentions(await headlineOf(page), "cut off", "Every node")
        assertMentions(page.url(), `${field}=${value}`)
      }
      yield* Effect.promise(async () => {
        await assertKept("node-count", "8", 4)
        await assertKept("node-count", "3", 4)
        assert.strictEqual(await page.locator("#cluster .member").count(), 3)
        await assertKept("time-limit", "2", 3)
        await page.getByLabel("Keep the script").uncheck()
        await submit(page, "node-count", "8")
        assert.deepStrictEqual(await scriptOf(page), [])
      })
    })
  )

  it.effect.each([1200, 390])("the links for K keep the number of nodes that the user chose, %i pixels wide", (width) =>
    Effect.gen(function* () {
      const { page } = yield* open({ width })
      const nodeCountWith = async (link: string) => {
        await choose(page, link)
        return page.locator("#cluster .member").count()
      }
      yield* Effect.promise(async () => {
        await choose(page, "Plain fanout")
        await submit(page, "node-count", "10")
        assert.isTrue(await page.getByRole("link", { name: "K = 3" }).isVisible())
        assert.deepStrictEqual([await nodeCountWith("K = 3"), await nodeCountWith("K = 4")], [10, 10])
        // The URL leaves out the default of five nodes.
        await submit(page, "node-count", "5")
        assert.strictEqual(await nodeCountWith("K = 3"), 5)
        await choose(page, "Word gets around")
        assert.strictEqual(await nodeCountWith("K = 3"), 25)
      })
    })
  )

  it.effect("a link for K changes only K, and takes nothing from another scene", () =>
    Effect.gen(function* () {
      const { page } = yield* open()
      const flags = () => Object.fromEntries(new URLSearchParams(new URL(page.url()).hash.slice(1)))
      yield* Effect.promise(async () => {
        await submit(page, "node-count", "7")
        await choose(page, "K = 3")
        assert.strictEqual(await page.locator("#cluster .member").count(), 25)
        await submit(page, "seed", "9")
        await submit(page, "latency", "30")
        const before = flags()
        await choose(page, "K = 4")
        assert.deepStrictEqual(flags(), { ...before, seed: "9", latency: "30", fanout: "4" })
      })
    })
  )

  it.effect("after a broadcast at a node that is paused for long, the headline says that the value spread", () =>
    Effect.gen(function* () {
      const script = ["100 pause n1", "200 broadcast n1 7", "7000 heal n1"].map((line) => `do=${line}`)
      const { page } = yield* visit(`${yield* dist}/playground.html#rate=0.001&${script.join("&")}`)
      yield* Effect.promise(async () => {
        await page.locator("#cluster svg").waitFor()
        assertMentions(await headlineOf(page), "timed out", "spread", "Every node")
        assert.notInclude(await headlineOf(page), "succeeded")
      })
    })
  )

  it.effect("the trace keeps distant times apart, and the headline's bound is not below the trace's last time", () =>
    Effect.gen(function* () {
      // n1 and n2 both get the value from n0, seconds apart.
      const script = [
        "1 cut-off n1",
        "2 cut-off n2",
        "100 broadcast n0 7",
        "2000 heal n1",
        "5000 cut-off n1",
        "6000 heal n2"
      ]
      const address = `rate=0.001&node-count=3&latency=7&${script.map((line) => `do=${line}`).join("&")}`
      const { page } = yield* visit(`${yield* dist}/playground.html#${address}`)
      yield* Effect.promise(async () => {
        await page.locator("#cluster svg").waitFor()
        const rows = await page.locator(".words li").allInnerTexts()
        const timesMs = rows.map((row) => Number(/at ([\d,]+) ms/.exec(row)?.[1]?.replace(",", "")))
        assert.lengthOf(
          rows.filter((row) => row.includes("from n0 by gossip_repair")),
          2
        )
        const boundMs = 1000 * Number(/within ([\d.]+) s of its/.exec(await headlineOf(page))?.[1])
        assert.isAtLeast(boundMs, Math.max(...timesMs) - Math.min(...timesMs))
      })
    })
  )

  it.effect("the scene of a partition opens with the node that is cut off", () =>
    Effect.gen(function* () {
      const { page } = yield* open()
      yield* Effect.promise(async () => {
        await choose(page, "Cut off, and back")
        assert.strictEqual(await page.getByLabel("Node", { exact: true }).inputValue(), "n4")
      })
    })
  )

  it.effect("after a finished broadcast, a fault leaves the nodes filled, and only a wiped node empty", () =>
    Effect.gen(function* () {
      const { page } = yield* open({ reducedMotion: "reduce" })
      yield* Effect.promise(async () => {
        await seekToEnd(page)
        await act(page, "n3", "Cut it off")
        assert.strictEqual(await page.locator("#cluster .knows").count(), 12)
        await act(page, "n4", "Wipe it")
        assert.deepStrictEqual(await page.locator("#cluster g:not(.knows)").allTextContents(), ["n4"])
      })
    })
  )

  it.effect("the diagram marks the node that is chosen, in the list or by a click", () =>
    Effect.gen(function* () {
      const { page } = yield* open()
      const circleOf = (node: string) =>
        page.locator("#cluster g", { hasText: new RegExp(`^${node}$`) }).locator("circle")
      const assertMarked = async (node: string) => {
        const ring = await page.locator(".chosen-node").boundingBox()
        const circle = await circleOf(node).boundingBox()
        assert.isAbove(ring?.width ?? 0, circle?.width ?? Infinity)
        assert.closeTo(ring?.x ?? NaN, circle?.x ?? NaN, 8)
        assert.closeTo(ring?.y ?? NaN, circle?.y ?? NaN, 8)
      }
      yield* Effect.promise(async () => {
        await assertMarked("n0")
        await page.getByLabel("Node", { exact: true }).selectOption("n3")
        await assertMarked("n3")
        await circleOf("n7").click({ position: { x: 5, y: 16 }, force: true })
        await assertMarked("n7")
      })
    })
  )

  it.effect.each([{}, { reducedMotion: "reduce" }] as const)(
    "the header names a button that is there, with %j",
    (options) =>
      Effect.gen(function* () {
        const { page } = yield* open(options)
        const [header = ""] = yield* textsOf(page, "header")
        const [name = "?", ...others] = header.match(/\bPlay\b|Next event/g) ?? []
        assert.deepStrictEqual(others, [])
        assert.isTrue(yield* Effect.promise(() => page.getByRole("button", { name, exact: true }).isVisible()))
      })
  )
})
