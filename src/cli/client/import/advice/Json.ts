/**
 * Advice for JSON that was refused: the dumps of other stores, arrays of addresses or of objects, and the networks that
 * cloud providers publish.
 */
import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import type * as Process from "../../../Process.ts"
import * as Actions from "../Actions.ts"
import { isAddress, isNetwork } from "../Addresses.ts"
import { isEntry } from "../Entries.ts"
import { JsonArray, type Parsed } from "../JsonArray.ts"
import { maxLineLength } from "../Lines.ts"
import type { Source } from "../Source.ts"
import type { Advice } from "./Adviser.ts"

/**
 * Builds the jq command that converts a dump. jq would corrupt bytes that are not UTF-8, so the command skips a value
 * that changes in a base64 round trip. It prints the skipped keys to standard error, with `debug`.
 */
const convertDump = (entries: string, key: string, isKept: string): string =>
  `jq -c 'def text: . == (@base64d | @base64); ${entries} | (.value // .Value // "") as $v | (${key}) as $k | ` +
  `if ${isKept} and ($v | text) then {key: $k, value: ($v | @base64d)} else "left out " + $k | debug | empty end' FILE`

const consul: Advice = {
  format: "a dump of Consul",
  remedy: "import the output of this without --value; it names and leaves out binary entries and those with a session",
  command: convertDump(".[]", ".key // .Key", '(.Session // "") == ""')
}

const etcd: Advice = {
  format: "a dump of etcd",
  remedy: "import the output of this without --value; it names and leaves out binary entries and those with a lease",
  command: convertDump(".kvs[]", ".key | @base64d", '(.lease // 0 | tostring) == "0" and (.key | text)')
}

/** Recognises a dump of etcd or Consul by its first chunk, because the whole dump may be too large to parse. */
export const forDump = (head: string): Advice | undefined => {
  if (/"kvs":\s*\[/.test(head)) return etcd
  return /^\s*\[/.test(head) && /"key":/i.test(head) && /"flags":\s*\d/i.test(head) ? consul : undefined
}

/** Visits the elements of an array, and its syntax errors, in bounded memory. */
const forEachElement = Effect.fnUntraced(function* (source: Source, visit: (element: Parsed) => void) {
  const array = new JsonArray({ bytes: maxLineLength, source: "a line of a list" })
  yield* Stream.runForEach(source, (chunk) => Effect.sync(() => array.push(chunk).forEach(visit)))
  array.end().forEach(visit)
})

const isCidr = (text: string): boolean => text.includes("/") && isNetwork(text)

/**
 * The advice for an array that mostly has addresses, such as `["a.example", "b.example"]`. Its command prints each
 * element as a line, so `import` will report the elements that are no addresses. An array with CIDR networks is left to
 * {@link forNetworks} only if it has no other address, because the command for networks would lose that address.
 */
export const forAddressArray = Effect.fnUntraced(function* (
  source: Source,
  head: string
): Effect.fn.Return<Advice | undefined, Process.UsageError> {
  if (!/^\s*\[\s*"/.test(head)) return undefined
  let [elementCount, addressCount, cidrCount] = [0, 0, 0]
  let badPlace: string | undefined
  const count = ({ place, value }: Parsed): void => {
    const text = Result.getOrUndefined(value)
    if (text !== undefined) elementCount++
    if (!Predicate.isString(text) || /[\r\n]/.test(text)) return void (badPlace ??= place)
    if (isAddress(text.trim())) addressCount++
    if (isCidr(text)) cidrCount++
  }
  yield* forEachElement(source, count)
  const isList = 2 * addressCount > elementCount || cidrCount > 0
  if (!isList || cidrCount === addressCount) return undefined
  const format = "a JSON array of domains or other addresses"
  return badPlace === undefined
    ? { format, remedy: "import the output of this with --value", command: "jq -r '.[]' FILE" }
    : { format, remedy: `mend it at ${badPlace}: it must be complete, and each element a string with one address` }
})

const entryArray: Advice = {
  format: "a JSON array of entries, each with a key and a value",
  remedy: "leave out --value"
}

// No command, because only the user knows which field has the addresses that they want.
const objectArray: Advice = {
  format: "a JSON array of objects",
  remedy: "jq can extract the field with the addresses; import its output, one address a line, with --value"
}

/** The advice for an array of objects that was read as a list of addresses. Undefined for any other JSON. */
export const forObjectArray = Effect.fnUntraced(function* (
  source: Source,
  head: string
): Effect.fn.Return<Advice | undefined, Process.UsageError> {
  if (!/^\s*\[\s*\{\s*["}]/.test(head)) return undefined
  let [elementCount, entryCount] = [0, 0]
  yield* forEachElement(source, ({ value }) => {
    if (Result.isFailure(value)) return
    elementCount++
    if (isEntry(value.success)) entryCount++
  })
  if (2 * entryCount > elementCount) return entryArray
  return (yield* forNetworks(source)) ?? objectArray
})

const networks: Advice = {
  format: "JSON with networks, as cloud providers publish it",
  remedy: "import all of them, of every service and region, with --value",
  command: `jq -r '.. | strings | select(test("^([0-9]+([.][0-9]+){3}|[0-9a-f]*:[0-9a-f:.]+)/[0-9]+$"; "i"))' FILE`
}

/**
 * Whether it is safe to advise the jq command above, which prints every CIDR network in a JSON document. It is not safe
 * if the document has an IP address without a prefix length, which the command would miss. Nor is it safe if a name or
 * a value says `allow` or the like, because allowed networks would be blocked. A document without networks gets no
 * advice either.
 */
const hasOnlyNetworks = (text: string): boolean => {
  let [hasNetworks, isDoubtful] = [false, false]
  const visit = (name: string, value: unknown): undefined => {
    isDoubtful ||= Actions.isAllowHeading(name)
    if (!Predicate.isString(value)) return
    hasNetworks ||= isNetwork(value)
    isDoubtful ||= isNetwork(value) ? !value.includes("/") : Actions.mayAllow(value)
  }
  return Result.isSuccess(Result.try(() => JSON.parse(text, visit))) && hasNetworks && !isDoubtful
}

/** The largest document that gets advice. It is several times the size of Azure's published list of IP ranges. */
const maxDocumentBytes = 16 * 1024 * 1024

/** The advice for one JSON document with networks anywhere in it. */
export const forNetworks = Effect.fnUntraced(function* (
  source: Source
): Effect.fn.Return<Advice | undefined, Process.UsageError> {
  let bytes = 0
  const chunks = yield* Stream.runCollect(
    Stream.takeWhile(source, ({ length }) => (bytes += length) <= maxDocumentBytes)
  )
  return bytes <= maxDocumentBytes && hasOnlyNetworks(Buffer.concat(chunks).toString().trim()) ? networks : undefined
})
