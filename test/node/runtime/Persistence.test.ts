/** When and how a node calls the functions of a component's `persistence`. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { Fault } from "../../../src/harness/history/History.ts"
import * as UniqueIds from "../../../src/harness/workload/UniqueIds.ts"
import * as Counter from "../../../src/harness/workload/Counter.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import { SharesSteps } from "../../../src/node/runtime/loop/Batcher.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import * as Journal from "../../../src/node/runtime/persistence/Journal.ts"
import { init, layerLog, message } from "./Cluster.ts"
import { runNode, slowDisk, yieldToOthers } from "./SlowDisk.ts"

interface State {
  readonly sum: number
  readonly latest: number
}
const initial: State = { sum: 0, latest: 0 }
const { reply } = Output.of<typeof Counter.AddOk.Type>()

/** Journals the latest addition whenever it is asked. */
const events = (perStep = false): Component.Persistence<State> => ({
  perStep,
  added: (_, { latest }) => [{ kind: "add", at: 0, delta: latest }],
  restore: ({ sum }, { delta }) => ({ sum: sum + Number(delta), latest: 0 }),
  without: () => initial
})

/** A counter that ignores the delta 0. Under the name "audit", it shares `add`, and throws on a negative delta. */
const register = (persistence: Component.Persistence<State>, name = "counter") =>
  Component.register({
    name,
    requests: Message.union(Counter.Add),
    shares: name === "audit" ? ["add"] : [],
    sends: Message.union(Counter.AddOk),
    initial,
    step: (state, input) => {
      if (input._tag !== "Received") return [state, []]
      const { delta } = input.message
      if (name === "audit" && delta < 0) throw new Error("negative")
      return [delta === 0 ? state : { sum: state.sum + delta, latest: delta }, [reply({ type: "add_ok" })]]
    },
    persistence,
    recover: () => initial
  })
const counter = (...args: Parameters<typeof register>) => Layer.effectDiscard(register(...args))

const adds = (...deltas: Array<number>) => deltas.map((delta) => message({ type: "add", delta, msg_id: 2 }))
const deltasIn = (records: ReadonlyArray<Journal.Entry>, name = "counter") =>
  records.filter(({ set }) => set === name).map(({ delta }) => delta)

it.effect.each([
  { perStep: false, expected: [100] },
  { perStep: true, expected: [1, 10, 100] }
])("with perStep: $perStep, a chunk journals $expected, and is acknowledged after one fsync", ({ expected, perStep }) =>
  Effect.gen(function* () {
    const { journal, records, sync } = slowDisk()
    const { sent, write } = yield* runNode(journal, counter(events(perStep)))
    yield* write(init(1), ...adds(1, 10, 0, 100))
    assert.deepStrictEqual(deltasIn(records), expected)
    assert.isEmpty(yield* sent)
    assert.lengthOf(yield* Effect.andThen(sync, sent), 5)
  })
)

it.effect.each([false, true])("a change of another component repeats no record (perStep: %s)", (perStep) =>
  Effect.gen(function* () {
    const { journal, records, sync } = slowDisk()
    const { write } = yield* runNode(journal, counter(events(perStep)))
    yield* Effect.andThen(write(init(1), ...adds(5)), sync)
    yield* write(message({ type: "broadcast", message: 1 }), message({ type: "broadcast", message: 2 }))
    assert.deepStrictEqual(
      records.map(({ set }) => set),
      ["counter", "gossip"]
    )
  })
)

it.effect("two components with perStep both journal a shared message, and neither does if one of them throws", () =>
  Effect.gen(function* () {
    const { journal, records } = slowDisk()
    const { write } = yield* runNode(journal, Layer.merge(counter(events(true)), counter(events(true), "audit")))
    yield* write(init(1), ...adds(1, -2, 3))
    for (const name of ["counter", "audit"]) assert.deepStrictEqual(deltasIn(records, name), [1, 3])
  }).pipe(Effect.provide(layerLog([])))
)

