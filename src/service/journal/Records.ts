/**
 * The journal's file format, version 1. docs/reference/JOURNAL-FORMAT.md specifies it.
 *
 * The first line is the header. Every other line is a record (a checksum and a JSON object) or a sync marker (an empty
 * line), which says that everything before it has reached the disk.
 */
import * as Predicate from "effect/Predicate"
import * as Crc32 from "effect/encoding/Crc32"
import * as JsonParse from "../../node/protocol/JsonParse.ts"
import type { Entry } from "../../node/runtime/persistence/Journal.ts"

const format = "maelstrom-gossip"

/** The version that is written. Every version up to this one can be read. */
export const version = 1

/** Ends a line. */
export const lineFeed = 0x0a

/** Eight hexadecimal digits and a space. */
const checksumBytes = 9

const encoder = new TextEncoder()
const decoder = new TextDecoder("utf-8", { ignoreBOM: true, fatal: true })

/** The byte at `index` of a line's checksum field, for this CRC. */
const checksumByte = (crc: number, index: number): number =>
  index === 8 ? 0x20 : "0123456789abcdef".charCodeAt((crc >>> (28 - 4 * index)) & 0xf)

/**
 * Makes a line of each JSON text. All are encoded at once, and the checksums filled in afterwards: a buffer for each
 * line is slow.
 */
export const frame = (texts: ReadonlyArray<string>): Uint8Array => {
  const bytes = encoder.encode(texts.map((json) => `00000000 ${json}\n`).join(""))
  for (let start = 0; start < bytes.length;) {
    const end = bytes.indexOf(lineFeed, start)
    const crc = Crc32.compute(bytes.subarray(start + checksumBytes, end))
    for (let index = 0; index < checksumBytes; index++) bytes[start + index] = checksumByte(crc, index)
    start = end + 1
  }
  return bytes
}

/** The lines of these records. */
export const encode = (records: ReadonlyArray<Entry>): Uint8Array =>
  frame(records.map((record) => JSON.stringify(record)))

/** The first line. */
export const header: Uint8Array = frame([JSON.stringify({ journal: format, version })])

/** The sync marker. */
export const marker: Uint8Array = Uint8Array.of(lineFeed)

/** Whether a line, without its line feed, has the right checksum. */
export const isIntact = (line: Uint8Array): boolean => {
  const crc = Crc32.compute(line.subarray(checksumBytes))
  for (let index = 0; index < checksumBytes; index++) {
    if (line[index] !== checksumByte(crc, index)) return false
  }
  return true
}

const parse = (line: Uint8Array): unknown => {
  try {
    return isIntact(line) ? JsonParse.parse(decoder.decode(line.subarray(checksumBytes))) : undefined
  } catch {
    // Not UTF-8, or not JSON.
    return undefined
  }
}

const isEntry = (record: unknown): record is Entry =>
  Predicate.isObject(record) &&
  "set" in record &&
  Predicate.isString(record.set) &&
  "kind" in record &&
  Predicate.isString(record.kind) &&
  "at" in record &&
  Predicate.isNumber(record.at)

/** The record in a line without its line feed; undefined if the line is damaged. */
export const decode = (line: Uint8Array): Entry | undefined => {
  const record = parse(line)
  return isEntry(record) ? record : undefined
}

/** How much of a file is read to find its header. */
export const maxHeaderBytes = 1024

/** The version that the first line of these bytes states; undefined if that line is no header. */
export const decodeHeader = (bytes: Uint8Array): number | undefined => {
  const length = bytes.indexOf(lineFeed)
  const record = length === -1 ? undefined : parse(bytes.subarray(0, length))
  const isHeader = Predicate.isObject(record) && "journal" in record && record.journal === format
  return isHeader && "version" in record && Predicate.isNumber(record.version) ? record.version : undefined
}

/**
 * The `set` field of the records that describe the journal itself. Version 0.2.0 skips these records, as it skips the
 * records of any component that it does not have.
 */
export const metadataSet = "$journal"

/** Says which cluster the journal belongs to. */
export const clusterRecord = (name: string): Entry => ({ set: metadataSet, kind: "cluster", at: 0, name })

/** Whether a line has a {@link clusterRecord}. It parses nothing, so that a whole journal can be searched quickly. */
export const isClusterLine = (line: string): boolean =>
  line.startsWith(`{"set":"${metadataSet}","kind":"cluster",`, checksumBytes)

/**
 * A checkpoint states that everything before the previous checkpoint is on disk. A writer that fsyncs in the background
 * writes it instead of a sync marker if more records were appended during the fsync. `boot` is the machine's boot id,
 * from which recovery can tell whether there may have been a power cut since.
 */
export const checkpointRecord = (boot: string): Entry => ({ set: metadataSet, kind: "checkpoint", at: 0, boot })

/** Whether a record is a checkpoint. */
export const isCheckpoint = ({ kind, set }: Entry): boolean => set === metadataSet && kind === "checkpoint"
