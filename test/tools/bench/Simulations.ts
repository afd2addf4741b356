/**
 * The simulator's overhead over its nodes alone, the cost of a message in a large cluster, and a breakdown of the time.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import * as Step from "../../../src/node/runtime/step/Step.ts"
import { print } from "../../../src/node/protocol/JsonText.ts"
import { printer } from "../../../src/node/protocol/Wire.ts"
import type { History } from "../../../src/harness/history/History.ts"
import type * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { standard } from "../../harness/drivers/simulation/Standard.ts"
import * as Core from "./Core.ts"
import type { Figure } from "./Figure.ts"

const large: Scenario.Scenario = { ...standard, node_count: 1000, rate: 20, time_limit: 5000 }

const timed = <A, E, R>(effect: Effect.Effect<A, E, R>) =>
  Effect.gen(function* () {
    const start = performance.now()
    const value = yield* effect
    return { value, elapsed: performance.now() - start }
  })

const run = (scenario: Scenario.Scenario) => timed(Simulation.run({ scenario, parts: Gossip.layer }))

/** A line that was delivered to a node, and when. */
interface Input {
  readonly at: number
  readonly line: string
}

/** The lines delivered to each node, in order. */
const inputs = ({ nodes, transmissions }: History) =>
  nodes.map((node) =>
    transmissions
      .flatMap(({ dest, fate, text }): ReadonlyArray<Input> =>
        dest === node && fate._tag === "Delivered" ? [{ at: fate.at, line: text }] : []
      )
      .toSorted((a, b) => a.at - b.at)
  )

/** Replays the lines on a fresh node, with its ticks in between, and serializes what it sends. */
const replay = (lines: ReadonlyArray<Input>) =>
  Effect.map(Core.make, ({ env, initial }) => {
    let state = initial
    const advance = (input: Step.Input, now: number) => {
      const [next, turn] = Step.step(state, input, env(now))
      turn.messages.forEach(printer())
      state = next
    }
    for (const { at, line } of lines) {
      while (state.alarm <= at) advance({ _tag: "Tick" }, state.alarm)
      advance({ _tag: "Lines", lines: [line] }, at)
    }
  })

const standardRun = run(standard)

const timePerMessage = (scenario: Scenario.Scenario) =>
  Effect.map(run(scenario), ({ elapsed, value }) => (1000 * elapsed) / value.transmissions.length)

/** The figures, measured in this process. */
export const figures = Effect.gen(function* () {
  const { value: history } = yield* standardRun
  const lines = inputs(history)
  const measured: ReadonlyArray<Figure<Effect.Error<typeof standardRun>>> = [
    {
      name: "standard run, judged, beside its nodes",
      unit: "ms",
      limit: 4,
      runs: 5,
      ours: Effect.map(
        timed(Simulation.simulate({ scenario: standard, parts: Gossip.layer })),
        ({ elapsed }) => elapsed
      ),
      baseline: Effect.map(timed(Effect.forEach(lines, replay, { discard: true })), ({ elapsed }) => elapsed)
    },
    {
      name: "a message, 1,000 nodes beside 25",
      unit: "µs",
      limit: 5,
      runs: 5,
      ours: timePerMessage(large),
      baseline: timePerMessage(standard)
    }
  ]
  return measured
})

/** Prints a breakdown of a standard run's time. Each part is measured in isolation, over all messages of the run. */
export const whereTimeGoes = Effect.gen(function* () {
  const { elapsed, value: history } = yield* standardRun
  const bodies = history.transmissions.map(({ text }) => JSON.parse(text))
  const { parts: resolved } = yield* Core.make
  const decoding = yield* timed(Effect.sync(() => history.transmissions.forEach(({ text }) => resolved.read(text))))
  const encoding = yield* timed(Effect.sync(() => bodies.forEach(print)))
  const replayed = yield* timed(Effect.forEach(inputs(history), replay, { discard: true }))
  const parts = {
    decode: decoding.elapsed,
    encode: encoding.elapsed,
    step: replayed.elapsed - decoding.elapsed - encoding.elapsed,
    "network and scheduling": elapsed - replayed.elapsed
  }
  yield* Console.log(`\nWhere the ${elapsed.toFixed(0)} ms of a standard run go, each part done alone:`)
  for (const [part, time] of Object.entries(parts)) {
    yield* Console.log(
      `  ${part.padEnd(24)}${time.toFixed(0).padStart(6)} ms ${((100 * time) / elapsed).toFixed(0).padStart(4)} %`
    )
  }
})
