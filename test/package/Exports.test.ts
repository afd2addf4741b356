/**
 * The public API: `package.json` lists it, the index re-exports all of it, and every export is documented.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import manifest from "../../package.json" with { type: "json" }
import { root } from "../process/Executable.ts"
import { documentation, examples, publicModules } from "./Reference.ts"
import { sources } from "./Sources.ts"

const read = (file: string) => Effect.flatMap(FileSystem.FileSystem, (fs) => fs.readFileString(`${root}/${file}`))

describe("the exports of the package", () => {
  it("the package exports every public module at exactly one path", () => {
    assert.strictEqual(manifest.exports["."], "./dist/lib/index.js")
    assert.strictEqual(manifest.exports["./package.json"], "./package.json")
    assert.lengthOf(new Set(sources.values()), publicModules.length)
  })

  it.effect("the index re-exports every public module under a distinct name", () =>
    Effect.gen(function* () {
      const lines = [
        ...(yield* read("src/index.ts")).matchAll(/^export \* as (?<name>\w+) from "\.\/(?<module>.+)\.ts"$/gm)
      ]
      const modules = lines.map(({ groups }) => groups?.["module"] ?? "")
      const names = lines.map(({ groups }) => groups?.["name"] ?? "")
      assert.sameMembers(modules, [...sources.values()])
      assert.lengthOf(new Set(names), names.length)
    }).pipe(Effect.provide(NodeServices.layer))
  )

  it.effect("the examples import only public modules", () =>
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const files = (yield* fs.readDirectory(`${root}/docs/examples`)).filter((name) => name.endsWith(".ts"))
      const texts = yield* Effect.forEach(files, (name) => read(`docs/examples/${name}`))
      const imported = texts.flatMap((text) =>
        [...text.matchAll(/from "maelstrom-gossip\/(?<module>[^"]+)"/g)].map(({ groups }) => groups?.["module"] ?? "")
      )
      assert.isNotEmpty(imported)
      assert.includeMembers([...publicModules], imported)
    }).pipe(Effect.provide(NodeServices.layer))
  )
})

describe("the doc comments of public modules", () => {
  it.effect("every public export has a description, a @since and a @category", () =>
    Effect.gen(function* () {
      const all = yield* documentation
      assert.isAbove(all.length, 5 * publicModules.length)
      const locationOf = ({ module, name }: (typeof all)[number]) => `${module}: ${name ?? "the module"}`
      const lacks = (pattern: RegExp) => all.filter(({ comment }) => !pattern.test(comment)).map(locationOf)
      assert.deepStrictEqual(lacks(/^[^@\s]/), [], "a description")
      assert.deepStrictEqual(lacks(/^@since \d+\.\d+\.\d+$/m), [], "@since")
      assert.deepStrictEqual(lacks(/^@(category [a-z ]+|module)$/m), [], "@category, or @module")
    }).pipe(Effect.provide(NodeServices.layer))
  )

  it.effect("every @example is a program that the package tests run", () =>
    Effect.gen(function* () {
      const all = yield* documentation
      const written = all.flatMap(({ comment }) => comment.match(/^@example/gm) ?? [])
      assert.lengthOf([...examples(all).keys()], written.length)
      for (const [name, code] of examples(all)) assert.match(code, /assert\.|runMain/, name)
    }).pipe(Effect.provide(NodeServices.layer))
  )
})
