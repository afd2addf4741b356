/**
 * What each edit of a script keeps and changes, and how the timing of a run is pinned.
 */
import { assert, describe, it } from "@effect/vitest"
import { Fault } from "../../../src/harness/faults/Fault.ts"
import type { History, Transmission } from "../../../src/harness/history/History.ts"
import { keyOf } from "../../../src/harness/history/Inputs.ts"
import * as Edits from "../../../src/harness/search/Edits.ts"
import type { Script } from "../../../src/harness/search/Script.ts"
import * as Timing from "../../../src/harness/search/Timing.ts"
import { during, fateOf, idsOf, scriptOf } from "./Candidates.ts"

const crash = Fault.Crash({ nodes: ["n0"] })
const loss = Fault.Loss({ share: 0.3 })
const timesOf = ({ faults, requests, time_limit }: Script) => [
  requests.map(({ at }) => at),
  faults.map(({ from, to }) => [from, to]),
  time_limit
]
const clientsOf = ({ requests }: Script) => requests.map(({ client, node }) => `${node}/${client}`)
const withoutClient = ({ requests, ...rest }: Script): Script => ({
  ...rest,
  requests: [...requests, { at: 900, node: "n0", request: { type: "read" } }]
})

describe("edits of time", () => {
  const script = scriptOf([100, 200, 1000], { faults: [during(50, 900, crash), during(200, 300, loss)] })

  it("truncating a script drops the requests and faults from its new end on, and ends open faults there", () => {
    assert.deepStrictEqual(timesOf(Edits.truncate(script, 200)), [[100], [[50, 200]], 200])
  })

  it("a script that is cut down to some requests ends half a second after the last of them", () => {
    assert.deepStrictEqual(timesOf(Edits.excerpt(script, script.requests.slice(0, 2))), [
      [100, 200],
      [
        [50, 700],
        [200, 300]
      ],
      700
    ])
    assert.strictEqual(Edits.excerpt(script, []).time_limit, 500)
  })

  it("saturating a fault makes it hit every message, until at least half a second after the last request", () => {
    const faults = [crash, Fault.Duplicate({ share: 0.1 })].map((fault) => during(1, 2, fault))
    assert.deepStrictEqual(Edits.saturate(scriptOf([0, 4800]), faults).faults, [
      during(0, 5300, crash),
      during(0, 5300, Fault.Duplicate({ share: 1 }))
    ])
    assert.deepStrictEqual(
      [scriptOf([0]), scriptOf([], { time_limit: 1 })].map((one) => Edits.saturate(one, []).time_limit),
      [5000, 500]
    )
  })

  it("rounding to whole ms makes no fault shorter", () => {
    assert.deepStrictEqual(timesOf(Edits.roundTimes(scriptOf([1.7], { faults: [during(1.7, 2.1, crash)] }))), [
      [1],
      [[1, 3]],
      5000
    ])
  })

  it("resizing the gaps moves requests, faults and the end together", () => {
    assert.deepStrictEqual(Edits.gapsOf(script), [50, 50, 100, 100, 600, 100, 4000])
    assert.deepStrictEqual(timesOf(Edits.resizeGaps(script, (_, index) => index + 1)), [
      [3, 6, 21],
      [
        [1, 15],
        [6, 10]
      ],
      28
    ])
    assert.deepStrictEqual(timesOf(Edits.resizeGaps(scriptOf([0, 70]), () => 5)), [[0, 5], [], 10])
  })

  it("a longer quiet period raises a limit on messages in proportion, up to a billion", () => {
    const limits = [{}, { max_messages: 100 }, { max_messages: 9e8 }].map((more) =>
      Edits.withQuiet(scriptOf([], { quiet: 5000, ...more }), 15_000)
    )
    assert.deepStrictEqual(
      limits.map(({ max_messages, quiet }) => [quiet, max_messages]),
      [
        [15_000, undefined],
        [15_000, 200],
        [15_000, 1e9]
      ]
    )
  })
})

it("settings that the user fixed are restored after an edit, and a fixed rate limits only its own fault", () => {
  const script = scriptOf([], {
    latency: 0,
    scatter: 0,
    faults: [crash, loss, Fault.Duplicate({ share: 1 })].map((fault) => during(0, 1, fault))
  })
  assert.deepStrictEqual(Edits.restoreSettings(script, { latency: 50, topology: "grid", duplicate_rate: 0.1 }), {
    ...script,
    latency: 50,
    faults: script.faults.with(2, during(0, 1, Fault.Duplicate({ share: 0.1 })))
  })
})