it.effect("a component with perStep journals each `tell` of a batch", () =>
  Effect.gen(function* () {
    const { journal, records } = slowDisk()
    const relay = Effect.map(register(events(true)), ({ tell }) =>
      Handler.layer({
        request: Message.body("relay", { delta: Schema.Int }),
        handle: ({ delta }) => Effect.provideService(tell({ type: "add", delta }), SharesSteps, true)
      })
    )
    const { write } = yield* runNode(journal, Layer.unwrap(relay))
    yield* write(init(1), ...[1, 2, 3].map((delta) => message({ type: "relay", delta })))
    assert.deepStrictEqual(deltasIn(records), [1, 2, 3])
  })
)

it.effect("a node without a journal does not call `added`, even with perStep", () =>
  Effect.gen(function* () {
    const { sent, write } = yield* runNode(Journal.none, counter({ ...events(true), added: () => assert.fail() }))
    yield* write(init(1), ...adds(1))
    assert.deepStrictEqual(
      (yield* sent).map(({ body }) => body.type),
      ["init_ok", "add_ok"]
    )
  })
)

it.effect.each([false, true])("a crash under load loses a counter's events unless it has perStep (%s)", (perStep) =>
  Effect.gen(function* () {
    const read = Effect.map(register(events(perStep)), ({ state }) =>
      Handler.layer({
        request: Counter.Read,
        sends: [Counter.ReadOk],
        handle: (_, context) => Effect.map(state, ({ sum }) => [context.reply({ type: "read_ok", value: sum })])
      })
    )
    // The scenario of docs/examples/durable-counter.test.ts.
    const faults = [{ from: 3000, to: 3100, fault: Fault.Crash({ nodes: ["n0"] }) }]
    const scenario = { ...Scenario.defaults, node_count: 1, rate: 500, concurrency: 10, time_limit: 4000, faults }
    const { verdict } = yield* Simulation.simulate({ scenario, parts: Layer.unwrap(read), workload: Counter.gCounter })
    assert.deepStrictEqual(verdict.signature, perStep ? [] : ["wrong-sum"])
  })
)

/** Numbers its ids with `next`. Its journal has one of its two counters. */
const ids = (field: "next" | "served", recover?: (state: { next: number; served: number }) => typeof state) =>
  Component.layer({
    name: "ids",
    requests: Message.union(UniqueIds.Generate),
    sends: Message.union(UniqueIds.GenerateOk),
    initial: { next: 0, served: 0 },
    step: (state, { _tag }, { self }) =>
      _tag === "Received"
        ? [
            { next: state.next + 1, served: state.served + 1 },
            [Output.of<typeof UniqueIds.GenerateOk.Type>().reply({ type: "generate_ok", id: `${self}-${state.next}` })]
          ]
        : [state, []],
    persistence: {
      perStep: false,
      added: (_, after) => [{ kind: "count", at: 0, count: after[field] }],
      restore: (state, { count }) => ({ ...state, [field]: Number(count) }),
      without: (state) => ({ ...state, [field]: 0 })
    },
    ...(recover && { recover })
  })

it.effect.each([
  { what: "the journal has the counter", parts: ids("next"), disks: true, valid: true },
  { what: "the journal lacks the counter", parts: ids("served"), disks: true, valid: false },
  { what: "recover keeps the counter", parts: ids("served", (state) => state), disks: true, valid: true },
  { what: "the nodes have no disks", parts: ids("served"), disks: false, valid: true }
])("if $what, ids stay unique across a simulated crash: $valid", ({ disks, parts, valid }) =>
  Effect.gen(function* () {
    const faults = [{ from: 1000, to: 1100, fault: Fault.Crash({ nodes: ["n0"] }) }]
    const scenario = { ...Scenario.defaults, node_count: 1, time_limit: 3000, faults }
    const { verdict } = yield* Simulation.simulate({ scenario, disks, parts, workload: UniqueIds.uniqueIds })
    assert.strictEqual(verdict.valid, valid)
  })
)

