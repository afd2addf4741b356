/**
 * The public modules of the package, and their doc comments.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { root } from "../process/Executable.ts"
import { sources } from "./Sources.ts"

/** The public modules, by their import paths. */
export const publicModules: ReadonlyArray<string> = [...sources.keys()]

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
