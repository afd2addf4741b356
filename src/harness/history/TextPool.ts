/**
 * Texts that are sent again and again, kept once.
 *
 * A read shows all that a node knows, and nearly all of it was in the read before. A long run would take gigabytes if each text were
 * kept for itself. So the lists in a long text are kept as the beginning of those in a later one, if these go on where they end. Whoever
 * looks at a text still gets the whole of it.
 */

/** Whatever is shorter is kept as it is. */
const long = 256

/** The place between the first opening bracket of a text and its last closing one; undefined if that is too short to be worth it. */
export const listsIn = (text: string): { readonly from: number; readonly to: number } | undefined => {
  const from = text.indexOf("[") + 1
  const to = text.lastIndexOf("]")
  return to - from < long ? undefined : { from, to }
}

/** Whether a text begins with this part. For long texts it is many times faster than `startsWith`. */
export const beginsWith = (text: string, part: string): boolean => text.slice(0, part.length) === part

/** Lists of a source as text. What they were before is the beginning of it. */
interface Growing {
  whole: string
}

/** Keeps the texts of messages. */
export class Texts {
  readonly #latest = new Map<string, Growing>()

  /**
   * Keeps the text of a message, and returns what gives it back; undefined if it is too short to be worth it. From message to
   * message there are other names before its lists, and other numbers behind them.
   */
  keep(source: string, text: string): (() => string) | undefined {
    const lists = listsIn(text)
    if (lists === undefined) return undefined
    const { from, to } = lists
    const growing = this.#growing(source, text.slice(from, to))
    // V8 keeps a part of a text as a place in the whole, and with it the whole. A part of two joined parts is one of a new text.
    const rest = text.slice(0, from) + text.slice(to)
    const [head, tail] = [rest.slice(0, from), rest.slice(from)]
    return () => head + growing.whole.slice(0, to - from) + tail
  }

  #growing(source: string, lists: string): Growing {
    const latest = this.#latest.get(source)
    if (latest !== undefined && beginsWith(latest.whole, lists)) return latest
    if (latest !== undefined && beginsWith(lists, latest.whole)) {
      latest.whole = lists
      return latest
    }
    const growing = { whole: lists }
    this.#latest.set(source, growing)
    return growing
  }
}
