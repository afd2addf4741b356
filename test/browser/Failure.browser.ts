/**
 * The page of a failed run, as a newcomer sees it.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import type { Page } from "playwright-core"
import { assertMentions } from "../Mentions.ts"
import { emptyFolder, root, run } from "../process/Executable.ts"
import { browse, simulate, textsOf, visit } from "./Browser.ts"

/** Waits for the diagrams, which the page draws after it has loaded. */
const drawn = (page: Page) => Effect.promise(() => page.locator("#trace svg").waitFor())

const strokeOf = (page: Page, selector: string) =>
  Effect.promise(() => page.evaluate<string>(`getComputedStyle(document.querySelector("${selector}")).stroke`))

browse("the page of a failed run", (it) => {
  it.effect(
    "the page of a node with stale reads opens on the proof, and marks its requests, not the harmless errors",
    () =>
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        const flags = "-w lin-kv --node-count 1 --concurrency 2n --rate 100 --time-limit 2"
        yield* run("", {
          args: ["test", "--bin", `${root}/test/browser/stale.cjs`, ...flags.split(" "), "--out", folder]
        })
        const { consoleOutput, page } = yield* visit(`${folder}/index.html`, { width: 1280 })
        yield* drawn(page)

        const [failure] = yield* textsOf(page, "#failure")
        assertMentions(failure, "nonlinearizable", "#1", "#2", "lin-kv", "read_ok")
        const diagram = yield* Effect.promise(() => page.locator("#failure > .sequence").boundingBox())
        assert.isBelow((diagram?.y ?? NaN) + 200, 800)

        const labels = yield* Effect.promise(() => page.locator("#timeline .suspect-label").allTextContents())
        assert.includeMembers(labels.join(" ").split(" "), ["#1", "#2"])
        const red = yield* strokeOf(page, ".dots.suspect")
        const grey = yield* strokeOf(page, ".dots.failed")
        assert.notStrictEqual(red, grey)
        assert.isNotEmpty(yield* Effect.promise(() => page.locator(".dots.failed").getAttribute("d")))
        assert.match((yield* textsOf(page, ".heading h2"))[0] ?? "", /^#\d /)
        assert.include(yield* Effect.promise(() => page.locator("#trace .name").allTextContents()), "lin-kv")
        assert.deepStrictEqual(consoleOutput, [])
      })
  )

  it.effect(
    "the page of a run that lost values traces the first of them, lasts until the last reads, and fits on a phone",
    () =>
      Effect.gen(function* () {
        const folder = yield* simulate(
          "--nemesis amnesia --nemesis-interval 2 --latency 100 --rate 20 --profile frugal"
        )
        const { page } = yield* visit(`${folder}/index.html`, { width: 390 })
        yield* drawn(page)
        const [failure = ""] = yield* textsOf(page, "#failure")
        const [, value] = /value (\d+) is lost/.exec(failure) ?? []
        assertMentions(failure, "acknowledged", "crashed")
        assert.deepStrictEqual(yield* textsOf(page, ".heading h2"), [`Trace of value ${value}`])
        assert.includeMembers(yield* Effect.promise(() => page.locator("#timeline text").allTextContents()), [
          "last reads",
          "20 s"
        ])
        assert.isAtMost(yield* Effect.promise(() => page.evaluate<number>("document.documentElement.scrollWidth")), 390)
        const evidence = `document.querySelector("#failure > .sequence")`
        const hiddenWidth = `${evidence}.scrollWidth - ${evidence}.clientWidth`
        assert.strictEqual(yield* Effect.promise(() => page.evaluate<number>(hiddenWidth)), 0)
      })
  )

  it.effect("the trace in a large cluster has rows for the nodes that lack the value, and says why in plain view", () =>
    Effect.gen(function* () {
      const plainFanout = "--meeting-ms 0 --repair-interval-ms 0 --fanout 4"
      const folder = yield* simulate(`--node-count 150 --latency 10 --time-limit 1 ${plainFanout}`)
      const { page } = yield* visit(`${folder}/index.html`)
      yield* drawn(page)
      const [headline = ""] = yield* textsOf(page, ".headline")
      const lacking = headline.match(/n\d+/g) ?? assert.fail(headline)
      assert.includeMembers(yield* Effect.promise(() => page.locator("#trace .name").allTextContents()), [
        ...lacking,
        "never",
        "broadcast"
      ])
      assertMentions((yield* textsOf(page, ".words li:visible")).join(), ...lacking, "nobody sent it there")
      assertMentions((yield* textsOf(page, "section:has(#trace)")).join(), "100 of the 150")
    })
  )

  it.effect(
    "the trace in a large cluster keeps the first hops, and its list of nodes that lack the value expands",
    () =>
      Effect.gen(function* () {
        const plainFanout = "--meeting-ms 0 --repair-interval-ms 0 --fanout 2"
        const folder = yield* simulate(`--node-count 150 --latency 10 --time-limit 1 ${plainFanout}`)
        const { page } = yield* visit(`${folder}/index.html`)
        yield* drawn(page)
        yield* Effect.promise(async () => {
          const sentences = await page.locator(".words li").allTextContents()
          const firstHops = sentences
            .filter((text) => /hop [0-3]$/.test(text))
            .flatMap((text) => text.match(/n\d+/g) ?? [])
          assert.isAbove(new Set(firstHops).size, 7)
          assert.includeMembers(await page.locator("#trace .name").allTextContents(), firstHops)

          const lacking = page.locator(".words li", { hasText: "nobody sent it there" })
          const [, more] = /and (\d+) more/.exec(await lacking.innerText()) ?? []
          await lacking.locator("summary").click()
          assert.strictEqual(new Set((await lacking.innerText()).match(/n\d+/g)).size, 3 + Number(more))
        })
      })
  )

  it.effect.each([true, false])(
    "a killed node is drawn with the values that its reads show; it reloads: %s",
    (reloads) =>
      Effect.gen(function* () {
        const cwd = yield* emptyFolder
        const flags = "-w broadcast --node-count 2 --rate 10 --time-limit 5 --nemesis kill --nemesis-interval 2"
        const bin = `${root}/test/browser/forwards-once.cjs`
        yield* run("", {
          args: ["test", "--bin", bin, ...flags.split(" "), "--virtual-time", "--out", "run"],
          cwd,
          env: { RELOADS: String(reloads) }
        })
        const { page } = yield* visit(`${cwd}/run/index.html`)
        yield* drawn(page)
        // The page opens on a value that n1 lacks. The first value reached both nodes before the kill.
        const presses = Number(yield* Effect.promise(() => page.locator("#timeline").getAttribute("aria-valuenow")))
        const keys = [...Array<string>(presses).fill("ArrowLeft"), ...Array<string>(20).fill("Shift+ArrowRight")]
        for (const key of keys) yield* Effect.promise(() => page.keyboard.press(key))
        yield* Effect.promise(async () => {
          await page.getByRole("slider", { name: "Moment" }).press("End")
          assert.strictEqual(await page.locator("#cluster .knows").count(), reloads ? 2 : 1)
        })
      })
  )

  it.effect(
    "a node that is killed twice, with no read between, has its values drawn as unknown from the first kill",
    () =>
      Effect.gen(function* () {
        const cwd = yield* emptyFolder
        const kill = { _tag: "Amnesia", nodes: ["n1"], disks: true }
        const script = {
          workload: "broadcast",
          nodes: ["n0", "n1"],
          time_limit: 1000,
          requests: [{ id: 1, at: 10, node: "n0", client: 0, request: { type: "broadcast", message: 0 } }],
          faults: [200, 600].map((from) => ({ from, to: from + 100, fault: kill }))
        }
        const fs = yield* FileSystem.FileSystem
        yield* fs.writeFileString(`${cwd}/script.json`, JSON.stringify(script))
        const bin = `${root}/test/browser/forwards-once.cjs`
        yield* run("", {
          args: ["test", "--bin", bin, "--script", "script.json", "--virtual-time", "--out", "run"],
          cwd
        })
        const { page } = yield* visit(`${cwd}/run/index.html`)
        yield* drawn(page)
        yield* Effect.promise(() => page.getByRole("slider", { name: "Moment" }).press("Home"))
        // The first time at which n1 is drawn in each way, in tenths of a second.
        const states = new Map<string, number>()
        const n1 = page.locator("#cluster g", { hasText: "n1" })
        for (let event = 0; event < 10; event++) {
          yield* Effect.promise(() => page.getByRole("button", { name: "Next event" }).click())
          const state = (yield* Effect.promise(() => n1.getAttribute("class"))) ?? ""
          const tenths = Math.floor(10 * Number.parseFloat((yield* textsOf(page, ".now strong")).join()))
          if (tenths > 0 || state !== "") states.getOrInsert(state, tenths)
        }
        assert.deepStrictEqual(Object.fromEntries(states), { knows: 0, unknown: 2, "": 6 })
        assert.isNotEmpty(yield* Effect.promise(() => page.locator("#trace .unknown").getAttribute("d")))
        assert.include((yield* textsOf(page, "#viewer")).join(), "unknown")
      })
  )

  it.effect("the page of a search of a program traces the lost value", () =>
    Effect.gen(function* () {
      const folder = yield* emptyFolder
      const flags = "-w broadcast --node-count 2 --rate 10 --time-limit 1 --nemesis loss --loss-rate 1 --jobs 1"
      const bin = `${root}/test/browser/forwards-once.cjs`
      yield* run("", { args: ["search", "--bin", bin, ...flags.split(" "), "--out", folder] })
      const { page } = yield* visit(`${folder}/index.html`)
      yield* drawn(page)
      assert.match((yield* textsOf(page, ".heading h2")).join(), /^Trace of value \d/)
      assertMentions((yield* textsOf(page, ".words")).join(), "never learned", "dropped")
    })
  )
})
