/** All nodes of a cluster get SIGTERM at once, as from `docker compose down`, while those in memory take writes. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import { emptyFolder, live } from "../process/Executable.ts"
import { eventually, mapClient } from "./Keys.ts"
import { node, server } from "./Servers.ts"

const writers = ["m1", "m2", "m3"]

it.live.each([[["d1"]], [["d1", "d2"]]] as const)(
  "a cluster with disks at %j that is stopped all at once keeps every acknowledged write",
  ([keepers]) =>
    live(
      Effect.gen(function* () {
        const [nats, folder] = [yield* server(), yield* emptyFolder]
        const requests = yield* mapClient(nats.url)
        const startKeepers = Effect.forEach(keepers, (name) => node(nats.url, name, "--data", `${folder}/${name}`))
        const nodes = [...(yield* startKeepers), ...(yield* Effect.forEach(writers, (name) => node(nats.url, name)))]
        yield* requests.ready(...keepers, ...writers)

        const acknowledged: Array<string> = []
        const writeUntilRefused = Effect.fnUntraced(
          function* (name: string) {
            for (let count = 0; ; count++) {
              yield* requests.put(name, `${name}/${count}`, count)
              acknowledged.push(`${name}/${count}`)
            }
          },
          (writes) => Effect.ignore(writes)
        )
        const writing = yield* Effect.forkChild(
          Effect.forEach(writers, writeUntilRefused, { concurrency: "unbounded" })
        )
        yield* eventually(Effect.void, () => assert.isAbove(acknowledged.length, 200))
        for (const { signal } of nodes) yield* signal("SIGTERM")
        const exitCodes = yield* Effect.forEach(nodes, ({ exitCode }) => exitCode)
        yield* Fiber.interrupt(writing)

        yield* startKeepers
        yield* requests.ready(...keepers)
        const kept = yield* requests.contents("d1")
        assert.isEmpty(acknowledged.filter((key) => !(key in kept)))
        assert.deepStrictEqual(
          exitCodes,
          nodes.map(() => 130)
        )
      })
    )
)
