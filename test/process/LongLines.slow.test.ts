/** The executable with the heap of the manual's container, and lines that would fill that heap. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { run } from "./Executable.ts"

const mebibyte = 2 ** 20
const line = (fields: string) => `{"src":"c1","dest":"n1","body":{${fields}}}\n`

/** Broadcasts a value, and then asks for the statistics. Returns the types of the replies, and the log. */
const broadcast = Effect.fnUntraced(function* (value: string, earlierLines = "") {
  const input =
    line('"type":"init","node_id":"n1","node_ids":["n1"]') +
    earlierLines +
    line(`"type":"broadcast","msg_id":1,"message":${value}`) +
    line('"type":"gossip_stats","msg_id":2')
  const { exitCode, lines, stderr } = yield* run(input, { execArgv: ["--max-old-space-size=320"] })
  assert.strictEqual(exitCode, 0, stderr.slice(-300))
  return { types: lines.map((text) => JSON.parse(text).body.type), stderr }
}, Effect.provide(NodeServices.layer))

it.live.each<[string, () => string]>([
  ["14 MB of nested arrays", () => "[".repeat(7 * mebibyte) + "]".repeat(7 * mebibyte)],
  ["24 MB of fractions", () => `["a"${",1.5".repeat(6 * mebibyte)}]`],
  ["a string of 127 MB with a wide character", () => `"ā${"a".repeat(127 * mebibyte)}"`]
])(
  "a node with a heap of 320 MB skips %s, and answers the next request",
  ([, makeValue]) =>
    Effect.map(broadcast(makeValue()), ({ stderr, types }) => {
      assert.deepStrictEqual(types, ["gossip_stats_ok"])
      assert.include(stderr, "line 2 skipped")
    }),
  60_000
)

it.live(
  "a node with a heap of 320 MB stores a string of 20 MB",
  () =>
    Effect.map(broadcast(`"${"a".repeat(20 * mebibyte)}"`), ({ types }) =>
      assert.deepStrictEqual(types, ["broadcast_ok", "gossip_stats_ok"])
    ),
  60_000
)

it.live.each([37, 47])(
  "a node with a heap of 320 MB and a full set answers the request after a string of %i MB",
  (sizeMb) => {
    const fill = (_: unknown, index: number) => line(`"type":"broadcast","message":"${index}${"a".repeat(10_000)}"`)
    return Effect.map(
      broadcast(`"${"a".repeat(sizeMb * mebibyte)}"`, Array.from({ length: 6000 }, fill).join("")),
      ({ types }) => assert.strictEqual(types.at(-1), "gossip_stats_ok")
    )
  },
  60_000
)
