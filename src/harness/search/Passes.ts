/**
 * The passes of the shrinker. A pass is a pure generator: it yields a candidate script, and is told whether that still
 * fails for the same reason.
 */
import * as Arr from "effect/Array"
import * as Struct from "effect/Struct"
import type { WireBody } from "../../node/protocol/Message.ts"
import { descriptorOf, type Fault } from "../faults/Fault.ts"
import { keyOf } from "../history/Inputs.ts"
import * as Edits from "./Edits.ts"
import type { Script } from "./Script.ts"
import * as Timing from "./Timing.ts"
import type { Failure } from "./Trial.ts"
import * as Zones from "../history/Zones.ts"

/** Yields candidates, receives the failure of each that is accepted, and returns the smallest. */
export type Steps = Generator<Script, Failure, Failure | undefined>

/** Makes a failing run smaller in one respect. */
export type Pass = (best: Failure) => Steps

/** Runs passes one after the other. */
export const sequence = (...passes: ReadonlyArray<Pass>): Pass =>
  function* (start) {
    let best = start
    for (const pass of passes) best = yield* pass(best)
    return best
  }

/** Repeats a pass until it changes nothing. */
export const untilUnchanged = (pass: Pass): Pass =>
  function* (start) {
    for (let best = start; ;) {
      const next = yield* pass(best)
      if (next.script === best.script) return best
      best = next
    }
  }

/** Makes a pass that tries candidates in order, and accepts the first candidate that still fails. */
const firstOf = (candidatesOf: (script: Script, best: Failure) => Iterable<Script>): Pass =>
  function* (best) {
    for (const candidate of candidatesOf(best.script, best)) {
      const accepted = yield candidate
      if (accepted !== undefined) return accepted
    }
    return best
  }

/**
 * Gives each rejected candidate of a pass two more seeds, in case the failure depended on a random latency. Only
 * messages between servers have a latency.
 */
export const withMoreSeeds = (pass: Pass): Pass =>
  function* (best) {
    if (!best.hasServerMessages) return yield* pass(best)
    const steps = pass(best)
    let step = steps.next()
    while (step.done !== true) {
      const { value: script } = step
      const { seed = 1 } = script
      step = steps.next(
        (yield script) ?? (yield { ...script, seed: seed + 1 }) ?? (yield { ...script, seed: seed + 2 })
      )
    }
    return step.value
  }

/** Runs a pass, and gives up after this many candidates. Returns the last one that was accepted. */
const withMaxCandidates = function* (
  maxCandidates: number,
  steps: Steps
): Generator<Script, Failure | undefined, Failure | undefined> {
  let step = steps.next()
  let accepted: Failure | undefined
  for (let left = maxCandidates; step.done !== true && left > 0; left--) {
    const answer = yield step.value
    accepted = answer ?? accepted
    step = steps.next(answer)
  }
  return step.done === true ? step.value : accepted
}

type List = "requests" | "faults" | "fates"

const without = (script: Script, list: List, from: number, end: number): Script =>
  list === "requests"
    ? Edits.keepRequests(script, script.requests.toSpliced(from, end - from))
    : { ...script, [list]: script[list].toSpliced(from, end - from) }

/** Delta debugging: removes the whole list, then halves, quarters and so on, from the end. */
const deltaDebug = (list: List): Pass =>
  function* (start) {
    let best = start
    for (let size = best.script[list].length; size > 0; size = size === 1 ? 0 : Math.ceil(size / 2)) {
      for (let end = best.script[list].length; end > 0; end -= size) {
        best = (yield without(best.script, list, Math.max(0, end - size), end)) ?? best
      }
    }
    return best
  }

/** Removes requests. */
export const removeRequests = deltaDebug("requests")
/** Removes faults and fates. */
export const removeFaults = sequence(deltaDebug("faults"), deltaDebug("fates"))

