/**
 * The playground's buttons: when they are offered, and that each press acts once.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type { Page } from "playwright-core"
import { write } from "../../src/harness/playground/Address.ts"
import { assertMentions } from "../Mentions.ts"
import { dist } from "../process/Executable.ts"
import { browse, visit } from "./Browser.ts"
import { act, open, scriptOf, seekToEnd, settle } from "./Playground.ts"

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true })

const secondsOf = async (page: Page) => Number.parseFloat(await page.locator(".now strong").innerText())

const verbsOf = async (page: Page) => (await scriptOf(page)).map((line) => line.split(" ")[1])

/** Opens the playground at a run in which only this script happens. */
const openScript = Effect.fnUntraced(function* (script: ReadonlyArray<string>) {
  const address = write({ flags: { rate: "0.001", latency: "100" }, script })
  return yield* visit(`${yield* dist}/playground.html#${address}`, { reducedMotion: "reduce" })
})

/** Drags over the timeline, and goes to the end of that range: about a quarter of the run, when clients still work. */
const seekToQuarter = async (page: Page): Promise<void> => {
  const timeline = page.locator("#timeline svg")
  const { width = NaN } = (await timeline.boundingBox()) ?? {}
  await timeline.dragTo(timeline, {
    sourcePosition: { x: 0.2 * width, y: 40 },
    targetPosition: { x: 0.3 * width, y: 40 }
  })
  await seekToEnd(page)
  assert.closeTo(await secondsOf(page), 5, 3)
}

