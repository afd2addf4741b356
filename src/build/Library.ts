/**
 * Inlines into `dist/lib` the imports that would not resolve in a user's installation, because the compiler leaves them
 * as they are: the text assets of the report page, the program of the journal's threads, Effect's Node platform, the
 * map's B+ tree, the decoding of files, and the writing of CSV.
 */
import { resolve } from "node:path"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as Effect from "effect/Effect"
import * as esbuild from "esbuild"

/** Resolves the text assets in `build/`, regardless of the importer's depth. */
const texts: esbuild.Plugin = {
  name: "texts",
  setup: ({ onResolve }) =>
    onResolve({ filter: /\.txt$/ }, ({ path }) => ({ path: resolve(path.replace(/^(?:\.\.\/)+/, "")) }))
}

/** Bundles into a module the texts that it imports, and the packages that are not dependencies of the library. */
const inline = (module: string, platform: esbuild.Platform) =>
  Effect.promise(() =>
    esbuild.build({
      entryPoints: [module],
      outfile: module,
      allowOverwrite: true,
      bundle: true,
      external: ["effect"],
      plugins: [texts],
      platform,
      format: "esm",
      logLevel: "warning"
    })
  )

const page = Effect.promise(() =>
  esbuild.build({
    entryPoints: ["dist/lib/harness/report/page/*.js", "dist/lib/harness/comparison/Page.js"],
    outdir: "dist/lib/harness",
    allowOverwrite: true,
    bundle: true,
    external: ["*.js"],
    packages: "external",
    plugins: [texts],
    format: "esm",
    logLevel: "warning"
  })
)

NodeRuntime.runMain(
  Effect.all([
    inline("dist/lib/node/runtime/process/Platform.js", "node"),
    inline("dist/lib/service/journal/NodeFiles.js", "node"),
    inline("dist/lib/service/journal/io/ThreadSource.js", "node"),
    inline("dist/lib/service/map/data/SortedMap.js", "browser"),
    inline("dist/lib/node/text/Encoding.js", "node"),
    inline("dist/lib/harness/comparison/Csv.js", "node"),
    page
  ])
)
