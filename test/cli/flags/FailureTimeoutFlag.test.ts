/** `--failure-timeout` of `simulate`. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { parseMs } from "../../../src/cli/flags/FailureTimeoutFlag.ts"
import { live } from "../../process/Executable.ts"
import { simulate } from "../CommandLine.ts"

it.effect.each(["30s", "30", "3e1"])("a failure timeout of %s is half a minute", (text) =>
  Effect.map(parseMs(text), (ms) => assert.strictEqual(ms, 30_000))
)

it.live.each([
  ["30s", 0],
  ["3s", 2]
] as const)("simulate --failure-timeout %s exits with code %i", ([timeout, expected]) =>
  Effect.map(live(simulate(`--publish --node-count 2 --time-limit 2 --failure-timeout ${timeout}`)), ({ exitCode }) =>
    assert.strictEqual(exitCode, expected)
  )
)
