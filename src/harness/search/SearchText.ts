/**
 * Formats the result of a search for the terminal.
 */
import * as Range from "../../node/text/Range.ts"
import * as Words from "../../node/text/Words.ts"
import * as StormWarning from "../checker/storm/StormWarning.ts"
import { descriptorOf } from "../faults/Fault.ts"
import { formatFate, formatFateCounts, formatZones } from "../report/ScenarioText.ts"
import * as Terminal from "../report/Terminal.ts"
import * as Caveats from "./Caveats.ts"
import type { State } from "./Exploration.ts"
import type { Script } from "./Script.ts"
import type { Ending, Shrunk } from "./Shrinker.ts"
import type { Failure } from "./Trial.ts"
import * as Zones from "../history/Zones.ts"

const { number, plural } = Words

/** The size of a script, as in `2 nodes, 1 request, 1 lost message`. */
export const formatSize = ({ fates, faults, nodes, requests }: Script): string =>
  [
    plural(nodes.length, "node", "nodes"),
    plural(requests.length, "request", "requests"),
    ...(faults.length + fates.length === 0 ? ["no fault"] : []),
    ...(faults.length === 0 ? [] : [plural(faults.length, "fault", "faults")]),
    ...formatFateCounts(fates)
  ].join(", ")

const maxEvents = 8
const maxEventChars = 120

/** The requests, faults and fates in time order. Times count from the start of the run, as in reports. */
const formatEvents = ({
  begunAt,
  leavingTypes = [],
  script: { fates, faults, requests }
}: Failure): ReadonlyArray<string> => {
  const timeOf = (at: number) => `${number(begunAt + at)} ms`
  const events = [
    ...faults.map(({ fault, from, to }) => {
      const { detail, name } = descriptorOf(fault)
      return { at: from, time: timeOf(from), text: `${name}: ${detail}, until ${timeOf(to)}` }
    }),
    ...requests.map(({ at, id, node, request }) => {
      const { type = `request ${id}`, ...fields } = request ?? {}
      const content = Object.keys(fields).length === 0 ? "" : ` ${JSON.stringify(fields)}`
      const text = leavingTypes.includes(type) ? `a client of ${node} leaves` : `${node} gets ${type}${content}`
      return { at, time: timeOf(at), text }
    }),
    ...fates.map((fate) => {
      const { at = Infinity } = requests.find(({ id }) => id === fate.cause) ?? {}
      return { at, time: "", text: formatFate(fate) }
    })
  ].toSorted((a, b) => a.at - b.at || 0)
  const width = Math.max(0, ...events.slice(0, maxEvents + 1).map(({ time }) => time.length))
  const format = ({ text, time }: (typeof events)[number]) =>
    Terminal.entry(
      `  ${time.padStart(width)}  `,
      text.length > maxEventChars ? `${text.slice(0, maxEventChars)}…` : text
    )
  return Words.firstLines(events, maxEvents, format, "  ")
}

/** A failing run: its size, and what happens in it. */
export const formatRun = (failure: Failure): ReadonlyArray<string> => {
  const { latency = 0, latency_dist = "constant" } = failure.script
  const network =
    Zones.maxLatency(failure.script) === 0
      ? ""
      : `, ${latency_dist} latency of ${Range.format(latency)} ms${formatZones(failure.script)}`
  return [...Terminal.paragraph(`${formatSize(failure.script)}${network}:`), ...formatEvents(failure)]
}

/** A failing run, and what is wrong with it. */
export const formatFailure = (failure: Failure): ReadonlyArray<string> => [...formatRun(failure), ...failure.evidence]

const endings: Readonly<Record<Ending, (runs: string) => string>> = {
  done: (runs) => `Shrunk in ${runs}.`,
  budget: (runs) => `Shrunk for ${runs}, until the budget was spent.`,
  interrupted: (runs) => `Shrunk for ${runs}, until it was interrupted.`,
  "not-deterministic": () => "Not shrunk: a run did not repeat, so the nodes or their timing are not deterministic.",
  "cannot-run": () => "Not shrunk: a node does not start.",
  "depends-on-size": () => "Its requests are all kept: with fewer, correct nodes could fail in the same way."
}

/** How a shrink ended, and how often its result repeats. */
export const formatEnding = ({ ending, repeats, runs }: Shrunk): string =>
  endings[ending](plural(runs, "run", "runs")) +
  (repeats === undefined ? "" : ` The result failed in ${repeats.failed} of ${repeats.of} further runs.`)

/** Formats the warnings of the runs that passed: one paragraph for each kind of warning. */
export const formatWarnings = ({ caveats, tally }: State, nemesis: ReadonlyArray<string>): ReadonlyArray<string> => {
  const { warnings } = caveats
  // Values that circle in one run may be what overloads the machine for all runs beside it.
  const overload = warnings.has(StormWarning.kind) ? undefined : caveats.overload
  const warn = (text: string) => Terminal.paragraph(`warning: ${text}`)
  const ofRuns = [...warnings.values(), ...(overload ? [{ index: overload.index, lines: warn(overload.text) }] : [])]
  return [
    ...ofRuns.map(({ index, lines }) => [`Run ${number(index + 1)} does not fail, but:`, ...lines]),
    ...(tally.runs === 0 ? [] : Caveats.findIneffective(caveats, nemesis)).map(({ text }) => warn(text))
  ].map((lines) => [...lines, ""].join("\n"))
}

/** What a search without a failure has tried. It also names the kinds of fault that it never injected. */
export const formatTally = ({ caveats, tally }: State, nemesis: ReadonlyArray<string>): ReadonlyArray<string> => {
  const { faults, inconclusive, late, node_counts, requests, runs, succeeded, unconfirmed, unfinished } = tally
  if (runs === 0)
    return Terminal.paragraph(
      "No run was completed, so nothing is known about the nodes. Raise --budget, or make the runs smaller."
    )
  const kinds = [...new Set(nemesis)]
  const injected = kinds.map((kind) => `${number(faults[kind] ?? 0)} ${kind}`)
  const tested = kinds.map((kind) => `${kind} in ${plural(caveats.faults.get(kind)?.runs ?? 0, "run", "runs")}`)
  const note = (count: number, text: string) =>
    count === 0 ? [] : Terminal.paragraph(`${plural(count, "run", "runs")} ${text}.`)
  return [
    `No ${unconfirmed === 0 ? "" : "confirmed "}failure in ${plural(runs, "run", "runs")}.`,
    ...Terminal.entry("  nodes:    ", Words.list(node_counts.map(String), "or")),
    `  requests: ${number(requests)}, of which ${number(succeeded)} succeeded`,
    ...Terminal.entry("  faults:   ", injected.length === 0 ? "none were allowed" : injected.join(", ")),
    ...(kinds.length === 0 ? [] : Terminal.entry("  tested:   ", tested.join(", "))),
    ...note(unconfirmed, "went wrong in a way that a lack of time may explain, and no replay confirmed it"),
    ...note(late, "had final reads that were wrong, but passed with a longer quiet period: the nodes were late"),
    ...note(inconclusive, "could not be judged in full: too few requests succeeded, or the nodes sent too much"),
    ...note(unfinished, "remained unfinished")
  ]
}

/** Says that a search has judged no run. `problems` are those of its first run. */
export const formatInconclusive = (
  { tally: { requests, succeeded } }: State,
  problems: ReadonlyArray<string>
): string =>
  `No run could be judged: ${number(succeeded)} of ${plural(requests, "request", "requests")} succeeded. ` +
  "If the runs have too few requests, raise their rate or time_limit. " +
  `The first run: ${problems[0] ?? "no request succeeded"}`
