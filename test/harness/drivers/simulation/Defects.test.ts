/**
 * How a run detects and reports the defects of a buggy program. Each program has one bug.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import * as Gossip from "../../../../src/node/api/Gossip.ts"
import { Peers } from "../../../../src/node/gossip/Peers.ts"
import * as Settings from "../../../../src/node/api/Settings.ts"
import { asGSet } from "../../../../src/node/gossip/data/GSet.ts"
import * as Unlisted from "../../../../src/node/gossip/data/Unlisted.ts"
import type { State } from "../../../../src/node/gossip/State.ts"
import { updateGossip } from "../../../../src/node/replication/State.ts"
import * as Component from "../../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../../src/node/runtime/parts/Handler.ts"
import * as Output from "../../../../src/node/runtime/contract/Output.ts"
import * as Message from "../../../../src/node/protocol/Message.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import { sharedSet } from "./Programs.ts"
import * as Sets from "../../../node/gossip/Sets.ts"

const quick: Scenario.Scenario = {
  ...Scenario.defaults,
  node_count: 3,
  rate: 20,
  time_limit: 2000,
  latency: 20,
  quiet: 2000
}

const Hello = Message.body("hello", { count: Schema.Int })
const Hellos = Message.union(Hello)
type Hello = typeof Hellos.Type
const { send } = Output.of<Hello>()

/** When the node last said hello, in ms since the epoch, and how often it has. */
interface Greeter {
  readonly last: number | undefined
  readonly count: number
}

type Greeting = Component.Component<Greeter, Hello, Hello>

/** Says hello to these nodes. */
const greet =
  (dests: (env: Component.Env) => ReadonlyArray<string>, count = (hellos: number): number => hellos) =>
  (state: Greeter, env: Component.Env): ReturnType<Greeting["step"]> => {
    const next = { last: env.now, count: state.count + 1 }
    return [next, dests(env).map((dest) => send(dest, { type: "hello", count: count(next.count) }))]
  }

const others = ({ nodes, self }: Component.Env) => nodes.filter((node) => node !== self)

/** A component that says hello to all other nodes five times a second, unless `tick` replaces that. */
const greeter = (tick = greet(others)): Greeting => ({
  name: "greeter",
  requests: Hellos,
  sends: Hellos,
  initial: { last: undefined, count: 0 },
  step: (state, input, env) => (input._tag === "Tick" ? tick(state, env) : [state, []]),
  due: ({ last }, awake) => (last ?? awake) + 200
})

const boom = (): never => {
  throw new Error("boom")
}

/** The defects of a run of this program, merged with a correct shared set that serves the workload. */
const defectsOf = Effect.fnUntraced(function* (program: Layer.Layer<never, never, Layer.Services<typeof layerSet>>) {
  // Maelstrom's network would silence a node that writes to an unknown name.
  const scenario = { ...quick, network: "ideal" as const }
  const { history, verdict } = yield* Simulation.simulate({ scenario, parts: Layer.merge(layerSet, program) })
  assert.isAbove(verdict.set.stable_count, 10)
  assert.isTrue(verdict.complete)
  assert.strictEqual(verdict.valid, verdict.defect_count === 0)
  return { defects: verdict.defects, history }
})

const layerSet = Component.layer(sharedSet(500))

describe("a correct program", () => {
  it.live("a run of a correct program has no defects", () =>
    Effect.gen(function* () {
      const { defects, history } = yield* defectsOf(Component.layer(greeter()))
      assert.deepStrictEqual(defects, [])
      assert.isAbove(history.transmissions.filter(({ type }) => type === "hello").length, 50)
    })
  )
})

