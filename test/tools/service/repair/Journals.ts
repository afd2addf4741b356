/**
 * A blocklist, and journals that hold a part of it. They are in format 1 of docs/reference/JOURNAL-FORMAT.md, which
 * every version reads.
 */
import { crc32 } from "node:zlib"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { sumAll } from "effect/Number"
import { emptyFolder } from "../../../process/Executable.ts"
import { indices } from "../Processes.ts"

/** An object of about 60 bytes. */
export const blocked = (index: number) => ({
  block: `10.${index >> 16}.${(index >> 8) & 255}.${index & 255}`,
  why: "abuse",
  at: 1_798_000_000_000 + index
})

/** The size of the first `count` objects as JSON. */
export const setBytes = (count: number): number =>
  sumAll(indices(count).map((index) => JSON.stringify(blocked(index)).length))

const valuesPerRecord = 1000

/** The values are no news to any node. */
const ageMs = 60_000

const formatRecord = (record: object): string => {
  const json = JSON.stringify(record)
  return `${crc32(json).toString(16).padStart(8, "0")} ${json}\n\n`
}

/** Writes the journal of a node into a folder for `--data`. */
export const writeJournal = Effect.fnUntraced(function* (data: string, name: string, records: ReadonlyArray<object>) {
  const fs = yield* FileSystem.FileSystem
  yield* fs.makeDirectory(`${data}/${name}`, { mode: 0o700 })
  const lines = [{ journal: "maelstrom-gossip", version: 1 }, ...records].map(formatRecord)
  yield* fs.writeFileString(`${data}/${name}/journal`, lines.join(""), { mode: 0o600 })
})

/** Makes a folder for `--data` in which each of these nodes has the first objects of the blocklist, by their count. */
export const dataFolder = Effect.fnUntraced(function* (counts: Readonly<Record<string, number>>) {
  const data = yield* emptyFolder
  const at = Date.now() - ageMs
  for (const [name, count] of Object.entries(counts)) {
    const chunks = Arr.chunksOf(indices(count), valuesPerRecord)
    yield* writeJournal(
      data,
      name,
      chunks.map((chunk) => ({ set: "gossip", kind: "add", at, values: chunk.map(blocked) }))
    )
  }
  return data
})
