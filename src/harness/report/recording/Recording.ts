/**
 * What the pictures of a run are drawn from, and its form in a page: integers in columns.
 *
 * Names, types and values are written once, and everything else refers to them by their places. Times are whole µs since the
 * start, so what is computed from them is the same to the ms as what the terminal prints. As columns a recording is small, and
 * compressed it is smaller still. This module needs nothing but itself, because browsers run it too.
 */

/** What became of a message. */
export const Fate = { Delivered: 0, Refused: 1, Partition: 2, Loss: 3, Crash: 4, InFlight: 5, Nobody: 6 } as const

/** A message among nodes and services, or one by which a client told a node a value. */
export interface Message {
  /** Its number in the history. */
  readonly id: number
  /** Who sent it, and to whom, as places in the names. */
  readonly from: number
  readonly to: number
  readonly type: number
  readonly sent: number
  /** When it arrived or was dropped. If it was still on its way, when the run ended. */
  readonly ended: number
  /** One of {@link Fate}. */
  readonly fate: number
  /** The values that it carried, as places in the values. */
  readonly carried: ReadonlyArray<number>
}

/** A request of a client. */
export interface Operation {
  readonly type: number
  readonly node: number
  readonly from: number
  readonly to: number
  /** Why it failed, as a place in the reasons; −1 if it succeeded. */
  readonly reason: number
  /** What it asked for and what was answered, as JSON, shortened. */
  readonly content: string
}

/** A value that a client broadcast, and what became of it in the end. */
interface Outcome {
  /** The value as JSON. */
  readonly text: string
  /** The nodes whose last read misses it. */
  readonly missing: ReadonlyArray<number>
  /** Why no node has it at the end, if every node that had it forgot it. */
  readonly gone?: string
}

/** A value that a client broadcast. */
export interface Value extends Outcome {
  /**
   * The messages that taught it to a node which did not have it, in the order of their arrival. A node that has lost its memory
   * may learn a value again.
   */
  readonly lessons: ReadonlyArray<number>
}

/** A time during which a fault was on. */
export interface FaultSpan {
  readonly from: number
  readonly to: number
  /** What was the matter, as in "n4 cut off". */
  readonly label: string
  /** The nodes that were struck; none if it was the network. */
  readonly nodes: ReadonlyArray<number>
  /** Whether they lost their memory when it began. */
  readonly isAmnesia: boolean
}

interface Common {
  /** The names of the nodes, and then those of services and clients. */
  readonly names: ReadonlyArray<string>
  readonly nodeCount: number
  /** The types of messages and requests. */
  readonly types: ReadonlyArray<string>
  /** Why requests failed. */
  readonly reasons: ReadonlyArray<string>
  /** Whether messages show which values they carry. Otherwise nobody can tell how nodes learned them. */
  readonly isReadable: boolean
  /** In the order in which they began. */
  readonly faults: ReadonlyArray<FaultSpan>
  /** When the last of all this happened. */
  readonly end: number
}

/** What the pictures of a run are drawn from. */
export interface Recording extends Common {
  /** In the order in which they were sent. */
  readonly messages: ReadonlyArray<Message>
  /** What clients broadcast; empty in other workloads. */
  readonly values: ReadonlyArray<Value>
  /** In the order in which they were made. */
  readonly operations: ReadonlyArray<Operation>
}

/** What a recording is made of. The rest follows from it. */
export type Facts = Omit<Recording, "values"> & { readonly values: ReadonlyArray<Outcome> }

/** For each value the messages that taught it to a node which did not have it, in the order of their arrival. */
const lessonsOf = ({ faults, messages, values }: Facts): ReadonlyArray<ReadonlyArray<number>> => {
  const lapses = faults.filter(({ isAmnesia }) => isAmnesia)
  const hasForgotten = (node: number, learned: number, now: number): boolean =>
    lapses.some(({ from, nodes }) => learned <= from && from < now && nodes.includes(node))
  const found = values.map((): { readonly by: Array<number>; readonly at: Map<number, number> } => ({
    by: [],
    at: new Map()
  }))
  const delivered = messages.flatMap(({ carried, ended, fate, to }, place) =>
    fate === Fate.Delivered && carried.length > 0 ? [{ carried, ended, place, to }] : []
  )
  for (const { carried, ended, place, to } of delivered.toSorted((a, b) => a.ended - b.ended)) {
    for (const value of carried) {
      const known = found[value]
      const learned = known?.at.get(to)
      if (learned !== undefined && !hasForgotten(to, learned, ended)) continue
      known?.at.set(to, ended)
      known?.by.push(place)
    }
  }
  return found.map(({ by }) => by)
}

