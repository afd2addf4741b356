/**
 * Finds the kinds of fault that a run asked for but that affected nothing, and says what to change. A valid run proves
 * nothing about such a fault.
 */
import * as Arr from "effect/Array"
import { firstIndexWhere } from "../../node/collections/Sorted.ts"
import { plural, shortList } from "../../node/text/Words.ts"
import { descriptorOf } from "../faults/Fault.ts"
import { betweenServers, type FaultPeriod, type History, type Transmission } from "../history/History.ts"
import { keyOf, type MessageFate } from "../history/Inputs.ts"
import * as MessageType from "../history/MessageType.ts"

/**
 * A kind of fault that the nemesis injected without any effect.
 *
 * @category models
 * @since 0.3.0
 */
export interface IneffectiveFault {
  /** The kind, as `--nemesis` names it, or `fates` for a script's faults of single messages. */
  readonly fault: string
  /** One sentence: why it had no effect, and what to change. */
  readonly text: string
}

/** The scenario settings that the diagnosis depends on. */
export interface Settings {
  /** The kinds of fault that the nemesis injected. Default: none. */
  readonly nemesis?: ReadonlyArray<string>
  /** The scripted fates of single messages. Default: none. */
  readonly fates?: ReadonlyArray<MessageFate>
  /** Whether network faults applied to services. Default: false. */
  readonly service_faults?: boolean
  /** The maximum offset of the fault `clock`, in ms. */
  readonly clock_offset?: number
  /** Requests per second, over all clients. */
  readonly rate: number
}

/** Makes a predicate for the times within these periods, which are ordered by their end and may overlap. */
const within = (periods: ReadonlyArray<FaultPeriod>): ((at: number) => boolean) => {
  /** For each period, the earliest start of it and all later ones. */
  const starts = Arr.scanRight(periods, Infinity, (earliest, { from }) => Math.min(earliest, from))
  return (at) => (starts[firstIndexWhere(periods, ({ to }) => to >= at)] ?? Infinity) <= at
}

/** Whether a message was delivered before an earlier one on the same link. */
const hasOvertaking = (messages: ReadonlyArray<Transmission>): boolean => {
  const lastDelivered = new Map<string, number>()
  return messages.some(({ dest, fate, src }) => {
    if (fate._tag !== "Delivered") return false
    const link = `${src} ${dest}`
    const previous = lastDelivered.get(link) ?? -Infinity
    lastDelivered.set(link, fate.at)
    return fate.at < previous
  })
}

/** The network records the second copy of a message right after the first. */
const isCopy = (one: Transmission, previous: Transmission | undefined): boolean =>
  previous?.id === one.id - 1 && previous.dest === one.dest && previous.text === one.text

/** How to detect the effect of a network fault. */
interface Probe {
  /** Whether any of the messages that faults apply to was affected. `isActive` is true while the fault lasted. */
  readonly hasEffect: (messages: ReadonlyArray<Transmission>, isActive: (at: number) => boolean) => boolean
  /** What did not happen, and what to change. */
  readonly advice: string
}

const moreTraffic = "raise --rate or --time-limit"

const cut: Probe = {
  hasEffect: (messages, isActive) =>
    messages.some(({ fate }) => fate._tag === "Dropped" && fate.why === "partition" && isActive(fate.at)),
  advice: `no message used a link while it was cut; try another --seed; or ${moreTraffic}`
}

const probes: Readonly<Record<string, Probe>> = {
  partition: cut,
  "one-way": cut,
  split: cut,
  loss: {
    hasEffect: (messages, isActive) =>
      messages.some(({ fate }) => fate._tag === "Dropped" && fate.why === "loss" && isActive(fate.at)),
    advice: "no message was lost; raise --loss-rate, --rate or --time-limit"
  },
  duplicate: {
    hasEffect: (messages, isActive) =>
      messages.some((one, index) => isActive(one.sent) && isCopy(one, messages[index - 1])),
    advice: "no message was duplicated; raise --duplicate-rate, --rate or --time-limit"
  },
  reorder: {
    hasEffect: (messages, isActive) => hasOvertaking(messages.filter(({ sent }) => isActive(sent))),
    advice: "no message overtook another on its link; raise --rate, or --latency, which lengthens the delays"
  }
}

