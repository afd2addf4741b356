/**
 * Takes the README's screenshot of a report page. It uses the run of `npm start`, whose output the README also shows.
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as NodeServices from "@effect/platform-node/NodeServices"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import * as ChildProcess from "effect/process/ChildProcess"
import * as ChildProcessSpawner from "effect/process/ChildProcessSpawner"
import { Chromium, emptyPage } from "../../browser/Chromium.ts"

/** The width of the screenshot in pixels, about that of a rendered README. */
const width = 1000

const Manifest = Schema.fromJsonString(Schema.Struct({ scripts: Schema.Struct({ start: Schema.String }) }))

const main = Effect.gen(function* () {
  const fs = yield* FileSystem.FileSystem
  const { scripts } = yield* Schema.decodeEffect(Manifest)(yield* fs.readFileString("package.json"))
  const [node = "", ...start] = scripts.start.split(" ")
  const folder = yield* fs.makeTempDirectoryScoped()
  const spawner = yield* ChildProcessSpawner.ChildProcessSpawner
  yield* spawner.string(ChildProcess.make(node, [...start, "--out", folder]))

  const page = yield* emptyPage({ viewport: { width, height: 800 }, deviceScaleFactor: 1.5 })
  yield* Effect.promise(async () => {
    await page.goto(`file://${folder}/index.html`)
    await page.locator("#cluster svg").waitFor()
    // Crop above the cluster view, so that the screenshot ends with the trace of one value, which explains the run.
    const { y: height = 0 } = (await page.locator("section:has(#cluster)").boundingBox()) ?? {}
    await page.screenshot({
      path: "docs/pictures/page.png",
      fullPage: true,
      clip: { x: 0, y: 0, width, height }
    })
  })
})

main.pipe(Effect.scoped, Effect.provide(Layer.merge(Chromium.layer, NodeServices.layer)), NodeRuntime.runMain)