/** Reads off the messages who was taught what by whom. */
export const follow = (facts: Facts): Recording => {
  const lessons = lessonsOf(facts)
  return { ...facts, values: facts.values.map((value, place) => ({ ...value, lessons: lessons[place] ?? [] })) }
}

type Column = ReadonlyArray<number>

/** A recording in columns. */
export interface Columns extends Common {
  readonly values: ReadonlyArray<Outcome>
  readonly messages: {
    /** By how much each number is greater than the one before. */
    readonly id: Column
    readonly from: Column
    readonly to: Column
    readonly type: Column
    /** How much later each was sent than the one before. */
    readonly sent: Column
    readonly took: Column
    readonly fate: Column
    readonly carried: ReadonlyArray<Column>
  }
  readonly operations: {
    readonly type: Column
    readonly node: Column
    readonly from: Column
    readonly took: Column
    readonly reason: Column
    readonly content: ReadonlyArray<string>
  }
}

/** The longest text of a value in a picture, in characters. Values are any JSON, and a label has little room. */
const longest = 60

/** The text of a value, or another one, shortened if it is long. */
export const shortened = (text: string, most = longest): string => {
  // A character has up to two units.
  const start = Array.from(text.slice(0, 2 * most + 1))
  return start.length > most ? `${start.slice(0, most).join("")}…` : text
}

const differences = (all: Column): Column => all.map((one, place) => one - (all[place - 1] ?? 0))

const sums = (all: Column): Column => {
  let sum = 0
  return all.map((one) => (sum += one))
}

/** Writes a recording in columns. */
export const pack = ({ messages, operations, values, ...common }: Recording): Columns => ({
  ...common,
  values: values.map(({ gone, missing, text }) => ({
    text: shortened(text),
    missing,
    ...(gone === undefined ? {} : { gone })
  })),
  messages: {
    id: differences(messages.map(({ id }) => id)),
    from: messages.map(({ from }) => from),
    to: messages.map(({ to }) => to),
    type: messages.map(({ type }) => type),
    sent: differences(messages.map(({ sent }) => sent)),
    took: messages.map(({ ended, sent }) => ended - sent),
    fate: messages.map(({ fate }) => fate),
    carried: messages.map(({ carried }) => carried)
  },
  operations: {
    type: operations.map(({ type }) => type),
    node: operations.map(({ node }) => node),
    from: differences(operations.map(({ from }) => from)),
    took: operations.map(({ from, to }) => to - from),
    reason: operations.map(({ reason }) => reason),
    content: operations.map(({ content }) => content)
  }
})

/** Reads a recording from its columns, which are of the same length. */
export const unpack = ({ messages, operations, ...common }: Columns): Recording => {
  const [sent, from] = [sums(messages.sent), sums(operations.from)]
  return follow({
    ...common,
    messages: sums(messages.id).map((id, row) => ({
      id,
      from: messages.from[row] ?? 0,
      to: messages.to[row] ?? 0,
      type: messages.type[row] ?? 0,
      sent: sent[row] ?? 0,
      ended: (sent[row] ?? 0) + (messages.took[row] ?? 0),
      fate: messages.fate[row] ?? 0,
      carried: messages.carried[row] ?? []
    })),
    operations: operations.type.map((type, row) => ({
      type,
      node: operations.node[row] ?? 0,
      from: from[row] ?? 0,
      to: (from[row] ?? 0) + (operations.took[row] ?? 0),
      reason: operations.reason[row] ?? -1,
      content: operations.content[row] ?? ""
    }))
  })
}
