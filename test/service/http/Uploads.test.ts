import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import { limits } from "../../../src/service/http/Limits.ts"
import { problem } from "../../../src/service/http/Responses.ts"
import * as Uploads from "../../../src/service/http/Uploads.ts"
import { begin, fitting, lengthOf, nextTurn, pass } from "./Uploading.ts"

it.effect(
  "a stalled upload gets 503 while other uploads are queued, but a slow upload that keeps sending succeeds",
  () =>
    Effect.gen(function* () {
      const receive = Uploads.make()
      const send = Effect.fnUntraced(function* (bytes: number) {
        const upload = yield* begin(receive, undefined, lengthOf)
        upload.incoming.write(new Uint8Array(bytes))
        yield* nextTurn
        return upload
      })
      const head = 2 * limits.smallBodyBytes
      yield* Effect.replicateEffect(send(limits.bodyBytes), fitting)
      const trickling = yield* send(head)
      const silent = yield* send(head)
      yield* Effect.replicateEffect(send(head), fitting - 1)
      const last = yield* send(head)
      last.incoming.end()
      for (let tick = 0; tick < 3; tick++) {
        trickling.incoming.write("1")
        yield* pass(500)
      }
      trickling.incoming.end()
      assert.strictEqual((yield* Effect.flip(Fiber.join(silent.fiber))).status, 503)
      assert.deepStrictEqual(yield* Fiber.joinAll([trickling.fiber, last.fiber]), [head + 3, head])
    })
)

it("an error that quotes a long part of its request is short, and keeps both ends", () => {
  const body = problem({ status: 400, detail: `entries: ${"x".repeat(900_000)} is unknown` }).content?.body ?? ""
  assert.isBelow(body.length, 5000)
  assert.match(body, /entries: x+…x+ is unknown/)
})