it("a setting that a caller has fixed as undefined stays as the edit has left it", () => {
  const script = scriptOf([], { latency: 0 })
  assert.deepStrictEqual(Edits.restoreSettings(script, { latency: undefined } as never), script)
})

describe("edits of nodes and clients", () => {
  const offset = { _tag: "Offset", offset: 1 } as const

  /** Each kind of fault on two groups of nodes. */
  const kinds: Record<string, (first: ReadonlyArray<string>, second: ReadonlyArray<string>) => Fault> = {
    partition: (first, second) => Fault.Partition({ groups: [first, second] }),
    split: (first, second) => Fault.Split({ groups: [first, second] }),
    stall: (first, second) => Fault.Stall({ groups: [first, second] }),
    "one-way fault": (deaf, others) => Fault.OneWay({ deaf, others }),
    ring: (first, second) => Fault.MajoritiesRing({ heard: [...first, ...second].map((node) => [node, second]) }),
    "clock fault": (first, second) => Fault.Clock({ errors: [...first, ...second].map((node) => [node, offset]) }),
    pause: (first, second) => Fault.Pause({ nodes: [...first, ...second] })
  }

  it.each(Object.entries(kinds))(
    "a %s is updated when nodes are renamed, and dropped when too few of its nodes are left",
    (kind, make) => {
      const keeping = (...kept: ReadonlyArray<string>) =>
        Edits.renameInFault(make(["a"], ["b", "c"]), (node) => (kept.includes(node) ? [node.toUpperCase()] : []))
      const hitsSingleNodes = kind === "pause" || kind === "clock fault"
      assert.deepStrictEqual(keeping("a", "c"), [make(["A"], ["C"])])
      assert.deepStrictEqual(
        [keeping("a").length, keeping("b").length, keeping().length],
        hitsSingleNodes ? [1, 1, 0] : [0, 0, 0]
      )
    }
  )

  const three = scriptOf([{ node: "n0" }, { node: "n1" }, { node: "n2" }], {
    nodes: ["n0", "n1", "n2"],
    concurrency: 3,
    faults: [during(0, 1, loss), during(0, 1, Fault.Crash({ nodes: ["n1"] }))],
    fates: [fateOf("lost", 2, { src: "n2", dest: "lin-kv" }), fateOf("lost", 0)]
  })

  it("nodes that shrinking keeps are renamed from n0 on, and keep their seeds, requests and message faults", () => {
    assert.deepStrictEqual(Edits.keepNodes(three, ["n0", "n2"]), {
      ...scriptOf([{ node: "n0" }, { id: 2, at: 200, node: "n1" }], { nodes: ["n0", "n1"], node_seeds: [0, 2] }),
      faults: [during(0, 1, loss)],
      fates: [fateOf("lost", 2, { src: "n1", dest: "lin-kv" })]
    })
    assert.notProperty(Edits.keepNodes(three, ["n0", "n1"]), "node_seeds")
    assert.deepStrictEqual(Edits.keepNodes({ ...three, random_names: true }, ["n2"]).nodes, ["n2"])
  })

  const clients = withoutClient(
    scriptOf([{ at: 50, client: 4 }, { client: 0, node: "n1" }, { client: 0 }, { client: 4 }], { concurrency: 9 })
  )

  it("the clients of each node are numbered without gaps", () => {
    assert.deepStrictEqual(clientsOf(Edits.renumberClients(clients)), ["n0/0", "n1/0", "n0/1", "n0/0", "n0/undefined"])
    assert.notProperty(Edits.renumberClients(clients), "concurrency")
  })

  it("requests that move to another node get clients of their own there", () => {
    assert.deepStrictEqual(clientsOf(Edits.moveRequests(clients, "n0", "n1")), [
      "n1/0",
      "n1/1",
      "n1/2",
      "n1/0",
      "n1/undefined"
    ])
  })

  it("making requests collide sends all at the time of the first, each from its own client if that is allowed", () => {
    const own = Edits.collide(clients, true)
    const shared = Edits.collide(clients, false)
    assert.deepStrictEqual(
      [timesOf(own)[0], timesOf(shared)[0]],
      [
        [50, 50, 50, 50, 50],
        [50, 50, 50, 50, 50]
      ]
    )
    assert.deepStrictEqual(
      [clientsOf(own), clientsOf(shared)],
      [["n0/0", "n1/0", "n0/1", "n0/2", "n0/undefined"], clientsOf(clients)]
    )
  })
})

