/**
 * Helpers that open the pages of the built executable in a browser.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { layer } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import type { Page } from "playwright-core"
import { emptyFolder, run } from "../process/Executable.ts"
import { Chromium, emptyPage } from "./Chromium.ts"

/** Groups tests that share one browser. */
export const browse = layer(Layer.merge(Chromium.layer, NodeServices.layer), { excludeTestServices: true })

/** Runs a simulation with these flags, and returns its output folder. */
export const simulate = Effect.fnUntraced(function* (flags: string, command = "simulate") {
  const folder = yield* emptyFolder
  yield* run("", { args: [command, ...flags.split(" "), "--out", folder] })
  return folder
})

/** The browser settings for a page. */
export interface PageOptions {
  readonly colorScheme?: "light" | "dark"
  readonly reducedMotion?: "reduce"
  readonly hasTouch?: boolean
  readonly width?: number
  /** A script that runs before those of the page. */
  readonly before?: string
}

/** Opens the page in this file, and records its console output, errors and network requests. */
export const visit = Effect.fnUntraced(function* (
  path: string,
  { before = "", width = 1200, ...options }: PageOptions = {}
) {
  const page = yield* emptyPage({ ...options, viewport: { width, height: 800 } })
  // Everything is slower on a busy machine. The test's own timeout catches hangs.
  page.setDefaultTimeout(300_000)
  yield* Effect.promise(() => page.addInitScript(before))
  const consoleOutput: Array<string> = []
  const requests: Array<string> = []
  page.on("console", (line) => consoleOutput.push(line.text()))
  page.on("pageerror", ({ message }) => consoleOutput.push(message))
  page.on("request", (request) => requests.push(request.url()))
  yield* Effect.promise(() => page.goto(`file://${path}`))
  return { consoleOutput, page, requests }
})

/** The inner texts of the elements that match a selector. */
export const textsOf = (page: Page, selector: string) => Effect.promise(() => page.locator(selector).allInnerTexts())
