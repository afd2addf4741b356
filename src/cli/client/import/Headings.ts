/**
 * Tells from its heading whether a column says to block the address of its row, or only describes the address.
 */

/**
 * The topics of a column that says whether to block:
 *
 * - `action`: the values are actions, as below `Action` or `Verdict`.
 * - `blocks`: the values answer "is it blocked?", as below `Blocked` or `is_banned`.
 * - `allows`: the values answer "is it allowed?", as below `Whitelisted` or `Do not block`.
 */
export type Deciding = "action" | "blocks" | "allows"

/**
 * The topics of any column:
 *
 * - `detail`: the values say why, when, how often or by whom, as below `Reason` or `Blocked since`.
 * - `note`: the values are free text, as below `Comment`.
 */
export type Topic = Deciding | "detail" | "note"

/** What a heading says about its column. */
export interface Meaning {
  readonly topic: Topic | undefined
  /** Whether the topic holds only if the values are answers: `Blocklist` may have `yes` and `no`, or names of lists. */
  readonly needsAnswers: boolean
  /** The topic if all values are `yes` or `no`: `Block requests` may have these answers, or counts. */
  readonly ofYesOrNo?: Deciding | undefined
}

const oneOf = (words: string): RegExp => new RegExp(`^(?:${words})$`)

/** These words ask about the past, even above `yes` and `no`, as in `Previously blocked`. */
const history = oneOf(
  "when|date|time(?:stamp)?|since|until|before|seen|first|last|previously|ever|expir.*|duration|days|times|count|number"
)
const detail = oneOf(
  "why|reasons?|cause|category|tags?|source|feed|list|by|who|owner|reporter|author|id|name|country|region|city|" +
    "hits|requests|packets|attempts|connections"
)
const note = oneOf("comments?|notes?|remarks?|description|details?|info")
const action = oneOf("actions?|verdict|decision|disposition|aktion|acción|azione|actie")
const block = oneOf(
  "block(?:ed|ing)?|ban(?:ned)?|deny|denied|reject(?:ed)?|drop(?:ped)?|(?:black|block|deny)listed|" +
    "(?:ge)?(?:sperr(?:t|en?)|block(?:ier|k)(?:t|en)|blokke(?:erd|ren))|bloqu(?:er?|ée?|ear|eado)|bloccato"
)
const allow = oneOf(
  "allow(?:ed)?|permit(?:ted)?|(?:white|allow|safe)list(?:ed)?|un(?:block|ban)(?:n?ed)?|exempt(?:ed)?|exception|" +
    "excluded?|ignored?|skip|bypass|trusted|safe|benign|falsepositive|disabled|erlaubt"
)
/** These may ask whether to block, or may head names, counts or dates. */
const mayBlock = oneOf(
  "(?:ban|black|block|deny)list|listed|enabled?|active|malicious|included?|apply|enforced?|approved"
)
/** Unlike `trusted` or `active`, these words are about blocking even beside a noun: `Trusted source` rates a feed. */
const isVerb = (word: string): boolean => block.test(word) || /^(?:allow|permit|whitelist|unb)/.test(word)
/** After these words, the question is still about the address, as in `Enabled at firewall`. */
const preposition = oneOf("in|on|at|from")
/** So it is after a verb and one of these words, as in `Deny access`. */
const aboutAddress = oneOf("by|traffic|access|requests?|connections?|packets|source|user|client|sender|visitor|entry")
const negation = oneOf("not|dont|never|no")
const filler = oneOf("is|are|should|be|to|do|we|it|this|the|or|currently|now|ip|address|domain|host|status|state|flag")

/** The words of `isBlocked`, `is_blocked` and `Blocked? (y/n)` alike. */
const wordsOf = (heading: string): ReadonlyArray<string> =>
  heading
    .replaceAll(/(?<=\p{Ll})(?=\p{Lu})/gu, " ")
    .toLowerCase()
    .replaceAll(/\(.*\)|\b(?:y|yes|true)\/(?:n|no|false)\b|['’]/g, "")
    .replaceAll(/(?<=action)[\s_-](?:name|type)/g, "")
    .replaceAll(/(?<!\p{L})(false|white|ban|black|block|deny|allow|safe)[\s_-](positive|list)/gu, "$1$2")
    .split(/\P{L}+/u)
    .filter((word) => word !== "" && !filler.test(word))

const certainly = <T extends Topic | undefined>(topic: T): Meaning & { readonly topic: T } => ({
  topic,
  needsAnswers: false
})

/** The question that the words of a heading ask. Its topic is undefined if they do not ask whether to block. */
const questionOf = (all: ReadonlyArray<string>): Meaning & { readonly topic: Deciding | undefined } => {
  const words = all.filter((word) => !negation.test(word))
  const has = (pattern: RegExp): boolean => words.some((word) => pattern.test(word))
  if (words.length <= 3 && (has(action) || (has(block) && has(allow)))) return certainly("action")
  const index = words.findIndex((word) => block.test(word) || allow.test(word) || mayBlock.test(word))
  const [word, next] = words.slice(index)
  if (index === -1 || word === undefined) return certainly(undefined)
  const isAboutAddress =
    next === undefined || preposition.test(next) || mayBlock.test(next) || (isVerb(word) && aboutAddress.test(next))
  // With another object, as in Mastodon's `reject_media`, the question is not about the address.
  if (!isAboutAddress) return certainly(undefined)
  const isNegated = words.length < all.length
  return {
    topic: allow.test(word) === isNegated ? "blocks" : "allows",
    needsAnswers: words.length > 1 || mayBlock.test(word)
  }
}

/** The meaning of a heading. Its topic is undefined if it has no known word. */
export const meaningOf = (heading: string): Meaning => {
  const words = wordsOf(heading)
  const has = (pattern: RegExp): boolean => words.some((word) => pattern.test(word))
  if (has(history)) return certainly("detail")
  if (has(detail))
    return { ...certainly("detail"), ofYesOrNo: words.some(isVerb) ? questionOf(words).topic : undefined }
  return has(note) ? certainly("note") : questionOf(words)
}
