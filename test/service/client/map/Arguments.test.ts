/**
 * What the commands on the map refuse before they connect, and how they print.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { format } from "../../../../src/cli/client/ValueLines.ts"
import { assertRefused, live } from "../../../process/Executable.ts"
import { run } from "../../../cli/CommandLine.ts"

describe("the commands on the map", () => {
  it.live.each<readonly [named: string, args: ReadonlyArray<string>]>([
    ["KEY", ["put", "", "1"]],
    ["KEY", ["get", "é".repeat(513)]],
    ["KEY", ["remove"]],
    ["VALUE", ["put", "k", "text"]],
    ["VALUE", ["put", "k", "9007199254740993"]],
    ["--ttl", ["put", "k", "1", "--ttl", "30"]],
    ["--ttl", ["put", "k", "1", "--ttl", "0s"]]
  ])("a wrong argument is named before anything connects: %s", ([named, args]) =>
    // The URL is invalid, so an attempt to connect would end with another error.
    live(Effect.map(run([...args, "--nats", "nats://", "--cluster", "shop"]), (result) => assertRefused(result, named)))
  )

  it("printed JSON has no character that a terminal would obey, and keeps its value", () => {
    const value = { "\u001B[2J\u009B2J": "\u007F\u0085\r\n\u202Eé🦊" }
    assert.match(format(value), /^[ -~]+é🦊"\}$/u)
    assert.deepStrictEqual(JSON.parse(format(value)), value)
  })
})
