/**
 * The address of the playground: that it holds any run, and that it says the same as the command line.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import { read, write } from "../../../src/harness/playground/Address.ts"
import * as Flags from "../../../src/harness/playground/Flags.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"

const texts = Schema.Array(Schema.String.check(Schema.isPattern(/^[ -~éß中]*$/)))

describe("the address of the playground", () => {
  it.effect.prop(
    "the address of the playground holds any flags and any script",
    { script: texts, values: texts },
    ({ script, values }) =>
      Effect.sync(() => {
        const flags = Object.fromEntries(values.map((value, place) => [`flag-${place}`, value]))
        const lines = script.filter((line) => line.trim() !== "")
        const address = write({ flags, script })
        assert.match(address, /^[\w.*+%=&-]*$/)
        assert.deepStrictEqual(read(address), { flags, script: lines })
      })
  )

  it.effect("flags in an address mean what they mean at the command line", () =>
    Effect.gen(function* () {
      const { node, scenario } = yield* Flags.read({
        "node-count": "7",
        "time-limit": "2.5",
        "latency-dist": "uniform",
        nemesis: "partition,loss",
        "service-faults": "true",
        "meeting-ms": "0",
        profile: "fast"
      })
      assert.deepStrictEqual(scenario, {
        ...Scenario.defaults,
        node_count: 7,
        time_limit: 2500,
        latency_dist: "uniform",
        nemesis: ["partition", "loss"],
        service_faults: true
      })
      assert.deepStrictEqual(node, { profile: "fast", peers: "all", settings: { meeting_ms: 0 } })
    })
  )

  it.effect.each<readonly [flags: Flags.Flags, reason: string]>([
    [{ "node-count": "0" }, "node_count: must be an integer from 1 to 10,000"],
    [{ latency: "" }, "latency: must be a number from 0 to 86,400,000"],
    [{ hosts: "many" }, "settings.hosts: must be an integer from 1 to 1,000,000"],
    [{ out: "/tmp" }, "--out: there is no such setting"],
    [{ toString: "x" }, "--toString: there is no such setting"]
  ])("an address with the flags %o is refused", ([flags, reason]) =>
    Effect.gen(function* () {
      const { message } = yield* Effect.flip(Flags.read(flags))
      assert.include(message, reason)
    })
  )
})