browse("the actions of the playground", (it) => {
  it.effect("playback pauses while a fault can still be healed, and later only a broadcast is offered", () =>
    Effect.gen(function* () {
      const { consoleOutput, page } = yield* open()
      yield* Effect.promise(async () => {
        await page.getByLabel("Speed").selectOption("4")
        await act(page, "n3", "Cut it off")
        await button(page, "Play").waitFor()
        assert.isBelow(Number.parseFloat(await page.locator(".now strong").innerText()), 10)
        assertMentions(await page.locator(".tools").innerText(), "10 s")
        await act(page, "n3", "Heal it")
        assert.deepStrictEqual(await verbsOf(page), ["broadcast", "cut-off", "heal"])

        await page.getByRole("button", { name: /^Undo \d+ heal/ }).click()
        await settle(page)
        await seekToEnd(page)
        assert.deepStrictEqual(await page.locator(".tools button:enabled").allInnerTexts(), ["Broadcast"])
      })
      assert.deepStrictEqual(consoleOutput, [])
    })
  )

  it.effect("after an action at the last pause, playback pauses again while the node can be healed", () =>
    Effect.gen(function* () {
      const { page } = yield* open()
      yield* Effect.promise(async () => {
        await page.getByLabel("Speed").selectOption("4")
        await act(page, "n3", "Cut it off")
        await button(page, "Play").waitFor()
        await act(page, "n4", "Cut it off")
        await button(page, "Play").waitFor()
        assert.match((await scriptOf(page)).at(-1) ?? "", /^99\d\d cut-off n4$/)
        assert.isTrue(await button(page, "Heal it").isEnabled())
      })
    })
  )

  it.effect("after the last fault is healed at the last pause, playback goes on to the end", () =>
    Effect.gen(function* () {
      const { page } = yield* open()
      yield* Effect.promise(async () => {
        await page.getByLabel("Speed").selectOption("4")
        await act(page, "n3", "Cut it off")
        await button(page, "Play").waitFor()
        await act(page, "n3", "Heal it")
        await button(page, "Play").waitFor()
        assert.match((await scriptOf(page)).at(-1) ?? "", /^99\d\d heal n3$/)
        assert.isAtLeast(await secondsOf(page), 10)
      })
    })
  )

  it.effect("a broadcast of a value that is known leaves the clock where it is, and says so", () =>
    Effect.gen(function* () {
      const { page } = yield* open()
      yield* Effect.promise(async () => {
        await page.keyboard.press("Shift+ArrowRight")
        await seekToEnd(page)
        const before = await secondsOf(page)
        await page.getByLabel("Value", { exact: true }).fill("hello")
        await act(page, "n1", "Broadcast")
        assert.closeTo(await secondsOf(page), before, 0.011)
        assert.isTrue(await button(page, "Play").isVisible())
        assertMentions(await page.locator("#headline").innerText(), '"hello"', "already known")
        await act(page, "n1", "Broadcast")
        assert.notInclude(await page.locator("#headline").innerText(), "already known")
      })
    })
  )

  it.effect("a broadcast of an old value at a node that lacks it is played from that moment", () =>
    Effect.gen(function* () {
      const address = "#rate=0.001&fanout=1&meeting-ms=0&repair-interval-ms=0&do=300+broadcast+n0+7"
      const { page } = yield* visit(`${yield* dist}/playground.html${address}`)
      yield* Effect.promise(async () => {
        await page.locator("#cluster svg").waitFor()
        await page.keyboard.press("Shift+ArrowRight")
        await seekToEnd(page)
        const before = await secondsOf(page)
        const lacking = (await page.locator("#cluster g:not(.knows)").first().textContent()) ?? ""
        await page.getByLabel("Value", { exact: true }).fill("7")
        await act(page, lacking, "Broadcast")
        assert.isAtLeast(await secondsOf(page), before)
        assert.notInclude(await page.locator("#headline").innerText(), "already known")
        assert.strictEqual(await page.locator("#cluster .knows", { hasText: lacking }).count(), 1)
      })
    })
  )

  it.effect.each([
    { what: "was lost at a crashed node", script: ["1000 crash n1", "1100 broadcast n1 7"] },
    { what: "waits at a paused node", script: ["1000 pause n1", "1100 broadcast n1 7"] },
    { what: "the node has lost in a wipe", script: ["100 broadcast n1 7", "1000 wipe n1"] }
  ])("a value that $what is not called known when it is broadcast there again", ({ script }) =>
    Effect.gen(function* () {
      const { page } = yield* openScript(script)
      yield* Effect.promise(async () => {
        await seekToQuarter(page)
        await page.getByLabel("Value", { exact: true }).fill("7")
        await act(page, "n1", "Broadcast")
        assert.match((await scriptOf(page)).at(-1) ?? "", /^\d+ broadcast n1 7$/)
        assert.lengthOf(await scriptOf(page), 3)
        assert.notInclude(await page.locator("#headline").innerText(), "already known")
      })
    })
  )

  it.effect("after a wipe, the headline says until when the node lacked the value, and gives no shorter time", () =>
    Effect.gen(function* () {
      const { page } = yield* open({ reducedMotion: "reduce" })
      yield* Effect.promise(async () => {
        await seekToEnd(page)
        await act(page, "n3", "Wipe it")
        const headline = await page.locator("#headline").innerText()
        assertMentions(headline, "n3", "wiped", "n3 lost 1 value")
        assert.notInclude(headline, "of its broadcast")
        // n3 is down until the clients stop, at 10 s.
        assert.isAbove(Number(/again by ([\d.]+) s/.exec(headline)?.[1]), 10)
      })
    })
  )

  it.effect.each([390, 1200])(
    "as faults are added, the buttons and the nodes stay in place, and every fault can be read, %i pixels wide",
    (width) =>
      Effect.gen(function* () {
        const { page } = yield* open({ reducedMotion: "reduce", width })
        const positions = () =>
          page.evaluate<Array<number>>(
            `[...document.querySelectorAll(".tools button, #cluster")].map((one) => one.getBoundingClientRect().y + scrollY)`
          )
        const heightOfHeadline = async () => (await page.locator("#headline").boundingBox())?.height ?? NaN
        yield* Effect.promise(async () => {
          await seekToEnd(page)
          const before = await positions()
          const heightBefore = await heightOfHeadline()
          await act(page, "n3", "Wipe it")
          await act(page, "n4", "Cut it off")
          await act(page, "n5", "Pause it")
          await act(page, "n6", "Crash it")
          await act(page, "n6", "Broadcast")
          assert.isAbove(await heightOfHeadline(), 2 * heightBefore)
          assert.deepStrictEqual(await positions(), before)

          const faults = page.locator(".active-faults")
          assertMentions(await faults.innerText(), "n3", "n4", "n5", "n6")
          assert.isTrue(await faults.evaluate((one) => one.scrollWidth <= one.clientWidth))
          const { width: listWidth = NaN, x = NaN } = (await faults.boundingBox()) ?? {}
          assert.isAtMost(x + listWidth, width)
        })
      })
  )

  it.effect("Heal is offered for a fault of the script, and not for a random fault or a healthy node", () =>
    Effect.gen(function* () {
      const address = "#latency=100&nemesis=pause&nemesis-interval=2"
      const { page } = yield* visit(`${yield* dist}/playground.html${address}`, { reducedMotion: "reduce" })
      yield* Effect.promise(async () => {
        const heal = button(page, "Heal it")
        const node = page.getByLabel("Node", { exact: true })
        // The page begins at the slowest value, which a pause holds up.
        await page.getByRole("slider", { name: "Moment" }).fill("1")
        const paused = (await page.locator("#cluster g:has(.box)").first().textContent()) ?? ""
        await node.selectOption(paused)
        assert.isFalse(await heal.isEnabled())
        await act(page, paused, "Cut it off")
        assert.isTrue(await heal.isEnabled())
        await node.selectOption(paused === "n0" ? "n1" : "n0")
        assert.isFalse(await heal.isEnabled())
        await act(page, paused, "Heal it")
        assert.isFalse(await heal.isEnabled())
      })
    })
  )

  it.effect("neither a double click nor the space key repeats an action or an undo", () =>
    Effect.gen(function* () {
      const { page } = yield* open({ reducedMotion: "reduce" })
      const time = page.locator(".now strong")
      /** Checks that the script has these verbs, and that space then steps to the next event and changes no line. */
      const assertDone = async (...verbs: ReadonlyArray<string>) => {
        await settle(page)
        assert.deepStrictEqual(await verbsOf(page), [...verbs])
        const before = await time.innerText()
        await page.keyboard.press("Space")
        await settle(page)
        assert.deepStrictEqual(await verbsOf(page), [...verbs])
        assert.notStrictEqual(await time.innerText(), before)
      }
      yield* Effect.promise(async () => {
        await button(page, "Broadcast").dblclick()
        await assertDone("broadcast", "broadcast")
        await act(page, "n3", "Pause it")
        await assertDone("broadcast", "broadcast", "pause")
        // With this delay, the list has changed by the second click.
        await page.getByRole("button", { name: "Undo" }).first().dblclick({ delay: 150 })
        await assertDone("broadcast", "pause")
      })
    })
  )
})
