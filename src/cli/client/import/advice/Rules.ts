/**
 * Advice for the rule files of other programs, such as Adblock and dnsmasq: an awk command that prints the blocked
 * addresses. Each command selects the rules that are known to block, so an unknown rule never becomes a key.
 */
import { isIP } from "node:net"
import * as Actions from "../Actions.ts"
import { addressLike, isAddress, isRange } from "../Addresses.ts"
import * as Apache from "../Apache.ts"
import * as Hosts from "../Hosts.ts"
import type { Line } from "../Lines.ts"
import { cosmeticRule } from "../ListLines.ts"
import type { Adviser } from "./Adviser.ts"

interface Converter {
  readonly format: string
  readonly remedy: string
  /** Whether a line has the syntax of this format. */
  readonly isRule: (line: Line) => boolean
  /** Whether the awk program prints an address for a line. Default: `isRule`. */
  readonly isTaken?: (line: Line) => boolean
  /** Whether the awk program would get a line wrong. Default: the line has an address, but is not a rule. */
  readonly isMisread?: (line: Line) => boolean
  /**
   * Whether a line may block addresses that the awk program would not print. Unlike a misread line, it is no evidence
   * against the format. Default: no line does.
   */
  readonly isDropped?: (line: Line) => boolean
  readonly program: string
  readonly separator?: string
}

const matches =
  (pattern: RegExp) =>
  ({ raw }: Line): boolean =>
    pattern.test(raw.trimEnd())

// These patterns are also embedded in awk programs, so they use only syntax that JavaScript and awk read alike.

