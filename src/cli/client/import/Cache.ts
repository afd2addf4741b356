/**
 * Keeps what the check of a list has found, so that the list need not be parsed again for the writes. A list that does
 * not fit is parsed again, so the memory stays bounded.
 */
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import type { Value } from "../../../node/protocol/Value.ts"
import type { Finding, Pass } from "./Findings.ts"

/** Enough for about a million addresses. */
const maxCachedBytes = 64 * 1024 * 1024

/** The place and key of an entry, or the message about an invalid row. */
type Item = readonly [place: string, key: string] | string

// As JSON, a chunk has an exact size, costs the garbage collector nothing, and keeps no text of the input alive.
const encode = (findings: ReadonlyArray<Finding>): Buffer => {
  const items: Array<Item> = []
  for (const finding of findings) {
    if (finding._tag === "Entry") items.push([finding.entry.place, finding.entry.key])
    else if (finding._tag === "Invalid") items.push(finding.message)
  }
  return Buffer.from(JSON.stringify(items))
}

const decode = (chunk: Buffer, value: Value): ReadonlyArray<Finding> => {
  const items: ReadonlyArray<Item> = JSON.parse(chunk.toString())
  return items.map((item) =>
    typeof item === "string"
      ? { _tag: "Invalid", message: item }
      : { _tag: "Entry", entry: { place: item[0], key: item[1], value } }
  )
}

/**
 * Caches a pass whose entries all have this `value`. Once the pass has run to its end, later runs may yield only its
 * entries and its invalid rows.
 */
export const cached = (pass: Pass, value: Value, maxBytes = maxCachedBytes): Pass => {
  let chunks = new Array<Buffer>()
  let bytes = 0
  let isComplete = false
  const keep = (findings: ReadonlyArray<Finding>): ReadonlyArray<Finding> => {
    if (bytes > maxBytes) return findings
    const chunk = encode(findings)
    bytes += chunk.length
    if (bytes > maxBytes) chunks = []
    else chunks.push(chunk)
    return findings
  }
  return Stream.suspend(() => {
    if (isComplete) return Stream.map(Stream.fromIterable(chunks, { chunkSize: 1 }), (chunk) => decode(chunk, value))
    if (bytes > 0) return pass
    return Stream.onEnd(
      Stream.map(pass, keep),
      Effect.sync(() => (isComplete = bytes <= maxBytes))
    )
  })
}
