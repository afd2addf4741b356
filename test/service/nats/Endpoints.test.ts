/** Which URLs are refused, and what an advertised server must prove before it gets a login. */
import { assert, describe, it } from "@effect/vitest"
import * as Result from "effect/Result"
import { type Advertised, type Endpoint, parse, withAdvertised } from "../../../src/service/nats/Endpoints.ts"
import { assertMentions } from "../../Mentions.ts"

const a: Endpoint = { address: "a:4222", tlsNames: ["a"], requiresTls: false, login: { user: "ann", password: "x" } }

const learn = (channel: Advertised["channel"], known: ReadonlyArray<Endpoint> = [a]) =>
  withAdvertised([a], a, { addresses: ["a:4222", "b:4222"], channel }, known)

describe("advertised servers", () => {
  it("an advertised NATS server needs TLS if the server that advertised it used TLS, even with a nats:// URL", () => {
    assert.deepStrictEqual(learn("before-tls"), [a, { ...a, address: "b:4222", requiresTls: true }])
    assert.isFalse(learn("plain")[1]?.requiresTls)
  })

  it("after a reconnect, an advertised server's own name stays trusted only if it was advertised over TLS", () => {
    assert.deepStrictEqual(learn("before-tls", learn("tls"))[1]?.tlsNames, ["b", "a"])
    assert.deepStrictEqual(learn("before-tls", learn("plain"))[1]?.tlsNames, ["a"])
  })
})

it.each([
  ["nats://app:secret@m1:4222 # broker", "not valid"],
  ["nats://app:secret@m1:4222\nnats://m2:4222", "not valid"],
  ['"nats://app:secret@m1:4222","nats://m2:4222"', "quotes"]
])("the NATS URL %j is refused with its cause, and without its password", (servers, cause) => {
  const { message } = Result.getOrThrow(Result.flip(parse({ servers })))
  assertMentions(message, cause)
  assert.notInclude(message, "secret")
})
