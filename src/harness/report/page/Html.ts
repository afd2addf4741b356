/**
 * HTML helpers that the pages share: a self-contained document, and tables.
 *
 * Everything from a run is escaped, because values are arbitrary JSON. Text is HTML-escaped. In data for scripts, "<"
 * becomes a JavaScript escape, so that it cannot close the script element. If anything slips through, it still does not
 * run: the Content Security Policy allows only the page's own scripts and style, by their hashes.
 */
import * as Crypto from "node:crypto"
import defaultStyle from "../../../../build/page/Style.css.txt"
import { abbreviate, isAbbreviated, number } from "../../../node/text/Words.ts"
import { printable, shorten } from "../../../node/text/Untrusted.ts"

const entities: Readonly<Record<string, string>> = { "&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&quot;" }

/** Escapes text for HTML, and makes its control characters visible. */
export const escape = (text: string): string =>
  printable(text).replaceAll(/[&<>"]/g, (character) => entities[character] ?? character)

/** Escapes text, and joins each number to its unit with a non-breaking space. */
export const sentence = (text: string): string =>
  escape(text).replaceAll(/(?<=\d) (?=(?:ms|s|kB|%)(?:\W|$))/g, "&nbsp;")

/** Serializes a value for a script element, with numbers rounded to six significant digits. */
export const json = (value: unknown): string =>
  JSON.stringify(value, (_, member: unknown) =>
    typeof member === "number" ? Number(member.toPrecision(6)) : member
  ).replaceAll("<", "\\u003c")

/** A green or red badge. */
export const badge = (isGood: boolean, text: string): string =>
  `<span class="${isGood ? "good" : "bad"}">${text}</span>`

/** The comparison that a page belongs to. */
export interface Parent {
  /** The page's variant, as in `fanout=3`. */
  readonly variant: string
  /** The relative URL of the comparison's page. */
  readonly href: string
}

/** Names the variant of a page, and links back to its comparison. */
export const backlink = (parent: Parent | undefined): string =>
  parent === undefined
    ? ""
    : `<nav><a href="${escape(parent.href)}">All variants</a> › <strong>${escape(parent.variant)}</strong></nav>`

const hash = (text: string): string => `'sha256-${Crypto.createHash("sha256").update(text).digest("base64")}'`

/** The scripts, style and policy of a page. */
export interface Parts {
  /** The scripts that run once the body is parsed. */
  readonly programs: ReadonlyArray<string>
  readonly style?: string
  /** Additional Content Security Policy directives, such as `; worker-src blob:`. */
  readonly policy?: string
}

/** Renders a complete HTML document. */
export const document = (
  title: string,
  body: string,
  { policy = "", programs, style = defaultStyle }: Parts
): string => `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<meta name="color-scheme" content="light dark">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src ${hash(style)}; script-src ${programs.map(hash).join(" ")}${policy}">
<title>${escape(title)}</title>
<style>${style}</style>
</head>
<body>
${body}
${programs.map((program) => `<script>${program}</script>`).join("\n")}
</body>
</html>
`

/** The content of a table cell. A `summary` can be expanded to its `text`, and so can a long list of names. */
export type Cell = string | number | ReadonlyArray<string> | { readonly summary: string; readonly text: string }

/** A cell up to `unbroken` characters, such as "1,204.5 ms", stays on one line. `expanded` holds 10,000 names. */
const maxCellChars = { unbroken: 12, text: 4000, expanded: 100_000 }

const cell = (content: Cell): string => {
  if (typeof content === "number") return `<td class="number">${number(content)}</td>`
  if (typeof content === "string") {
    const className = content.length > maxCellChars.unbroken ? "long" : "short"
    return `<td class="${className}">${escape(shorten(content, maxCellChars.text))}</td>`
  }
  if ("summary" in content) {
    const text = sentence(shorten(content.text, maxCellChars.expanded))
    return `<td class="long"><details><summary>${sentence(content.summary)}</summary>${text}</details></td>`
  }
  const text = content.join(", ")
  return cell(isAbbreviated(content) ? { summary: abbreviate(content, ", "), text } : text)
}

/** How many rows of a table are visible at first, and how many the page contains. */
const visibleRows = 25
const maxRows = 1000

/** Renders a section with a table, or with the text `none` if there are no rows. */
export const table = (
  title: string,
  columns: ReadonlyArray<string>,
  rows: ReadonlyArray<ReadonlyArray<Cell>>,
  none: string
): string => {
  const heading = `<h2>${title}</h2>`
  if (rows.length === 0) return `<section>${heading}<p>${none}</p></section>`
  const head = columns.map((column) => `<th>${column}</th>`).join("")
  const part = (some: ReadonlyArray<ReadonlyArray<Cell>>) =>
    `<div class="rows"><table><thead><tr>${head}</tr></thead><tbody>\n${some.map((row) => `<tr>${row.map(cell).join("")}</tr>`).join("\n")}\n</tbody></table></div>`
  const others = rows.slice(visibleRows, maxRows)
  const more =
    others.length === 0 ? "" : `<details><summary>${number(others.length)} more</summary>${part(others)}</details>`
  const omitted = rows.length > maxRows ? `<p>and ${number(rows.length - maxRows)} that are not shown</p>` : ""
  return `<section>${heading}${part(rows.slice(0, visibleRows))}${more}${omitted}</section>`
}