/** Ends the workload soon after the failure is proven, or else halves it. */
export const shortenWorkload: Pass = sequence(
  firstOf((script, { provenAt = Infinity }) =>
    [1, 1000]
      .map((slackMs) => Math.ceil(Math.max(0, provenAt)) + slackMs)
      .filter((endMs) => endMs < Edits.durationOf(script))
      .map((endMs) => Edits.truncate(script, endMs))
  ),
  untilUnchanged(
    firstOf((script) =>
      script.requests.length + script.faults.length > 10 && Edits.durationOf(script) > 1
        ? [Edits.truncate(script, Math.ceil(Edits.durationOf(script) / 2))]
        : []
    )
  )
)

type Requests = Script["requests"]

/** Two lists: the requests that the finding names, and all requests for their keys. No lists if it names no request. */
const suspectsOf = ({ script, suspects }: Failure): ReadonlyArray<Requests> => {
  const named = script.requests.filter((request) => suspects.includes(Edits.idOf(request)))
  const keys = new Set(named.map(({ request }) => request?.["key"]))
  return named.length === 0 ? [] : [named, script.requests.filter(({ request }) => keys.has(request?.["key"]))]
}

const updatesOf = ({ queries }: Failure, requests: Requests): Requests =>
  requests.filter(({ request }) => !queries.includes(request?.type ?? ""))

/** The suspects, and the earlier requests to their nodes. */
const withPredecessors = (suspects: Requests, requests: Requests): Requests =>
  requests.filter(({ at, node }) => suspects.some((suspect) => suspect.node === node && at <= suspect.at))

/**
 * Keeps only the requests that the finding names, or else those with the same `key`. If the nodes never communicate, a
 * reply depends only on what its node has received before, so those requests are the last guess.
 */
export const keepSuspects: Pass = firstOf((script, best) => {
  const guesses = suspectsOf(best)
  const [named] = guesses
  const local = named === undefined || best.hasServerMessages ? [] : [withPredecessors(named, script.requests)]
  return [...guesses, ...local].map((requests) => Edits.keepRequests(script, requests))
})

/** The `count` shortest disjoint windows of `size` consecutive requests. Races are most likely in these windows. */
const densestWindows = (requests: Requests, size: number, count: number): ReadonlyArray<Requests> => {
  const spanFrom = (start: number) => (requests[start + size - 1]?.at ?? 0) - (requests[start]?.at ?? 0)
  const starts = Array.from({ length: Math.max(0, requests.length - size + 1) }, (_, start) => start)
  const chosen: Array<number> = []
  for (const start of starts.toSorted((a, b) => spanFrom(a) - spanFrom(b))) {
    if (chosen.length < count && chosen.every((other) => Math.abs(other - start) >= size)) chosen.push(start)
  }
  return chosen.map((start) => requests.slice(start, start + size))
}

/**
 * Windows of requests from shortly before the first suspect to the last suspect. A suspect is a request that the
 * finding names. The requests around the suspects probably wrote the values that the suspects saw.
 */
const surroundingsOf = (suspects: Requests, requests: Requests): ReadonlyArray<Requests> => {
  const first = suspects.at(0)
  const last = suspects.at(-1)
  if (first === undefined || last === undefined || first === last) return []
  return [0, 300, 1500].map((leadMs) => requests.filter(({ at }) => first.at - leadMs <= at && at <= last.at))
}

/** The most time that spreading out the arrivals may add to a script. Every later candidate takes that much longer. */
const maxAddedMs = 5000

/**
 * Variants of a script with pinned timing, for real time. The variant with the widest gaps between arrivals is first.
 */
const stretchings = (script: Script, timing: Timing.Timing): ReadonlyArray<Script> => {
  const plain = Timing.pinAndStretch(script, timing, 0)
  // Longer delays may make requests time out, which a script that demands availability does not allow.
  const stretched = ((script.availability ?? 0) > 0 ? [] : [30, 10])
    .map((marginMs) => Timing.pinAndStretch(script, timing, marginMs))
    .filter((one) => Edits.durationOf(one) <= Edits.durationOf(plain) + maxAddedMs)
  return [...stretched, plain]
}

/** How many windows of single nodes are tried for each size. */
const maxWindows = 8

/**
 * Variants of a script with only one fault each. For each kind, the fault that is active at the first request or comes
 * next is kept. A network fault is extended to the whole workload: see `Edits.saturate`.
 */
