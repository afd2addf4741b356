import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as ChildProcess from "effect/process/ChildProcess"
import * as Records from "../../../src/service/journal/Records.ts"
import { emptyFolder, lib, live, text } from "../../process/Executable.ts"

const program = `
const { close, map } = await (await import(process.argv[1])).join({ standalone: true, data: process.argv[2] })
console.log((await map.get("k")).slice(0, 4))
await close()`

/** The record of a put of 500 kB that replaces all earlier puts. */
const overwrite = (seq: number) => ({
  set: "map",
  kind: "merge",
  at: seq,
  uptime: seq,
  facts: [
    { put: ["w", seq, seq, "k"], value: `${seq}`.padEnd(500_000, "x"), ...(seq > 0 && { gone: [["w", 0, seq]] }) }
  ]
})

it.live("a node replays 150 MB of overwrites of one key with a heap of 64 MB", () =>
  live(
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const folder = yield* emptyFolder
      const records = Array.from({ length: 300 }, (_, seq) => Records.encode([overwrite(seq)]))
      yield* fs.makeDirectory(`${folder}/standalone`)
      yield* fs.writeFile(`${folder}/standalone/journal`, Buffer.concat([Records.header, ...records, Records.marker]))
      const heap = ["--max-old-space-size=64", "--max-semi-space-size=4"]
      const args = [...heap, "--input-type=module", "-e", program, `${yield* lib}/promises.js`, folder]
      const { stderr, stdout } = yield* ChildProcess.make(process.execPath, args)
      const [printed, log] = yield* Effect.all([text(stdout), text(stderr)], { concurrency: 2 })
      assert.strictEqual(printed, "299x\n", log)
    })
  )
)
