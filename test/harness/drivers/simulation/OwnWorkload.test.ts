/**
 * The user's view: a custom counter component, a custom workload, and a ten-line test that runs them under every fault.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import { Fault } from "../../../../src/harness/history/History.ts"
import * as Component from "../../../../src/node/runtime/parts/Component.ts"
import * as Output from "../../../../src/node/runtime/parts/Output.ts"
import * as Message from "../../../../src/node/protocol/Message.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import * as Workload from "../../../../src/harness/workload/Workload.ts"

const Add = Message.body("add", { delta: Schema.Int })
const AddOk = Message.body("add_ok", {})
const Read = Message.body("read", {})
const ReadOk = Message.body("read_ok", { value: Schema.Int })

/** What each node has added, as far as the sender knows. */
const Counts = Message.body("counts", { counts: Schema.Record(Schema.String, Schema.Int) })

const Request = Message.union(Add, Read, Counts)
type Request = typeof Request.Type
const Sent = Message.union(AddOk, ReadOk, Counts)
type Sent = typeof Sent.Type

interface State {
  readonly counts: typeof Counts.Type.counts
  /** When it last sent its counts, in ms since the epoch. */
  readonly sentAt: number
}

type Step = Component.Step<State, Sent>

const { reply, send } = Output.of<Sent>()

const step = (state: State, input: Component.Input<Request>, { nodes, now, self }: Component.Env): Step => {
  const { counts } = state
  if (input._tag === "Ended") return [state, []]
  if (input._tag === "Tick") {
    const others = nodes.filter((node) => node !== self)
    return [{ ...state, sentAt: now }, others.map((node) => send(node, { type: "counts", counts }))]
  }
  return Request.match(input.message, {
    add: ({ delta }): Step => [
      { ...state, counts: { ...counts, [self]: (counts[self] ?? 0) + delta } },
      [reply({ type: "add_ok" })]
    ],
    read: (): Step => [
      state,
      [reply({ type: "read_ok", value: Object.values(counts).reduce((sum, count) => sum + count, 0) })]
    ],
    counts: ({ counts: theirs }): Step => {
      const larger = Object.entries(theirs).filter(([node, count]) => count > (counts[node] ?? 0))
      return [{ ...state, counts: { ...counts, ...Object.fromEntries(larger) } }, []]
    }
  })
}

const counter = Component.layer({
  name: "counter",
  requests: Request,
  sends: Sent,
  initial: { counts: {}, sentAt: 0 },
  step,
  due: ({ sentAt }, awake) => Math.max(awake, sentAt) + 200
})

/** Clients add 1 and read. Every final read must lie between the acknowledged and the attempted additions. */
const counting = Workload.make({
  name: "counting",
  calls: [Workload.update(Add, AddOk), Workload.query(Read, ReadOk)],
  requests: function* (random) {
    for (;;) yield random.nextDoubleUnsafe() < 0.5 ? { type: "add", delta: 1 } : { type: "read" }
  },
  final: { type: "read" },
  check: ({ nodes, operations }) => {
    const added = operations.filter(({ ending, f }) => f === "add" && ending !== "fail")
    const acknowledged = added.filter(({ ending }) => ending === "ok").length
    const shown = operations.flatMap((operation) =>
      operation.f === "read" && operation.ending === "ok" && operation.final ? [operation.reply.value] : []
    )
    const wrong = shown.filter((value) => value < acknowledged || value > added.length)
    return {
      valid: wrong.length === 0,
      complete: shown.length === nodes.length,
      problems: wrong.map((value) => `a node shows ${value} instead of ${acknowledged} to ${added.length}`),
      figures: { acknowledged },
      shown
    }
  }
})

const scenario: Scenario.Scenario = { ...Scenario.defaults, rate: 20, latency: 20, nemesis_interval: 1500 }

const survivable = Scenario.faults.filter((fault) => fault !== "amnesia")

describe("a custom counter and workload", () => {
  it.live.each([
    ...survivable.map((fault) => ({ what: fault, nemesis: [fault] })),
    { what: "all of these together", nemesis: survivable }
  ])("a custom counter passes its workload under $what", ({ nemesis }) =>
    Effect.gen(function* () {
      const { verdict } = yield* Simulation.simulate({
        scenario: { ...scenario, nemesis },
        parts: counter,
        workload: counting
      })
      assert.deepStrictEqual([verdict.valid, verdict.complete, verdict.problems], [true, true, []])
      assert.isAbove(verdict.figures["acknowledged"] ?? 0, 50)
    })
  )

  it.live("a custom counter fails its workload when all nodes get amnesia", () =>
    Effect.gen(function* () {
      const faults = [{ from: 5000, to: 6000, fault: Fault.Amnesia({ nodes: Scenario.nodeIds(5) }) }]
      const { verdict } = yield* Simulation.simulate({
        scenario: { ...scenario, faults },
        parts: counter,
        workload: counting
      })
      assert.strictEqual(verdict.valid, false)
      assert.isTrue(verdict.complete)
      assert.lengthOf(verdict.shown, 5)
      assert.match(verdict.problems[0] ?? "", /^a node shows \d+ instead of \d+ to \d+$/)
    })
  )

  it.live("a workload runs without a topology or final requests, and ends when every client is idle", () =>
    Effect.gen(function* () {
      const { history, verdict } = yield* Simulation.simulate({
        scenario: { ...scenario, quiet: 0, nemesis: ["pause"], nemesis_interval: 8000 },
        parts: counter,
        workload: { ...counting, final: undefined }
      })
      assert.isFalse(history.transmissions.some(({ type }) => type === "topology"))
      assert.isFalse(history.operations.some(({ final }) => final))
      assert.strictEqual(
        history.transmissions.filter(({ type }) => type === "add" || type === "read").length,
        verdict.ops
      )
    })
  )

  it.live("a workload whose generator ends is named in the error", () =>
    Effect.gen(function* () {
      const workload = Workload.make({
        name: "short",
        calls: [Workload.update(Add, AddOk)],
        // @ts-expect-error -- a generator of requests never returns
        requests: function* () {
          yield { type: "add", delta: 1 }
        },
        check: () => ({ valid: true, complete: true, problems: [], figures: {} })
      })
      const died = yield* Simulation.simulate({ scenario, parts: counter, workload }).pipe(
        Effect.as("no error"),
        Effect.catchDefect((defect) => Effect.succeed(String(defect)))
      )
      assert.match(died, /the workload short ran out of requests: its generator must go on for ever/)
    })
  )
})
