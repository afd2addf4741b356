/** Real nodes without disks that are stopped together. */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import { assertMentions } from "../Mentions.ts"
import { live } from "../process/Executable.ts"
import { eventually, mapClient } from "./Keys.ts"
import { node, server } from "./Servers.ts"

/** Two nodes with 30 keys and 2 values, which they have copied from an earlier node. */
const afterRollout = Effect.gen(function* () {
  const nats = yield* server()
  const requests = yield* mapClient(nats.url)
  const first = yield* node(nats.url, "first")
  yield* requests.ready("first")
  for (const key of Arr.range(1, 30)) yield* requests.put("first", `${key}`, "x".repeat(90_000))
  for (const value of [1, 2]) yield* requests.add(value, "first")
  const nodes = [yield* node(nats.url, "a"), yield* node(nats.url, "b")]
  yield* requests.ready("a", "b", "first")
  yield* first.signal("SIGTERM")
  yield* requests.ready("a", "b")
  const stop = Effect.forEach(
    nodes,
    Effect.fnUntraced(function* ({ exitCode, log, signal }) {
      yield* signal("SIGTERM")
      return { exitCode: yield* exitCode, log: (yield* Queue.collect(log)).join("\n") }
    }),
    { concurrency: "unbounded" }
  )
  return { nats, requests, stop }
})

describe.concurrent.each(["runs", "was stopped first"])("if NATS %s", (situation) => {
  it.live(
    "the last node with all data exits with 1 and warns of lost writes if a joining node cannot take the data",
    () =>
      live(
        Effect.gen(function* () {
          const { nats, requests, stop } = yield* afterRollout
          yield* node(nats.url, "joiner", "--max-memory-mb", "1")
          yield* eventually(requests.status("joiner"), ({ reason }) => assertMentions(reason, "room"))
          for (const name of ["a", "b"]) yield* requests.joined(name, "a", "b", "joiner")
          if (situation !== "runs") yield* nats.kill
          assertMentions((yield* stop).find(({ exitCode }) => exitCode === 1)?.log, "writes may be lost")
        })
      )
  )

  it.live("a cluster without a joiner stops without an error, and logs how many keys and values it drops", () =>
    live(
      Effect.gen(function* () {
        const { nats, stop } = yield* afterRollout
        if (situation !== "runs") yield* nats.kill
        const exits = yield* stop
        assert.deepStrictEqual(
          exits.map(({ exitCode }) => exitCode),
          [130, 130]
        )
        assertMentions(exits.map(({ log }) => log).join(), "30 keys", "2 values")
      })
    )
  )
})
