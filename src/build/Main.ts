/**
 * Builds the executable in `dist/`, after the scripts and styles of the HTML pages that it embeds. Each bundle comes
 * with the licence texts of its contents.
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as NodeServices from "@effect/platform-node/NodeServices"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Path from "effect/Path"
import * as esbuild from "esbuild"
import * as GossipFlags from "../cli/node/GossipFlags.ts"
import * as Licences from "./Licences.ts"

const bundle = (options: esbuild.BuildOptions) =>
  // esbuild prints its own errors, so there is nothing to add.
  Effect.promise(() => esbuild.build({ bundle: true, minify: true, metafile: true, logLevel: "warning", ...options }))

/** The scripts and styles of the report pages, as text files that `src/harness/report/page` imports. */
const page = bundle({
  entryPoints: [
    "src/harness/report/page/browser/Charts.ts",
    "src/harness/report/page/browser/Plots.ts",
    "src/harness/report/page/browser/Sorting.ts",
    "src/harness/report/page/browser/View.ts",
    "src/harness/report/page/browser/Style.css"
  ],
  format: "iife",
  // Reports are shared, so they must also open in older browsers.
  target: "es2022",
  outdir: "build/page",
  outExtension: { ".js": ".js.txt", ".css": ".css.txt" }
})

/**
 * Stubs out the schema JIT compiler, which needs `new Function`: the pages' content security policy forbids that.
 * Effect then falls back to interpreting schemas.
 */
const withoutSchemaJit: esbuild.Plugin = {
  name: "interpreted",
  setup: ({ onLoad }) =>
    onLoad({ filter: /SchemaJITCompiler\.js$/ }, () => ({ contents: "export const enable = () => undefined" }))
}

/** The scripts and styles of the playground. */
const playground = bundle({
  entryPoints: [
    "src/harness/playground/browser/Play.ts",
    "src/harness/playground/browser/Worker.ts",
    "src/harness/playground/browser/Playground.css"
  ],
  plugins: [withoutSchemaJit],
  format: "iife",
  target: "es2025",
  outdir: "build/page",
  outExtension: { ".js": ".js.txt", ".css": ".css.txt" }
})

/** The program that renders the playground as one self-contained page. */
const writer = bundle({
  entryPoints: ["src/harness/playground/Page.ts"],
  format: "esm",
  platform: "node",
  target: "node26",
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

/** The program of the journal's I/O threads, as a text file that `src/service/journal/io` imports. */
const journalThread = bundle({
  entryPoints: ["src/service/journal/io/ThreadMain.ts"],
  format: "cjs",
  platform: "node",
  target: "node26",
  outdir: "build/journal",
  outExtension: { ".js": ".js.txt" }
})

/** A module without Effect that is a bundle of its own, and is loaded only by the process that needs it. */
const externalize = (filter: RegExp, path: string): esbuild.Plugin => ({
  name: path,
  setup: ({ onResolve }) =>
    onResolve({ filter }, ({ kind }) => (kind === "dynamic-import" ? { path, external: true } : undefined))
})

const forNode: esbuild.BuildOptions = {
  // With `require`, Node need not start its ES module loader and scan a bundle for exports.
  supported: { "dynamic-import": false },
  format: "cjs",
  platform: "node",
  target: "node26",
  outdir: "dist",
  outExtension: { ".js": ".cjs" }
}

/** The entry point, the bundles that it dispatches to, the worker threads, and NATS's client. */
const executable = bundle({
  ...forNode,
  entryPoints: {
    "maelstrom-gossip": "src/bin.ts",
    "cli/Node": "src/cli/node/Main.ts",
    "cli/Main": "src/cli/Main.ts",
    "cli/Thread": "src/cli/runs/Thread.ts",
    "cli/SpreadThread": "src/cli/runs/SpreadThread.ts",
    "cli/JudgeThread": "src/cli/judge/ThreadMain.ts",
    "cli/Nats": "src/service/nats/Client.ts",
    "cli/Serve": "src/cli/commands/Serve.ts"
  },
  plugins: [externalize(/^\.\/Client\.ts$/, "./Nats.cjs")],
  define: { gossipFlagNames: JSON.stringify(GossipFlags.names.join(" ")), "import.meta.dirname": "__dirname" }
})

const shimSources = "src/harness/drivers/lockstep/shims"

/** What runs unmodified programs in virtual time. It is not minified, because it shows in the nodes' stack traces. */
const writeShims = Effect.gen(function* () {
  yield* bundle({
    entryPoints: { node: `${shimSources}/node/Main.ts`, go: `${shimSources}/go/Main.ts` },
    minify: false,
    format: "cjs",
    platform: "node",
    target: "node26",
    outdir: "dist/cli/shims",
    outExtension: { ".js": ".cjs" }
  })
  yield* FileSystem.FileSystem.use((fs) => fs.copy(`${shimSources}/python`, "dist/cli/shims/python"))
})

const main = Effect.gen(function* () {
  const fs = yield* FileSystem.FileSystem
  // Remove the output of earlier builds, except the library, which `tsc` builds.
  const existing = (yield* fs.exists("dist")) ? yield* fs.readDirectory("dist") : []
  const old = ["build", ...existing.filter((name) => name !== "lib").map((name) => `dist/${name}`)]
  yield* Effect.forEach(old, (path) => fs.remove(path, { recursive: true, force: true }))
  const { metafile: inPage } = yield* page
  yield* fs.writeFileString("build/page/Licences.txt", yield* Licences.collect(inPage))
  yield* journalThread
  const { metafile: inExecutable } = yield* executable
  yield* fs.writeFileString("dist/LICENSES.txt", yield* Licences.collect(inPage, inExecutable))
  yield* fs.chmod("dist/maelstrom-gossip.cjs", 0o755)
  yield* writeShims
  yield* writePlayground
})

main.pipe(Effect.provide(NodeServices.layer), NodeRuntime.runMain)
