/**
 * The map passes the saved scripts. Each script fails without the rule that it is named for. Otherwise it would guard
 * nothing.
 */
import * as Fs from "node:fs"
import * as Path from "node:path"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { build } from "esbuild"
import * as Scripts from "./Scripts.ts"

/** Bundles the simulator and the map from an edited source. The bundle lies where it finds the same packages as this test. */
const loadEdited = async (name: string, edits: ReadonlyArray<Scripts.Edit>): Promise<typeof Scripts> => {
  const sources = new Map<string, string>()
  for (const [file, text, replacement] of edits) {
    const path = Path.resolve("src", file)
    const parts = (sources.get(path) ?? Fs.readFileSync(path, "utf8")).split(text)
    assert.lengthOf(parts, 2, `${file} has ${JSON.stringify(text)} once`)
    sources.set(path, parts.join(replacement))
  }
  const outfile = Path.resolve("node_modules/.cache/scripts", `${name}.mjs`)
  await build({
    entryPoints: [Path.join(import.meta.dirname, "Scripts.ts")],
    outfile,
    bundle: true,
    packages: "external",
    platform: "node",
    format: "esm",
    logLevel: "error",
    plugins: [
      {
        name: "edits",
        setup: ({ onLoad }) =>
          onLoad({ filter: /\.ts$/ }, ({ path }) => {
            const contents = sources.get(path)
            return contents === undefined ? undefined : { contents, loader: "ts" }
          })
      }
    ]
  })
  return import(outfile)
}

for (const { kind, name, settings, withoutRule } of Scripts.cases) {
  it.live(`the script ${name} fails as ${kind} if the rule that it guards is removed from the source`, () =>
    Effect.gen(function* () {
      const { replay } = yield* Effect.promise(() => loadEdited(name, withoutRule))
      const { signature = [] } = yield* replay(Scripts.read(name), settings)
      assert.include(signature, kind, signature.join())
    })
  )
}

for (const { name, promise, settings } of Scripts.cases) {
  it.live(promise, () =>
    Effect.gen(function* () {
      const verdict = yield* Scripts.replay(Scripts.read(name), settings)
      assert.deepStrictEqual([verdict.valid, verdict.complete, verdict.signature], [true, true, []])
    })
  )
}
