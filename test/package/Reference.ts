/**
 * The public modules of the package, and their doc comments.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import manifest from "../../package.json" with { type: "json" }
import { root } from "../process/Executable.ts"

/** The import paths without the package name, such as `node/Rpc`, each with its file. */
const paths = Object.entries(manifest.exports)
  .filter(([path]) => path !== "." && path !== "./package.json")
  .map(([path, file]) => [path.slice(2), /^\.\/dist\/lib\/(?<module>.+)\.js$/.exec(file)?.groups?.["module"]] as const)

/** The first path of a file is canonical; later ones are aliases. */
const canonicalPath = (file: string | undefined): string | undefined => paths.find(([, other]) => other === file)?.[0]

/** The file of each public module, without `src/` and `.ts`, by the path that users import. */
export const sources: ReadonlyMap<string, string> = new Map(
  paths.flatMap(([path, file]) => (file !== undefined && canonicalPath(file) === path ? [[path, file] as const] : []))
)

/** The public modules, by their canonical paths. */
export const publicModules: ReadonlyArray<string> = [...sources.keys()]

/** The aliases that released programs import, each with the canonical path. */
export const formerPaths: Readonly<Record<string, string | undefined>> = Object.fromEntries(
  paths.filter(([path]) => !sources.has(path)).map(([path, file]) => [path, canonicalPath(file)])
)

/** An export of a public module, or the module itself, with the comment before it. */
export interface Documented {
  readonly module: string
  /** The declaration as written, such as `const call`; undefined for the module itself. */
  readonly name: string | undefined
  /** The text of the comment, without asterisks; empty if there is none. */
  readonly comment: string
}

/** A doc comment, if any, and the line of code that begins an export. */
const exported =
  /(?:^\/\*\*(?<comment>(?:(?!\*\/).)*)\*\/\n)?^export (?:abstract )?(?<name>(?:const|class|interface|type|function\*?) \w+)/gms

const textOf = (comment: string | undefined): string => (comment ?? "").replaceAll(/^ *\* ?/gm, "").trim()

/** The module and all its exports. For an overloaded function, only the signatures that callers see. */
const documented = Effect.fnUntraced(function* (module: string) {
  const fs = yield* FileSystem.FileSystem
  const text = yield* fs.readFileString(`${root}/src/${sources.get(module)}.ts`)
  const own = /^\/\*\*(?<comment>(?:(?!\*\/).)*)\*\//s.exec(text)?.groups?.["comment"]
  const found = [...text.matchAll(exported)].map(({ groups }): Documented => ({
    module,
    name: groups?.["name"],
    comment: textOf(groups?.["comment"])
  }))
  // The last signature of an overloaded function is that of its implementation.
  const signatures = (name: string | undefined) => found.filter((one) => one.name === name).length
  const isImplementation = (one: Documented, at: number) =>
    signatures(one.name) > 1 && !found.slice(at + 1).some(({ name }) => name === one.name)
  return [
    { module, name: undefined, comment: textOf(own) },
    ...found.filter((one, at) => !isImplementation(one, at))
  ] satisfies ReadonlyArray<Documented>
})

/** Every export of the package, with its doc comment. */
export const documentation = Effect.map(Effect.forEach(publicModules, documented), (all) => all.flat())

/** The `@example` programs of these comments, by generated file name. */
export const examples = (all: ReadonlyArray<Documented>): ReadonlyMap<string, string> => {
  const programs = all.flatMap(({ comment, module }) =>
    [...comment.matchAll(/^@example\n```ts\n(?<code>.*?)^```$/gms)].map(
      ({ groups }) => [module, groups?.["code"] ?? ""] as const
    )
  )
  return new Map(programs.map(([module, code], at) => [`comment-${at}-${module.replaceAll("/", "-")}.ts`, code]))
}
