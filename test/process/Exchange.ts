/**
 * Requests to a single node, and its answers.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type * as Schema from "effect/Schema"
import { init, request, run } from "./Executable.ts"

const initOk = '{"src": "n1", "dest": "c0", "body": {"type": "init_ok", "in_reply_to": 1, "msg_id": 0}}'
export const broadcast = (id: number, message: Schema.Json) =>
  request("c1", "n1", { type: "broadcast", msg_id: id, message })
export const read = (id: number) => request("c1", "n1", { type: "read", msg_id: id })

/** The replies and the log of a single node that gets these lines after its `init`. */
export const exchange = Effect.fnUntraced(function* (...lines: ReadonlyArray<string>) {
  const { exitCode, lines: answers, stderr } = yield* run([init("n1"), ...lines].map((line) => `${line}\n`).join(""))
  assert.strictEqual(exitCode, 0)
  assert.strictEqual(answers[0], initOk)
  return { answers: answers.slice(1), stderr }
})
