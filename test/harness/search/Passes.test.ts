/**
 * The passes of the shrinker, one by one: which candidates each tries, in which order, and which result it keeps.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import { Fault } from "../../../src/harness/faults/Fault.ts"
import { keyOf } from "../../../src/harness/history/Inputs.ts"
import * as Edits from "../../../src/harness/search/Edits.ts"
import * as Passes from "../../../src/harness/search/Passes.ts"
import type { Script } from "../../../src/harness/search/Script.ts"
import { candidatesOf, during, evenly, fateOf, idsOf, run, scriptOf } from "./Candidates.ts"
import { failure } from "./Outcomes.ts"

const crash = Fault.Crash({ nodes: ["n0"] })
const loss = Fault.Loss({ share: 0.3 })
const always = () => true
const durationsOf = (scripts: ReadonlyArray<Script>) => scripts.map(Edits.durationOf)
const has =
  (...ids: ReadonlyArray<number>) =>
  (script: Script) =>
    ids.every((id) => script.requests.some((request) => request.id === id))
const withKey = (key: string, type = "add") => ({ request: { type, key } })

describe("removing", () => {
  it("delta debugging removes everything, then halves, then single requests, each from the end", () => {
    assert.deepStrictEqual(candidatesOf(Passes.removeRequests, scriptOf(evenly(3))).map(idsOf), [
      "",
      "0",
      "1 2",
      "0 1",
      "0 2",
      "1 2"
    ])
    assert.strictEqual(idsOf(run(Passes.removeRequests, scriptOf(evenly(20)), has(3, 17)).result), "3 17")
  })

  it("shrinking removes the faults and per-message faults that the failure does not need", () => {
    const faults = [crash, loss, crash].map((fault) => during(0, 1, fault))
    const fates = [0, 1, 2].map((cause) => fateOf("lost", cause))
    const fails = (script: Script) =>
      script.faults.some(({ fault }) => fault === loss) && script.fates.some(({ cause }) => cause === 1)
    assert.deepInclude(run(Passes.removeFaults, scriptOf([], { faults, fates }), fails).result, {
      faults: faults.slice(1, 2),
      fates: fates.slice(1, 2)
    })
  })

  it("a smaller script gets no further seeds if the nodes never communicate", () => {
    const pass = Passes.withMoreSeeds(Passes.removeRequests)
    assert.lengthOf(candidatesOf(pass, scriptOf([0]), { hasServerMessages: false }), 1)
  })

  it("if the nodes never communicate, shrinking tries only what the suspects' nodes had received before", () => {
    const script = scriptOf(["n0", "n1", "n2", "n0", "n1", "n2"].map((node) => ({ node })))
    const candidates = candidatesOf(Passes.keepSuspects, script, { suspects: [1, 5], hasServerMessages: false })
    assert.strictEqual(candidates.map(idsOf).at(-1), "1 2 5")
  })

  it("a smaller script that does not fail is tried with two more seeds", () => {
    const pass = Passes.withMoreSeeds(Passes.removeRequests)
    assert.deepStrictEqual(
      candidatesOf(pass, scriptOf([0])).map(({ seed }) => seed),
      [undefined, 2, 3]
    )
    assert.deepInclude(run(pass, scriptOf([0], { seed: 7 }), ({ seed }) => seed === 8).result, {
      seed: 8,
      requests: []
    })
  })

  it("expensive shrinking passes are skipped for scripts of three requests or fewer", () => {
    const isRun = (count: number) =>
      candidatesOf(Passes.ifManyRequests(Passes.removeRequests), scriptOf(evenly(count))).length > 0
    assert.deepStrictEqual([3, 4].map(isRun), [false, true])
  })

  it.each([
    { provenAt: 99.5, endsMs: [101, 1100] },
    { provenAt: -5, endsMs: [1, 1000] },
    { provenAt: 4000, endsMs: [4001] },
    { provenAt: undefined, endsMs: [] }
  ])(
    "if a failure is proven at $provenAt ms, shrinking tries to end the workload at $endsMs",
    ({ endsMs, provenAt }) => {
      assert.deepStrictEqual(
        durationsOf(candidatesOf(Passes.shortenWorkload, scriptOf(evenly(10)), { provenAt })),
        endsMs
      )
    }
  )

  it("shrinking halves a workload's duration while it has over ten requests and faults, down to 1 ms", () => {
    const script = scriptOf(evenly(20), { faults: [during(0, 1, crash)] })
    assert.deepStrictEqual(durationsOf(run(Passes.shortenWorkload, script, always).candidates), [2500, 1250, 625])
    assert.deepStrictEqual(
      durationsOf(
        run(Passes.shortenWorkload, scriptOf(Arr.replicate(0, 10), { faults: script.faults, time_limit: 4 }), always)
          .candidates
      ),
      [2, 1]
    )
  })

  it("shrinking tries the requests that a finding names alone, and then with all requests on their keys", () => {
    const script = scriptOf([withKey("a"), withKey("b"), withKey("a"), {}])
    assert.deepStrictEqual(candidatesOf(Passes.keepSuspects, script, { suspects: [2] }).map(idsOf), ["2", "0 2"])
    assert.isEmpty(candidatesOf(Passes.keepSuspects, script))
  })

  it("shrinking keeps simplifying each request as long as the run still fails", () => {
    const script = scriptOf([3, 2].map((size) => ({ request: { type: "add", size } })))
    const pass = Passes.simplifyRequests(({ size, type }) => (size === 0 ? [] : [{ type, size: Number(size) - 1 }]))
    const generated = { at: 900, node: "n0", client: 0 }
    const { result } = run(
      pass,
      { ...script, requests: [...script.requests, generated] },
      ({ requests }) => requests[0]?.request?.["size"] !== 0
    )
    assert.deepStrictEqual(
      result.requests.map(({ request }) => request?.["size"]),
      [1, 0, undefined]
    )
  })
})

describe("removing nodes", () => {
  const among = (count: number, ...asked: ReadonlyArray<string>) =>
    scriptOf(
      asked.map((node) => ({ node })),
      { nodes: Arr.makeBy(count, (index) => `n${index}`), random_names: true }
    )
  const outline = (script: Script) => `${script.nodes.join()}: ${script.requests.map(({ node }) => node).join()}`

  it("shrinking first tries to remove all idle nodes, then all but one, two or four, then each node in turn", () => {
    const sizes = candidatesOf(Passes.removeNodes, among(6, "n5")).map(({ nodes }) => nodes.length)
    assert.deepStrictEqual(sizes, [1, 2, 3, 5, 5, 5, 5, 5, 5, 5])
  })

  it("when shrinking removes a node, it tries both to drop its requests and to move them to another node", () => {
    assert.deepStrictEqual(candidatesOf(Passes.removeNodes, among(2, "n0", "n1")).map(outline), [
      "n0: n0",
      "n0: n0,n0",
      "n1: n1",
      "n1: n1,n1"
    ])
    assert.deepStrictEqual(candidatesOf(Passes.removeNodes, among(2, "n0")).map(outline), [
      "n0: n0",
      "n0: n0",
      "n1: n1"
    ])
  })

  it("shrinking never removes the last node", () => {
    assert.deepStrictEqual(run(Passes.removeNodes, among(3), always).candidates.map(outline), ["n0: "])
  })

  it("shrinking removes needless nodes from a pause or a clock fault, but not from a partition", () => {
    const offset = { _tag: "Offset", offset: 1 } as const
    const partition = Fault.Partition({ groups: [["a", "b"], ["c"]] })
    const pause = Fault.Pause({ nodes: ["a", "b", "c"] })
    const faults = [
      partition,
      pause,
      Fault.Clock({
        errors: [
          ["a", offset],
          ["b", offset]
        ]
      })
    ].map((fault) => during(0, 1, fault))
    assert.deepStrictEqual(
      run(Passes.narrowFaults, scriptOf([], { faults }), always).result.faults.map(({ fault }) => fault),
      [partition, Fault.Pause({ nodes: ["c"] }), Fault.Clock({ errors: [["b", offset]] })]
    )
  })
})

describe("faults and fates", () => {
  it("shrinking tries one fault of each kind alone: the earliest that has not ended before the first request", () => {
    const faults = [
      during(0, 100, crash),
      during(300, 400, loss),
      during(200, 250, crash),
      during(50, 150, loss),
      during(260, 270, crash)
    ]
    const candidates = candidatesOf(Passes.keepOneFault, scriptOf([100, 900], { faults }))
    assert.deepStrictEqual(
      candidates.map((script) => script.faults),
      [[during(0, 5000, Fault.Loss({ share: 1 }))], [during(200, 250, crash)]]
    )
  })

  const lost = Arr.makeBy(30, (cause) => fateOf("lost", cause))
  /** It fails with a network fault, or if so many of the first messages are lost. */
  const needing = (count: number) => (script: Script) =>
    lost.slice(0, count).every((fate) => script.fates.includes(fate))

  it.each([
    { needed: 3, faultCount: 1, ownFates: 0, isIsolated: true },
    { needed: 4, faultCount: 1, ownFates: 0, isIsolated: false },
    { needed: 4, faultCount: 3, ownFates: 1, isIsolated: true },
    { needed: 5, faultCount: 3, ownFates: 1, isIsolated: false }
  ])(
    "whether $needed lost messages replace $faultCount network faults and $ownFates message faults: $isIsolated",
    (given) => {
      const faults = [during(0, 1, crash), ...Arr.replicate(during(0, 1, loss), given.faultCount)]
      const script = scriptOf([], { faults, fates: lost.slice(0, given.ownFates) })
      const { result } = run(Passes.isolateMessages, script, needing(given.needed), { fates: [...lost, ...lost] })
      assert.deepStrictEqual(
        result,
        given.isIsolated ? { ...script, faults: faults.slice(0, 1), fates: lost.slice(0, given.needed) } : script
      )
    }
  )

  it("replacing network faults with single lost messages gives up early if it cannot simplify the script", () => {
    const countOf = (fault: Fault, fails: (script: Script) => boolean) =>
      run(Passes.isolateMessages, scriptOf([], { faults: [during(0, 1, fault)] }), fails, { fates: lost }).candidates
        .length
    assert.deepStrictEqual(
      [countOf(loss, needing(30)), countOf(loss, () => false), countOf(crash, always)],
      [1 + 30, 1, 0]
    )
  })
})

