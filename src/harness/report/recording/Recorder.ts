/**
 * Makes the recording of a run, from which its pictures are drawn, out of its report.
 */
import { key } from "../../../protocol/Value.ts"
import * as Anomaly from "../../checker/Anomaly.ts"
import { type Carriage, carriages } from "../../checker/propagation/Propagation.ts"
import { reason } from "../../checker/set/Forgotten.ts"
import { descriptorOf } from "../../faults/Fault.ts"
import { betweenServers, type FaultPeriod, type Operation, type Transmission } from "../../history/History.ts"
import { Fate, type FaultSpan, follow, type Message, type Recording, shortened } from "./Recording.ts"
import * as Report from "../../checker/Report.ts"

const micros = (ms: number): number => Math.round(1000 * ms)

/** The longest reason for the failure of a request, in characters. Nodes may write any. */
const longestReason = 200

/** Texts and their places, in the order in which they are first asked for. */
const table = (known: ReadonlyArray<string> = []) => {
  const texts = [...known]
  const places = new Map(known.map((text, place) => [text, place]))
  const place = (text: string): number => {
    const found = places.get(text) ?? texts.length
    if (found === texts.length) {
      places.set(text, found)
      texts.push(text)
    }
    return found
  }
  return { texts, place }
}

const fateOf = ({ fate }: Transmission, isRefused: boolean): number => {
  switch (fate._tag) {
    case "Delivered":
      return isRefused ? Fate.Refused : Fate.Delivered
    case "Dropped":
      return { partition: Fate.Partition, loss: Fate.Loss, crash: Fate.Crash, nobody: Fate.Nobody }[fate.why]
    case "InFlight":
      return Fate.InFlight
  }
}

/** When a message was read or dropped; undefined if it is still under way. */
const endOf = ({ fate }: Transmission): number | undefined => {
  if (fate._tag === "InFlight") return undefined
  return fate._tag === "Delivered" ? (fate.read ?? fate.at) : fate.at
}

/** What the last read of every node shows: its node, and the keys of the values. */
const lastReads = ({ history: { nodes, operations } }: Report.BroadcastReport) =>
  operations.flatMap((one) =>
    one.f === "read" && one.ending === "ok" && one.final
      ? [{ node: nodes.indexOf(one.node), shown: new Set(one.reply.messages.map(key)) }]
      : []
  )

/** Whether messages explain every value that the last reads show: each of them told the node of the read. */
const areTaught = ({ messages, values }: Recording, reads: ReturnType<typeof lastReads>): boolean =>
  values.every(({ lessons, text }) => {
    const taught = new Set(lessons.map((message) => messages[message]?.to))
    return reads.every(({ node, shown }) => taught.has(node) || !shown.has(text))
  })

/** A fault that harmed somebody, as a picture shows it. */
const spanOf = ({ fault, from, to }: FaultPeriod, placeOf: (name: string) => number): ReadonlyArray<FaultSpan> => {
  const found = descriptorOf(fault).impact
  if (found === undefined) return []
  const label = `${found.subject} ${found.condition}`
  const nodes = found.nodes.map(placeOf)
  return [{ from: micros(from), to: micros(to), label, nodes, isAmnesia: fault._tag === "Amnesia" }]
}

/** The recording of a run. */
export const record = (report: Report.Report): Recording => {
  const { history } = report
  const { lastRequestsAt, nodes, transmissions } = history
  const isBroadcast = Report.isBroadcast(report)
  const [names, types, keys, reasons] = [table(nodes), table(), table(), table()]

  const carriage = new Map<Transmission, Carriage>(
    (isBroadcast ? carriages(history) : []).map((one) => [one.transmission, one])
  )
  const isBetweenServers = betweenServers(history)
  const messages = transmissions
    .filter((one) => isBetweenServers(one) || carriage.has(one))
    .map((one): Message => {
      const { arrived, values = [] } = carriage.get(one) ?? {}
      return {
        id: one.id,
        from: names.place(one.src),
        to: names.place(one.dest),
        type: types.place(one.type),
        sent: micros(one.sent),
        ended: micros(endOf(one) ?? Math.max(one.sent, lastRequestsAt)),
        fate: fateOf(one, arrived === Infinity),
        carried: values.map(({ id }) => keys.place(id))
      }
    })

  const reads = isBroadcast ? lastReads(report) : []
  const gone = new Map((isBroadcast ? report.forgotten : []).map((one) => [key(one.value), reason(one)]))
  const values = keys.texts.map((text) => {
    const why = gone.get(text)
    return {
      text,
      missing: reads.flatMap(({ node, shown }) => (shown.has(text) ? [] : [node])),
      ...(why === undefined ? {} : { gone: `nobody has it: ${why}` })
    }
  })

  const faults = history.faults.flatMap((period) => spanOf(period, names.place)).toSorted((a, b) => a.from - b.from)
  const asked = history.operations.filter(({ final }) => !final)
  const operationOf = (one: Operation) => ({
    type: types.place(one.f),
    node: names.place(one.node),
    from: micros(one.invoked),
    to: micros(one.completed),
    reason: one.reason === undefined ? -1 : reasons.place(shortened(one.reason, longestReason)),
    content: Anomaly.content(one)
  })
  const recording = follow({
    names: names.texts,
    nodeCount: nodes.length,
    types: types.texts,
    reasons: reasons.texts,
    messages,
    values,
    faults,
    operations: [],
    isReadable: false,
    end: faults.reduce((latest, { to }) => Math.max(latest, to), 0)
  })
  const ends = [
    ...recording.values.map(({ lessons }) => messages[lessons.at(-1) ?? -1]?.ended ?? 0),
    ...asked.map(({ completed }) => micros(completed))
  ]
  const isReadable = isBroadcast && areTaught(recording, reads)
  return {
    ...recording,
    isReadable,
    // Where values tell the run, nobody looks at requests.
    operations: isReadable ? [] : asked.map(operationOf),
    end: ends.reduce((latest, at) => Math.max(latest, at), recording.end)
  }
}
