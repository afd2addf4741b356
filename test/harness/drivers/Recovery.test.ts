import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Struct from "effect/Struct"
import * as Report from "../../../src/harness/checker/Report.ts"
import { clientCount } from "../../../src/harness/drivers/Requests.ts"
import { play } from "../../../src/harness/drivers/Script.ts"
import * as Snapshot from "../../../src/harness/drivers/Snapshot.ts"
import * as VirtualRun from "../../../src/harness/drivers/VirtualRun.ts"
import { Fault } from "../../../src/harness/faults/Fault.ts"
import type { Operation } from "../../../src/harness/history/History.ts"
import * as Lateness from "../../../src/harness/search/Lateness.ts"
import { type Script, toScenario } from "../../../src/harness/search/Script.ts"
import { outcomeOf } from "../../../src/harness/search/Trial.ts"
import { gCounter } from "../../../src/harness/workload/Counter.ts"
import { gSet } from "../../../src/harness/workload/GSet.ts"
import { linKv } from "../../../src/harness/workload/LinKv.ts"
import type { Workload } from "../../../src/harness/workload/Workload.ts"
import type { Time } from "../../../src/harness/world/time/Time.ts"

interface Body {
  readonly type: string
  readonly [field: string]: unknown
}

/** A node as a function of its messages. It need not answer `init`. */
type Node = (tools: {
  readonly self: string
  readonly time: Time
  readonly send: (dest: string, body: Body) => void
}) => (body: Body, reply: (body: Body) => void) => void

const start = <Op extends Operation>(workload: Workload<Op>, node: Node, script: Script) => {
  const scenario = toScenario(script)
  return VirtualRun.start(
    { clients: clientCount(scenario), nodes: script.nodes, scenario, workload, clientScheduling: "round-robin" },
    ({ time }) =>
      Effect.succeed({
        failure: Effect.never,
        start: (self, output) => {
          const send = (dest: string, body: Body) =>
            output.send({ src: self, dest, type: body.type, text: JSON.stringify({ src: self, dest, body }) })
          const handle = node({ self, time, send })
          return {
            kill: constVoid,
            write: ({ src, text }) => {
              const { body } = JSON.parse(text)
              const reply = (answer: Body) => send(src, { ...answer, in_reply_to: body.msg_id })
              if (body.type === "init") reply({ type: "init_ok" })
              else handle(body, reply)
            }
          }
        }
      }),
    () => Effect.void
  )
}

const run = Effect.fnUntraced(function* <Op extends Operation>(workload: Workload<Op>, node: Node, script: Script) {
  const scenario = toScenario(script)
  return Report.assess(scenario, workload, yield* play(yield* start(workload, node, script), scenario))
}, Effect.scoped)

/** The failure that a run has shown by this time. */
const failureAt = Effect.fnUntraced(function* <Op extends Operation>(
  workload: Workload<Op>,
  node: Node,
  script: Script,
  atMs: number
) {
  const takers: Array<() => Snapshot.Snapshot> = []
  const started = yield* Effect.provideService(start(workload, node, script), Snapshot.Watcher, (take) =>
    takers.push(take)
  )
  yield* started.advance(atMs)
  return takers.map((take) => take()).map(({ judged, report }) => outcomeOf(report, judged).failure)[0]
}, Effect.scoped)

/** The failure that a search would report for this script. */
const failureOf = <Op extends Operation>(workload: Workload<Op>, node: Node, script: Script) =>
  Effect.map(
    Lateness.runAndSettle(
      (one) => Effect.map(run(workload, node, one), (report) => outcomeOf(report)),
      script,
      constVoid
    ),
    ({ failure }) => failure
  )

const scriptOf = (workload: string, bodies: ReadonlyArray<Body>, settings: Partial<Script> = {}): Script => ({
  workload,
  nodes: ["n0", "n1", "n2"],
  time_limit: 1000,
  scatter: 0,
  allow_inconclusive: true,
  allow_late_replies: true,
  convergence_timeout: 20_000,
  liveness_timeout: 20_000,
  requests: bodies.map((request, index) => ({ id: index + 1, at: index, node: "n0", client: 0, request })),
  faults: [],
  fates: [],
  ...settings
})

const error = (code: number): Body => ({ type: "error", code })