describe("pinning the timing", () => {
  const late = Arr.makeBy(8, (cause) => fateOf("late", cause, { delay: 5 }))
  const timing = {
    ...failure.timing,
    fates: late,
    departures: new Map(late.map((fate, index) => [keyOf(fate), 100 * index]))
  }
  const script = scriptOf(evenly(8), { latency: 50 })

  it.each([
    { requests: 4, fates: 3, own: 0, result: "0 1 2 3" },
    { requests: 4, fates: 4, own: 0, result: idsOf(script) },
    { requests: 4, fates: 4, own: 1, result: "0 1 2 3" },
    { requests: 8, fates: 0, own: 0, result: idsOf(script) }
  ])(
    "pinning the timing keeps requests $result if $requests requests and $fates delays are needed, $own scripted",
    (given) => {
      const fails = (one: Script) =>
        has(...Arr.range(0, given.requests - 1))(one) &&
        late.slice(0, given.fates).every((fate) => one.fates.includes(fate))
      const start = { ...script, fates: late.slice(0, given.own) }
      const { result } = run(Passes.pinTiming, start, fails, { timing, fates: late })
      assert.deepStrictEqual([idsOf(result), result === start], [given.result, given.result === idsOf(script)])
    }
  )

  it("pinning the timing is skipped without latency, stops if the pinned run passes, and takes up to 101 runs", () => {
    const many = scriptOf(evenly(200), { latency: 50 })
    const counts = [
      candidatesOf(Passes.pinTiming, scriptOf(evenly(8))),
      candidatesOf(Passes.pinTiming, script),
      run(Passes.pinTiming, many, ({ requests }) => requests.length === 200).candidates
    ].map(({ length }) => length)
    assert.deepStrictEqual(counts, [0, 1, 101])
  })

  it("a shrinking pass that uses up its runs keeps the progress that it has made", () => {
    const { result } = run(Passes.pinTiming, scriptOf(evenly(200), { latency: 50 }), has(...Arr.range(0, 149)))
    assert.lengthOf(result.requests, 150)
  })

  it("after pinning the timing, shrinking first removes the per-message faults that matched no message", () => {
    const { candidates } = run(Passes.pinTiming, script, ({ requests }) => requests.length === 8, {
      timing,
      fates: late.slice(2, 3)
    })
    assert.deepStrictEqual(candidates[1]?.fates, late.slice(2, 3))
  })

  it.each([
    { count: 4, more: {}, lastAt: [90, 30, 3] },
    { count: 4, more: { latency: 1 }, lastAt: [90, 30, 3, 3] },
    { count: 4, more: { availability: 0.5 }, lastAt: [3] },
    { count: 200, more: {}, lastAt: [1990, 199] }
  ])(
    "in real time, shrinking spreads $count requests 1 ms apart so that the last is at $lastAt (settings: $more)",
    ({ count, lastAt, more }) => {
      const candidates = candidatesOf(Passes.stretchTiming, scriptOf(Arr.range(0, count - 1), more))
      assert.deepStrictEqual(
        candidates.map(({ requests }) => requests.at(-1)?.at),
        lastAt
      )
    }
  )
})

