/**
 * Puts into the library in `dist/lib` what its imports would not find at a user's, because the compiler leaves them as they are: the
 * texts that the page of a run consists of, and files as Node has them.
 */
import { resolve } from "node:path"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as Effect from "effect/Effect"
import * as esbuild from "esbuild"

/** Finds the texts in `build/`, from wherever they are imported. */
const texts: esbuild.Plugin = {
  name: "texts",
  setup: ({ onResolve }) =>
    onResolve({ filter: /\.txt$/ }, ({ path }) => ({ path: resolve(path.replace(/^(?:\.\.\/)+/, "")) }))
}

/** What the library needs of `@effect/platform-node`, on which it does not depend. */
const files = Effect.promise(() =>
  esbuild.build({
    entryPoints: ["dist/lib/journal/NodeFiles.js"],
    outdir: "dist/lib/journal",
    allowOverwrite: true,
    bundle: true,
    external: ["effect"],
    platform: "node",
    format: "esm",
    logLevel: "warning"
  })
)

const page = Effect.promise(() =>
  esbuild.build({
    entryPoints: ["dist/lib/harness/report/page/*.js"],
    outdir: "dist/lib/harness/report/page",
    allowOverwrite: true,
    bundle: true,
    external: ["*.js"],
    packages: "external",
    plugins: [texts],
    format: "esm",
    logLevel: "warning"
  })
)

NodeRuntime.runMain(Effect.all([files, page]))
