/**
 * Recognises the action of a line: whether it allows or denies its address. A blocklist may contain allow rules that
 * look like its other lines, and their addresses must not be blocked.
 */
import type { Line } from "./Lines.ts"

const allowWords = "allow|permit|(?:allow|white)list(?:ed)?"

const columnEnd = String.raw`(?=["']? *(?:$|[,;|\t:]))`
const wordEnd = String.raw`(?=["']?(?:$|[\s,;|]))`

const nouns: ReadonlyArray<string> = ["pass", "relay", "except", "exception"]

/** These are actions of Postfix, iptables and others, but may just as well be a remark, such as `relay abuse`. */
const vagueAllowWords =
  `${allowWords}|allowed|permitted|permit_[a-z_]+|accept|ok|dunno|exempt|unblock|` +
  `(?:${nouns.join("|")})${columnEnd}`

const denyWords = "deny|denied|reject|defer|ban(?:ned)?|drop|discard|block(?:ed)?|(?:black|block|deny)list(?:ed)?"

/** Matches one of these words after the first address or range of a line, or at the beginning of a column. */
const actionOf = (words: string, end: string): RegExp =>
  new RegExp(String.raw`(?:^|^[^\s,;|]+ (?:- (?:[\d.]+ )?)?|[,;|\t]) *["']?(${words})${end}`, "i")

const [allowColumn, denyColumn] = [actionOf(allowWords, columnEnd), actionOf(denyWords, columnEnd)]
const command = actionOf(`(?:${allowWords}|${denyWords})(?<!ed|list)`, columnEnd)

// In nginx's `geo` and `map`, `0;` allows and `1;` denies. Postfix and Sendmail reject with a code.
const vagueAllow = actionOf(String.raw`${vagueAllowWords}|(?<=\s)0;$`, wordEnd)
const deny = actionOf(String.raw`${denyWords}|reject_[a-z_]+|(?<=\s)1;$|[45]\d\d(?= )|55[04]|error:\S+`, wordEnd)

const exceptions: ReadonlyArray<RegExp> = [
  // A response policy zone. In its older form, a name is an alias of itself.
  /\sCNAME\s+rpz-(?:passthru|tcp-only)\b/i,
  /^(\S*[^\s.])\.?\s+(?:\w+\s+){0,2}CNAME\s+\1\.?$/i,
  // A dynamic rule of uBlock Origin or uMatrix: source, destination, type and action.
  /^\S+ (?:\*|[^\s.]+\.\S+) \S+ (?:allow|noop)$/,
  // ipfilter.dat allows a range whose level is above 127.
  /^[\d.]+ ?- ?[\d.]+ +, +(?:12[89]|1[3-9]\d|2\d\d) +,/,
  // ipset.
  /^\S+ nomatch$/
]

/**
 * `exception` is an allow rule in the syntax of a known format, such as ipset's `nomatch`. `allow` is a clear word in a
 * cell or in the heading of a section. `vagueAllow` is a word such as `OK`, which counts as an action only if most
 * lines of the list have actions.
 */
export type Action = "exception" | "allow" | "vagueAllow" | "deny"

/** The action in a cell, or in a whole line. */
export const ofText = (text: string): Action | undefined => {
  if (allowColumn.test(text)) return "allow"
  if (denyColumn.test(text)) return "deny"
  // The first action wins: in `OK, blocked last year`, the text after `OK` is a remark.
  const allowIndex = vagueAllow.exec(text)?.index
  if (deny.test(text.slice(0, allowIndex))) return "deny"
  return allowIndex === undefined ? undefined : "vagueAllow"
}

/** The word that names the action of a cell, in lower case. */
export const wordOf = (cell: string): string | undefined =>
  (deny.exec(cell) ?? vagueAllow.exec(cell) ?? allowColumn.exec(cell) ?? denyColumn.exec(cell))?.[1]?.toLowerCase()

/** Whether a cell is just an imperative, such as `block`. `blocked` and `blacklist` may be mere descriptions. */
export const isCommand = (cell: string): boolean => command.test(cell)

/** Whether a cell reads like a reason, such as `blocked by fail2ban`, or like a source, such as `blacklist`. */
export const mayBeRemark = (cell: string): boolean => /^\W+(?:[a-z]+ed +\w|(?:black|block|deny)list\b)/i.test(cell)

/** Whether a word that may allow is also a noun, and so a common remark. */
export const isNoun = (word: string): boolean => nouns.includes(word)

/** Whether the name of a section or of a JSON field says that its addresses are not to be blocked. */
export const isAllowHeading = (name: string): boolean =>
  /(?<![a-z])(?:allow|permit|white_?list|except|exclu|exempt)|^\{ *-block/i.test(name)

/** The name of the section that a line opens: `[allow]`, `allow:`, `"allow": [` or Privoxy's `{-block}`. */
export const headingOf = ({ text }: Line): string | undefined =>
  /^(?:\[[\w -]+\]$|"?[\w-]+"?: ?\[?$|\{ *[+-]block)/.exec(text)?.[0]

/** Makes a function that is given all lines in their order, and returns the action of each or of its section. */
export const makeReader = (): ((line: Line, actionText?: string) => Action | undefined) => {
  let isInAllowSection = false
  return (line, actionText = line.text) => {
    const heading = headingOf(line)
    if (heading !== undefined) isInAllowSection = isAllowHeading(heading)
    if (exceptions.some((exception) => exception.test(line.text))) return "exception"
    return ofText(actionText) ?? (isInAllowSection ? "allow" : undefined)
  }
}

const anyAllowWord = new RegExp(String.raw`^(?:${vagueAllowWords}|\+d|direct|resolve|forward|return|nomatch)$`, "i")

/** Whether a field might mean "allow". This affects only advice and warnings, so it takes more words than `ofText`. */
export const mayAllow = (field: string): boolean =>
  anyAllowWord.test(field) || (/^[\w:=-]+$/.test(field) && isAllowHeading(field))

const lastAction = new RegExp(String.raw`\b(?:un)?(?:${vagueAllowWords}|${denyWords}|trusted)\W?(?:$|\()`, "i")

/**
 * Whether a heading or a value ends with a word for allowing or denying, as `Do not block` and `AlertAndAllow` do. An
 * earlier word does not count, because a column such as `Block reason` or `reject_media` only gives details.
 */
export const endsWithAction = (text: string): boolean => lastAction.test(text.replaceAll(/_|(?<=[a-z])(?=[A-Z])/g, " "))