describe("guessing", () => {
  const guesses = (script: Script, suspects: ReadonlyArray<number>, pinsTiming = false) =>
    candidatesOf(Passes.guessRequests({ addsClients: true, pinsTiming }), script, { suspects })

  it("shrinking first guesses a short run of the updates that a finding names, and last a run of all updates", () => {
    const script = scriptOf([withKey("a"), withKey("a", "read"), withKey("b"), withKey("a", "read")], {
      faults: [during(0, 50, crash), during(0, 50, loss)]
    })
    assert.deepStrictEqual(
      guesses(script, [0, 3]).map((one) => `${idsOf(one)}: ${one.faults.length} faults, ${one.time_limit} ms`),
      [
        ...[1, 1, 2].map((count) => `0: ${count} faults, 500 ms`),
        ...[1, 1, 2].map((count) => `0 3: ${count} faults, 800 ms`),
        ...["0", "0 3", "0 1 3", "0 2"].map((ids) => `${ids}: 2 faults, 5000 ms`)
      ]
    )
  })

  it("shrinking tries the suspected requests with the updates of the 1.5 s before, at their recorded times", () => {
    const script = scriptOf([499, 500, 1699, 1700, 2000, { at: 2050, request: { type: "read" } }, 2100, 2101])
    const pinned = (suspects: ReadonlyArray<number>) => [
      ...new Set(
        guesses(script, suspects, true)
          .filter(({ scatter }) => scatter === 0)
          .map(idsOf)
      )
    ]
    assert.deepStrictEqual([pinned([4, 6]), pinned([4]), pinned([])], [["4 6", "3 4 6", "1 2 3 4 6"], [], []])
    assert.deepStrictEqual(pinned([5, 6])[0], "5 6")
  })

  it("shrinking tries the densest bursts of requests at one instant, and then at their own times", () => {
    const times = [0, 100, 200, 300, 301, 302, 303, 400, 402, 404, 500, 600, 700]
    const script = scriptOf(
      times.map((at, id) => ({ at, node: id === 4 ? "n1" : "n0" })),
      { nodes: ["n0", "n1"] }
    )
    const outline = (one: Script) =>
      `${idsOf(one)}${new Set(one.requests.map(({ at }) => at)).size === 1 ? " at once" : ""}`
    assert.deepStrictEqual(guesses(script, []).map(outline), [
      ...["3 5 6", "7 8 9", "3 4 5", "7 8 9", "3 5 6 7 8 9", "3 4 5 6 7 8"].map((ids) => `${ids} at once`),
      "3 4 5",
      "7 8 9",
      "0 1 2 3 4 5 6 7 8 9 10 11"
    ])
  })

  it("shrinking tries at most eight single-node bursts of requests of each size", () => {
    const nodes = Arr.makeBy(10, (index) => `n${index}`)
    const script = scriptOf(
      Arr.makeBy(30, (id) => ({ node: `n${id % 10}` })),
      { nodes }
    )
    assert.lengthOf(
      guesses(script, []).filter(({ requests }) => new Set(requests.map(({ node }) => node)).size === 1),
      8
    )
  })

  it("with seq-kv, shrinking tries just three updates of the suspected key, with stale reads and 15 seeds", () => {
    const requests = [
      {},
      withKey("b"),
      withKey("a", "read"),
      ...[3000, 3100, 4000, 4100].map((at) => ({ at, ...withKey("a") }))
    ]
    const script = scriptOf(requests, { faults: [during(0, 50, crash)] })
    const [first, ...others] = candidatesOf(Passes.guessStaleReads, script, { usesSeqKv: true, suspects: [2] })
    assert.deepInclude(first, { stale_reads: true, faults: [], time_limit: 1600 })
    assert.deepStrictEqual([first && idsOf(first), others.map(({ seed }) => seed)], ["3 4 5", Arr.range(0, 14)])
    const firstOf = (one: Script) => candidatesOf(Passes.guessStaleReads, one, { usesSeqKv: true }).map(idsOf)[0]
    assert.deepStrictEqual([script, scriptOf(evenly(5)), scriptOf([{}, withKey("a")])].map(firstOf), [
      "1 3 4",
      "0 1 2",
      "1"
    ])
  })

  it("shrinking tries stale_reads only if the nodes use seq-kv", () => {
    const script = scriptOf(evenly(5))
    assert.deepStrictEqual(candidatesOf(Passes.fixStaleReads, script, { usesSeqKv: true }), [
      { ...script, stale_reads: true }
    ])
    assert.isEmpty([Passes.fixStaleReads, Passes.guessStaleReads].flatMap((pass) => candidatesOf(pass, script)))
  })
})

