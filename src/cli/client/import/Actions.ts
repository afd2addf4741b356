/**
 * Recognises the words and the syntax with which a list allows or denies an address. A blocklist may contain allow
 * rules that look like its other lines, and their addresses must not be blocked.
 */

const allowWords = "allow|permit|(?:allow|white)[ _-]?list(?:ed)?"

const columnEnd = String.raw`(?=["']? *(?:$|[,;|\t:]))`
const wordEnd = String.raw`(?=["']?(?:$|[\s,;|]))`

/** These are actions of Postfix, iptables and others, but may just as well begin a remark, as in `accept flood`. */
const vagueAllowWords = `${allowWords}|allowed|permitted|permit_[a-z_]+|accept|ok|dunno|exempt|unblock`

const denyWords =
  "deny|denied|reject(?:ed)?|defer|ban(?:ned)?|drop(?:ped)?|discard|block(?:ed)?|(?:black|block|deny)list(?:ed)?|" +
  "suspend|silence|refuse|quarantine|tarpit|(?:black|sink)hole|nxdomain"

/** Matches one of these words at the beginning of a cell, or after a separator within it. */
const wordIn = (words: string, end: string): RegExp =>
  new RegExp(String.raw`(?:^|[,;|\t]) *["']?(?:${words})${end}`, "i")

const [allow, bareDeny] = [wordIn(allowWords, columnEnd), wordIn(denyWords, columnEnd)]

// In nginx's `geo` and `map`, `0;` allows and `1;` denies. Postfix and Sendmail reject with a code.
const vagueAllow = wordIn(`${vagueAllowWords}|0;$`, wordEnd)
const allowNoun = wordIn("pass|relay|except|exception", columnEnd)
const deny = wordIn(String.raw`(?:${denyWords})[.!]?|reject_[a-z_]+|1;$|[45]\d\d(?= )|55[04]|error:\S+`, wordEnd)

const objection = new RegExp(
  [
    // `do not block`, `DontBlock`, `never ban`, but neither `not blocked by the firewall` nor `no-block.example`.
    String.raw`(?<![\w./-])(?:(?:do|should|must)?[ _-]?n[o'’]?t|never|no(?: longer)?)[ _-]?(?:to |be )*` +
      String.raw`(?:block|ban|deny|(?:black|block)list)(?:n?ed)?\b(?! by|[\w-]*\.\w)`,
    String.raw`^(?:un-?(?:block|ban)(?:n?ed)?|false[ _-]?positive|(?:allow|white)listed)(?:\W*$| (?:on|by|since)\b| \W)`,
    String.raw`^(?:block|ban)\w* (?:removed|lifted|expired|by mistake|in error)\b|and[ _]?allow$`
  ].join("|"),
  "i"
)

const harmless = new RegExp(
  String.raw`^(?:${vagueAllowWords}|accepted|exempted|excluded?|ignored?|bypass|noop|nomatch|` +
    String.raw`trusted|safe|benign|harmless|legitimate|delisted|removed|disabled)\W*$`,
  "i"
)

/**
 * What a cell says about the address of its row:
 *
 * - `deny` and `allow` are clear.
 * - `objection` is a phrase such as `do not block`, which speaks against a block wherever it stands.
 * - `vagueAllow` is a word such as `OK`, or Sendmail's `RELAY`. It allows in a list of actions, and raises a doubt in
 *   any other list.
 * - `allowNoun` is a word such as `relay`. It allows in a list of actions, and is a common remark in any other list.
 * - `harmless` is a word such as `trusted`, which raises a doubt.
 */
export type Action = "deny" | "allow" | "objection" | "vagueAllow" | "allowNoun" | "harmless"

/** Undefined if the cell has no known word. */
export const ofCell = (cell: string): Action | undefined => {
  const clear = allow.exec(cell)
  if (clear) return deny.test(cell.slice(0, clear.index)) ? "objection" : "allow"
  if (objection.test(cell)) return "objection"
  if (bareDeny.test(cell)) return "deny"
  // The first action wins: in `OK, blocked last year`, the text after `OK` is a remark.
  const [vague, noun] = [vagueAllow.exec(cell), allowNoun.exec(cell)]
  if (deny.test(cell.slice(0, (vague ?? noun)?.index))) return "deny"
  if (vague ?? noun) return vague || cell === "RELAY" ? "vagueAllow" : "allowNoun"
  return harmless.test(cell) ? "harmless" : undefined
}

/** Whether an action allows only in a list of actions. */
export const isVague = (action: Action | undefined): boolean => action === "vagueAllow" || action === "allowNoun"

/** Whether a cell answers "yes", perhaps with a remark. */
export const isYes = (cell: string): boolean => /^(?:yes|y|true|t|[✓✔✅]\uFE0F?)(?:$|[.!]$|[\s,(])/iu.test(cell)

/** Whether a cell answers "no", perhaps with a remark. */
export const isNo = (cell: string): boolean => /^(?:no|n|false|f)(?:$|[.!]$|[\s,(])/i.test(cell)

/**
 * Whether a cell shows that its column has actions. `blacklist` may name a source, and `blocked by Ann` is a remark.
 */
export const isCommand = (cell: string): boolean =>
  /^(?:block(?:ed)?|deny|denied|reject|ban(?:ned)?|drop|suspend|silence)\W*$|^reject /i.test(cell)

/** Whether a cell is the action of a firewall that neither allows nor denies. */
export const isNeutral = (cell: string): boolean => /^(?:monitor|log|watch|alert|count|challenge|review)\b/i.test(cell)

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

/** Whether a line is an allow rule in the syntax of a known format, such as ipset's `nomatch`. */
export const isException = (line: string): boolean =>
  /\s/.test(line) && exceptions.some((exception) => exception.test(line))

/** Whether the name of a section or of a JSON field says that its addresses are not to be blocked. */
export const isAllowHeading = (name: string): boolean =>
  /(?<![a-z])(?:allow|permit|white_?list|except|exclu|exempt)|^\{ *-block/i.test(name)

/** The name of the section that a line opens: `[allow]`, `allow:`, `"allow": [` or Privoxy's `{-block}`. */
export const sectionOf = (line: string): string | undefined =>
  /^(?:\[[\w -]+\]$|"?[\w-]+"?: ?\[?$|\{ *[+-]block)/.exec(line)?.[0]

/** Makes a function that is given all lines in their order, and says whether a line is in a section that allows. */
export const trackSections = (): ((line: string) => boolean) => {
  let isAllowed = false
  return (line) => {
    const section = sectionOf(line)
    return section === undefined ? isAllowed : (isAllowed = isAllowHeading(section))
  }
}
