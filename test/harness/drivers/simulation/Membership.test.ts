/**
 * Nodes that are restored from a backup, that join, and that leave.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Run from "../../../../src/harness/drivers/simulation/Run.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import { Fault, type History } from "../../../../src/harness/history/History.ts"
import { applyScript } from "../../../../src/harness/drivers/ActionScript.ts"
import { holdings } from "../../../../src/harness/report/recording/Knowledge.ts"
import { record } from "../../../../src/harness/report/recording/Recorder.ts"
import { broadcast } from "../../../../src/harness/workload/Broadcast.ts"
import { assertMentions } from "../../../Mentions.ts"
import { idle, parts } from "./BrokerCluster.ts"

const play = (script: ReadonlyArray<string>, changes: Partial<Scenario.Scenario> = {}) =>
  Effect.flatMap(applyScript({ ...idle, ...changes }, script), (scenario) => Simulation.simulate({ scenario, parts }))

const finalValues = ({ history }: Simulation.Result, node: string) =>
  history.operations.flatMap((one) =>
    one.final && one.node === node && one.f === "read" && one.ending === "ok" ? one.reply.messages : []
  )

/** Times count from the start of the workload. */
const sentBy = ({ inputs, transmissions }: History, node: string, from: number, to: number) => {
  const begunAt = inputs?.begunAt ?? 0
  return transmissions.filter(({ sent, src }) => src === node && begunAt + from < sent && sent < begunAt + to)
}

describe("a node that is restored from a backup", () => {
  const writes = ["1000 broadcast n0 1", "4000 broadcast n0 2", "7000 broadcast n0 3"]
  const alone = { node_count: 1 }

  it.effect.each([
    [500, [1, 2, 3]],
    [3000, [1, 2]],
    [6000, [1]],
    [8500, []],
    [86_400_000, []]
  ] as const)("a backup that is %i ms old has the values from before it", ([age, values]) =>
    Effect.gen(function* () {
      const result = yield* play([...writes, `9000 restore n0 ${age}`], alone)
      assert.sameMembers(finalValues(result, "n0"), [...values])
      assert.lengthOf(result.forgotten, 3 - values.length)
    })
  )

  it.effect("a backup has what the disk held at its time, even if the disk was wiped or restored since", () =>
    Effect.gen(function* () {
      const script = ["2000 wipe n0", "2500 heal n0", "5000 restore n0 3500", "5500 heal n0", "9000 restore n0 4500"]
      assert.sameMembers(finalValues(yield* play([...writes, ...script.slice(0, 4)], alone), "n0"), [1, 3])
      assert.sameMembers(finalValues(yield* play([...writes, ...script], alone), "n0"), [2])
    })
  )

  it.effect("a restored node gets newer values from its peers, and the recording shows that it had lacked them", () =>
    Effect.gen(function* () {
      const result = yield* play([...writes, "9000 restore n0 3000", "9500 heal n0"])
      assert.sameMembers(finalValues(result, "n0"), [1, 2, 3])
      const recording = record(result)
      const spans = [0, 1, 2].map((value) => holdings(recording, value).filter(({ node }) => node === 0).length)
      assert.deepStrictEqual(spans, [1, 1, 2])
    })
  )
})

describe("nodes that leave and join", () => {
  it.effect("a node that leaves for good hands over a write that a crash would lose", () =>
    Effect.gen(function* () {
      const unsent = ["1000 broadcast n0 1"]
      const cut = { from: 900, to: 1500, fault: Fault.Partition({ groups: [["n0"], ["n1", "n2"]] }) }
      const valuesAfter = Effect.fnUntraced(function* (fault: Fault) {
        const scenario = { ...(yield* applyScript(idle, unsent)), faults: [cut, { from: 1400, to: 9000, fault }] }
        return finalValues(yield* Simulation.simulate({ scenario, parts }), "n1")
      })
      assert.deepStrictEqual(yield* valuesAfter(Fault.Join({ nodes: ["n0"] })), [1])
      assert.deepStrictEqual(yield* valuesAfter(Fault.Amnesia({ nodes: ["n0"] })), [])
    })
  )

  it.effect("a node that has left comes back with its disk, and one that joins has none", () =>
    Effect.gen(function* () {
      const script = ["1000 broadcast n0 1", "2000 leave n0"]
      assert.deepStrictEqual(finalValues(yield* play([...script, "5000 heal n0"], { node_count: 1 }), "n0"), [1])
      assert.deepStrictEqual(finalValues(yield* play([...script, "5000 join n0"], { node_count: 1 }), "n0"), [])
    })
  )

  it.effect("a node that joins late neither sends nor gets messages before it joins, and then catches up", () =>
    Effect.gen(function* () {
      const result = yield* play(["1000 broadcast n0 1", "5000 join n2"])
      assert.isEmpty(sentBy(result.history, "n2", 600, 5000))
      assert.notInclude(
        sentBy(result.history, "n0", 600, 5000).map(({ dest }) => dest),
        "n2"
      )
      assert.deepStrictEqual(finalValues(result, "n2"), [1])
    })
  )

  it.effect("a node that is killed while it shuts down sends nothing more", () =>
    Effect.gen(function* () {
      const script = ["900 cut-off n0", "1000 broadcast n0 1", "1100 leave n0"]
      assert.isNotEmpty(sentBy((yield* play(script)).history, "n0", 1250, 20_000))
      assert.isEmpty(sentBy((yield* play([...script, "1200 crash n0"])).history, "n0", 1250, 20_000))
    })
  )
})

describe("these faults at random", () => {
  it.effect.each(["join", "leave"] as const)(
    "the fault %s is refused without --publish, where membership is fixed",
    (kind) =>
      Effect.gen(function* () {
        const scenario = { ...idle, publish: false }
        const random = yield* Effect.flip(Simulation.run({ scenario: { ...scenario, nemesis: [kind] }, parts }))
        const scripted = yield* Effect.flip(play([`1000 ${kind} n0`], scenario))
        const run = yield* Run.start({ scenario, parts, workload: broadcast, disks: true })
        const manual = yield* Effect.flip(run.inflict((kind === "join" ? Fault.Join : Fault.Leave)({ nodes: ["n0"] })))
        for (const { message } of [random, scripted, manual]) assertMentions(message, kind, "--publish")
      })
  )

  it.effect("the fault restore is refused if nodes have no disks", () =>
    Effect.gen(function* () {
      const random = yield* Effect.flip(
        Simulation.run({ scenario: { ...idle, nemesis: ["restore"] }, parts, disks: false })
      )
      const run = yield* Run.start({ scenario: idle, parts, workload: broadcast })
      const manual = yield* Effect.flip(run.inflict(Fault.Restore({ nodes: ["n0"], age: 1 })))
      for (const { message } of [random, manual]) assertMentions(message, "restore", "disks: true")
    })
  )
})
