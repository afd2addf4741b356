/**
 * A custom counter component and a custom workload, as a user would write them.
 */
import * as Schema from "effect/Schema"
import * as Component from "../../../../src/node/runtime/parts/Component.ts"
import * as Output from "../../../../src/node/runtime/contract/Output.ts"
import * as Message from "../../../../src/node/protocol/Message.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Workload from "../../../../src/harness/workload/Workload.ts"

/** Asks a node to add to the counter. */
export const Add = Message.body("add", { delta: Schema.Int })
/** Acknowledges an addition. */
export const AddOk = Message.body("add_ok", {})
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

/** The counter, as a part of a node. */
export const counter = Component.layer({
  name: "counter",
  requests: Request,
  sends: Sent,
  initial: { counts: {}, sentAt: 0 },
  step,
  recover: (state) => state,
  due: ({ sentAt }, awake) => Math.max(awake, sentAt) + 200
})

/** Clients add 1 and read. Every final read must lie between the acknowledged and the attempted additions. */
export const counting = Workload.make({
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

/** The scenario that the tests add their faults to. */
export const scenario: Scenario.Scenario = { ...Scenario.defaults, rate: 20, latency: 20, nemesis_interval: 1500 }
