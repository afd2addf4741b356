/**
 * The playground's URL fragment encodes any run, and its flags mean the same as on the command line.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import { read, write } from "../../../src/harness/playground/Address.ts"
import * as Flags from "../../../src/harness/playground/Flags.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { assertMentions } from "../../Mentions.ts"

const texts = Schema.Array(Schema.String.check(Schema.isPattern(/^[ -~éß中]*$/)))

describe("the address of the playground", () => {
  it.effect.prop(
    "the address of the playground holds any flags and any script",
    { script: texts, values: texts },
    ({ script, values }) =>
      Effect.sync(() => {
        const flags = Object.fromEntries(values.map((value, index) => [`flag-${index}`, value]))
        const lines = script.filter((line) => line.trim() !== "")
        const address = write({ flags, script })
        assert.match(address, /^[\w.*+%=&-]*$/)
        assert.deepStrictEqual(read(address), { flags, script: lines })
      }),
    { arbitrary: { seed: 1 } }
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

  it.effect.each<readonly [flags: Flags.Flags, facts: ReadonlyArray<string>]>([
    [{ "node-count": "0" }, ["node_count", "integer", "1", "10,000"]],
    [{ latency: "" }, ["latency", "0", "86,400,000"]],
    [{ hosts: "many" }, ["settings.hosts", "integer", "1", "1,000,000"]],
    [{ out: "/tmp" }, ["--out", "no such"]],
    [{ toString: "x" }, ["--toString", "no such"]]
  ])("an address with the flags %o is refused", ([flags, facts]) =>
    Effect.gen(function* () {
      const { message } = yield* Effect.flip(Flags.read(flags))
      assertMentions(message, ...facts)
    })
  )
})
