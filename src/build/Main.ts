/**
 * Builds the executable in `dist/`. First it builds the programs and the style of the pages that the executable writes. Each
 * comes with the licence texts of what it contains.
 */
import { setFlagsFromString } from "node:v8"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as NodeServices from "@effect/platform-node/NodeServices"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Path from "effect/Path"
import * as esbuild from "esbuild"
import * as Bytecode from "../cli/Bytecode.ts"
import * as Licences from "./Licences.ts"

const bundle = (options: esbuild.BuildOptions) =>
  // esbuild has printed what is wrong; there is nothing to add.
  Effect.promise(() => esbuild.build({ bundle: true, minify: true, metafile: true, logLevel: "warning", ...options }))

/** The parts of the pages, as text files that `src/harness/report/page` imports. */
const page = bundle({
  entryPoints: [
    "src/harness/report/page/browser/Charts.ts",
    "src/harness/report/page/browser/Sorting.ts",
    "src/harness/report/page/browser/View.ts",
    "src/harness/report/page/browser/Style.css"
  ],
  format: "iife",
  target: "es2022",
  outdir: "build/page",
  outExtension: { ".js": ".js.txt", ".css": ".css.txt" }
})

/**
 * Leaves out the compiler of schemas, which needs `new Function`: pages forbid that. Effect interprets schemas where nothing
 * compiles them.
 */
const interpreted: esbuild.Plugin = {
  name: "interpreted",
  setup: ({ onLoad }) =>
    onLoad({ filter: /SchemaJITCompiler\.js$/ }, () => ({ contents: "export const enable = () => undefined" }))
}

/** The programs and the style of the playground. */
const playground = bundle({
  entryPoints: [
    "src/harness/playground/browser/Play.ts",
    "src/harness/playground/browser/Worker.ts",
    "src/harness/playground/browser/Playground.css"
  ],
  plugins: [interpreted],
  format: "iife",
  target: "es2022",
  outdir: "build/page",
  outExtension: { ".js": ".js.txt", ".css": ".css.txt" }
})

/** The program that writes the page of the playground, with all that is in it. */
const writer = bundle({
  entryPoints: ["src/harness/playground/Page.ts"],
  format: "esm",
  platform: "node",
  target: "node20",
  outdir: "build/page",
  outExtension: { ".js": ".mjs" }
})

const writePlayground = Effect.gen(function* () {
  const fs = yield* FileSystem.FileSystem
  const path = yield* Path.Path
  const { metafile } = yield* playground
  yield* fs.writeFileString("build/page/PlaygroundLicences.txt", yield* Licences.collect(metafile))
  yield* writer
  const { href } = yield* path.toFileUrl(path.resolve("build/page/Page.mjs"))
  const { page: html }: typeof import("../harness/playground/Page.ts") = yield* Effect.promise(() => import(href))
  yield* fs.writeFileString("dist/playground.html", html())
})

/** What the executable loads only when it is asked for it. Each is a bundle of its own. */
const lazy: Readonly<Record<string, string>> = {
  "./Client.ts": "./Nats.cjs",
  "./Exporters.ts": "./Exporters.cjs"
}

/** Leaves what is loaded later to bundles of their own. */
const apart: esbuild.Plugin = {
  name: "apart",
  setup: ({ onResolve }) => {
    onResolve({ filter: /^\.\// }, ({ kind, path }) => {
      const bundled = kind === "dynamic-import" ? lazy[path] : undefined
      return bundled === undefined ? undefined : { path: bundled, external: true }
    })
  }
}

/** The executable, the two bundles that it chooses from, the one that threads of the command `simulate` run, and the lazy ones. */
const executable = bundle({
  entryPoints: {
    "maelstrom-gossip": "src/bin.ts",
    "cli/Node": "src/cli/Node.ts",
    "cli/Main": "src/cli/Main.ts",
    "cli/Thread": "src/cli/runs/Thread.ts",
    "cli/Nats": "src/transport/nats/Client.ts",
    "cli/Exporters": "src/cli/Exporters.ts"
  },
  plugins: [apart],
  // What runs from bytecode has `require`, but no `import`.
  supported: { "dynamic-import": false },
  format: "cjs",
  platform: "node",
  target: "node20",
  outdir: "dist",
  outExtension: { ".js": ".cjs" }
})

/** Compiles all functions of a bundle. V8 takes bytecode only if the flags were the same as its own when that was saved. */
const compile = Effect.fnUntraced(function* (file: string) {
  const fs = yield* FileSystem.FileSystem
  const source = Buffer.from(yield* fs.readFile(file))
  setFlagsFromString("--no-lazy")
  const compiled = Bytecode.script(file, source)
  setFlagsFromString("--lazy")
  yield* fs.writeFile(Bytecode.fileOf(file), Bytecode.pack(source, compiled))
})

const main = Effect.gen(function* () {
  const fs = yield* FileSystem.FileSystem
  // Nothing that an older build made stays, except the library, which the compiler builds.
  const made = (yield* fs.exists("dist")) ? yield* fs.readDirectory("dist") : []
  const old = ["build", ...made.filter((name) => name !== "lib").map((name) => `dist/${name}`)]
  yield* Effect.forEach(old, (path) => fs.remove(path, { recursive: true, force: true }))
  const { metafile: inPage } = yield* page
  yield* fs.writeFileString("build/page/Licences.txt", yield* Licences.collect(inPage))
  const { metafile: inExecutable } = yield* executable
  yield* fs.writeFileString("dist/LICENSES.txt", yield* Licences.collect(inPage, inExecutable))
  yield* fs.chmod("dist/maelstrom-gossip.cjs", 0o755)
  yield* Effect.forEach(["dist/cli/Node.cjs", "dist/cli/Main.cjs"], compile)
  yield* writePlayground
})

main.pipe(Effect.provide(NodeServices.layer), NodeRuntime.runMain)
