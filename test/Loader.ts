/**
 * Lets Node.js itself import the sources in a test, by doing the two things for which the build has a bundler.
 */
import { readFileSync } from "node:fs"
import { enableCompileCache, registerHooks } from "node:module"
import manifest from "../package.json" with { type: "json" }

/** The source file of each public module. The examples import the package by its name, as users do. */
const sources = new Map(
  Object.entries(manifest.exports).map(([path, built]) => [
    path.replace(".", manifest.name),
    import.meta.resolve(`.${built.replace(/dist\/lib\/(.*)\.js$/, "src/$1.ts")}`)
  ])
)

registerHooks({
  resolve: (specifier, context, next) => next(sources.get(specifier) ?? specifier, context),
  load: (url, context, next) =>
    url.endsWith(".txt")
      ? { format: "json", source: JSON.stringify(readFileSync(new URL(url), "utf8")), shortCircuit: true }
      : next(url, context)
})

// Otherwise each worker would strip the types from each source file again.
enableCompileCache()
