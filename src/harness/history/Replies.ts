/**
 * The replies that clients get, read as far as they are new.
 *
 * A read shows all that a node knows, and nearly all of it was in the read before. To parse, keep and judge every list as a whole would
 * make the time and the memory of a run grow with the square of its length. So a long list that goes on where the latest one of its
 * source ended is read from there on, and both are one list, of which the earlier reply has the beginning. Whoever looks at a reply
 * still gets the whole of it.
 */
import * as Result from "effect/Result"
import type { Unreadable } from "../../protocol/Lines.ts"
import { keepDigits } from "../../protocol/Literals.ts"
import type { Tagged } from "../../protocol/Message.ts"
import * as Wire from "../../protocol/Wire.ts"
import { beginsWith, listsIn } from "./TextPool.ts"

/** A list in a reply, which may be the beginning of one that later replies have. */
export interface ListView<A> {
  /** The same for two replies if one of them has the beginning of what the other has. */
  readonly source: object
  readonly length: number
  /** The list itself. It is made when this is called. */
  readonly get: () => ReadonlyArray<A>
}

/** The replies that have the beginning of a list instead of the list itself. */
const beginnings = new WeakMap<object, Pick<ListView<unknown>, "source" | "length"> & { readonly field: string }>()

/** The list in this field of a reply. */
export const listIn = <Name extends string, A>(
  reply: { readonly [field in Name]: ReadonlyArray<A> },
  field: Name
): ListView<A> => {
  const get = () => reply[field]
  const beginning = beginnings.get(reply)
  if (beginning?.field === field) return { source: beginning.source, length: beginning.length, get }
  const list = get()
  return { source: list, length: list.length, get }
}

/** The latest long list of a source. */
interface Latest {
  readonly list: Array<unknown>
  /** Its text, without brackets. */
  text: string
  /** Whether replies have only beginnings of it, so that it may grow. Otherwise, somebody may have the list itself. */
  mayGrow: boolean
}

// Ids are often integers with more digits than JavaScript's numbers have.
const parse = (text: string): Result.Result<Wire.Envelope, Unreadable> => Wire.envelope(keepDigits(text))

/** The list of these elements; undefined if they are none. */
const parseList = (elements: string): Array<unknown> | undefined =>
  Result.getOrUndefined(Result.try((): Array<unknown> => JSON.parse(keepDigits(`[${elements}]`))))

const isSame = (a: unknown, b: ReadonlyArray<unknown>): boolean =>
  a === b || (Array.isArray(a) && a.length === b.length && a.every((value, place) => value === b[place]))

/** Reads replies. */
export class Replies {
  readonly #latest = new Map<string, Latest>()
  /** The list in the reply that was read last; undefined if that has no long one. */
  #last: Latest | undefined

  /** Reads a reply. Its list is that of an earlier one of the same source, if it goes on where that ended. */
  read(source: string, text: string): Result.Result<Wire.Envelope, Unreadable> {
    this.#last = undefined
    const lists = listsIn(text)
    if (lists === undefined) return parse(text)
    const { from, to } = lists
    // If this leaves an empty list, only its elements are left out.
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
   * Keeps what an operation has of the reply that was read last: the beginning of the list that later replies have. Without this, the
   * list does not grow, and the next reply has one of its own.
   */
  keep(reply: Tagged): void {
    const last = this.#last
    if (last === undefined) return
    const { list } = last
    const field = Object.entries<unknown>({ ...reply }).find(([, value]) => isSame(value, list))?.[0]
    if (field === undefined) return
    const { length } = list
    Reflect.defineProperty(reply, field, { enumerable: true, get: () => list.slice(0, length) })
    beginnings.set(reply, { source: list, length, field })
    last.mayGrow = true
  }

  #readList(source: string, elements: string): Latest | undefined {
    const latest = this.#latest.get(source)
    if (latest?.mayGrow === true && beginsWith(elements, latest.text)) {
      // Whatever follows must begin with a comma. More digits of the last number, for instance, do not.
      const more = parseList(`null${elements.slice(latest.text.length)}`)
      if (more !== undefined) {
        for (const value of more.slice(1)) latest.list.push(value)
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