describe("polishing", () => {
  const plain = scriptOf([0])

  it("shrinking first removes timing jitter, then the latency, or else makes the latency constant", () => {
    const script = { ...plain, latency: 50, latency_dist: "uniform" } as const
    assert.deepStrictEqual(candidatesOf(Passes.simplifyTiming, script), [
      { ...script, scatter: 0, timer_lateness: 0 },
      plain,
      { ...plain, latency: 50 }
    ])
  })

  it("shrinking tries to remove all optional settings, then all but stale_reads, then only the idle clients", () => {
    const settings = { topology: "line", stale_reads: true, sync_time: 1, node_seeds: [1] } as const
    assert.deepStrictEqual(candidatesOf(Passes.removeSettings, { ...plain, ...settings, concurrency: 4 }), [
      plain,
      { ...plain, stale_reads: true },
      { ...plain, ...settings }
    ])
  })

  it("shrinking removes the message limit, unless reaching that limit is the failure", () => {
    const candidates = (["safety", "message-limit"] as const).map((category) =>
      candidatesOf(Passes.removeMessageLimit, { ...plain, max_messages: 9 }, { category })
    )
    assert.deepStrictEqual(candidates, [[plain], []])
  })

  it.each([
    { leadMs: 1100, tried: [] },
    { leadMs: 6000, tried: [100] },
    { leadMs: 6001, tried: [100, 5000] }
  ])("shrinking tries to cut $leadMs ms of idle time before the first request to $tried", ({ leadMs, tried }) => {
    const candidates = candidatesOf(Passes.shortenLead, scriptOf([leadMs, leadMs + 2000], { time_limit: 9000 }))
    assert.deepStrictEqual(
      candidates.map(({ requests }) => requests.map(({ at }) => at)),
      tried.map((at) => [at, at + 2000])
    )
  })

  it("shrinking shortens all gaps between events together, in whole ms, and then each gap on its own", () => {
    const fates = [fateOf("late", 0, { delay: 1.6 }), fateOf("lost", 0)]
    const script = scriptOf([0.2, 11.2, 1012.2], { time_limit: 4012.2, fates })
    const { candidates, result } = run(
      Passes.closeGaps,
      script,
      (one) => (Edits.gapsOf(one)[3] ?? 0) > 1000 && (Edits.gapsOf(one)[2] ?? 0) > 10
    )
    assert.deepStrictEqual(candidates.slice(0, 6).map(Edits.gapsOf), [
      [1, 10, 10, 10],
      [1, 11, 100, 100],
      [1, 11, 1000, 1000],
      [1, 11, 1001, 3000],
      [1, 11, 10, 3000],
      [1, 11, 100, 3000]
    ])
    assert.deepStrictEqual([candidates.length, result.fates], [9, [fateOf("late", 0, { delay: 2 }), fateOf("lost", 0)]])
  })

  it("shrinking does not shorten gaps one by one if a script has more than twelve", () => {
    assert.deepStrictEqual(
      [12, 13].map((count) => candidatesOf(Passes.closeGaps, scriptOf(evenly(count))).length > 4),
      [true, false]
    )
  })
})
