/**
 * Bundles and runs a tool: `node test/tools/Bundle.mjs FILE.ts`. Node could not run it as it is, because the journal
 * and the report pages import text files. Further `.ts` files are programs that the first one spawns, and are bundled
 * beside it. The remaining arguments are passed on.
 */
import { basename, dirname, resolve } from "node:path"
import process from "node:process"
import { pathToFileURL } from "node:url"
import { build } from "esbuild"

const [node = "", , ...given] = process.argv
const count = given.findIndex((argument) => !argument.endsWith(".ts"))
const files = count === -1 ? given : given.slice(0, count)
const [main = ""] = files

const outdir = resolve("node_modules/.cache", basename(dirname(main)))
await build({
  entryPoints: files,
  outdir,
  bundle: true,
  packages: "external",
  platform: "node",
  format: "esm",
  target: "node26",
  outExtension: { ".js": ".mjs" },
  logLevel: "warning"
})
const program = resolve(outdir, basename(main, ".ts") + ".mjs")
process.argv = [node, program, ...given.slice(files.length)]
await import(pathToFileURL(program).href)
