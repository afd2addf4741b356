/** A real node whose disk hangs, beside a healthy one. */
import { rmSync, writeFileSync } from "node:fs"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Queue from "effect/Queue"
import { assertMentions } from "../Mentions.ts"
import { emptyFolder, live } from "../process/Executable.ts"
import { mockDisk } from "../service/journal/MockDisk.ts"
import { eventually, mapClient } from "./Keys.ts"
import { freePort, node, server } from "./Servers.ts"

describe.concurrent.each(["fdatasync", "write"])("if %s hangs", (call) => {
  it.live(
    "while its disk hangs, a node is not ready and peers drop its announcements; both recover with the disk",
    () =>
      live(
        Effect.gen(function* () {
          const [{ url }, folder, port, metricsPort] = yield* Effect.all([server(), emptyFolder, freePort, freePort])
          const send = (path: string, at = port, init?: RequestInit) =>
            Effect.promise(async () => {
              const response = await fetch(`http://127.0.0.1:${at}${path}`, init)
              return `${response.status} ${await response.text()}`
            })
          const flags = ["--data", `${folder}/data`, "--http-port", `${port}`, "--metrics-port", `${metricsPort}`]
          const stalling = yield* node(url, "a", ...flags, mockDisk(folder))
          yield* node(url, "b")
          const requests = yield* mapClient(url)
          yield* requests.ready("a", "b")
          yield* requests.announce("a", "web", 1)
          yield* requests.shows("b", { web: 1 })

          writeFileSync(`${folder}/hang-${call}-journal`, "")
          const write = yield* Effect.forkScoped(send("/v1/keys/k", port, { method: "PUT", body: "2" }))
          yield* requests.shows("b", {})
          for (const at of [port, metricsPort]) {
            assertMentions(yield* send("/readyz", at), "503", "disk")
            assertMentions(yield* send("/readablez", at), "503", "disk")
            assertMentions(yield* send("/healthz", at), "200")
          }
          for (const path of ["/v1/health", "/v1/status"]) assertMentions(yield* send(path), '"current":false', "disk")
          assert.match(yield* send("/metrics", metricsPort), /^gossip_current\S* 0$/m)
          const lagAt = (path: string) =>
            Effect.map(send(path), (text) => Number(/"lag(?:_ms)?":(\d+)/.exec(text)?.[1]))
          const lagMs = yield* lagAt("/v1/health")
          assert.isAbove(lagMs, 0)
          assert.isAtLeast(yield* lagAt("/v1/status"), lagMs)
          assert.isUndefined(write.pollUnsafe())

          rmSync(`${folder}/hang-${call}-journal`)
          assertMentions(yield* Fiber.join(write), "200")
          yield* requests.shows("b", { k: 2, web: 1 })
          yield* eventually(send("/v1/health"), (text) => assertMentions(text, "200", '"current":true'))
          assert.lengthOf(
            (yield* Queue.clear(stalling.log)).filter((line) => /\bdisk\b/.test(line)),
            2
          )
        })
      )
  )
})
