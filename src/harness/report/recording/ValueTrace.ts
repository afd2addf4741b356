/**
 * The course of one value, told node by node. Nodes with the same story share a line, so that those that differ stand out.
 *
 * The terminal and the page of a run tell the same, since both ask here.
 */
import { Fate, type Message, type Recording, type Value } from "./Recording.ts"
import { number, abbreviate } from "../../../text/Words.ts"

const ms = (time: number): string => `${number(time / 1000)} ms`

/** Cuts a list into runs of neighbours that are alike. */
const runsOf = <A>(list: ReadonlyArray<A>, likeness: (one: A) => string): ReadonlyArray<readonly [A, ...Array<A>]> => {
  const runs: Array<[A, ...Array<A>]> = []
  for (const one of list) {
    const last = runs.at(-1)
    if (last !== undefined && likeness(last[0]) === likeness(one)) last.push(one)
    else runs.push([one])
  }
  return runs
}

/** Why messages were dropped, by their fate. */
export const reasons: Readonly<Record<number, string>> = {
  [Fate.Partition]: "partition",
  [Fate.Loss]: "loss",
  [Fate.Crash]: "crash",
  [Fate.Nobody]: "nobody has that name"
}

/** What became of a message from which nothing was learned. */
const fateOf = ({ ended, fate }: Message): string => {
  if (fate === Fate.InFlight) return "was still on its way at the end"
  const reason = reasons[fate]
  return reason === undefined ? `was refused at ${ms(ended)}` : `was dropped at ${ms(ended)} (${reason})`
}

/** How a node first learned the value. */
interface Lesson {
  readonly message: Message
  /** 0 if a client told it, otherwise one more than that of the node that did. */
  readonly hop: number
}

/** The first lesson of every node that had one, in the order in which they learned the value. */
export const firstLessons = ({ messages, nodeCount }: Recording, { lessons }: Value): ReadonlyArray<Lesson> => {
  const found = new Map<number, Lesson>()
  for (const place of lessons) {
    const message = messages[place]
    if (message === undefined || found.has(message.to)) continue
    const hop = message.from < nodeCount ? (found.get(message.from)?.hop ?? 0) + 1 : 0
    found.set(message.to, { message, hop })
  }
  return [...found.values()]
}

/**
 * The course of a value in sentences: first the nodes that learned it, in the order in which they did; then those that did
 * not. If every node that had it forgot it, the last sentence says so.
 */
export const tell = (recording: Recording, place: number): ReadonlyArray<string> => {
  const { messages, names, nodeCount, types, values } = recording
  const value = values[place]
  if (value === undefined) return []
  const nameOf = (node: number): string => names[node] ?? ""
  const missing = new Set(value.missing)
  const lessons = firstLessons(recording, value)
  const attempts = messages.filter(({ carried }) => carried.includes(place))

  const learned = ([first, ...others]: readonly [Lesson, ...ReadonlyArray<Lesson>]): string => {
    const { ended, from, to, type } = first.message
    const [since, until] = [ms(ended), ms(others.at(-1)?.message.ended ?? ended)]
    return (
      `${abbreviate([to, ...others.map(({ message }) => message.to)].map(nameOf))} learned it ` +
      `at ${since === until ? since : `${since} to ${until}`} from ${nameOf(from)} by ${types[type]}, hop ${first.hop}` +
      (missing.has(to) ? `, but ${others.length === 0 ? "its last read misses it" : "their last reads miss it"}` : "")
    )
  }

  const whyNot = (node: number): string => {
    const towards = attempts.filter(({ to }) => to === node)
    if (towards.length === 0) return "nobody sent it there"
    return runsOf(towards, ({ fate, from }) => `${from} ${fate}`)
      .map(([first, ...others]) => {
        const last = others.at(-1)
        const more = last === undefined ? "" : `, and so ${number(others.length)} more times until ${ms(last.sent)}`
        return `what ${nameOf(first.from)} sent at ${ms(first.sent)} ${fateOf(first)}${more}`
      })
      .join("; ")
  }

  const had = new Set(lessons.map(({ message }) => message.to))
  const never = Array.from({ length: nodeCount }, (_, node) => node)
    .filter((node) => !had.has(node))
    .map((node) => ({ node, why: whyNot(node) }))
  return [
    ...runsOf(lessons, ({ hop, message: { from, to, type } }) => [from, hop, type, missing.has(to)].join(" ")).map(
      learned
    ),
    ...runsOf(never, ({ why }) => why).map(
      (alike) => `${abbreviate(alike.map(({ node }) => nameOf(node)))} never learned it: ${alike[0].why}`
    ),
    ...(value.gone === undefined ? [] : [value.gone])
  ]
}
