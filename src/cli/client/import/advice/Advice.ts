/**
 * Formats that `import` knows but does not read, each with the way to one that it reads. They decide only what a refusal says.
 */
import { isAddress } from "./Addresses.ts"

/** A format that is not read. */
export interface Format {
  /** What a line of it is. */
  readonly name: string
  /** What to do about it. A command comes last, so that it can be copied. */
  readonly advice: string
}

/** A page that was saved in the place of a list. */
export const html: Format = {
  name: "HTML",
  advice: "download the list itself, which a page may link to as raw or plain text"
}

/** The filters of Adblock Plus, uBlock Origin and AdGuard. */
export const adblock: Format = {
  name: "an Adblock rule",
  advice: String.raw`import the domains that it blocks as a whole: sed -nE 's/^\|\|([[:alnum:]._-]+)\^\|?([$,](all|document|important|third-party))*[[:space:]]*$/\1/p' FILE`
}

/** The first and the last address of a range, or two single ones. */
export const twoAddresses: Format = {
  name: "two addresses, which may be the ends of a range",
  advice: String.raw`if they are not, write each on a line of its own; if they are, join them with a dash: awk -F'[ \t,;|"]+' '/^"?[0-9a-f]*[.:]/ { sub(/^"/, ""); print $1 "-" $2 }' FILE`
}

/** As in eMule's ipfilter.dat. Some programs read such numbers as octal, so the user decides. */
const zeroPadded: Format = {
  name: "an address or a range with leading zeros",
  advice: String.raw`if its numbers are decimal, drop the zeros: sed -E 's/(^|[^0-9])0+([0-9])/\1\2/g' FILE`
}

const dnsmasq: Format = {
  name: "a setting of dnsmasq",
  advice: "import its domains: awk -F/ '/^(address|server|local)=/ { for (i = 2; i < NF; i++) print $i }' FILE"
}

const consul: Format = {
  name: "a dump of Consul",
  advice: `decode its values as text, and import that without --value: jq -c '.[] | {key: (.key // .Key), value: (.value // .Value // "" | @base64d)}' FILE`
}

const etcd: Format = {
  name: "a dump of etcd",
  advice: `decode its keys and values as text, and import that without --value: jq -c '.kvs[] | {key: (.key | @base64d), value: (.value // "" | @base64d)}' FILE`
}

/** The format of JSON that has no entries, given its beginning or one of its lines. */
export const ofJson = (text: string): Format | undefined => {
  if (/"kvs":\s*\[/.test(text)) return etcd
  return /"flags":\s*\d/i.test(text) ? consul : undefined
}

/** What separates columns, and the option that tells awk so. */
const separators: ReadonlyArray<readonly [string | RegExp, string]> = [
  [",", "-F, "],
  ["\t", String.raw`-F'\t' `],
  [";", "-F';' "],
  ["|", "-F'|' "],
  [/\s+/, ""]
]

const ofColumns = (line: string): Format | undefined => {
  for (const [separator, option] of separators) {
    const columns = line.split(separator).map((column) => column.trim().replaceAll(/^["']|["';]$/g, ""))
    const column = columns.findIndex(isAddress) + 1
    if (column < 2) continue
    return {
      name: `CSV or another table with an address in column ${column}`,
      advice: `import that column: awk ${option}'!/^[#;!]/ { print $${column} }' FILE`
    }
  }
  return undefined
}

/** The format of a line that does not begin with an address. */
export const ofLine = (line: string): Format | undefined => {
  if (/^(?:\|\||@@|\[Adblock)/i.test(line)) return adblock
  if (/^(?:address|server|local)=\//.test(line)) return dnsmasq
  if (/^(?=[\d.]*\b0\d)\d+(?:\.\d+){3}/.test(line)) return zeroPadded
  return /^(?:[[{]|"[^"]*":)/.test(line) ? ofJson(line) : ofColumns(line)
}
