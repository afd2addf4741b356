/**
 * The page on verdicts names every file that `--out` writes, and describes their fields.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Schema from "effect/Schema"
import { simulate } from "../cli/CommandLine.ts"
import { emptyFolder, file, live, root } from "../process/Executable.ts"
import * as Markdown from "../tools/tables/Markdown.ts"

const decode = Schema.decodeSync(Schema.fromJsonString(Schema.Record(Schema.String, Schema.Json)))

/** The field names of these JSON objects. */
const fieldsOf = (texts: ReadonlyArray<string>) => [...new Set(texts.flatMap((text) => Object.keys(decode(text))))]

describe("the page on verdicts", () => {
  it.live("the page on verdicts names all files that --out writes, and describes their fields", () =>
    live(
      Effect.gen(function* () {
        const page = yield* (yield* FileSystem.FileSystem).readFileString(`${root}/docs/tester/VERDICTS.md`)
        const described = (name: string) => {
          const [, table = ""] = page.split(`| field of \`${name}\``)
          const [cells = ""] = table.split("\n\n")
          return Markdown.rows(`| field${cells}`).flatMap(([names = ""]) => names.replaceAll("`", "").split(", "))
        }
        const folder = yield* emptyFolder
        // Make some requests fail, so that `reason` appears instead of `reply`.
        yield* simulate(`--latency 50 --nemesis crash --nemesis-interval 0.5 --time-limit 5 --out ${folder}`)
        const [, files = ""] = /^(\| file .*?)\n\n/ms.exec(page) ?? []
        assert.sameMembers(
          Markdown.rows(files).map(([name = ""]) => name.replaceAll("`", "")),
          yield* (yield* FileSystem.FileSystem).readDirectory(folder)
        )
        const lines = (text: string) => text.trimEnd().split("\n")
        const challenge = yield* emptyFolder
        yield* simulate(`--challenge 3a --out ${challenge}`)
        const written = {
          "results.json": [yield* file(folder, "results.json"), yield* file(challenge, "results.json")],
          "operations.jsonl": lines(yield* file(folder, "operations.jsonl")),
          "messages.jsonl": lines(yield* file(folder, "messages.jsonl"))
        }
        for (const [name, texts] of Object.entries(written)) {
          assert.sameMembers(described(name), fieldsOf(texts), name)
        }
      })
    )
  )
})
