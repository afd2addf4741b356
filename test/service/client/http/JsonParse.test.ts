/** The HTTP client on a Node.js whose `JSON.parse` alters field names. CI also runs this file on such a release. */
import { createServer } from "node:http"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { Values } from "../../../../src/node/protocol/Value.ts"
import * as Requests from "../../../../src/service/client/http/Requests.ts"
import { freePort } from "../../../nats/Servers.ts"

/** Asks a server that answers with this body. */
const read = Effect.fnUntraced(function* (body: string) {
  const port = yield* freePort
  const server = createServer((_, response) => response.end(body)).listen(port, "127.0.0.1")
  yield* Effect.addFinalizer(() => Effect.sync(() => server.close()))
  const options = { url: new URL(`http://127.0.0.1:${port}`), token: undefined }
  return yield* (yield* Requests.make(options, () => Effect.void)).json(Values, { method: "GET", path: "/" })
})

it.live("the values in a response keep their field names", () =>
  Effect.gen(function* () {
    for (const body of [String.raw`[{"x":1,"\\":1}]`, String.raw`[{"x":1,"\n":1}]`])
      assert.strictEqual(JSON.stringify(yield* read(body)), body)
  })
)

it.live("a response that is not JSON fails the request", () =>
  Effect.map(Effect.flip(read("<html>")), ({ message }) => assert.include(message, "does not answer as a node does"))
)
