/** A crash whose node replays its journal for as long as the fault lasts. */
import { assert, it } from "@effect/vitest"
import { constVoid } from "effect/Function"
import * as Injector from "../../../src/harness/faults/Injector.ts"
import { Broker } from "../../../src/harness/world/broker/Broker.ts"
import { VirtualTime } from "../../../src/harness/world/time/VirtualTime.ts"

it.each([
  { hasBroker: true, expected: ["crash", "restart with its disk", "heal"] },
  { hasBroker: false, expected: ["crash", "heal", "restart with its disk"] }
])("a slow journal replay is simulated as the steps $expected (broker: $hasBroker)", ({ expected, hasBroker }) => {
  const conditions = Injector.healthy()
  const time = new VirtualTime()
  const events: Array<string> = []
  const unused = { pause: constVoid, resume: constVoid, leave: constVoid, rollBack: constVoid, setClock: constVoid }
  const nodes = {
    ...unused,
    setMemoryLimit: constVoid,
    crash: () => void events.push("crash"),
    restart: (_: string, remembers: boolean) => void events.push(remembers ? "restart with its disk" : "restart empty")
  }
  const broker = new Broker({ nodes: ["n0"], time, settings: { seed: 1, latency: 0 }, conditions })
  const heal = Injector.make(conditions, nodes, time, hasBroker ? broker : undefined).replay("n0")
  events.push("heal")
  heal()
  assert.deepStrictEqual(events, expected)
})
