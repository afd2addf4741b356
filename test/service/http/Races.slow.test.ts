/** Requests that overlap at a node whose disk is slow, so that the map changes while they wait. */
import { rmSync, statSync, writeFileSync } from "node:fs"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import { eventually } from "../../nats/Keys.ts"
import { emptyFolder, live } from "../../process/Executable.ts"
import { mockDisk } from "../journal/MockDisk.ts"
import { serve } from "./Sidecar.ts"

it.live("while an fsync hangs, each DELETE is answered by what it has removed", () =>
  live(
    Effect.gen(function* () {
      const folder = yield* emptyFolder
      const { announce, get, put, send } = yield* serve(["--standalone", "--data", folder], { env: mockDisk(folder) })
      for (const key of ["old", "p/1", "p/2"]) yield* put(key, "1")
      yield* (yield* announce("web", "1")).next
      const hang = `${folder}/hang-fdatasync-journal`
      writeFileSync(hang, "")
      yield* Effect.forkChild(put("other", "1"))
      yield* eventually(
        Effect.sync(() => statSync(hang).size),
        (size) => assert.strictEqual(size, 1)
      )

      const deleteTwice = (path: string) =>
        Effect.forkChild(Effect.forEach([path, path], (target) => send("DELETE", target), { concurrency: 2 }))
      const ofKey = yield* deleteTwice("/v1/keys/old")
      const ofAnnouncement = yield* deleteTwice("/v1/announcements/web")
      const ofPrefix = yield* deleteTwice("/v1/keys?prefix=p/")
      const early = yield* Effect.forkChild(send("DELETE", "/v1/keys/new"))
      // The assertions hold in any order. The pauses only make it likely that the requests overlap.
      yield* Effect.sleep(100)
      const late = yield* Effect.forkChild(put("new", "1"))
      yield* Effect.sleep(100)
      rmSync(hang)

      for (const pair of [ofKey, ofAnnouncement]) {
        assert.sameMembers(
          (yield* Fiber.join(pair)).map(({ status }) => status),
          [204, 404]
        )
      }
      const counts = (yield* Fiber.join(ofPrefix)).map(({ json }) => Number(json["removed"]))
      assert.strictEqual(
        counts.reduce((sum, count) => sum + count),
        2
      )
      yield* Fiber.join(late)
      const { status } = yield* Fiber.join(early)
      assert.strictEqual((yield* get("/v1/keys/new")).status, status === 404 ? 200 : 404)
    })
  )
)
