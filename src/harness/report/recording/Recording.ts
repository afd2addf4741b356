/**
 * The recording of a run, from which the viewer draws, and its columnar encoding for a page.
 *
 * Names, types and values are stored once and referred to by index. Times are integer µs since the start, so figures
 * computed from them match the terminal's to the ms. Columns of integers are small and compress well. Browsers run
 * this module too.
 */
import { trace } from "../../checker/propagation/Trace.ts"

/** The outcome of a message. */
export const Fate = { Delivered: 0, Refused: 1, Partition: 2, Loss: 3, Crash: 4, InFlight: 5, Nobody: 6 } as const

/** A message among nodes and services, or a client's broadcast of a value to a node. */
export interface Message {
  /** Its id in the history. */
  readonly id: number
  /** Sender and receiver, as indices into `names`. */
  readonly from: number
  readonly to: number
  readonly type: number
  readonly sent: number
  /** When it arrived or was dropped; the end of the run if it was still in flight. */
  readonly ended: number
  /** One of {@link Fate}. */
  readonly fate: number
  /** The values that it carried, as indices into `values`. */
  readonly carried: ReadonlyArray<number>
}

/** A client's operation. */
export interface Operation {
  readonly type: number
  readonly node: number
  readonly from: number
  readonly to: number
  /** Why it failed, as an index into `reasons`; −1 if it succeeded. */
  readonly reason: number
  /** Whether its client gave up waiting. */
  readonly isTimedOut: boolean
  /** The fields of its request and reply, as shortened JSON. */
  readonly content: string
}

/** A node has lost a value, because its process was stopped. */
export interface Loss {
  readonly node: number
  readonly at: number
  /** If the node was stopped several times with no read between: the first stop, which may have lost the value too. */
  readonly unknownFrom?: number
  /** When a read showed the value again, although no message had delivered it again. Default: never. */
  readonly shownAt?: number
}

/** A broadcast value and its final state. */
interface Outcome {
  /** The value as JSON. */
  readonly text: string
  /** The nodes whose final read misses it. */
  readonly missing: ReadonlyArray<number>
  readonly losses: ReadonlyArray<Loss>
  /** Why no node has it at the end, if it was lost to amnesia. */
  readonly forgotten?: string
}

/** A broadcast value and its propagation. */
export interface Value extends Outcome {
  /**
   * The indices of the messages that delivered it to a node that lacked it, in order of arrival. A node that lost its
   * state may learn a value again.
   */
  readonly deliveries: ReadonlyArray<number>
  /**
   * When it was broadcast. If it was lost and a client sent it again, that is the latest broadcast that reached a node
   * while no node had the value. If no broadcast did, it is when the first message that carries the value was sent.
   */
  readonly sentAt: number
}

/** A period during which a fault was active. */
export interface FaultSpan {
  readonly from: number
  readonly to: number
  /** A short description, such as "n4 cut off". */
  readonly label: string
  /** The affected nodes; none for a fault of the network. */
  readonly nodes: ReadonlyArray<number>
}

/** An operation that is evidence of a failure. */
export interface Suspect {
  /** Its index in the operations. */
  readonly operation: number
  /** How the first failure refers to it, such as "#2"; empty if it belongs to a later one. */
  readonly label: string
}

/** A node's state in the words of its components, from `at` until its next description. */
export interface Description {
  readonly node: number
  readonly at: number
  readonly text: string
}

interface Common {
  /** The names of the nodes, and then those of services and clients. */
  readonly names: ReadonlyArray<string>
  readonly nodeCount: number
  /** How many services were sent a message. Only those services are in `names`. */
  readonly serviceCount: number
  /** The types of messages and requests. */
  readonly types: ReadonlyArray<string>
  /** Why requests failed. */
  readonly reasons: ReadonlyArray<string>
  /** Whether values can be traced: the messages reveal which values they carry, and so how nodes learned them. */
  readonly isReadable: boolean
  /** In the order in which they began. */
  readonly faults: ReadonlyArray<FaultSpan>
  readonly suspects: ReadonlyArray<Suspect>
  /** The value, or else the operation, that shows why the run failed; undefined if there is none. */
  readonly focus?: number
  /** In order of time. Default: none. */
  readonly descriptions?: ReadonlyArray<Description>
  /** When the first defect occurred; undefined if none did. */
  readonly defectAt?: number
  /** When the final reads began; undefined if the recording does not extend to them. */
  readonly finalReadsAt?: number
  /** Whether the run was aborted before its final reads had completed, so that values may have been on their way. */
  readonly isAbortedEarly?: boolean
  /** The time of the last recorded event. */
  readonly end: number
}

/** The data from which the viewer draws a run. */
export interface Recording extends Common {
  /** In the order in which they were sent. */
  readonly messages: ReadonlyArray<Message>
  /** What clients broadcast; empty in other workloads. */
  readonly values: ReadonlyArray<Value>
  /** In invocation order. */
  readonly operations: ReadonlyArray<Operation>
}

