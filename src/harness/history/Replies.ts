/**
 * Incremental parsing of the replies that clients receive.
 *
 * A read returns everything a node knows, and nearly all of that was in its previous read. Parsing, storing and
 * checking every list in full would make a run's time and memory quadratic in its length. So when a long list extends
 * the previous list from the same source, only the new suffix is parsed, and both replies share one array, each seeing
 * its own prefix. The sharing is invisible: a getter returns each reply's full list.
 */
import * as Result from "effect/Result"
import type { Unreadable } from "../../node/protocol/Lines.ts"
import { keepDigits } from "../../node/protocol/Literals.ts"
import type { Tagged } from "../../node/protocol/Message.ts"
import * as Wire from "../../node/protocol/Wire.ts"
import { beginsWith, findListSpan } from "./TextPool.ts"

/** A view of the list in a reply, which may be a prefix of an array that is shared with later replies. */
export interface ListView<A> {
  /** The identity of the shared array. If two views have the same source, one is a prefix of the other. */
  readonly source: object
  readonly length: number
  /** Returns the list, copying it if it is shared. */
  readonly get: () => ReadonlyArray<A>
}

/** The replies whose list is a prefix of a shared array. */
const prefixViews = new WeakMap<object, Pick<ListView<unknown>, "source" | "length"> & { readonly field: string }>()

/** A view of the list in this field of a reply. */
export const listIn = <Name extends string, A>(
  reply: { readonly [field in Name]: ReadonlyArray<A> },
  field: Name
): ListView<A> => {
  const get = () => reply[field]
  const view = prefixViews.get(reply)
  if (view?.field === field) return { source: view.source, length: view.length, get }
  const list = get()
  return { source: list, length: list.length, get }
}

/** The most recent long list from one source. */
interface Latest {
  readonly list: Array<unknown>
  /** Its JSON text, without the brackets. */
  text: string
  /** Whether it is safe to append: replies hold only prefix views. Otherwise a reply may hold the array itself. */
  mayGrow: boolean
}

// Ids are often integers too large for a JavaScript number.
const parse = (text: string): Result.Result<Wire.Envelope, Unreadable> => Wire.envelope(keepDigits(text))

/** Parses comma-separated elements as a list; undefined if that is not valid JSON. */
const parseList = (elements: string): Array<unknown> | undefined =>
  Result.getOrUndefined(Result.try((): Array<unknown> => JSON.parse(keepDigits(`[${elements}]`))))

const isSame = (a: unknown, b: ReadonlyArray<unknown>): boolean =>
  a === b || (Array.isArray(a) && a.length === b.length && a.every((value, index) => value === b[index]))

/** Parses replies, sharing the common prefixes of their lists. */
export class Replies {
  readonly #latest = new Map<string, Latest>()
  /** The list in the most recently parsed reply; undefined if that reply has no long list. */
  #last: Latest | undefined

  /** Parses a reply. If its list extends the previous list from the same source, that array is reused. */
  read(source: string, text: string): Result.Result<Wire.Envelope, Unreadable> {
    this.#last = undefined
    const lists = findListSpan(text)
    if (lists === undefined) return parse(text)
    const { from, to } = lists
    // If the remainder parses with an empty list, the removed text was exactly the elements of that list.
    const rest = parse(text.slice(0, from) + text.slice(to))
    if (Result.isFailure(rest)) return parse(text)
    const { body, dest, src } = rest.success
    const field = Object.keys(body).find((name) => Array.isArray(body[name]))
    const latest = field === undefined ? undefined : this.#readList(source, text.slice(from, to))
    if (field === undefined || latest === undefined) return parse(text)
    this.#last = latest
    return Result.succeed({ src, dest, body: { ...body, [field]: latest.list } })
  }

  /**
   * Replaces the list in the most recently parsed reply with a prefix view, so that later replies can extend the array.
   * Without this call, the next reply gets a fresh array.
   */
  keep(reply: Tagged): void {
    const last = this.#last
    if (last === undefined) return
    const { list } = last
    const field = Object.entries<unknown>({ ...reply }).find(([, value]) => isSame(value, list))?.[0]
    if (field === undefined) return
    const { length } = list
    Reflect.defineProperty(reply, field, { enumerable: true, get: () => list.slice(0, length) })
    prefixViews.set(reply, { source: list, length, field })
    last.mayGrow = true
  }

  #readList(source: string, elements: string): Latest | undefined {
    const latest = this.#latest.get(source)
    if (latest?.mayGrow === true && beginsWith(elements, latest.text)) {
      // The suffix must begin with a comma. This rejects, for example, further digits of the previous last number.
      const suffix = parseList(`null${elements.slice(latest.text.length)}`)
      if (suffix !== undefined) {
        for (const value of suffix.slice(1)) latest.list.push(value)
        latest.text = elements
        latest.mayGrow = false
        return latest
      }
    }
    const list = parseList(elements)
    if (list === undefined) return undefined
    const next = { list, text: elements, mayGrow: false }
    this.#latest.set(source, next)
    return next
  }
}
