/**
 * Debian's headless shell of Chromium. It renders as the full browser does, and opens a page faster.
 */
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import { type Browser, type BrowserContextOptions, chromium } from "playwright-core"

const args = [
  "--headless",
  "--no-sandbox",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync"
]

/** A running browser. It is shared, because starting it takes longer than most tests. */
export class Chromium extends Context.Service<Chromium, Browser>()("test/Chromium") {
  static readonly layer = Layer.effect(
    Chromium,
    Effect.acquireRelease(
      Effect.promise(() => chromium.launch({ executablePath: "/usr/bin/chromium-headless-shell", args })),
      (browser) => Effect.promise(() => browser.close())
    )
  )
}

/** An empty page, which is closed with the scope. */
export const emptyPage = (options: BrowserContextOptions) =>
  Effect.acquireRelease(
    Effect.flatMap(Chromium, (browser) => Effect.promise(() => browser.newPage(options))),
    (page) => Effect.promise(() => page.close())
  )