describe("the timing of a run", () => {
  const begunAt = 1000
  const delivered = (at: number) => ({ _tag: "Delivered", at: begunAt + at }) as const
  const dropped = (at: number, why: "crash" | "loss") => ({ _tag: "Dropped", at: begunAt + at, why }) as const
  const sent = (at: number, fate: Transmission["fate"], more: Partial<Transmission>): Transmission => ({
    id: 0,
    src: "n0",
    dest: "n1",
    type: "pass",
    text: "",
    bytes: 0,
    sent: begunAt + at,
    fate,
    ...more
  })
  const timingOf = (transmissions: ReadonlyArray<Transmission>, completed = 0) => {
    const inputs = { begunAt, requests: scriptOf([10, 20, 30, 40]).requests }
    const history = { inputs, transmissions, lastRequestsAt: begunAt + 500, operations: [{ completed }] }
    return Timing.fromHistory(history as unknown as History)
  }

  it("a request's recorded arrival is its delivery time, or just after the message that it was queued behind", () => {
    const toNode = { src: "c1", dest: "n0" }
    const { arrivals } = timingOf([
      sent(10, delivered(10), toNode),
      sent(20, delivered(25), toNode),
      sent(30, dropped(35, "loss"), toNode),
      sent(40, delivered(45), { dest: "n0", cause: 0 })
    ])
    assert.deepStrictEqual([...arrivals.values()], [10, 25.001, 30, 40])
  })

  it("each delay, loss and duplication of a message during the workload is recorded as a per-message fault", () => {
    const { departures, fates } = timingOf(
      [
        sent(-1, delivered(5), { cause: "before" }),
        sent(0, delivered(7), { cause: "late" }),
        sent(1, delivered(1), { cause: "prompt" }),
        sent(2, dropped(3, "loss"), { cause: "lost" }),
        sent(3, dropped(9, "crash"), { cause: "receiver down" }),
        sent(4, delivered(30), { cause: "copied", nth: 2 }),
        sent(4, delivered(10), { cause: "copied", nth: 2 }),
        sent(5, { _tag: "InFlight" }, { cause: "in flight" }),
        sent(6, delivered(9), {}),
        sent(500, delivered(505), { cause: "after" })
      ],
      begunAt + 600
    )
    assert.deepStrictEqual(fates, [
      fateOf("late", "late", { nth: 1, delay: 7 }),
      fateOf("lost", "lost", { nth: 1 }),
      fateOf("late", "receiver down", { nth: 1, delay: 6 }),
      fateOf("late", "copied", { nth: 2, delay: 6 }),
      fateOf("twice", "copied", { nth: 2, delay: 26 }),
      fateOf("late", "in flight", { nth: 1, delay: 596 })
    ])
    assert.strictEqual(departures.get(keyOf(fateOf("lost", "lost"))), 2)
  })

  const script = scriptOf([10, 20], {
    time_limit: 100,
    latency: 50,
    latency_dist: "uniform",
    faults: [during(15, 22, crash), during(0, 5, loss)]
  })

  it("pinning a script's timing replaces latency and network faults with per-message faults and arrival times", () => {
    const fates = [fateOf("lost", 0)]
    const pinned = Timing.pin(script, { arrivals: new Map([[1, 150.5]]), fates, departures: new Map() })
    assert.deepStrictEqual(
      pinned,
      scriptOf([10, 150.5], { time_limit: 151, scatter: 0, faults: [during(15, 22, crash)], fates })
    )
  })

  it("stretching a script's timing also moves its faults, and drops tiny delays and those of timer messages", () => {
    const fates = [
      fateOf("late", 0, { delay: 2 }),
      fateOf("late", "timer", { delay: 9 }),
      fateOf("lost", 1),
      fateOf("twice", 1, { delay: 1, nth: 2 })
    ]
    const departures = new Map(fates.map((fate) => [keyOf(fate), 20]))
    const stretched = Timing.pinAndStretch(script, { arrivals: new Map(), fates, departures }, 10)
    assert.deepStrictEqual([idsOf(stretched), timesOf(stretched)], ["0 1", [[10, 30], [[20, 50]], 530]])
    assert.deepStrictEqual(stretched.fates, [fateOf("lost", 1), fateOf("twice", 1, { delay: 10, nth: 2 })])
  })
})
