/**
 * What the commands on the map refuse before they connect, and how they print.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Output from "../../../src/cli/client/Output.ts"
import { assertRefused, live } from "../../process/Executable.ts"
import { run } from "../CommandLine.ts"

describe("the commands on the map", () => {
  it.live.each<readonly [named: string, args: ReadonlyArray<string>]>([
    ["KEY", ["put", "", "1"]],
    ["KEY", ["get", "é".repeat(513)]],
    ["KEY", ["remove"]],
    ["VALUE", ["put", "k", "text"]],
    ["VALUE", ["put", "k", "9007199254740993"]],
    ["VALUE", ["put", "k", "1234567890123456789"]],
    ["VALUE", ["broadcast", "[1234567890123456789]"]],
    ["VALUE", ["put", "k"]],
    ["--file", ["put", "k", "1", "--file", "value.json"]],
    ["missing.json", ["put", "k", "--file", "missing.json"]],
    ["--all", ["remove", "--prefix", ""]],
    ["--all", ["rm", "--all", "k"]],
    ["--prefix", ["del", "k", "--prefix", "p"]],
    ["--prefix", ["list", "a", "--prefix", "b"]],
    ["--url", ["get", "k", "--url", "http://127.0.0.1"]],
    ["--http-token-file", ["get", "k", "--http-token-file", "token"]],
    ["--ttl", ["put", "k", "1", "--ttl", "30"]],
    ["--ttl", ["put", "k", "1", "--ttl", "0s"]]
  ])("a wrong argument is named before anything connects: %s", ([named, args]) =>
    // The URL is invalid, so an attempt to connect would end with another error.
    live(Effect.map(run([...args, "--nats", "nats://", "--cluster", "shop"]), (result) => assertRefused(result, named)))
  )

  it.live.each(["nats://127.0.0.1", "http://ann:secret@127.0.0.1", "http://127.0.0.1:1/secret@127.0.0.1", "http://"])(
    "--url %s is refused, and the error shows no password",
    (url) =>
      live(
        Effect.map(run(["status", "--url", url]), (result) => {
          assertRefused(result, "--url")
          assert.notInclude(result.stderr, "secret")
        })
      )
  )

  it.live.each([["get", "k"], ["list"], ["serve"]])(
    "a NATS URL with an unsupported scheme is a usage error: %s",
    (args) =>
      live(
        Effect.map(run([...args, "--nats", "wss://127.0.0.1:1", "--cluster", "shop"]), (result) =>
          assertRefused(result, "wss://")
        )
      )
  )

  it.live.each([["get", "k"], ["status"], ["serve"]])(
    "a second, different --nats is refused with the form with commas, and the error shows no password: %s",
    (args) =>
      live(
        Effect.gen(function* () {
          const first = "wss://ann:secret@127.0.0.1:1"
          const second = "wss://ann:secret@127.0.0.1:2"
          const refused = yield* run([...args, "--cluster", "shop", "--nats", first, "--nats", second])
          assertRefused(refused, "--nats nats://a,nats://b")
          assert.notInclude(refused.stderr, "secret")
          // The same flag twice gets as far as the check of its scheme, and overrides the variable.
          const repeated = [...args, "--cluster", "shop", "--nats", first, "--nats", first]
          assertRefused(yield* run(repeated, { NATS_URL: "ftp://127.0.0.1:1" }), "wss://")
        })
      )
  )

  it.live("a flag that points at NATS wins over MAELSTROM_GOSSIP_URL", () =>
    live(
      Effect.gen(function* () {
        const variables = { MAELSTROM_GOSSIP_URL: "ftp://" }
        assertRefused(yield* run(["status"], variables), "MAELSTROM_GOSSIP_URL")
        assertRefused(yield* run(["status", "--cluster", "other"], variables), "--nats")
      })
    )
  )

  it("a key is printed as a JSON string only if it has control characters or looks quoted", () => {
    assert.deepStrictEqual(["a/é b", "a\nb", '"a"', "\u009B"].map(Output.key), [
      "a/é b",
      '"a\\nb"',
      '"\\"a\\""',
      '"\\u009b"'
    ])
  })

  it("printed JSON has no character that a terminal would obey, and keeps its value", () => {
    const value = { "\u001B[2J\u009B2J": "\u007F\u0085\r\n\u202Eé🦊" }
    assert.match(Output.json(value), /^[ -~]+é🦊"\}$/u)
    assert.deepStrictEqual(JSON.parse(Output.json(value)), value)
  })
})
