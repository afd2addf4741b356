/**
 * A simulation is refused up front if, and only if, it cannot fit into memory.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Memory from "../../../src/cli/runs/Memory.ts"
import * as Settings from "../../../src/node/gossip/Settings.ts"
import { assertMentions } from "../../Mentions.ts"
import { live } from "../../process/Executable.ts"
import { run } from "../CommandLine.ts"

const GB = 1e9
const scenario = { latency: 10, node_count: 5, rate: 1000, time_limit: 50_000 }
const { default: forwarding, fast } = Settings.profiles

describe("memory", () => {
  it("the estimate does not exceed the measured memory of a run", () => {
    assert.isBelow(Memory.estimateBytes(scenario, fast), 0.41 * GB)
    assert.isBelow(Memory.estimateBytes({ ...scenario, time_limit: 200_000 }, fast), 0.81 * GB)
    assert.isBelow(
      Memory.estimateBytes({ latency: 100, node_count: 10_000, rate: 5, time_limit: 2000 }, fast),
      0.98 * GB
    )
  })

  it("a run takes more memory with more nodes, more requests, and forwarding", () => {
    const least = Memory.estimateBytes(scenario, fast)
    assert.isAbove(Memory.estimateBytes({ ...scenario, node_count: 6 }, fast), least)
    assert.isAbove(Memory.estimateBytes({ ...scenario, rate: 1001 }, fast), least)
    assert.isAbove(Memory.estimateBytes(scenario, forwarding), least)
    assert.isBelow(Memory.estimateBytes(scenario, undefined), least)
  })

  it("a large run takes less memory where meetings end forwarding after few hops", () => {
    const large = { ...scenario, node_count: 1000, latency: 100 }
    const endless = Memory.estimateBytes(large, { ...forwarding, meeting_ms: 0 })
    assert.isBelow(Memory.estimateBytes(large, forwarding), endless / 5)
    assert.strictEqual(Memory.estimateBytes({ ...large, latency: 0 }, forwarding), endless)
  })

  it.live.each([
    "simulate --node-count 10000 --rate 100000 --time-limit 1000",
    "simulate -w echo --rate 100000 --time-limit 86400",
    "plan --node-count 100 --rate 100000 --time-limit 86400 --median-ms 400 --max-ms 600 --check"
  ])("the command %s is refused at once, with advice", (command) =>
    live(
      Effect.gen(function* () {
        const { exitCode, stderr, stdout } = yield* run(command.split(" "))
        assert.strictEqual(exitCode, 2)
        assert.strictEqual(stdout, "")
        assert.match(stderr, /[\d.,]+ [GT]B of memory.* [\d.,]+ GB/)
        assertMentions(stderr, "--time-limit", "--rate", "--node-count", "NODE_OPTIONS=--max-old-space-size=")
      })
    )
  )
})