const withOneFault = (script: Script): ReadonlyArray<Script> => {
  const ofProcesses = new Set(Timing.withoutNetworkFaults(script))
  const { at = 0 } = script.requests[0] ?? {}
  const later = script.faults.filter(({ to }) => to > at).toSorted((a, b) => a.from - b.from)
  return Arr.dedupeWith(later, (a, b) => a.fault._tag === b.fault._tag).map((timed) =>
    ofProcesses.has(timed) ? { ...script, faults: [timed] } : Edits.saturate(script, [timed])
  )
}

/**
 * Keeps only one fault. A network fault then lasts for the whole workload, since real time cannot repeat its timing.
 */
export const keepOneFault: Pass = firstOf(withOneFault)

/**
 * Guesses at the few requests that matter, starting with the guess that removes the most. Delta debugging needs many
 * steps one after the other, which real time cannot afford. Guesses can all be tried at once.
 */
export const guessRequests = ({
  addsClients,
  pinsTiming
}: {
  readonly addsClients: boolean
  readonly pinsTiming: boolean
}): Pass =>
  firstOf((script, best) => {
    const updates = updatesOf(best, script.requests)
    const byNode = script.nodes.map((node) => updates.filter((request) => request.node === node))
    const [named = [], related = []] = suspectsOf(best)
    const boldest = [updatesOf(best, named), named]
    const isRelevant = (request: Requests[number]) => updates.includes(request) || named.includes(request)
    const only = (requests: Requests): Script => Edits.keepRequests(script, requests)
    const excerpt = (requests: Requests): Script => Edits.excerpt(script, requests)
    const windowsOf = (size: number, count: number) => [
      ...byNode.flatMap((own) => densestWindows(own, size, count)).slice(0, maxWindows),
      ...densestWindows(updates, size, count)
    ]
    return [
      ...boldest.flatMap((requests) => [...withOneFault(excerpt(requests)), excerpt(requests)]),
      ...(pinsTiming ? surroundingsOf(named, related.filter(isRelevant)) : []).flatMap((requests) =>
        stretchings(only(requests), best.timing)
      ),
      // These candidates run as long as the failing run. Results are processed in order, so they delay all later
      // guesses.
      ...boldest.map(only),
      // A race that took many requests to occur by chance may need only a few that arrive together.
      ...[...windowsOf(fewRequests, 2), ...windowsOf(2 * fewRequests, 1)].map((requests) =>
        Edits.collide(excerpt(requests), addsClients)
      ),
      ...[fewRequests, 4 * fewRequests].flatMap((size) => densestWindows(updates, size, 2)).map(excerpt),
      only(related),
      only(updates)
    ].filter(({ requests }) => requests.length > 0 && requests.length < script.requests.length)
  })

/** Makes seq-kv return stale values whenever it may. A stale read then shows however few requests are left. */
export const fixStaleReads: Pass = firstOf((script, { usesSeqKv }) =>
  usesSeqKv ? [{ ...script, stale_reads: true }] : []
)

/** How many seeds are tried. A failure that one seed in seven shows is then found with a probability of 90 %. */
const guessedSeeds = 15

/**
 * Guesses that the failure depends on the choices of seq-kv, which change with every request that is removed. So it
 * tries a few updates of the suspects' key, without faults, and with stale reads or under other seeds.
 */
export const guessStaleReads: Pass = firstOf((script, best) => {
  const [, related = script.requests] = suspectsOf(best)
  const keyed = related.filter(({ request }) => request?.["key"] !== undefined)
  const requests = updatesOf(best, keyed.length > 0 ? keyed : related).slice(0, fewRequests)
  const few = Edits.renumberClients(Edits.excerpt({ ...script, faults: [] }, requests))
  const brief = Edits.resizeGaps(few, (gapMs) => Math.min(gapMs, 500))
  const reseeded = Array.from({ length: guessedSeeds }, (_, seed) => ({ ...brief, seed }))
  return best.usesSeqKv ? [{ ...brief, stale_reads: true }, ...reseeded] : []
})

