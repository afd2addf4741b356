/**
 * Prefix sharing for the texts of recorded messages.
 *
 * A read returns everything a node knows, and nearly all of that was in its previous read. Storing each text separately
 * would take gigabytes in a long run. So the list part of a long text is stored as a prefix of the same source's later
 * lists, where possible. The sharing is invisible: a getter rebuilds the full text.
 */

/** Lists with fewer characters than this are not shared. */
const minSharedLength = 256

/** The span between the first `[` and the last `]` of a text; undefined if it is too short to be worth sharing. */
export const findListSpan = (text: string): { readonly from: number; readonly to: number } | undefined => {
  const from = text.indexOf("[") + 1
  const to = text.lastIndexOf("]")
  return to - from < minSharedLength ? undefined : { from, to }
}

/** Like `startsWith`, but many times faster for long strings. */
export const beginsWith = (text: string, prefix: string): boolean => text.slice(0, prefix.length) === prefix

/** The longest list text of a source so far. Its earlier list texts are prefixes of it. */
interface SharedPrefix {
  text: string
}

/** Stores message texts, sharing the common prefixes of their lists. */
export class TextPool {
  readonly #latest = new Map<string, SharedPrefix>()

  /**
   * Stores a text and returns a getter for it; undefined if it is too short to be worth sharing. The head and the tail
   * around the lists are stored per message, because names and ids differ each time.
   */
  intern(source: string, text: string): (() => string) | undefined {
    const lists = findListSpan(text)
    if (lists === undefined) return undefined
    const { from, to } = lists
    const shared = this.#share(source, text.slice(from, to))
    // A V8 substring keeps its parent string alive. Concatenate first, so that the slices refer to a short copy.
    const rest = text.slice(0, from) + text.slice(to)
    const head = rest.slice(0, from)
    const tail = rest.slice(from)
    return () => head + shared.text.slice(0, to - from) + tail
  }

  #share(source: string, lists: string): SharedPrefix {
    const latest = this.#latest.get(source)
    if (latest !== undefined && beginsWith(latest.text, lists)) return latest
    if (latest !== undefined && beginsWith(lists, latest.text)) {
      latest.text = lists
      return latest
    }
    const shared = { text: lists }
    this.#latest.set(source, shared)
    return shared
  }
}
