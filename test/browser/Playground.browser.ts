/**
 * The playground in a browser: the user's actions, and that the command line reproduces them.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import type { Page } from "playwright-core"
import { read } from "../../src/harness/playground/Address.ts"
import type { RunData } from "../../src/harness/playground/Engine.ts"
import { unpack } from "../../src/harness/report/recording/Recording.ts"
import { assertMentions } from "../Mentions.ts"
import { dist, emptyFolder, file, run } from "../process/Executable.ts"
import { browse, textsOf, visit } from "./Browser.ts"
import { act, open, seekToEnd, settle } from "./Playground.ts"

const addressOf = (page: Page): string => new URL(page.url()).hash.slice(1)

/** The run that the page's worker simulates for a URL fragment. */
const simulated = (page: Page, address: string) =>
  Effect.promise(() =>
    page.evaluate<RunData>(`new Promise((resolve) => {
      const program = new Blob([document.getElementById("engine").textContent])
      const worker = new Worker(URL.createObjectURL(program))
      worker.onmessage = ({ data }) => data._tag === "Shown" && resolve(data.run)
      worker.postMessage(${JSON.stringify(read(address))})
    })`)
  )

browse("the playground", (it) => {
  it.effect("actions in the playground are reproduced by its URL, and by the command line, message for message", () =>
    Effect.gen(function* () {
      const { consoleOutput, page, requests } = yield* open()
      yield* Effect.promise(async () => {
        await page.getByRole("link", { name: "Cut off, and back" }).click()
        const headline = page.locator("#headline", { hasText: "n4 was cut off" })
        await headline.waitFor()
        await page.getByRole("slider", { name: "Moment" }).fill("1")
        await page.getByLabel("Node", { exact: true }).selectOption("n3")
        await page.getByRole("button", { name: "Cut it off" }).click()
        await page.locator("#script li", { hasText: "cut-off n3" }).waitFor()
        // With the keyboard, and exactly at the time of an event.
        await page.getByRole("button", { name: "Next event" }).click()
        await page.getByLabel("Value", { exact: true }).fill("it's <b>me</b>")
        await page.getByRole("button", { name: "Broadcast", exact: true }).focus()
        await page.keyboard.press("Enter")
        await page.locator("#script li", { hasText: "<b>me</b>" }).waitFor()
        await page.getByRole("heading", { name: 'Trace of value "it\'s <b>me</b>"' }).waitFor()
        // Broadcasting the same value again would do nothing, so another is suggested.
        assert.strictEqual(await page.getByLabel("Value", { exact: true }).inputValue(), "news 2")
      })
      const address = addressOf(page)
      const script = yield* textsOf(page, "#script code")
      assert.lengthOf(script, 6)

      const folder = yield* emptyFolder
      yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(`${folder}/script.txt`, script.join("\n")))
      const [command = ""] = yield* textsOf(page, "#command")
      const args = command.split(" ").slice(1)
      const { stdout } = yield* run("", { args: [...args, "--out", "run"], cwd: folder })
      assert.deepStrictEqual(read(stdout.split("\n")[0]?.split("#")[1] ?? ""), read(address))

      const { columns, texts } = yield* simulated(page, address)
      const lines = (yield* file(`${folder}/run`, "messages.jsonl")).split("\n")
      const { messages } = unpack(columns)
      assert.isAbove(messages.length, 100)
      assert.deepStrictEqual(
        texts,
        messages.map(({ id }) => JSON.parse(lines[id] ?? "").text)
      )
      assert.deepStrictEqual(consoleOutput, [])
      for (const request of requests) assert.match(request, /^(file|blob):/)
    })
  )

  it.effect("a run without any settings is the default one, and has a URL that reproduces it", () =>
    Effect.gen(function* () {
      const { consoleOutput, page } = yield* open()
      yield* Effect.promise(async () => {
        const defaultCommand = page.locator("#command").getByText("maelstrom-gossip simulate", { exact: true })
        await page.evaluate("location.hash = 'seed=7'")
        await page.locator("#command", { hasText: "--seed 7" }).waitFor()
        const seed = page.locator("[name=seed]")
        await seed.fill((await seed.getAttribute("value")) ?? "")
        await page.locator("#settings button").click()
        await defaultCommand.waitFor()
        assert.match(page.url(), /#$/)
        await page.reload()
        await defaultCommand.waitFor()
      })
      assert.deepStrictEqual(consoleOutput, [])
    })
  )

  it.effect("a scene that is selected while an action is still being simulated starts from its beginning", () =>
    Effect.gen(function* () {
      const { consoleOutput, page } = yield* open()
      yield* Effect.promise(async () => {
        await page.locator("#trace").focus()
        await page.keyboard.press("ArrowDown")
        await page.locator(".message pre").waitFor()
        await page.evaluate(`(() => {
          document.querySelector(".tools button").click()
          document.querySelector("#scenes a[href*=cut-off]").click()
        })()`)
        await page.locator("#headline", { hasText: "n4 was cut off" }).waitFor()
        assert.isTrue(await page.getByRole("button", { name: "Play" }).isVisible())
        // A message text from the previous run must not stay on screen.
        assert.strictEqual(await page.locator(".message pre").count(), 0)
      })
      assert.deepStrictEqual(consoleOutput, [])
    })
  )

  it.effect(
    "playback resumes at an action, even after the end of a value's trace or when disk syncs delayed the start",
    () =>
      Effect.gen(function* () {
        const { consoleOutput, page } = yield* open()
        const titled = (name: string | RegExp) => page.getByRole("heading", { name }).waitFor()
        yield* Effect.promise(async () => {
          await seekToEnd(page)
          await act(page, "n3", "Crash it")
          await titled(/^All messages from 1\.3 s to /)

          // In this run, disk syncs take time before clients start.
          await page.evaluate(`location.hash = "rate=0.001&latency=100&do=300+broadcast+n0+1&do=400+crash+n3"`)
          await titled("Trace of value 1")
          await act(page, "n1", "Broadcast")
          await titled('Trace of value "news"')
          await page.getByLabel("Node", { exact: true }).selectOption("n3")
          await page.getByLabel("Value", { exact: true }).press("Enter")
          await titled('Trace of value "news 2"')
          assertMentions(await page.locator(".words").last().innerText(), "n3 never", "dropped", "crash")
        })
        assert.deepStrictEqual(consoleOutput, [])
      })
  )

  it.effect("an action after a rejected one applies to the displayed run", () =>
    Effect.gen(function* () {
      const address = "#rate=0.001&latency=100&do=300+cut-off+n3&do=310+broadcast+n0+1"
      const { page } = yield* visit(`${yield* dist}/playground.html${address}`)
      const script = yield* Effect.promise(async () => {
        await page.locator("#cluster svg").waitFor()
        await page.getByLabel("Value", { exact: true }).fill("9007199254740993")
        await page.getByRole("button", { name: "Broadcast", exact: true }).click()
        await page.locator("#headline.alert", { hasText: "2^53" }).waitFor()
        await page.getByLabel("Value", { exact: true }).fill("news")
        await page.getByRole("button", { name: "Broadcast", exact: true }).click()
        await page.getByRole("heading", { name: 'Trace of value "news"' }).waitFor()
        return page.locator("#script code").allInnerTexts()
      })
      assert.deepStrictEqual(
        script.map((line) => line.split(" ")[1]),
        ["cut-off", "broadcast", "broadcast"]
      )
    })
  )

  it.effect("the keyboard undoes one action after another, and submitting the form scrolls to the new run", () =>
    Effect.gen(function* () {
      const { page } = yield* open()
      yield* Effect.promise(async () => {
        await page.getByRole("link", { name: "Cut off, and back" }).click()
        const undo = page.getByRole("button", { name: "Undo" })
        await undo.nth(3).focus()
        await page.keyboard.press("Enter")
        await undo.nth(3).waitFor({ state: "detached" })
        await page.keyboard.press("Enter")
        await undo.nth(2).waitFor({ state: "detached" })
        assert.strictEqual(await undo.count(), 2)

        await page.getByLabel("Seed").fill("3")
        await page.getByRole("button", { name: "Simulate" }).click()
        const { y = NaN } = (await page.locator("#headline").boundingBox()) ?? {}
        // The scroll position is rounded to a pixel, and the layout is not.
        assert.isAbove(y, -1)
      })
    })
  )

  it.effect("a reload and the Back button keep the selected value, and a click on the scene does not", () =>
    Effect.gen(function* () {
      const { page } = yield* open()
      const titled = (name: string) => page.getByRole("heading", { name: `Trace of value "${name}"` }).waitFor()
      yield* Effect.promise(async () => {
        const scene = page.getByRole("link", { name: "Cut off, and back" })
        await scene.click()
        await titled("here")
        await page.getByRole("button", { name: "→" }).click()
        await page.reload()
        await settle(page)
        assert.strictEqual(await page.locator(".heading h2").innerText(), 'Trace of value "there"')
        await act(page, "n1", "Broadcast")
        await page.reload()
        await titled("news")
        await page.goBack()
        await titled("there")
        await scene.click()
        await titled("here")
      })
    })
  )

  it.effect("a shared link opens on the selected value", () =>
    Effect.gen(function* () {
      const { page } = yield* visit(`${yield* dist}/playground.html#latency=100`)
      yield* Effect.promise(() => page.getByRole("button", { name: "→" }).click())
      const other = yield* visit(`${yield* dist}/playground.html#${addressOf(page)}`)
      yield* Effect.promise(() => other.page.locator("#trace svg").waitFor())
      assert.deepStrictEqual(yield* textsOf(other.page, ".heading h2"), yield* textsOf(page, ".heading h2"))
    })
  )

  it.effect("selecting the current scene restarts it", () =>
    Effect.gen(function* () {
      const { page } = yield* open()
      yield* Effect.promise(async () => {
        const scene = page.getByRole("link", { name: "Word gets around" })
        const begun = page.locator(".now strong", { hasText: "0.30 s" })
        // The page opens at this moment too. Only after leaving it does its return show that the new run has arrived.
        const advanceAndChoose = async () => {
          await page.getByRole("button", { name: "Next event" }).click()
          await page.locator(".now strong", { hasNotText: "0.30 s" }).waitFor()
          await scene.click()
          await begun.waitFor()
        }
        await advanceAndChoose()
        await advanceAndChoose()
        assert.strictEqual(await scene.getAttribute("aria-current"), "true")
        await page.evaluate("location.hash = 'seed=7'")
        await page.locator("#scenes:not(:has([aria-current=true]))").waitFor()
      })
    })
  )

  it.effect("the selected playback speed carries over to the next run", () =>
    Effect.gen(function* () {
      // Fake three animation frames, a tenth of a second apart.
      const before = `{
        let frames = 0
        globalThis.requestAnimationFrame = (show) => (frames < 3 ? setTimeout(show, 0, 100 * ++frames) : 0)
      }`
      const { page } = yield* open({ before })
      yield* Effect.promise(async () => {
        await page.getByLabel("Speed").selectOption("4")
        await page.getByRole("link", { name: "Cut off, and back" }).click()
        await page.locator(".now strong", { hasText: "1.50 s" }).waitFor()
        await page.getByRole("button", { name: "Play" }).click()
        // A message takes 100 ms, which plays for one second at speed 1.
        await page.locator(".now strong", { hasText: "1.58 s" }).waitFor({ timeout: 60_000 })
      })
    })
  )

  it.effect("a click among many nodes selects the nearest", () =>
    Effect.gen(function* () {
      const { page } = yield* visit(`${yield* dist}/playground.html#node-count=200&rate=0.001&time-limit=0`)
      yield* Effect.promise(async () => {
        await page.locator("#cluster svg").waitFor()
        await page.locator("#cluster g", { hasText: /^n50$/ }).locator("circle").click()
        assert.strictEqual(await page.getByLabel("Node", { exact: true }).inputValue(), "n50")
      })
    })
  )

  it.effect.each(["light", "dark"] as const)("the playground fits on a phone, %s", (colorScheme) =>
    Effect.gen(function* () {
      const { consoleOutput, page } = yield* open({ colorScheme, width: 390 })
      // Values can be arbitrarily long.
      yield* Effect.promise(async () => {
        await page.getByLabel("Value", { exact: true }).fill("x".repeat(300))
        await page.getByRole("button", { name: "Broadcast", exact: true }).click()
        await page.getByRole("heading", { name: /^Trace of value "x/ }).waitFor()
      })
      const widest = yield* Effect.promise(() => page.evaluate<number>("document.documentElement.scrollWidth"))
      assert.isAtMost(widest, 390)
      assert.deepStrictEqual(consoleOutput, [])
    })
  )

  it.effect.each(["", "#node-count=200&rate=0.001&time-limit=0"])(
    "Play and the buttons that break things are on the first screen of a laptop, at %j",
    (address) =>
      Effect.gen(function* () {
        const { page } = yield* visit(`${yield* dist}/playground.html${address}`, { width: 1280 })
        yield* Effect.promise(async () => {
          await page.locator("#cluster svg").waitFor()
          for (const part of [
            page.getByRole("button", { name: "Play" }),
            page.locator(".tools"),
            page.locator("#cluster")
          ]) {
            // oxlint-disable-next-line no-await-in-loop -- one page answers one query at a time
            const { height = NaN, y = NaN } = (await part.boundingBox()) ?? {}
            assert.isBelow(y + height, 800)
          }
        })
      })
  )

  it.effect.each([
    ["node-count=5000", "200"],
    ["rate=100000&time-limit=86400", "10,000"]
  ])("a link to a run that is too large is refused at once, with the limit: %s", ([address, limit = ""]) =>
    Effect.gen(function* () {
      const { page } = yield* visit(`${yield* dist}/playground.html#${address}`)
      assertMentions(yield* Effect.promise(() => page.locator("#headline.alert").innerText()), limit)
    })
  )

  it.effect("a run that would take hours ends by the Stop button, or when a scene is chosen", () =>
    Effect.gen(function* () {
      const endless = "node-count=200&rate=0.1&time-limit=86400&latency=100"
      const { consoleOutput, page } = yield* visit(`${yield* dist}/playground.html#${endless}`)
      yield* Effect.promise(async () => {
        const stop = page.getByRole("button", { name: "Stop" })
        await stop.click()
        await page.locator("#headline", { hasText: "Stopped" }).waitFor()
        await page.reload()
        await stop.waitFor()
        await page.getByRole("link", { name: "Cut off, and back" }).click()
        await page.locator("#headline", { hasText: "n4 was cut off" }).waitFor()
        assert.isFalse(await stop.isVisible())
      })
      assert.deepStrictEqual(consoleOutput, [])
    })
  )

  it.effect("the playground says why a URL is rejected, and the Back button shows the last run again", () =>
    Effect.gen(function* () {
      const { consoleOutput, page } = yield* open()
      yield* Effect.promise(async () => {
        const first = await page.locator("#headline").innerText()
        await page.evaluate(`location.hash = "node-count=1e9&do=1+<img src=x>+n0"`)
        const refusal = page.locator("#headline.alert")
        await refusal.waitFor()
        assertMentions(await refusal.innerText(), "node_count", "1", "10,000")
        // The tools are disabled, because an action would apply to a run that is not displayed.
        assert.strictEqual(await page.locator(".tools[inert]").count(), 1)
        await page.goBack()
        await page.locator("#headline", { hasText: first }).waitFor()
      })
      assert.deepStrictEqual(consoleOutput, [])
    })
  )
})