/** Removes the noise in timing, and then the latency and the zones. */
export const simplifyTiming: Pass = sequence(
  firstOf((script) => [{ ...script, scatter: 0, timer_lateness: 0 }]),
  firstOf((script) => {
    const constant = Struct.omit(script, ["latency_dist"])
    return [Struct.omit(constant, ["latency", ...Zones.settingNames]), constant]
  }),
  firstOf((script) => (script.zones === undefined ? [] : [Struct.omit(script, Zones.settingNames)]))
)

/** Removes all nodes without requests, or else one node: with its requests, or after moving them to another node. */
export const removeNodes: Pass = untilUnchanged(
  firstOf(function* (script) {
    const { nodes, requests } = script
    const asked = new Set(requests.map(({ node }) => node))
    const busy = nodes.filter((node) => asked.has(node))
    const idle = nodes.filter((node) => !asked.has(node))
    for (let spare = 0; spare < idle.length; spare = Math.max(1, 2 * spare)) {
      const kept = new Set([...busy, ...idle.slice(0, spare)])
      if (kept.size > 0)
        yield Edits.keepNodes(
          script,
          nodes.filter((node) => kept.has(node))
        )
    }
    for (const node of [...busy, ...idle].toReversed()) {
      const others = nodes.filter((other) => other !== node)
      const [heir] = others
      if (heir === undefined) return
      if (busy.length > 1 || !asked.has(node)) yield Edits.keepNodes(script, others)
      if (asked.has(node)) yield Edits.keepNodes(Edits.moveRequests(script, node, heir), others)
    }
  })
)

/** More fates than this are harder to read than the fault that caused them. */
export const maxFates = 3

/** Replaces the network faults by the fates that they gave to single messages, if a few of those suffice. */
export const isolateMessages: Pass = function* (best) {
  const { script } = best
  const faults = Timing.withoutNetworkFaults(script)
  if (faults.length === script.faults.length) return best
  const distinct = new Map(best.fates.map((fate) => [`${fate.fate} ${keyOf(fate)}`, fate]))
  const converted = yield { ...script, faults, fates: [...distinct.values()] }
  if (converted === undefined) return best
  // Limit the candidates, to give up early if the failure needs many fates. Isolating each fate costs several runs.
  const isolated = yield* withMaxCandidates(2 * maxFates * Math.log2(2 + distinct.size), deltaDebug("fates")(converted))
  const allowed = Math.max(maxFates, script.faults.length - faults.length + script.fates.length)
  return isolated !== undefined && isolated.script.fates.length <= allowed ? isolated : best
}

/** Removes the fates that matched no message. */
const removeUnusedFates: Pass = firstOf((script, { fates }) => {
  const used = new Set(fates.map(keyOf))
  return [{ ...script, fates: script.fates.filter((fate) => used.has(keyOf(fate))) }]
})

/** A run with more requests than this is worth the passes that cost many runs. */
export const fewRequests = 3

/** Runs a pass only while the run has more than a few requests. */
export const ifManyRequests = (pass: Pass): Pass =>
  function* (best) {
    return best.script.requests.length > fewRequests ? yield* pass(best) : best
  }

/** The limit on the candidates of a pass that pins the timing. */
const maxPinnedCandidates = 100

/** A late reply may be all that makes a request necessary, so requests and fates are removed in turn. */
const removePinned: Pass = sequence(
  keepSuspects,
  removeUnusedFates,
  deltaDebug("faults"),
  untilUnchanged(sequence(removeRequests, removeUnusedFates, deltaDebug("fates")))
)

/** Pins the timing with the pass `pin`, and then removes requests. Discards the result if it needs many fates. */
const withPinned = (pin: Pass): Pass =>
  ifManyRequests(function* (best) {
    const { script } = best
    const pinned = yield* pin(best)
    if (pinned === best) return best
    const smaller = yield* withMaxCandidates(maxPinnedCandidates, removePinned(pinned))
    const isReadable = smaller !== undefined && smaller.script.fates.length <= maxFates + script.fates.length
    return isReadable && smaller.script.requests.length < script.requests.length ? smaller : best
  })

const pinnings = (script: Script, timing: Timing.Timing): ReadonlyArray<Script> =>
  Zones.maxLatency(script) === 0 ? [] : [Timing.pin(script, timing)]

/** Pins the latencies of a run, to remove requests that only delay others. */
export const pinTiming: Pass = withPinned(firstOf((script, { timing }) => pinnings(script, timing)))