describe("liveness", () => {
  const script = scriptOf("lin-kv", [{ type: "read", key: 0 }], { quiet: 0 })
  /** Has no keys, and misbehaves once the workload is over. */
  const laterOn =
    (misbehave: (self: string, answer: () => void, reply: (body: Body) => void, time: Time) => void): Node =>
    ({ self, time }) =>
    ({ type }, reply) => {
      const answer = () => reply(type === "write" ? { type: "write_ok" } : error(20))
      if (time.now < 500) answer()
      else misbehave(self, answer, reply, time)
    }

  it.effect.each([
    { name: "one node that stays silent", node: laterOn((self, answer) => self !== "n1" && answer()) },
    { name: "a cluster that refuses everything", node: laterOn((_self, _answer, reply) => reply(error(11))) },
    {
      name: "one node that refuses what two others serve",
      node: laterOn((self, answer, reply) => (self === "n1" ? reply(error(11)) : answer()))
    }
  ])("$name is stuck, and the evidence has the request that hangs", ({ node }) =>
    Effect.gen(function* () {
      const failure = yield* failureOf(linKv, node, script)
      assert.strictEqual(failure?.kind, "stuck")
      assert.match(failure?.evidence.join("\n") ?? "", /#1 n\d, .*"key"/)
    })
  )

  it.effect.each([
    { name: "a cluster that answers with expected errors", node: laterOn((_self, answer) => answer()) },
    { name: "a node that takes 4 s", node: laterOn((_self, answer, _reply, time) => time.after(4000, answer)) },
    { name: "a node that takes 9 s", node: laterOn((_self, answer, _reply, time) => time.after(9000, answer)) },
    {
      name: "a cluster whose leader changes while a follower is silent",
      node: laterOn((self, answer, reply, time) => {
        if (self === (time.now < 1900 ? "n0" : "n1")) answer()
        else if (time.now >= 1900) reply(error(11))
      })
    },
    {
      name: "a cluster that needs 15 s to recover",
      node: laterOn((_self, answer, reply, time) => (time.now < 16_000 ? reply(error(11)) : answer()))
    },
    {
      name: "a leader whose followers refuse",
      node: laterOn((self, answer, reply) => (self === "n2" ? answer() : reply(error(11))))
    }
  ])("$name is not stuck", ({ node }) => Effect.map(failureOf(linKv, node, script), assert.isUndefined))

  it.effect(
    "a counter that answers reads but no additions is stuck, and liveness probes do not change the expected sum",
    () =>
      Effect.gen(function* () {
        const counter =
          (hangs: boolean): Node =>
          () =>
          ({ type }, reply) =>
            type === "read" ? reply({ type: "read_ok", value: 0 }) : !hangs && reply({ type: "add_ok" })
        const reads = scriptOf("g-counter", [{ type: "read" }])
        assert.strictEqual((yield* failureOf(gCounter, counter(true), reads))?.kind, "stuck")
        assert.isUndefined(yield* failureOf(gCounter, counter(false), reads))
      })
  )

  const adds = scriptOf("g-set", [{ type: "read" }])

  it.effect("a node that acknowledges only the values that it knows already is stuck", () =>
    Effect.gen(function* () {
      const deduplicating: Node = () => {
        const seen = new Set<unknown>()
        return ({ element, type }, reply) => {
          if (type === "read") reply({ type: "read_ok", value: [] })
          else if (seen.has(element)) reply({ type: "add_ok" })
          seen.add(element)
        }
      }
      assert.strictEqual((yield* failureOf(gSet, deduplicating, adds))?.kind, "stuck")
    })
  )

  it.effect.each([11, 22, 1000])("a set whose nodes but one refuse every value with error %d is stuck", (code) =>
    Effect.gen(function* () {
      const refusing: Node =
        ({ self }) =>
        ({ type }, reply) =>
          reply(type === "read" ? { type: "read_ok", value: [] } : self === "n0" ? { type: "add_ok" } : error(code))
      assert.strictEqual((yield* failureOf(gSet, refusing, adds))?.kind, "stuck")
    })
  )

  it.effect(
    "the verdict says so if availability is too low only because of expected errors, such as a missing key",
    () =>
      Effect.gen(function* () {
        const { liveness_timeout: _, ...plain } = { ...script, availability: 1 }
        const problemsOf = (code: number) =>
          Effect.map(
            run(linKv, () => (_body, reply) => reply(error(code)), plain),
            ({ verdict }) => verdict.problems.join()
          )
        assert.include(yield* problemsOf(20), "expected errors")
        assert.notInclude(yield* problemsOf(11), "expected errors")
      })
  )
})

describe("telling slow nodes from lost values", () => {
  /** Serves a set or a counter. n0 passes on one update every `stepMs`, and `drops` one of them. */
  const replica =
    (stepMs: number, drops?: number): Node =>
    ({ send, time }) => {
      const values: Array<number> = []
      return ({ delta, element, type }, reply) => {
        if (type === "read") return reply({ type: "read_ok", value: values })
        const value = Number(element ?? delta)
        values.push(value)
        if (type !== "add") return
        reply({ type: "add_ok" })
        if (value !== drops)
          time.after(stepMs * values.length, () =>
            ["n1", "n2"].forEach((peer) => send(peer, { type: "tell", element: value }))
          )
      }
    }
  const summed =
    (node: Node): Node =>
    (tools) => {
      const handle = node(tools)
      return (body, reply) =>
        handle(body, ({ value, ...rest }) =>
          reply(Array.isArray(value) ? { ...rest, value: value.reduce((a, b) => a + b, 0) } : rest)
        )
    }
  const elements = Array.from({ length: 30 }, (_, element) => ({ type: "add", element }))
  const deltas = elements.map(({ element }) => ({ type: "add", delta: element }))

  it.effect(
    "a set and a counter that work off a backlog for minutes pass, though not without a convergence timeout",
    () =>
      Effect.gen(function* () {
        assert.isUndefined(yield* failureOf(gSet, replica(6000), scriptOf("g-set", elements)))
        assert.isUndefined(yield* failureOf(gCounter, summed(replica(6000)), scriptOf("g-counter", deltas)))
        const { convergence_timeout: _, ...plain } = scriptOf("g-set", elements)
        assert.isDefined(yield* failureOf(gSet, replica(6000), plain))
      })
  )

  it.effect("if slow nodes lose one value, only that value is reported, and the script waits out their backlog", () =>
    Effect.gen(function* () {
      const failure = yield* failureOf(gSet, replica(2000, 25), scriptOf("g-set", elements))
      assert.deepStrictEqual([failure?.count, failure?.suspects], [1, [26]])
      assert.isAbove(failure?.script.quiet ?? 0, 60_000)
    })
  )

  it.effect("a stale final read fails the run, although a second read would be right", () =>
    Effect.gen(function* () {
      const stale: Node = (tools) => {
        const handle = replica(1)(tools)
        let hasRead = tools.self === "n0"
        return (body, reply) => {
          if (body.type !== "read" || hasRead) return handle(body, reply)
          hasRead = true
          reply({ type: "read_ok", value: [] })
        }
      }
      assert.strictEqual((yield* failureOf(gSet, stale, scriptOf("g-set", elements)))?.kind, "lost")
    })
  )

  it.effect("a sum that is too high is a safety failure, although the next read would be right", () =>
    Effect.gen(function* () {
      let reads = 0
      const overshooting: Node =
        () =>
        ({ type }, reply) =>
          reply({ type: `${type}_ok`, ...(type === "read" && { value: reads++ === 0 ? 2 : 1 }) })
      const failure = yield* failureOf(gCounter, overshooting, scriptOf("g-counter", [{ type: "add", delta: 1 }]))
      assert.deepInclude(failure, { kind: "wrong-sum", category: "safety" })
    })
  )

  /** Keeps a counter in seq-kv. It reads that on demand, or else polls it. */
  const onSeqKv =
    (polls: boolean): Node =>
    ({ send, time }) => {
      const waiting: Array<(reply: Body) => void> = []
      const call = (body: Body, then: (reply: Body) => void) =>
        send("seq-kv", { ...body, key: "sum", msg_id: waiting.push(then) })
      const read = (then: (value: unknown) => void) => call({ type: "read" }, ({ value = 0 }) => then(value))
      let known: unknown = 0
      const poll = (): void => time.after(200, () => read((value) => ((known = value), poll())))
      if (polls) poll()
      return ({ delta, in_reply_to: id, ...body }, reply) => {
        if (typeof id === "number") waiting[id - 1]?.(body)
        else if (body.type === "add") call({ type: "write", value: delta }, () => reply({ type: "add_ok" }))
        else if (polls) reply({ type: "read_ok", value: known })
        else read((value) => reply({ type: "read_ok", value }))
      }
    }
  const oneAdd = (seed: number) => scriptOf("g-counter", [{ type: "add", delta: 1 }], { seed, nodes: ["n0", "n1"] })
  const seeds = [1, 2, 3, 4, 5, 6, 7, 8]

  it.effect("with stale_reads, an unguarded read of seq-kv fails under every seed, and nodes that poll pass", () =>
    Effect.gen(function* () {
      const verdictsOf = (polls: boolean, stale_reads: boolean) =>
        Effect.forEach(seeds, (seed) =>
          run(gCounter, onSeqKv(polls), { ...Struct.omit(oneAdd(seed), ["convergence_timeout"]), stale_reads })
        ).pipe(Effect.map((reports) => new Set(reports.map(({ verdict }) => verdict.valid))))
      assert.deepStrictEqual(yield* verdictsOf(false, false), new Set([true, false]))
      assert.deepStrictEqual(yield* verdictsOf(false, true), new Set([false]))
      assert.deepStrictEqual(yield* verdictsOf(true, true), new Set([true]))
    })
  )

  it.effect(
    "a stale read of seq-kv that is right when repeated is unconfirmed until a replay with stale_reads fails",
    () =>
      Effect.gen(function* () {
        const trial = (script: Script) =>
          Effect.map(run(gCounter, onSeqKv(false), script), (report) => outcomeOf(report))
        const firsts = yield* Effect.forEach(seeds, (seed) =>
          Effect.map(trial(oneAdd(seed)), (first) => ({ first, seed }))
        )
        const late = firsts.filter(({ first }) => first.lateness !== undefined)
        assert.isNotEmpty(late)
        for (const { seed } of late) {
          const meanwhile: Array<boolean | undefined> = []
          const { failure } = yield* Lateness.runAndSettle(trial, oneAdd(seed), (getPartialOutcome) =>
            meanwhile.push(getPartialOutcome().failure?.isDoubtful)
          )
          assert.deepStrictEqual([meanwhile, failure?.kind, failure?.script.stale_reads], [[true], "wrong-sum", true])
        }
      })
  )

  it.effect("an unfinished run reports a lost value only after its final reads, and then as unconfirmed", () =>
    Effect.gen(function* () {
      const script = scriptOf("g-set", elements)
      const withRead = {
        ...script,
        requests: [...script.requests, { at: 900, node: "n1", client: 0, request: { type: "read" } }]
      }
      assert.isUndefined(yield* failureAt(gSet, replica(1, 25), withRead, 5000))
      assert.deepInclude(yield* failureAt(gSet, replica(1, 25), withRead, 12_000), { kind: "lost", isDoubtful: true })
    })
  )

  it.effect.each([10_500, 60_000])("the evidence does not blame a node for a message that takes %i ms", (delay) =>
    Effect.gen(function* () {
      const fates = [{ fate: "late", cause: "timer", src: "n0", dest: "n2", type: "tell", delay }] as const
      const { convergence_timeout: _, ...plain } = scriptOf("g-set", elements.slice(7, 8), { fates, time_limit: 400 })
      const evidence = (yield* failureOf(gSet, replica(1), plain))?.evidence.join(" ").replaceAll(/\s+/g, " ") ?? ""
      assert.include(evidence, "was late")
      assert.notMatch(evidence, /never sent again|n2 received/)
    })
  )
})

describe("a run that has not ended", () => {
  const requests = [
    { at: 10, node: "n0", client: 0, request: { type: "write", key: 0, value: 1 } },
    { at: 20, node: "n0", client: 1, request: { type: "read", key: 0 } }
  ]
  const script = scriptOf("lin-kv", [], { requests, quiet: 0, time_limit: 60_000 })
  /** Never answers a write, and answers every read with this value. */
  const reading =
    (value: number): Node =>
    () =>
    ({ type }, reply) =>
      type === "read" && reply({ type: "read_ok", value })

  it.effect(
    "an unfinished run fails if a read shows a value that nobody wrote, but not if the write is in flight",
    () =>
      Effect.gen(function* () {
        assert.deepInclude(yield* failureAt(linKv, reading(2), script, 100), { category: "safety", isDoubtful: false })
        assert.isUndefined(yield* failureAt(linKv, reading(1), script, 100))
      })
  )

  it.effect("an unfinished run has an unconfirmed failure if availability is too low, not counting open requests", () =>
    Effect.gen(function* () {
      const total = { ...script, availability: 1 }
      assert.isUndefined(yield* failureAt(linKv, reading(1), total, 100))
      assert.deepInclude(yield* failureAt(linKv, reading(1), total, 6000), {
        category: "availability",
        isDoubtful: true
      })
    })
  )

  it.effect("an unfinished run is suspected of being stuck while its liveness probes go unanswered", () =>
    Effect.map(failureAt(linKv, reading(1), script, 65_000), (failure) =>
      assert.deepInclude(failure, { kind: "stuck", isDoubtful: true })
    )
  )

  it.effect.each([
    [2, "safety"],
    [1, undefined]
  ] as const)(
    "a run that hits the message limit during a fault is still judged: a read of %i gives the failure %s",
    ([value, category]) =>
      Effect.gen(function* () {
        const storming: Node = (tools) => {
          tools.time.after(100, () => Array.from({ length: 100 }, () => tools.send("n1", { type: "noise" })))
          return reading(value)(tools)
        }
        const faults = [{ from: 0, to: 1000, fault: Fault.Loss({ share: 0.1 }) }]
        const failure = yield* failureOf(linKv, storming, { ...script, faults, max_messages: 50 })
        assert.strictEqual(failure?.category, category)
      })
  )
})
