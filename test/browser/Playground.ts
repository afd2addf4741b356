/**
 * Helpers that operate the playground.
 */
import * as Effect from "effect/Effect"
import type { Page } from "playwright-core"
import { dist } from "../process/Executable.ts"
import { type PageOptions, visit } from "./Browser.ts"

/** Opens the playground, and waits until it shows a run. */
export const open = Effect.fnUntraced(function* (options: PageOptions = {}) {
  const opened = yield* visit(`${yield* dist}/playground.html`, options)
  yield* Effect.promise(() => opened.page.locator("#cluster svg").waitFor())
  return opened
})

/** Waits until the run that was asked for is shown or refused. */
export const settle = (page: Page): Promise<void> => page.locator("#stop").waitFor({ state: "hidden" })

/** Presses the button of an action at a node, and waits for the result. */
export const act = async (page: Page, node: string, action: string): Promise<void> => {
  await page.getByLabel("Node", { exact: true }).selectOption(node)
  await page.getByRole("button", { name: action, exact: true }).click()
  await settle(page)
}

/** The lines of the script that the page shows. */
export const scriptOf = (page: Page): Promise<Array<string>> => page.locator("#script code").allInnerTexts()

/** Moves the time slider to its end. */
export const seekToEnd = async (page: Page): Promise<void> => {
  await page.getByRole("slider", { name: "Moment" }).press("End")
}