describe("an exception makes a run invalid and is reported once, with its location, time and stack", () => {
  const thrown = [
    {
      what: "a tick that throws every time",
      parts: Component.layer(greeter(boom)),
      where: "greeter, Tick",
      text: "Error: boom"
    },
    {
      what: "a step that throws on a peer's message",
      parts: Component.layer({
        ...greeter(),
        step: (state, input, env) => (input._tag === "Received" ? boom() : greeter().step(state, input, env))
      }),
      where: "greeter, hello",
      text: "Error: boom"
    },
    {
      what: "a due that throws",
      parts: Component.layer({ ...greeter(), due: boom }),
      where: "greeter, due",
      text: "Error: boom"
    },
    {
      what: "a due that is NaN",
      parts: Component.layer({ ...greeter(), due: () => Number.NaN }),
      where: "greeter, due",
      text: "Error: due is not a number"
    },
    {
      what: "a due that asks for a tick at the time of the last one, for ever",
      parts: Component.layer({ ...greeter(), due: (_, awake) => awake }),
      where: "greeter, due",
      text: "Error: after a tick, due is not later than that tick"
    },
    {
      what: "a handler that dies",
      parts: Layer.merge(
        Component.layer(greeter()),
        Handler.layer({ request: Hello, override: true, handle: () => Effect.sync(boom) })
      ),
      where: "handler of hello",
      text: "Error: boom"
    },
    {
      what: "a body of a component that does not match its schema, with a different number each time",
      parts: Component.layer(greeter(greet(others, (count) => count + 0.5))),
      where: "greeter, Tick",
      text: /^SchemaError: Expected an integer/
    },
    {
      what: "a body of a handler that does not match its schema",
      parts: Layer.merge(
        Component.layer(greeter()),
        Handler.layer({
          request: Hello,
          sends: [Hello],
          override: true,
          handle: (_, context) => Effect.succeed([context.send(context.self, { type: "hello", count: Infinity })])
        })
      ),
      where: "handler of hello",
      text: /^SchemaError: Expected an integer/
    },
    {
      what: "violations that throw",
      parts: Component.layer({ ...greeter(), violations: boom }),
      where: "greeter, violations",
      text: "Error: boom"
    }
  ]

  it.live.each(thrown)("$what makes a run invalid and is reported once, with its location", ({ parts, text, where }) =>
    Effect.gen(function* () {
      const { defects, history } = yield* defectsOf(parts)
      const [first] = history.defects
      const [defect] = defects
      if (first === undefined || defect === undefined) assert.fail("no defect was noticed")
      assert.deepStrictEqual(defects, [{ ...first, count: history.defects.length }])
      assert.strictEqual(defect.where, where)
      if (typeof text === "string") assert.strictEqual(defect.text, text)
      else assert.match(defect.text, text)
      assert.isNotEmpty(defect.stack)
      for (const line of defect.stack) assert.match(line, /^at /)
      if (text === "Error: boom") assert.match(defect.stack[0] ?? "", /^at boom .*Defects\.test\.ts/)
      const isNode = (name: unknown) => history.nodes.some((node) => node === name)
      const isOverMessage = defect.where === "greeter, hello"
      assert.isTrue(isOverMessage ? isNode(defect.from) && defect.from !== defect.node : defect.from === undefined)
      assert.isAtLeast(defect.count, quick.node_count)
      assert.include(history.nodes, defect.node)
      assert.strictEqual(defect.at, Math.min(...history.defects.map(({ at }) => at)))
      assert.isBelow(defect.at, 500)
    })
  )
})

it.live("a component whose `due` never advances is ticked once a second, indefinitely", () =>
  Effect.gen(function* () {
    const { history } = yield* defectsOf(Component.layer({ ...greeter(), due: (_, awake) => awake }))
    const seconds = Math.ceil((quick.time_limit + quick.quiet) / 1000)
    assert.isAtMost(history.defects.length, quick.node_count * (seconds + 1))
    assert.isAtLeast(history.defects.length, quick.node_count * (seconds - 1))
  })
)

describe("the report of an exception", () => {
  const thrownAtTick = (thrown: unknown) =>
    Effect.map(
      defectsOf(
        Component.layer(
          greeter(() => {
            throw thrown
          })
        )
      ),
      ({ defects }) => defects.map(({ stack, text }) => ({ text, stack }))
    )

  it.live("an exception is reported with its cause after its stack", () =>
    Effect.gen(function* () {
      const reported = yield* thrownAtTick(new TypeError("boom", { cause: new RangeError("too far") }))
      assert.deepStrictEqual(
        reported.map(({ text }) => text),
        ["TypeError: boom"]
      )
      const stack = reported[0]?.stack ?? []
      const middle = stack.indexOf("caused by RangeError: too far")
      assert.isAbove(middle, 0)
      assert.match(stack[0] ?? "", /Defects\.test\.ts/)
      assert.match(stack[middle + 1] ?? "", /Defects\.test\.ts/)
    })
  )

  it.live.each([
    { thrown: "boom", text: "Error: boom" },
    { thrown: { code: 7 }, text: 'Error: {"code":7}' },
    { thrown: undefined, text: "Error: Unknown error: undefined" }
  ])("a thrown value that is not an Error is reported without a stack, as $text", ({ text, thrown }) =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* thrownAtTick(thrown), [{ text, stack: [] }])
    })
  )
})

