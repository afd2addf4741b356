/**
 * A web page in a browser on the same machine can neither write to a node nor read from it.
 */
import { createServer } from "node:http"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { standalone } from "../service/http/Sidecar.ts"
import { freePort } from "../nats/Servers.ts"
import { live } from "../process/Executable.ts"
import { Chromium, emptyPage } from "./Chromium.ts"

/** Serves an empty page on loopback, and returns the port. */
const site = Effect.gen(function* () {
  const port = yield* freePort
  const server = createServer((_, response) => response.setHeader("content-type", "text/html").end("<body></body>"))
  yield* Effect.acquireRelease(
    Effect.callback<void>((resume) => void server.listen(port, "127.0.0.1", () => resume(Effect.void))),
    () => Effect.sync(() => server.close())
  )
  return port
})

/** A script that tries the ways in which a page sends a request. It returns whatever it could read. */
const attempts = (url: string) => `(async () => {
  const read = (path, options) => fetch("${url}" + path, options).then((response) => response.text(), () => "")
  const embed = (tag, properties) => new Promise((resolve) => {
    const element = Object.assign(document.createElement(tag), properties)
    element.onload = element.onerror = ({ type }) => resolve(tag + " " + type)
    document.body.append(element)
  })
  const frame = Object.assign(document.createElement("iframe"), { name: "target" })
  const form = Object.assign(document.createElement("form"), { action: "${url}/v1/values", method: "POST", enctype: "text/plain", target: "target" })
  form.append(Object.assign(document.createElement("input"), { name: '"from', value: 'a form"' }))
  document.body.append(frame, form)
  return [
    await read("/v1/keys/k"),
    await read("/v1/keys/k", { method: "PUT", body: "1" }),
    await read("/v1/keys/k", { method: "DELETE" }),
    await read("/v1/values", { method: "POST", body: "1" }),
    await read("/v1/values", { method: "POST", body: "2", mode: "no-cors", referrerPolicy: "no-referrer" }),
    await embed("script", { src: "${url}/v1/keys/k" }),
    await new Promise((resolve) => { frame.onload = () => resolve(""); form.submit() }),
    await new Promise((resolve) => {
      const source = new EventSource("${url}/v1/watch")
      source.addEventListener("put", ({ data }) => resolve(data))
      source.onerror = () => resolve("")
    })
  ].join()
})()`

it.live("a page of another origin, or of a name that resolves to loopback, neither reads nor writes", () =>
  live(
    Effect.gen(function* () {
      const { get, port, put, url } = yield* standalone()
      yield* put("k", '"secret"')
      const page = yield* emptyPage({})
      const sitePort = yield* site
      // Chromium resolves every name under localhost to loopback itself, as a rebinding name server would.
      const rebound = `http://rebound.localhost:${port}`
      for (const [origin, target] of [
        [`http://localhost:${sitePort}`, url],
        [`http://127.0.0.1:${sitePort}`, url],
        [rebound, rebound]
      ] as const) {
        yield* Effect.promise(() => page.goto(origin))
        assert.notMatch(
          yield* Effect.promise(() => page.evaluate<string>(attempts(target))),
          /secret|script load/,
          origin
        )
      }
      assert.deepStrictEqual((yield* get("/v1/values")).json, { values: [] })

      // What the user types into the address bar is answered, and there the same script can read, but not write.
      const typed = yield* Effect.promise(async () => (await page.goto(`${url}/v1/keys/k`))?.text())
      assert.strictEqual(typed, '"secret"')
      assert.match(yield* Effect.promise(() => page.evaluate<string>(attempts(url))), /^"secret".*"type":"put"/s)
      assert.strictEqual((yield* get("/v1/keys/k")).text, '"secret"')
    }).pipe(Effect.provide(Chromium.layer))
  )
)
