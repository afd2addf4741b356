/**
 * Writes the records of a compacted journal, in batches of one block with the node's other work between them.
 */
import * as Effect from "effect/Effect"
import { anew, type SnapshotSource } from "../../../node/runtime/persistence/Journal.ts"
import { FileChanged, type IoError } from "../JournalError.ts"
import * as Reader from "../Reader.ts"
import * as Records from "../Records.ts"

/** The records that restore the state of one set. */
export type Snapshot = ReturnType<SnapshotSource["snapshot"]>

/** Takes the output of a batch, and how many bytes the batch has processed. */
export type Sink = (bytes: Uint8Array, processedBytes: number) => Effect.Effect<void, IoError>

/** The lines of a file one after the other, with their line feeds. */
const concat = (lines: ReadonlyArray<Reader.Line>): Uint8Array => {
  const bytes = new Uint8Array(lines.reduce((sum, { end, offset }) => sum + end - offset, 0)).fill(Records.lineFeed)
  let offset = 0
  for (const line of lines) {
    bytes.set(line.bytes, offset)
    offset += line.bytes.length + 1
  }
  return bytes
}

/** Copies the records before `end` byte for byte, except for those of some sets. */
export const copyRecords = Effect.fnUntraced(function* (
  source: Reader.Source,
  end: number,
  droppedSets: ReadonlySet<string>,
  sink: Sink
) {
  for (let offset = 0; offset < end;) {
    const from = offset
    const retained: Array<Reader.Line> = []
    for (const line of yield* Reader.readLines(source, offset, end)) {
      offset = line.end
      const isHeaderOrMarker = line.offset === 0 || line.bytes.length === 0
      if (isHeaderOrMarker) continue
      const set = Records.decode(line.bytes)?.set
      // Do not skip a damaged line: it may be a record that the compacted journal must keep.
      if (set === undefined) return yield* new FileChanged({ message: `it is damaged at byte ${line.offset}` })
      if (!droppedSets.has(set)) retained.push(line)
    }
    yield* sink(concat(retained), offset - from)
  }
})

/** Writes the snapshot of a component. It begins with an `anew` record, which resets the component on replay. */
export const writeSnapshot = Effect.fnUntraced(function* (set: string, at: number, records: Snapshot, sink: Sink) {
  let texts = [JSON.stringify({ set, kind: anew, at })]
  let length = 0
  const endSlice = Effect.suspend(() => {
    const bytes = Records.frame(texts)
    texts = []
    length = 0
    return sink(bytes, bytes.length)
  })
  for (const record of records) {
    const text = JSON.stringify({ set, ...record })
    texts.push(text)
    length += text.length
    if (length >= Reader.blockBytes) yield* endSlice
  }
  yield* endSlice
})