/** Gossip whose state is corrupted after each read, so that the reply to that read is still correct. */
const tampering = (tamper: (state: State) => Partial<State>) =>
  Layer.unwrap(
    Effect.gen(function* () {
      const gossip = Gossip.component(yield* Settings.Settings, yield* Peers)
      return Component.layer({
        ...gossip,
        step: (state, input, env) => {
          const [next, outputs] = gossip.step(state, input, env)
          const isRead = input._tag === "Received" && input.message.type === "read"
          return [isRead ? updateGossip(next, tamper(next.gossip)) : next, outputs]
        }
      })
    })
  ).pipe(Layer.provide([Peers.layer, Settings.Settings.layer()]))

describe("a violated invariant makes a run invalid and is reported once", () => {
  const broken = [
    {
      what: "a component that sends to its own node",
      parts: Component.layer(greeter(greet(({ self }) => [self]))),
      text: /^hello to n\d was sent to the node itself$/
    },
    {
      what: "a component that sends an unsolicited message to a name outside the cluster",
      parts: Component.layer(greeter(greet(() => ["unknown"]))),
      text: /^hello to unknown was sent unsolicited/
    },
    {
      what: "a component that breaks an invariant of its own",
      parts: Component.layer({
        ...greeter(),
        violations: (before: Greeter, after: Greeter) =>
          after.count > before.count ? [`the count rose to ${after.count}`] : []
      }),
      text: /^greeter: the count rose to 1$/
    }
  ]

  it.live.each(broken)("$what makes a run invalid and is reported once", ({ parts, text }) =>
    Effect.gen(function* () {
      const { defects, history } = yield* defectsOf(parts)
      const [first] = history.defects
      const [defect] = defects
      if (first === undefined || defect === undefined) assert.fail("no defect was noticed")
      assert.deepStrictEqual(defects, [{ ...first, count: history.defects.length }])
      assert.match(defect.text, text)
      assert.deepStrictEqual([defect.where, defect.from, defect.stack], ["an invariant is broken", undefined, []])
      assert.isAtLeast(defect.count, quick.node_count)
      assert.include(history.nodes, defect.node)
      assert.strictEqual(defect.at, Math.min(...history.defects.map(({ at }) => at)))
      assert.isBelow(defect.at, 500)
    })
  )

  const tampered: ReadonlyArray<readonly [what: string, tamper: (state: State) => Partial<State>, text: RegExp]> = [
    [
      "a set that shrinks",
      ({ store }) => ({ store: Sets.setOf(asGSet(store).slice(0, store.size - 1)) }),
      /^gossip: the set shrank from \d+ to \d+ values$/
    ],
    [
      "an unlisted value that is not known",
      () => ({ unlisted: Unlisted.add(Unlisted.none, Sets.itemsOf(["unknown"]), 0, 0) }),
      /^gossip: 1 unlisted values are not known/
    ]
  ]

  it.live.each(tampered)("%s makes a run invalid and is reported once", ([, tamper, text]) =>
    Effect.gen(function* () {
      const { history, verdict } = yield* Simulation.simulate({ scenario: quick, parts: tampering(tamper) })
      assert.strictEqual(verdict.valid, false)
      const reported = verdict.defects.filter((defect) => text.test(defect.text))
      assert.lengthOf(reported, 1)
      const reads = history.operations.filter(({ ending, f }) => f === "read" && ending === "ok")
      const at = new Set(history.defects.filter((defect) => text.test(defect.text)).map((defect) => defect.at))
      assert.isTrue(reads.some(({ completed, node }) => completed === reported[0]?.at && node === reported[0].node))
      assert.isAbove(at.size, 5)
      assert.strictEqual(reported[0]?.count, history.defects.filter((defect) => text.test(defect.text)).length)
    })
  )
})
