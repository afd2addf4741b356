/**
 * The value trace: how one value propagated, node by node. Nodes with the same trace share a line, so that those that
 * differ stand out.
 *
 * The terminal and the page both use this module, so they print the same trace.
 */
import { trace } from "../../checker/propagation/Trace.ts"
import { Fate, type Message, type Recording, type Value } from "./Recording.ts"
import { abbreviate, plural } from "../../../node/text/Words.ts"
import { ms } from "./Time.ts"

/** Groups consecutive elements. An element joins a group if it `isLike` the first element of that group. */
const groupConsecutive = <A>(
  list: ReadonlyArray<A>,
  isLike: (first: A, one: A) => boolean
): ReadonlyArray<readonly [A, ...Array<A>]> => {
  const runs: Array<[A, ...Array<A>]> = []
  for (const one of list) {
    const last = runs.at(-1)
    if (last !== undefined && isLike(last[0], one)) last.push(one)
    else runs.push([one])
  }
  return runs
}

/** The reason for a drop, by the message's fate. */
export const dropReasons: Readonly<Record<number, string>> = {
  [Fate.Partition]: "partition",
  [Fate.Loss]: "loss",
  [Fate.Crash]: "crash",
  [Fate.Nobody]: "unknown destination"
}

/** Describes the outcome of a message that delivered nothing. */
const describeFate = ({ ended, fate }: Message): string => {
  if (fate === Fate.InFlight) return "was still in flight at the end"
  const reason = dropReasons[fate]
  return reason === undefined ? `was refused at ${ms(ended)}` : `was dropped at ${ms(ended)} (${reason})`
}

/** The first delivery of a value to a node. */
interface FirstDelivery {
  readonly message: Message
  /** 0 if a client sent it, otherwise the sender's hop plus one. */
  readonly hop: number
}

/** The first delivery of a value to each node that got it, in time order. */
export const firstDeliveries = (
  { messages, nodeCount }: Recording,
  { deliveries }: Value
): ReadonlyArray<FirstDelivery> =>
  trace(
    deliveries
      .flatMap((index) => messages[index] ?? [])
      .map((message) => ({ ...message, at: message.ended, isFromClient: message.from >= nodeCount }))
  ).map(({ arrival, hop }) => ({ message: arrival, hop }))

/** A sentence of a trace. */
export interface Sentence {
  readonly text: string
  /** The nodes that it is about. The text names only the first of many. */
  readonly nodes: ReadonlyArray<string>
  /** `kept`: nodes learned the value. `lost`: they received it, but lack it in the end. `absent`: they never got it. */
  readonly topic: "kept" | "lost" | "absent"
}

/** Deliveries share a sentence only within this time. Scatter spreads the copies of one message over about 40 ms. */
const maxBurstUs = 50_000

const neverSent = "nobody sent it there"

/**
 * Traces the value at `index`, in sentences: first the nodes that learned it, in the order in which they did; then
 * those that did not. If the value was lost to amnesia, the last sentence says so.
 */
export const formatTrace = (recording: Recording, index: number): ReadonlyArray<Sentence> => {
  const { messages, names, nodeCount, types, values } = recording
  const value = values[index]
  if (value === undefined) return []
  const nameOf = (node: number): string => names[node] ?? ""
  const missing = new Set(value.missing)
  const firsts = firstDeliveries(recording, value)
  const attempts = messages.filter(({ carried }) => carried.includes(index))

  const isSameBurst = ({ hop: firstHop, message: first }: FirstDelivery, { hop, message }: FirstDelivery): boolean =>
    hop === firstHop &&
    message.from === first.from &&
    message.type === first.type &&
    message.ended - first.ended <= maxBurstUs &&
    missing.has(message.to) === missing.has(first.to)

  const describeDeliveries = (group: readonly [FirstDelivery, ...ReadonlyArray<FirstDelivery>]): Sentence => {
    const [{ hop, message }] = group
    const { ended, from, to, type } = message
    const nodes = group.map((one) => nameOf(one.message.to))
    const since = ms(ended)
    const until = ms(group.at(-1)?.message.ended ?? ended)
    const text =
      `${abbreviate(nodes)} ${missing.has(to) ? "received" : "learned"} it ` +
      `at ${since === until ? since : `${since} to ${until}`} from ${nameOf(from)} by ${types[type]}, hop ${hop}` +
      (missing.has(to) ? `, but ${nodes.length === 1 ? "its last read misses it" : "their last reads miss it"}` : "")
    return { text, nodes, topic: missing.has(to) ? "lost" : "kept" }
  }

  const whyNot = (node: number): string => {
    const towards = attempts.filter(({ to }) => to === node)
    if (towards.length === 0) return neverSent
    return groupConsecutive(towards, (first, { fate, from }) => from === first.from && fate === first.fate)
      .map(([first, ...others]) => {
        const last = others.at(-1)
        const more =
          last === undefined
            ? ""
            : `, and likewise ${plural(others.length, "more time", "more times")} until ${ms(last.sent)}`
        return `what ${nameOf(first.from)} sent at ${ms(first.sent)} ${describeFate(first)}${more}`
      })
      .join("; ")
  }

  const unlearned = recording.isAbortedEarly === true ? "had not learned it at the abort" : "never learned it"
  const had = new Set(firsts.map(({ message }) => message.to))
  const never = Array.from({ length: nodeCount }, (_, node) => node)
    .filter((node) => !had.has(node))
    .map((node) => ({ node, why: whyNot(node) }))
    // The nodes that were sent nothing share one sentence, the last.
    .toSorted((a, b) => Number(a.why === neverSent) - Number(b.why === neverSent))
  return [
    ...groupConsecutive(firsts, isSameBurst).map(describeDeliveries),
    ...groupConsecutive(never, (first, { why }) => why === first.why).map((group): Sentence => {
      const nodes = group.map(({ node }) => nameOf(node))
      return { text: `${abbreviate(nodes)} ${unlearned}: ${group[0].why}`, nodes, topic: "absent" }
    }),
    ...(value.forgotten === undefined ? [] : [{ text: value.forgotten, nodes: [], topic: "lost" } as const])
  ]
}