it.effect("a replay may fill in place what `without` has returned, because that is not the shared `initial`", () =>
  Effect.gen(function* () {
    const parts = Component.layer({
      name: "ids",
      requests: Message.union(UniqueIds.Generate),
      sends: Message.union(UniqueIds.GenerateOk),
      initial: { next: 0 },
      step: ({ next }, { _tag }) =>
        _tag === "Received"
          ? [
              { next: next + 1 },
              [Output.of<typeof UniqueIds.GenerateOk.Type>().reply({ type: "generate_ok", id: next })]
            ]
          : [{ next }, []],
      persistence: {
        perStep: false,
        added: (_, { next }) => [{ kind: "count", at: 0, next }],
        restore: (state, { next }) => Object.assign(state, { next: Number(next) }),
        without: () => ({ next: 0 })
      }
    })
    const faults = [{ from: 1000, to: 1100, fault: Fault.Crash({ nodes: ["n0"] }) }]
    const scenario = { ...Scenario.defaults, node_count: 1, time_limit: 3000, faults }
    assert.isTrue((yield* Simulation.simulate({ scenario, parts, workload: UniqueIds.uniqueIds })).verdict.valid)
  })
)

const stored = [{ set: "counter", kind: "add", at: 0, delta: 7 }]

it.effect("`changes` emits the state that the journal has restored, before any further change", () =>
  Effect.gen(function* () {
    const sums: Array<number> = []
    const view = Effect.flatMap(register(events()), ({ changes }) =>
      Effect.forkScoped(Stream.runForEach(changes, ({ sum }) => Effect.sync(() => sums.push(sum))))
    )
    const { write } = yield* runNode(slowDisk(stored).journal, Layer.effectDiscard(view))
    yield* Effect.andThen(yieldToOthers, write(init(1)))
    assert.deepStrictEqual(sums, [0, 7])
  })
)

it.effect("other fibers run between the slices of a builder's `prepare`, and `finish` comes after the last slice", () =>
  Effect.gen(function* () {
    const calls: Array<string> = []
    const beginReplay = () => ({
      add: () => void calls.push("add"),
      *prepare() {
        for (const slice of ["first", "second"]) yield calls.push(slice)
      },
      finish: (state: State) => (calls.push("finish"), state)
    })
    const logTurn = Effect.sync(() => calls.at(-1) === "first" && calls.push("other"))
    yield* Effect.forkScoped(Effect.replicateEffect(Effect.andThen(logTurn, Effect.yieldNow), 1000))
    yield* (yield* runNode(slowDisk(stored).journal, counter({ ...events(), beginReplay }))).write(init(1))
    yield* yieldToOthers
    assert.deepStrictEqual(calls, ["add", "first", "other", "second", "finish"])
  })
)

it.effect("`snapshot`, `liveBytes`, `beginReplay` and its builder are called as methods", () =>
  Effect.gen(function* () {
    const persistence = {
      ...events(),
      bytes: 64,
      liveBytes() {
        return this.bytes
      },
      snapshot({ sum }: State) {
        return this.added(initial, { sum, latest: sum })
      },
      beginReplay(state: State) {
        return {
          sum: this.without(state).sum,
          add({ delta }: Journal.JournalRecord) {
            this.sum += Number(delta)
          },
          finish() {
            return { sum: this.sum, latest: 0 }
          }
        }
      }
    }
    const sources: Array<Journal.SnapshotSource> = []
    const journal: Journal.Keeper = { ...slowDisk(stored).journal, enableCompaction: (all) => sources.push(...all) }
    yield* (yield* runNode(journal, counter(persistence))).write(init(1))
    const source = sources.find(({ set }) => set === "counter")
    assert.strictEqual(source?.liveBytes(), 64)
    assert.deepStrictEqual([...(source?.snapshot() ?? [])], [{ kind: "add", at: 0, delta: 7 }])
  })
)
