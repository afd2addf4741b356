/**
 * The journal on a real file system, which others may change too.
 */
import * as Fs from "node:fs"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileJournal from "../../../src/service/journal/FileJournal.ts"
import { emptyFolder, live } from "../../process/Executable.ts"
import { commit, open } from "./Machine.ts"

const record = { set: "gossip", kind: "add", at: 0, values: [1] }
const modeOf = (path: string) => (Fs.statSync(path).mode & 0o777).toString(8)

const accidents: Record<string, (folder: string) => void> = {
  "its folder is removed": (folder) => Fs.rmSync(folder, { recursive: true }),
  "its folder is renamed": (folder) => Fs.renameSync(`${folder}/n1`, `${folder}/old`),
  "its folder is replaced by a copy": (folder) => {
    Fs.renameSync(`${folder}/n1`, `${folder}/old`)
    Fs.mkdirSync(`${folder}/n1`)
    Fs.copyFileSync(`${folder}/old/journal`, `${folder}/n1/journal`)
  },
  "its file is removed": (folder) => Fs.rmSync(`${folder}/n1/journal`),
  "its file is truncated": (folder) => Fs.truncateSync(`${folder}/n1/journal`, 60),
  "another process appends to its file": (folder) => Fs.appendFileSync(`${folder}/n1/journal`, "\n")
}

describe.concurrent("a journal in a real folder", () => {
  it.live.each(Object.entries(accidents))("a node acknowledges nothing more when %s", ([, accident]) =>
    live(
      Effect.forEach(FileJournal.durabilities, (durability) =>
        Effect.gen(function* () {
          const folder = `${yield* emptyFolder}/data`
          const error = yield* open.pipe(
            Effect.andThen(commit([record])),
            Effect.map(() => accident(folder)),
            Effect.andThen(commit([record])),
            FileJournal.keepIn({ folder, durability }),
            Effect.flip
          )
          assert.strictEqual(error.during, "work")
          assert.include(error.message, `${folder}/n1/journal`)
        })
      )
    )
  )

  it.live("journal folders and files get the modes 700 and 600, also if an older version created them", () =>
    live(
      Effect.gen(function* () {
        const folder = `${yield* emptyFolder}/data`
        const modes = () => Fs.readdirSync(`${folder}/n1`).map((name) => modeOf(`${folder}/n1/${name}`))
        const assertPrivate = Effect.map(open, () => {
          assert.deepStrictEqual([modeOf(`${folder}/n1`), ...new Set(modes())], ["700", "600"])
        }).pipe(FileJournal.keepIn({ folder }))
        yield* assertPrivate
        assert.strictEqual(modeOf(folder), "700")
        for (const name of ["", "/n1", "/n1/journal"]) Fs.chmodSync(`${folder}${name}`, 0o755)
        Fs.appendFileSync(`${folder}/n1/journal`, "torn")
        yield* assertPrivate
        assert.deepStrictEqual(Fs.readdirSync(`${folder}/n1`), ["journal", "journal.torn.1"])
        // It may hold more than journals.
        assert.strictEqual(modeOf(folder), "755")
      })
    )
  )

  it.live("one process cannot open a folder twice, but again after it has closed it", () =>
    live(
      Effect.gen(function* () {
        const keepIn = FileJournal.keepIn({ folder: yield* emptyFolder })
        const error = yield* keepIn(Effect.andThen(open, Effect.flip(keepIn(open))))
        assert.include(error.message, `in use by process ${process.pid}`)
        assert.deepStrictEqual(yield* keepIn(open), [])
      })
    )
  )
})