/** A recording without the deliveries, which are derived from the rest. */
export type RawRecording = Omit<Recording, "values"> & { readonly values: ReadonlyArray<Outcome> }

/** Whether a node has lost a value between these times, so that only a message can bring it back. */
const isLostBetween = (losses: ReadonlyArray<Loss>, node: number, from: number, to: number): boolean =>
  losses.some((loss) => loss.node === node && from <= loss.at && loss.at < to && loss.shownAt === undefined)

/** Completes a recording by deriving the deliveries of each value from the messages. */
export const withDeliveries = (raw: RawRecording): Recording => {
  const arrivals = raw.values.map((): Array<{ from: number; to: number; at: number; index: number }> => [])
  const sentAt = new Map<number, number>()
  for (const [index, { carried, ended, fate, from, sent, to }] of raw.messages.entries()) {
    for (const value of carried) if (!sentAt.has(value)) sentAt.set(value, sent)
    if (fate !== Fate.Delivered) continue
    const arrival = { from, to, at: ended, index }
    for (const value of carried) arrivals[value]?.push(arrival)
  }
  const deliveriesOf = (value: number, losses: ReadonlyArray<Loss>) =>
    trace(arrivals[value] ?? [], {
      hasForgotten: ({ at, to }, learnedAt) => isLostBetween(losses, to, learnedAt, at)
    }).map(({ arrival }) => arrival.index)
  const startOf = (deliveries: ReadonlyArray<number>, losses: ReadonlyArray<Loss>): number | undefined => {
    const delivered = deliveries.flatMap((index) => raw.messages[index] ?? [])
    return delivered.findLast(
      ({ ended, from }, position) =>
        from >= raw.nodeCount &&
        delivered.slice(0, position).every((earlier) => isLostBetween(losses, earlier.to, earlier.ended, ended))
    )?.sent
  }
  return {
    ...raw,
    values: raw.values.map((value, index) => {
      const deliveries = deliveriesOf(index, value.losses)
      return { ...value, deliveries, sentAt: startOf(deliveries, value.losses) ?? sentAt.get(index) ?? 0 }
    })
  }
}

type Column = ReadonlyArray<number>

/** A recording in columnar form. */
export interface Columns extends Common {
  readonly values: ReadonlyArray<Outcome>
  readonly messages: {
    /** Delta-encoded: the difference from the previous id. */
    readonly id: Column
    readonly from: Column
    readonly to: Column
    readonly type: Column
    /** Delta-encoded: the time since the previous message was sent. */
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
    readonly isTimedOut: Column
    readonly content: ReadonlyArray<string>
  }
}

/** The maximum length of a value's label, in characters. Values are arbitrary JSON, and a label has little room. */
const maxLabelChars = 60

/** Truncates a text to `limit` code points, and adds an ellipsis if it was longer. */
export const truncate = (text: string, limit = maxLabelChars): string => {
  // A code point has up to two UTF-16 units.
  const start = Array.from(text.slice(0, 2 * limit + 1))
  return start.length > limit ? `${start.slice(0, limit).join("")}…` : text
}

const deltaEncode = (all: Column): Column => all.map((one, index) => one - (all[index - 1] ?? 0))

const deltaDecode = (all: Column): Column => {
  let sum = 0
  return all.map((one) => (sum += one))
}

/** Encodes a recording as columns. */
export const pack = ({ messages, operations, values, ...common }: Recording): Columns => ({
  ...common,
  values: values.map(({ forgotten, losses, missing, text }) => ({
    text: truncate(text),
    missing,
    losses,
    ...(forgotten === undefined ? {} : { forgotten })
  })),
  messages: {
    id: deltaEncode(messages.map(({ id }) => id)),
    from: messages.map(({ from }) => from),
    to: messages.map(({ to }) => to),
    type: messages.map(({ type }) => type),
    sent: deltaEncode(messages.map(({ sent }) => sent)),
    took: messages.map(({ ended, sent }) => ended - sent),
    fate: messages.map(({ fate }) => fate),
    carried: messages.map(({ carried }) => carried)
  },
  operations: {
    type: operations.map(({ type }) => type),
    node: operations.map(({ node }) => node),
    from: deltaEncode(operations.map(({ from }) => from)),
    took: operations.map(({ from, to }) => to - from),
    reason: operations.map(({ reason }) => reason),
    isTimedOut: operations.map(({ isTimedOut }) => Number(isTimedOut)),
    content: operations.map(({ content }) => content)
  }
})

/** Decodes a recording from its columns, which must have equal lengths. */
export const unpack = ({ messages, operations, ...common }: Columns): Recording => {
  const sent = deltaDecode(messages.sent)
  const from = deltaDecode(operations.from)
  return withDeliveries({
    ...common,
    messages: deltaDecode(messages.id).map((id, row) => ({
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
      isTimedOut: operations.isTimedOut[row] === 1,
      content: operations.content[row] ?? ""
    }))
  })
}
