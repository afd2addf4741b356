/**
 * The sentences of a value's trace, as lists. Those about nodes that lack the value come first, in lists of their own,
 * so that a long list of deliveries never hides them.
 */
import { isAbbreviated } from "../../../node/text/Words.ts"
import type { Sentence } from "../recording/ValueTrace.ts"
import { html } from "./Svg.ts"

/** How many sentences of a list are visible before the rest is collapsed. */
const maxSentences = 5

/** Renders a sentence. If it does not name all its nodes, it can be expanded to show them. */
const item = ({ nodes, text, topic }: Sentence): HTMLElement =>
  html(
    "li",
    topic === "kept" ? {} : { class: "alert" },
    isAbbreviated(nodes) ? html("details", {}, html("summary", {}, text), nodes.join(", ")) : text
  )

const list = (sentences: ReadonlyArray<Sentence>): HTMLElement => html("ul", {}, ...sentences.map(item))

/** Renders a list whose middle is collapsed if it is long. The last sentence stays, because it tells the outcome. */
const collapse = (all: ReadonlyArray<Sentence>): ReadonlyArray<HTMLElement> => {
  if (all.length <= maxSentences + 1) return all.length === 0 ? [] : [list(all)]
  const middle = all.slice(maxSentences - 1, -1)
  return [
    list(all.slice(0, maxSentences - 1)),
    html("details", {}, html("summary", {}, `${middle.length} more`), list(middle)),
    list(all.slice(-1))
  ]
}

/** Renders the sentences of a trace. */
export const render = (all: ReadonlyArray<Sentence>): ReadonlyArray<HTMLElement> =>
  ["absent", "lost", "kept"].flatMap((wanted) => collapse(all.filter(({ topic }) => topic === wanted)))