/**
 * Pins and stretches the timing of a run in real time, to remove requests that only shift others by some milliseconds.
 * Only the last candidate keeps the delays of messages that timers have caused.
 */
export const stretchTiming: Pass = withPinned(
  firstOf((script, { timing }) => [...stretchings(script, timing), ...pinnings(script, timing)])
)

/** Replaces requests by the simpler ones that their workload offers. */
export const simplifyRequests = (simplify: (request: WireBody) => ReadonlyArray<WireBody>): Pass =>
  function* (start) {
    let best = start
    for (let index = 0; index < best.script.requests.length; index++) {
      best = yield* untilUnchanged(
        firstOf((script) => {
          const original = script.requests[index]
          return original?.request === undefined
            ? []
            : simplify(original.request).map((request) => ({
                ...script,
                requests: script.requests.with(index, { ...original, request })
              }))
        })
      )(best)
    }
    return best
  }

/** The nodes that a fault targets individually, as a crash does. Empty for a fault such as a partition. */
const targetsOf = (fault: Fault) => ("nodes" in fault || fault._tag === "Clock" ? descriptorOf(fault).nodes : [])

/** Takes nodes out of the faults that hit several. */
export const narrowFaults: Pass = untilUnchanged(
  firstOf((script) =>
    script.faults.flatMap((timed, index) =>
      targetsOf(timed.fault)
        .flatMap((spared) => Edits.renameInFault(timed.fault, (node) => (node === spared ? [] : [node])))
        .map((fault) => ({ ...script, faults: script.faults.with(index, { ...timed, fault }) }))
    )
  )
)

/** Removes idle clients, and settings that may no longer matter. */
export const removeSettings: Pass = firstOf((script) => {
  const renumbered = Edits.renumberClients(script)
  const plain = Struct.omit(renumbered, ["node_seeds", "topology", "sync_time"])
  return [Struct.omit(plain, ["failure_timeout", "stale_reads"]), plain, renumbered]
})

/** Removes the limit on messages, which guards the other passes against endless runs. */
export const removeMessageLimit: Pass = firstOf((script, { category }) =>
  category === "message-limit" ? [] : [Struct.omit(script, ["max_messages"])]
)

const gapLimitsMs = [10, 100, 1000]

/** If a script has more gaps than this, they are not shortened one by one. */
const maxSingleGaps = 12

/** Caps all idle gaps of a script at the first of these limits with which it still fails. Rounds times to whole ms. */
export const closeAllGaps = (limitsMs: ReadonlyArray<number>): Pass =>
  firstOf((script) =>
    limitsMs.map((limitMs) => ({
      ...Edits.resizeGaps(script, (gapMs) => Math.min(limitMs, Math.max(1, Math.round(gapMs)))),
      fates: script.fates.map((fate) => (fate.delay === undefined ? fate : { ...fate, delay: Math.round(fate.delay) }))
    }))
  )

/**
 * Shortens the idle time at the start, which every run in real time must sit through. The second candidate keeps 5 s,
 * in case the nodes need time to elect a leader.
 */
export const shortenLead: Pass = firstOf((script) =>
  [100, 5000]
    .filter((leadMs) => leadMs + 1000 < (Edits.gapsOf(script)[0] ?? 0))
    .map((leadMs) => Edits.resizeGaps(script, (gapMs, index) => (index === 0 ? leadMs : gapMs)))
)

/** Shortens the idle gaps between the events of a script: first all at once, and then one by one. */
export const closeGaps: Pass = function* (start) {
  let best = yield* closeAllGaps([...gapLimitsMs, Infinity])(start)
  const { length } = Edits.gapsOf(best.script)
  if (length > maxSingleGaps) return best
  for (let index = 0; index < length; index++) {
    best = yield* firstOf((script) =>
      gapLimitsMs
        // Resizing adds up rounding errors, which must not count as progress.
        .filter((limitMs) => limitMs + 1 < (Edits.gapsOf(script)[index] ?? 0))
        .map((limitMs) => Edits.resizeGaps(script, (gapMs, other) => (other === index ? limitMs : gapMs)))
    )(best)
  }
  return best
}
