/**
 * `JSON.parse` for texts with users' values. On a sound Node.js, {@link parse} is that very function.
 *
 * Some releases of Node 24 and 26 alter field names (nodejs/node#63785). V8 reuses the name of an earlier object's
 * field if that name matches the beginning of the new name's escaped text: after `{"\\":1}`, it reads `{"\n":1}` as the
 * same object. The earlier object may be anything that the process has parsed, such as a peer's value or the
 * application's own data. So on such a release, no field name reaches V8 with an escape in it.
 */
import type * as Schema from "effect/Schema"

/** V8 compares only objects whose earlier fields are the same. So the first field keeps other objects out of this. */
const altersFieldNames = (): boolean => {
  const first: object = JSON.parse(String.raw`{"maelstrom-gossip probe":1,"\\":1}`)
  const second: object = JSON.parse(String.raw`{"maelstrom-gossip probe":1,"\n":1}`)
  return Object.keys(first)[1] === Object.keys(second)[1]
}

/** A string, with the colon that makes it a field name. */
const stringToken = /("[^"\\]*(?:\\.[^"\\]*)*")(\s*:)?/g

/** Percent-encodes the characters that JSON must escape. Equal names stay equal, so the last duplicate still wins. */
const encodeName = (name: string): string => name.replaceAll(/[\p{Control}"%\\]/gu, encodeURIComponent)

const decodeNames = (value: Schema.Json): Schema.Json => {
  if (typeof value !== "object" || value === null) return value
  if (Array.isArray(value)) return value.map(decodeNames)
  return Object.fromEntries(
    Object.entries(value).map(([name, field]) => [decodeURIComponent(name), decodeNames(field)])
  )
}

/** Parses a text without showing V8 an escape in a field name. */
export const parseAroundBug = (text: string): Schema.Json => {
  // This also rejects an invalid text, on which the pattern could take quadratic time.
  const parsed: Schema.Json = JSON.parse(text)
  if (!text.includes("\\")) return parsed
  let hasEscapedName = false
  const encoded = text.replaceAll(stringToken, (token, quoted: string, colon: string | undefined) => {
    if (colon === undefined) return token
    hasEscapedName ||= quoted.includes("\\")
    return `"${encodeName(JSON.parse(quoted))}":`
  })
  return hasEscapedName ? decodeNames(JSON.parse(encoded)) : parsed
}

/** Parses JSON. It throws as `JSON.parse` does. */
export const parse: (text: string) => Schema.Json = altersFieldNames() ? parseAroundBug : JSON.parse
