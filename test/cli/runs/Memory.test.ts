/**
 * A simulation for which there is not enough memory is refused before it starts, and no other one is.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Memory from "../../../src/cli/runs/Memory.ts"
import * as Settings from "../../../src/gossip/Settings.ts"
import { live } from "../../process/Executable.ts"
import { run } from "../CommandLine.ts"

const GB = 1e9
const scenario = { latency: 10, node_count: 5, rate: 1000, time_limit: 50_000 }
const { default: forwarding, fast } = Settings.profiles

describe("memory", () => {
  it("no run is said to need more memory than it took when it was measured", () => {
    assert.isBelow(Memory.needed(scenario, fast), 0.41 * GB)
    assert.isBelow(Memory.needed({ ...scenario, time_limit: 200_000 }, fast), 0.81 * GB)
    assert.isBelow(Memory.needed({ latency: 100, node_count: 10_000, rate: 5, time_limit: 2000 }, fast), 0.98 * GB)
  })

  it("a run takes more memory with more nodes, more requests, and forwarding", () => {
    const least = Memory.needed(scenario, fast)
    assert.isAbove(Memory.needed({ ...scenario, node_count: 6 }, fast), least)
    assert.isAbove(Memory.needed({ ...scenario, rate: 1001 }, fast), least)
    assert.isAbove(Memory.needed(scenario, forwarding), least)
    assert.isBelow(Memory.needed(scenario, undefined), least)
  })

  it("a large run takes less memory where meetings end forwarding after few hops", () => {
    const large = { ...scenario, node_count: 1000, latency: 100 }
    const endless = Memory.needed(large, { ...forwarding, meeting_ms: 0 })
    assert.isBelow(Memory.needed(large, forwarding), endless / 5)
    assert.strictEqual(Memory.needed({ ...large, latency: 0 }, forwarding), endless)
  })

  it.live.each([
    "simulate --node-count 10000 --rate 100000 --time-limit 1000",
    "simulate -w echo --rate 100000 --time-limit 86400",
    "plan --node-count 100 --rate 100000 --time-limit 86400 --median-ms 400 --max-ms 600 --check"
  ])("the command %s is refused at once, with what to do about it", (command) =>
    live(
      Effect.gen(function* () {
        const { exitCode, stderr, stdout } = yield* run(command.split(" "))
        assert.strictEqual(exitCode, 2)
        assert.strictEqual(stdout, "")
        assert.match(
          stderr,
          /requests to [\d,]+ nodes take at least [\d.,]+ [GT]B of memory, and Node\.js has [\d.,]+ GB/
        )
        assert.match(
          stderr,
          /lower --time-limit, --rate or --node-count, or .* NODE_OPTIONS=--max-old-space-size=\d+\n$/
        )
      })
    )
  )
})
