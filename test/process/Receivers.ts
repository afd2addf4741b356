/**
 * Shows which settings a node has been started with.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { decode, init, type Options, request, run } from "./Executable.ts"

/** The peers to which one node of four, started with these options, forwards a new value. */
export const receivers = Effect.fnUntraced(function* (options: Options, neighbours: ReadonlyArray<string> = []) {
  const { lines, stderr } = yield* run(
    [
      init("n1", "n2", "n3", "n4"),
      request("c1", "n1", { type: "topology", msg_id: 2, topology: { n1: neighbours } }),
      request("c1", "n1", { type: "broadcast", msg_id: 3, message: 42 })
    ].join("\n"),
    options
  )
  const messages = yield* Effect.forEach(lines, (line) => decode(line))
  assert.notInclude(stderr, "ERROR")
  return messages
    .filter(({ body }) => body["type"] === "gossip")
    .map(({ dest }) => dest)
    .toSorted()
})