const hostStart = /^[ \t]*(\|\|?|:\/\/|(0\.0\.0\.0|127\.0\.0\.1)[ \t]+)?/
const hostEnd = /[/^]?\|?([$,](popup,)?(all|doc|document|important|third-party|3p)(,popup)?)*([ \t]+#.*)?$/
const letter = "[^[:punct:][:space:]]"
const domain = String.raw`(${letter}(${letter}|[_-])*\.)+[^[:punct:][:space:]0-9](${letter}|-)*${letter}`
const network = String.raw`([0-9]+\.[0-9]+\.[0-9]+\.[0-9]+|[0-9a-f]+:[0-9a-f]*:[0-9a-f:]*)(\/[0-9]+)?`

/** Formats a regular expression for awk, in which a slash must be escaped even within a character class. */
const toAwk = ({ source }: RegExp): string => `/${source.replaceAll(/\\?\//g, String.raw`\/`)}/`

const adblock: Converter = {
  format: "a list of Adblock rules",
  remedy: "import the hosts that it blocks as a whole or as third parties, and does not allow again",
  isRule: ({ raw, text }) => /^(?:\|\||@@|\[Adblock)/i.test(text) || cosmeticRule.test(raw),
  isTaken: ({ raw }) => isAddress(raw.trim().replaceAll(/\s+/g, " ").replace(hostStart, "").replace(hostEnd, "")),
  // Nearly any text is a valid Adblock rule. But the program would drop a range, or an address with more words.
  isMisread: ({ fields: [first = "", ...rest], raw, text }) =>
    isRange(first) ||
    (isAddress(first) && /\s/.test(text) && !cosmeticRule.test(raw) && !(Hosts.sink.test(first) && rest.length === 1)),
  program:
    `{ $0 = tolower($0); covers = /^@@[|][|]/; wins = /[$,]important/; ` +
    `allows = sub(/^@@/, "") + sub(/[$,]badfilter$/, ""); ` +
    `sub(${toAwk(hostStart)}, ""); sub(${toAwk(hostEnd)}, "") } ` +
    String.raw`/^(${domain}|${network})$/ && !/\.(js|css|gif|jpe?g|png|php|html?|exe|localdomain)$/ ` +
    // An allow rule such as `@@||a.example^` also allows subdomains, except those that are blocked with `$important`.
    "{ hosts[$0] += allows; if (covers) allowed[$0] = 1; if (wins) important[$0] = 1 } " +
    'END { for (h in hosts) { p = h; while (!(h in important) && sub(/^[^.]*[.]/, "", p)) ' +
    "hosts[h] += (p in allowed); if (!hosts[h]) print h } }"
}

/** Matches a dnsmasq rule that blocks. The target `#` blocks in `address=`, but forwards as usual in `server=`. */
const dnsmasqBlock =
  /^[ \t]*(address=\/[^ ]+\/(#|0\.0\.0\.0|127\.0\.0\.1|::1?)?|(server|local)=\/[^ ]+\/(0\.0\.0\.0)?)([ \t]+#.*)?$/

const dnsmasq: Converter = {
  format: "a configuration of dnsmasq",
  remedy: "import the domains that it blocks, without those that it forwards or sends to a real address",
  isRule: matches(/^\s*(?:address|server|local)=/),
  isTaken: matches(dnsmasqBlock),
  isMisread: ({ fields }) => isAddress(fields[0] ?? ""),
  separator: "/",
  program:
    String.raw`${toAwk(dnsmasqBlock)} { sub(/[ \t]#.*/, ""); ` +
    String.raw`for (i = 2; i < NF; i++) { gsub(/^\.|\.$/, "", $i); print tolower($i) } }`
}

const unboundZone = /zone:[ \t]+[^ \t]+[ \t]+"?(static|(always_|inform_)?(deny|refuse|nxdomain|nodata|null))/
const unboundData = /data:[ \t][^#]*[ \t](A|AAAA)[ \t]+(0\.0\.0\.0|127\.0\.0\.1|::1?)[^0-9a-fA-F.:]/
const unboundBlock = new RegExp(String.raw`^[ \t]*local-(${unboundZone.source}|${unboundData.source})`)

const unbound: Converter = {
  format: "a configuration of Unbound",
  remedy: "import the names that it blocks, with --skip-invalid if some are no domains",
  isRule: matches(/^\s*local-(?:zone|data):\s/),
  isTaken: matches(unboundBlock),
  program:
    String.raw`{ n = tolower($2); gsub(/["\047]/, "", n); sub(/\.$/, "", n) } ` +
    `${toAwk(unboundBlock)} { if ($3 ~ /static/) zones[n] = 1; else print n; next } ` +
    // A static zone with records of real addresses serves the user's own hosts, so it is not printed.
    String.raw`$1 == "local-data:" && /[ \t](A|AAAA)[ \t]/ { do { served[n] = 1 } while (sub(/^[^.]*[.]/, "", n)) } ` +
    "END { for (n in zones) if (!(n in served)) print n }"
}

const hasAddress = ({ fields, text }: Line): boolean => addressLike.test(text) || fields.some(isAddress)

const denial = /^[ \t]*([Dd]eny|Require not)[ \t][^#]*[.:]/

/** Matches an access rule with one argument, and captures that argument. */
const accessRule = /^(?:(?:[Aa]llow|[Dd]eny)(?:\s+from)?|Require(?: not)? (?:ip|host))\s+["']?([^\s;"']+)["']?;?$/

/**
 * Matches the lines with which a web server may deny clients. Not all of them show an address: `Deny from 10` denies a
 * network, `<RequireNone>` denies what its rules would allow, and `Require not env bad` denies by a variable. An
 * included file and the condition of an `<If>` may hold any address.
 */
const mayDeny = /^(?:deny|require\s+(?:not|expr)|include(?:Optional)?|<RequireNone|<(?:Else)?If)[\s>]/i

/** Matches a condition on the client's address, such as `RewriteCond %{REMOTE_ADDR} ^192\.0\.2\.`. */
const addressCondition =
  /^(?:RewriteCond|SetEnvIf\w*|if)\s.*(?:remote_(?:addr|host)|forwarded.for|(?:real|client|connecting).ip)/i

/** Whether the awk program reads a denial right: `deny all`, or one address. It would print a `//` comment's end. */
const isConvertible = ({ raw, text }: Line): boolean => {
  const [, argument = ""] = accessRule.exec(text) ?? []
  return (isAddress(argument) || /^deny(?:\s+from)?\s+all;?$/i.test(text)) && !/^[^;#]*\s\/\//.test(raw)
}

/** Whether a line only opens a section. Its argument, as in `<Files login.php>`, may look like a domain. */
const isLoneTag = ({ text }: Line): boolean => Apache.opensSection(text) && /^[^>]*>$/.test(text)

const webServer: Converter = {
  format: "a list of access rules, as of nginx or Apache",
  remedy: "import what it denies",
  isRule: ({ text }) => accessRule.test(text),
  isTaken: matches(denial),
  isMisread: (line) => !accessRule.test(line.text) && !isLoneTag(line) && hasAddress(line),
  isDropped: (line) => addressCondition.test(line.text) || (mayDeny.test(line.text) && !isConvertible(line)),
  program: `${toAwk(denial)} { sub(/[;#].*/, ""); print $NF }`
}

/**
 * Addresses such as `192.000.002.001`, as in eMule's ipfilter.dat. Some programs read such numbers as octal, so
 * `import` does not drop the zeros by itself.
 */
const zeroPadded: Converter = {
  format: "a list of addresses or ranges with leading zeros",
  remedy: "if its numbers are decimal, drop the zeros, and the ranges that a level above 127 allows",
  isRule: matches(/^(?=[\d.]*\b0\d)\d+(?:\.\d+){3}(?![\w.:])/),
  // The program would also strip the zeros from a domain such as `a01.example`, alone or in a hosts line.
  isMisread: ({ fields: [first = ""], text }) =>
    Hosts.sink.test(first) || (addressLike.test(text) && !/^[\d./-]+$/.test(first)),
  separator: ",",
  program:
    '!($1 ~ /-/ && $2 ~ /^ *[0-9]+ *$/ && $2 > 127) { s = " " $0; ' +
    "while (match(s, /[^0-9]0[0-9]/)) s = substr(s, 1, RSTART) substr(s, RSTART + 2); print s }"
}

const twoAddresses: Converter = {
  format: "a table with two addresses a line",
  remedy: "if they are the ends of a range, --column would import only one end, so join them with a dash",
  isRule: ({ fields: [first = "", last = ""] }) => isIP(first) !== 0 && isIP(last) !== 0,
  isMisread: ({ fields, text }) => {
    const [first = "", last = "", third = ""] = fields
    const isNetmask = last.startsWith("255.") && last !== "255.255.255.255"
    const isPair = isRange(`${first}-${last}`) && !isNetmask && isIP(third) === 0
    return /[.:]/.test(text) && (!isPair || fields.some(Actions.mayAllow))
  },
  program: String.raw`/^[ \t"\047]*[0-9a-fA-F]*[.:]/ { gsub(/[,;|"\047]/, " "); print $1 "-" $2 }`
}

/** Unless `isFormatKnown`, the adviser gives advice only if enough lines are rules of its format. */
const makeAdviser = (converter: Converter, { isFormatKnown = false } = {}): Adviser => {
  const { format, isDropped, isRule, isTaken = isRule, program, remedy, separator } = converter
  const { isMisread = (line) => !isRule(line) && hasAddress(line) } = converter
  let [ruleCount, unknownCount, misreadCount, takesAny] = [0, 0, 0, false]
  let firstMisread: number | undefined
  return {
    add: (line) => {
      takesAny ||= isTaken(line)
      if (isRule(line)) ruleCount++
      else if (addressLike.test(line.text) && !isAddress(line.fields[0] ?? "")) unknownCount++
      if (isDropped?.(line)) firstMisread ??= line.number
      if (!isMisread(line)) return
      misreadCount++
      firstMisread ??= line.number
    },
    advise: (awk) => {
      if (!isFormatKnown && ruleCount < Math.max(1, unknownCount, misreadCount)) return undefined
      if (firstMisread !== undefined)
        return { format, remedy: `no known command is right for its line ${firstMisread}` }
      if (!takesAny) return { format, remedy: "none of its lines clearly blocks a whole host" }
      return { format, remedy, command: awk(program, separator) }
    }
  }
}

/** An adviser for each format. */
export const makeAdvisers = (): ReadonlyArray<Adviser> =>
  [adblock, dnsmasq, unbound, webServer, zeroPadded].map((converter) => makeAdviser(converter))

/** The adviser for a file that begins with a section of Apache's configuration. It always has advice. */
export const makeApacheAdviser = (): Adviser => makeAdviser(webServer, { isFormatKnown: true })

/** The adviser for lines that begin with two addresses, which may also be two columns of a table. */
export const makeRangeAdviser = (): Adviser => makeAdviser(twoAddresses)
