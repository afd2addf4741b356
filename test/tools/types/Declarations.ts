/**
 * The declarations of a built package as one value, and the compiler's view of two of them.
 */
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync
} from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join, resolve } from "node:path"
import { API } from "typescript/unstable/sync"
import { findBreaks } from "./Breaks.ts"

/** The public modules of a version, and all that they need. */
export interface Declarations {
  readonly version: string
  /** The path of each module's file, by its subpath. */
  readonly modules: Readonly<Record<string, string>>
  /** The text of each file, by its path. */
  readonly files: Readonly<Record<string, string>>
}

/** Reads those of a checkout that has been built. */
export const read = (folder: string): Declarations => {
  const manifest: { version: string; exports: Record<string, string> } = JSON.parse(
    readFileSync(join(folder, "package.json"), "utf8")
  )
  const modules = Object.entries(manifest.exports)
    .filter(([, file]) => file.endsWith(".js"))
    .map(([subpath, file]) => [subpath.slice("./".length) || "index", file.replace(/\.js$/, ".d.ts")])
  const files = readdirSync(join(folder, "dist/lib"), { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".d.ts"))
    .map((file) => `dist/lib/${file}`)
    .toSorted()
    .map((file) => [file, readFileSync(join(folder, file), "utf8").replaceAll(/^ *\/\*\*.*?\*\//gms, "")])
  return { version: manifest.version, modules: Object.fromEntries(modules), files: Object.fromEntries(files) }
}

/** Lists the breaks between two versions. */
export const compare = (before: Declarations, after: Declarations): ReadonlyArray<string> => {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), "types-")))
  const api = new API({ cwd: folder })
  try {
    // Both versions must find the same Effect.
    symlinkSync(resolve("node_modules"), join(folder, "node_modules"), "junction")
    writeFileSync(join(folder, "package.json"), JSON.stringify({ type: "module" }))
    for (const [side, { files }] of Object.entries({ before, after })) {
      for (const [file, text] of Object.entries(files)) {
        mkdirSync(dirname(join(folder, side, file)), { recursive: true })
        writeFileSync(join(folder, side, file), text)
      }
    }
    const config = join(folder, "tsconfig.json")
    const compilerOptions = { module: "nodenext", types: ["node"], strict: true, exactOptionalPropertyTypes: true }
    writeFileSync(config, JSON.stringify({ compilerOptions }))
    const project = api.updateSnapshot({ openProjects: [config] }).getProject(config)
    if (project === undefined) throw new Error(`the compiler cannot open ${config}`)
    const { checker, program } = project
    const moduleAt = (side: string, file: string | undefined) => {
      const source = file === undefined ? undefined : program.getSourceFile(join(folder, side, file))
      return source && checker.getSymbolAtLocation(source)
    }
    // The index goes last, so that a break is named by its own module.
    const names = Object.keys(before.modules).toSorted((a, b) => Number(a === "index") - Number(b === "index"))
    const modules = names.map((name) => {
      const old = moduleAt("before", before.modules[name])
      if (old === undefined) throw new Error(`the module ${name} of ${before.version} has no declarations`)
      return [name, old, moduleAt("after", after.modules[name])] as const
    })
    return findBreaks(checker, modules)
  } finally {
    api.close()
    rmSync(folder, { recursive: true })
  }
}