/** Why a network fault had no effect; undefined if it had one. */
const explainNetworkFault = (
  history: History,
  probe: Probe,
  isActive: (at: number) => boolean,
  hasServiceFaults: boolean
): string | undefined => {
  const isService = new Set(history.services)
  const all = history.transmissions.filter(betweenServers(history))
  const exposed = hasServiceFaults ? all : all.filter(({ dest, src }) => !isService.has(src) && !isService.has(dest))
  if (probe.hasEffect(exposed, isActive)) return undefined
  const spared = hasServiceFaults ? [] : [...new Set(all.map(({ dest }) => dest))].filter((one) => isService.has(one))
  const isSingle = history.nodes.length === 1
  if (isSingle && probe === cut) {
    return `a single node has no link to cut; raise --node-count${spared.length === 0 ? "" : " and add --service-faults"}`
  }
  if (spared.length > 0 && !exposed.some(({ sent }) => isActive(sent))) {
    return `it spares services, and the nodes talked only to ${shortList(spared)}; add --service-faults`
  }
  if (all.length > 0) return probe.advice
  return isSingle
    ? "it spares clients, and a single node has no peers; raise --node-count"
    : "it spares clients, and the nodes sent no messages to each other; try --nemesis pause"
}

/** Whether a message had to wait for a paused node. */
const hasWaited = ({ transmissions }: History, isActive: (at: number) => boolean): boolean =>
  transmissions.some(({ fate }) => fate._tag === "Delivered" && fate.read !== undefined && isActive(fate.at))

/** Why a kind of fault had no effect; undefined if it had one. */
const explain = (
  history: History,
  kind: string,
  periods: ReadonlyArray<FaultPeriod>,
  settings: Settings
): string | undefined => {
  const end = periods.at(-1)?.to ?? -Infinity
  // At rate 0, the user wants to watch the nodes without clients.
  if (settings.rate > 0 && !history.operations.some(({ final, invoked }) => !final && invoked < end)) {
    return `clients made no request before it ended; ${moreTraffic}`
  }
  const isActive = within(periods)
  const probe = probes[kind]
  if (probe !== undefined) return explainNetworkFault(history, probe, isActive, settings.service_faults ?? false)
  if (kind === "pause" && !hasWaited(history, isActive)) return `no message reached a paused node; ${moreTraffic}`
  if (kind === "low-memory" && !history.operations.some(({ f }) => f.startsWith("map_"))) {
    return "it limits only the map; add --workload map"
  }
  if (kind === "clock" && settings.clock_offset === 0) return "every offset was 0; raise --clock-offset"
  return undefined
}

/** One warning for all scripted fates that matched no message. */
const findUnmatchedFates = (
  { inputs, transmissions }: History,
  { fates = [] }: Settings
): ReadonlyArray<IneffectiveFault> => {
  if (inputs === undefined || fates.length === 0) return []
  const applied = new Set(inputs.fates.map(keyOf))
  const unmatched = fates.filter((fate) => !applied.has(keyOf(fate)))
  const [first] = unmatched
  if (first === undefined) return []
  const { cause, dest, nth = 1, src, type } = first
  const name = `${MessageType.noun(type)} number ${nth} from ${src} to ${dest} with cause ${cause}`
  const wasSent = transmissions.some(
    (message) => message.cause !== undefined && keyOf({ ...message, cause: message.cause }) === keyOf(first)
  )
  const advice = wasSent
    ? "it was not sent while fates apply, from the start of the workload to time_limit"
    : "messages.jsonl names those that were sent"
  const text = `${plural(unmatched.length, "fate", "fates")} matched no message, first ${name}; ${advice}`
  return [{ fault: "fates", text }]
}

/** The kinds of fault in the scenario's nemesis, and its fates, that had no effect. An aborted run has none. */
export const find = (history: History, settings: Settings): ReadonlyArray<IneffectiveFault> => {
  if ((history.failures ?? []).length > 0) return []
  const byKind = Arr.groupBy(history.faults, ({ fault }) => descriptorOf(fault).name)
  const kinds = [...new Set(settings.nemesis)].flatMap((fault) => {
    const reason = explain(history, fault, byKind[fault] ?? [], settings)
    return reason === undefined ? [] : [{ fault, text: `${fault} had no effect: ${reason}` }]
  })
  return [...kinds, ...findUnmatchedFates(history, settings)]
}
