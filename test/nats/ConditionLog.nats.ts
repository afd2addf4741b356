/** A log that shows only warnings also shows the end of each condition that it has warned of. */
import { it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import { emptyFolder, live } from "../process/Executable.ts"
import { client, node, server } from "./Servers.ts"

type Process = Effect.Success<ReturnType<typeof node>>

const lineWith = (process: Process, ...words: ReadonlyArray<string>) =>
  process.while(Effect.repeat(Queue.take(process.log), { until: (line) => words.every((word) => line.includes(word)) }))

it.live("a log of warnings says when NATS is reachable, and when a lost peer is back", () =>
  live(
    Effect.gen(function* () {
      const { kill, start, url } = yield* server()
      yield* kill
      const a = yield* node(url, "a", "--data", yield* emptyFolder, "--log-level", "warn")
      yield* Effect.all([lineWith(a, "cannot connect"), start, lineWith(a, "connected to NATS")])
      yield* Effect.all([kill, lineWith(a, "no connection"), start, lineWith(a, "connected to NATS")])

      const b = yield* node(url, "b")
      yield* (yield* client(url)).joined("a", "a", "b")
      yield* Effect.all([b.kill, lineWith(a, "peer lost", ": b"), node(url, "b"), lineWith(a, "peer returned", ": b")])
    })
  )
)
