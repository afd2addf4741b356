/**
 * Keys and values over HTTP, at the real executable.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as FetchHttpClient from "effect/http/FetchHttpClient"
import * as HttpApiClient from "effect/http-api/HttpApiClient"
import * as Stream from "effect/Stream"
import { api } from "../../../src/service/http/Api.ts"
import { assertProblem, bare, head, until } from "./Sidecar.ts"
import { entriesOf, keysOf, Node, shared } from "./SharedNode.ts"

shared("the HTTP API of a standalone node", (it) => {
  it.effect("a key is put, read with its version as ETag, and removed", () =>
    Effect.gen(function* () {
      const { get, put, send } = yield* Node
      assertProblem(yield* get("/v1/keys/life/a"), 404)
      const written = yield* put("life/a", '{"why":"abuse"}')
      assert.strictEqual(written.headers.etag, `"${written.json["version"]}"`)
      const read = yield* get("/v1/keys/life/a")
      assert.strictEqual(read.text, '{"why":"abuse"}')
      assert.include(read.headers, { etag: written.headers.etag, "gossip-conflicts": "0", "gossip-current": "true" })
      assert.include(yield* send("HEAD", "/v1/keys/life/a"), { status: 200, text: "" })
      assert.strictEqual((yield* send("DELETE", "/v1/keys/life/a")).status, 204)
      assertProblem(yield* get("/v1/keys/life/a"), 404)
      assertProblem(yield* get("/v1/entries/life/a"), 404)
      assertProblem(yield* send("DELETE", "/v1/keys/life/a"), 404)
    })
  )

  it.effect("a path means exactly the key that it decodes to, and no other", () =>
    Effect.gen(function* () {
      const { get, put } = yield* Node
      const keys = {
        a: "a",
        A: "A",
        "a/": "a/",
        "a/b": "a/b",
        "a//b": "a//b",
        "a/../b": "a/../b",
        "a/./b": "a/./b",
        "a%252Fb": "a%2Fb",
        "a%3Fb": "a?b",
        "a%23b": "a#b",
        "a;b=1": "a;b=1",
        "a+b": "a+b",
        "a%20b": "a b",
        "a:key$&": "a:key$&",
        "%00%0A": "\0\n",
        "gr%C3%BC%C3%9F%F0%9F%A6%8A": "grüß🦊",
        [encodeURIComponent(`${"é".repeat(509)}x`)]: `${"é".repeat(509)}x`
      }
      for (const [path, key] of Object.entries(keys)) yield* put(`path/${path}`, JSON.stringify(key))
      const listed = entriesOf(yield* get("/v1/keys?prefix=path/"))
      assert.sameDeepMembers(
        [...listed],
        Object.values(keys).map((key) => ({ key: `path/${key}`, value: key }))
      )
      assert.strictEqual((yield* get("/v1/keys/path%2Fa%2fb")).text, '"a/b"')
      assert.deepStrictEqual(keysOf(yield* get("/v1/keys?prefix=path/a%2B")), ["path/a+b"])
      assert.deepStrictEqual(keysOf(yield* get("/v1/keys?prefix=path/a+")), ["path/a b"])
      for (const key of ["..", ".", "/", "__proto__"]) {
        yield* put(key, "1")
        assert.deepStrictEqual(keysOf(yield* get(`/v1/entries/${encodeURIComponent(key)}`)), [key])
      }
    })
  )

  it.effect.each([
    ["", "empty"],
    ["x".repeat(1025), "1024 bytes"],
    ["100%", "percent-encoded"],
    ["%FF", "UTF-8"],
    ["%ED%A0%80", "UTF-8"],
    ["refused?tll=30s", "tll"],
    ["refused?ttl=30", "ttl:"],
    ["refused?ttl=", "ttl:"],
    ["refused?ttl=1s&ttl=1h", "ttl:"],
    ["refused?replaces=1", "replaces:"]
  ] as const)("a PUT with an invalid key or query parameter gets 400 with the reason (%#)", ([target, reason]) =>
    Effect.gen(function* () {
      const { get, put } = yield* Node
      assertProblem(yield* put(target, "1"), 400, reason)
      assertProblem(yield* get("/v1/keys/refused"), 404)
    })
  )

  it.effect("a URL that is not percent-encoded is refused with the reason, or read as UTF-8", () =>
    Effect.gen(function* () {
      const { port, put } = yield* Node
      yield* put("raw/%C3%BC", "1")
      const { read, write } = yield* bare(port)
      yield* write(head("GET /v1/keys?prefix=raw/ü"))
      assert.match(yield* read(/}$/), /^HTTP\/1.1 (400.*percent-encoded|200.*"raw\/ü")/s)
    })
  )

  it.effect("every JSON value comes back unaltered, whatever the request's content type", () =>
    Effect.gen(function* () {
      const { get, put, send } = yield* Node
      const headers = { "content-type": "application/x-www-form-urlencoded" }
      for (const body of ["null", "false", "0", '""', '"a+b=%20&"', '{"__proto__":[0.1]}', '"\\ud800"', "1e+20"]) {
        assert.strictEqual((yield* send("PUT", "/v1/keys/value", { body, headers })).status, 200)
        assert.include(yield* get("/v1/keys/value"), { status: 200, text: body })
      }
      yield* put("value", "\uFEFF 9007199254740991\r\n")
      assert.strictEqual((yield* get("/v1/keys/value")).text, "9007199254740991")
    })
  )

  it.effect.each([
    ["", "empty"],
    ["on", "not JSON"],
    ['{"a":1} 2', "not JSON"],
    [Uint8Array.of(0x22, 0xff, 0x22), "UTF-8"],
    ['{"id":9007199254740993}', "value.id"],
    ["1e400", "float"],
    ["[".repeat(1001) + "]".repeat(1001), "nested"],
    ["[".repeat(20_000) + "]".repeat(20_000), "nested"]
  ] as const)("a body that cannot be carried unaltered is refused with the reason (%#)", ([body, reason]) =>
    Effect.gen(function* () {
      const { send } = yield* Node
      assertProblem(yield* send("PUT", "/v1/keys/refused", { body }), 400, reason)
      assertProblem(yield* send("PUT", "/v1/announcements/refused", { body }), 400, reason)
      assertProblem(yield* send("POST", "/v1/values", { body }), 400, reason)
    })
  )

  it.effect(
    "a body over the limit is refused before its end: by its length, in chunks, and instead of 100 Continue",
    () =>
      Effect.gen(function* () {
        const { port } = yield* Node
        const chunk = `100000\r\n${" ".repeat(0x10_0000)}\r\n`
        for (const request of [
          head("PUT /v1/keys/large", "Content-Length: 1048577"),
          head("PUT /v1/keys/large", "Content-Length: 1048577", "Expect: 100-continue"),
          head("PUT /v1/announcements/large", "Content-Length: 65537"),
          head("POST /v1/values", "Transfer-Encoding: chunked") + chunk + chunk
        ]) {
          const { read, write } = yield* bare(port)
          yield* write(request)
          assert.match(yield* read(/}$/), /^HTTP\/1.1 413 .*at most \d+ bytes/s)
        }
      })
  )

  it.effect("a value of a million bytes is taken, and one that no message could carry gets 413", () =>
    Effect.gen(function* () {
      const { put, send } = yield* Node
      assert.strictEqual((yield* put("large", `"${"x".repeat(999_998)}"`)).status, 200)
      const body = `"${"x".repeat(1024 * 1024 - 2)}"`
      assertProblem(yield* put("large", body), 413)
      assertProblem(yield* send("POST", "/v1/values", { body }), 413)
    })
  )

  it.effect("one connection serves requests with Expect, with Upgrade and through a proxy, and survives a 404", () =>
    Effect.gen(function* () {
      const { read, write } = yield* bare((yield* Node).port)
      yield* write(head("PUT /v1/keys/reuse", "Content-Length: 1", "Expect: 100-continue"))
      assert.match(yield* read(/\r\n\r\n/), /^HTTP\/1.1 100 /)
      yield* write("1")
      assert.match(yield* read(/}$/), /^HTTP\/1.1 200 /)
      yield* write(head("GET /v1/keys/reuse/none"))
      assert.match(yield* read(/}$/), /^HTTP\/1.1 404 /)
      const upgrade = ["Connection: Upgrade", "Upgrade: h2c", "Transfer-Encoding: chunked"]
      yield* write(`${head("PUT /v1/keys/reuse", ...upgrade)}2\r\n{}\r\n0\r\n\r\n`)
      assert.match(yield* read(/}$/), /^HTTP\/1.1 200 /)
      yield* write(head("GET http://localhost/v1/keys/reuse"))
      assert.match(yield* read(/}$/), /^HTTP\/1.1 200 .*\r\n\{}$/s)
    })
  )

  it.effect("requests that are pipelined behind ones with Upgrade are answered, however their bytes are cut", () =>
    Effect.gen(function* () {
      const upgrade = ["Connection: Upgrade", "Upgrade: h2c"]
      const requests = [
        head("GET /healthz", ...upgrade),
        `${head("PUT /v1/keys/upgrade", ...upgrade, "Content-Length: 7")}\r\n\r\n"a"`,
        `${head("PUT /v1/keys/upgrade", ...upgrade, "Transfer-Encoding: chunked")}3\r\n"b"\r\n0\r\n\r\n`,
        head("GET /v1/keys/upgrade")
      ].join("")
      for (const cut of [0, ...[...requests.matchAll(/[\r\n]/g)].map(({ index }) => index)]) {
        const { read, socket, write } = yield* bare((yield* Node).port)
        socket.setNoDelay()
        yield* write(requests.slice(0, cut))
        yield* Effect.sleep(2)
        socket.end(requests.slice(cut))
        assert.lengthOf((yield* read(/"b"$/)).match(/HTTP\/1.1 200/g) ?? [], 4, `cut at ${cut}`)
      }
    })
  )

  it.effect("a long value of multi-byte characters comes back intact from a get, a list and a watch", () =>
    Effect.gen(function* () {
      const { get, put, watch } = yield* Node
      const value = "😀é😀".repeat(60_000)
      yield* put("long/k", JSON.stringify(value))
      assert.isTrue((yield* get("/v1/keys/long/k")).text === JSON.stringify(value))
      for (const target of ["/v1/entries/long/k", "/v1/keys?prefix=long/"]) {
        assert.isTrue(entriesOf(yield* get(target))[0]?.value === value)
      }
      assert.isTrue((yield* (yield* watch("long/")).next)["value"] === value)
    })
  )

  it.effect("a full page of keys can be posted as it is, and its announced entries are refused", () =>
    Effect.gen(function* () {
      const { announce, get, put, send } = yield* Node
      yield* (yield* announce("page/0", "1")).next
      for (let index = 10; index < 40; index++) yield* put(`page/${index}?ttl=1h`, `"${"x".repeat(52_350)}"`)
      const page = yield* get("/v1/keys?prefix=page/")
      assert.isDefined(page.json["next"])
      const { json } = yield* send("POST", "/v1/keys", { body: page.text })
      assert.containSubset(json, { written: keysOf(page).length - 1, refused: [{ index: 0, status: 409 }] })
    })
  )

  it.effect("a Content-Encoding that names no compression is ignored", () =>
    Effect.gen(function* () {
      const { get, send } = yield* Node
      for (const encoding of ["UTF-8", "utf8", "identity", "ISO-8859-1", "application/json"]) {
        const body = JSON.stringify(encoding)
        yield* send("PUT", "/v1/keys/encoding", { body, headers: { "content-encoding": encoding } })
        assert.strictEqual((yield* get("/v1/keys/encoding")).text, body)
      }
    })
  )

  it.effect("a write that is pipelined behind an event stream, where no answer gets past, has no effect", () =>
    Effect.gen(function* () {
      const { get, port } = yield* Node
      const { read, socket, write } = yield* bare(port)
      const put = (path: string) => `${head(`PUT ${path}`, "Content-Length: 1")}1`
      yield* write(head("GET /v1/watch?prefix=none") + put("/v1/keys/behind") + put("/v1/announcements/last"))
      yield* until(200, get("/v1/keys/last"))
      socket.end()
      assert.match(yield* read(/"status":400/), /^HTTP\/1.1 200 .*HTTP\/1.1 400 /s)
      assertProblem(yield* get("/v1/keys/behind"), 404)
    })
  )

  it.effect("a batch sets its keys with their times to live, and names the entries that the node refuses", () =>
    Effect.gen(function* () {
      const { get, send } = yield* Node
      const tooDeep = JSON.parse("[".repeat(600) + "]".repeat(600))
      const entries = [
        { key: "batch/a", value: null, ttl_ms: 3_600_000 },
        { key: "batch/b", value: tooDeep },
        { key: "batch/c", value: JSON.parse('{"__proto__":1}') }
      ]
      const { refused, written } = JSON.parse(
        (yield* send("POST", "/v1/keys", { body: JSON.stringify({ entries }) })).text
      )
      assert.deepStrictEqual([written, refused.length], [2, 1])
      assert.deepInclude(refused[0], { index: 1, status: 400 })
      assert.closeTo(Number((yield* get("/v1/keys/batch/a")).headers["gossip-ttl-ms"]), 3_300_000, 300_000)
      assertProblem(yield* get("/v1/keys/batch/b"), 404)
      assert.strictEqual((yield* get("/v1/keys/batch/c")).text, '{"__proto__":1}')
    })
  )

  it.effect.each([
    ["a misspelt field", '{"key":"x","value":1,"ttl":5}', "ttl"],
    ["no value", '{"key":"x"}', "value"],
    ["an empty key", '{"key":"","value":1}', "key"],
    ["a key twice", '{"key":"unwritten","value":2}', "twice"],
    ["an integer that would be rounded", '{"key":"x","value":9007199254740993}', "2^53"],
    ["too many entries", Array.from({ length: 1000 }, (_, index) => `{"key":"${index}","value":1}`).join(), "1000"]
  ] as const)("a batch with %s is refused whole", ([, rest, mention]) =>
    Effect.gen(function* () {
      const { get, send } = yield* Node
      const body = `{"entries":[{"key":"unwritten","value":1},${rest}]}`
      assertProblem(yield* send("POST", "/v1/keys", { body }), 400, "entries", mention)
      assertProblem(yield* get("/v1/keys/unwritten"), 404)
    })
  )

  it.effect("the error for what is not HTTP comes after the answers to the requests before it", () =>
    Effect.gen(function* () {
      const { read, write } = yield* bare((yield* Node).port)
      yield* write(`${head("PUT /v1/keys/before", "Content-Length: 1")}1nonsense\r\n\r\n`)
      assert.match(yield* read(/"status":400/), /^HTTP\/1.1 200 .*HTTP\/1.1 400 /s)
    })
  )

  it.effect.each([
    ["GET /readyz HTTP/1.0", 200],
    ["OPTIONS /readyz HTTP/1.0", 200],
    ["OPTIONS /readablez HTTP/1.0", 200],
    ["HEAD /v1/watch HTTP/1.0", 200],
    ["GET /v1/health HTTP/1.0\r\nHost: [0:0:0:0:0:0:0:1]:80", 200],
    ["GET /v1/health HTTP/1.0\r\nHost: [::ffff:127.0.0.1]", 200],
    ["GET /v1/health HTTP/1.0\r\nHost: [::2]", 403],
    ["GET http://shop.example/readyz HTTP/1.0\r\nHost: localhost", 403],
    ["GET /readyz HTTP/1.1", 400],
    ["GET /readyz HTTP/1.1\r\nHost: localhost\r\nHost: shop.example", 400],
    ["PUT /v1/keys/old HTTP/1.0\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n1", 200],
    ["PUT /v1/keys/old HTTP/1.1\r\nHost: localhost\r\nExpect: more", 417],
    ["GET /v1/keys/a b HTTP/1.1", 400]
  ] as const)("the request %j gets status %i and the Gossip-Current header", ([request, status]) =>
    Effect.gen(function* () {
      const { read, write } = yield* bare((yield* Node).port)
      yield* write(`${request}\r\n\r\n`)
      assert.match(yield* read(/\r\n\r\n/), new RegExp(`^HTTP/1.1 ${status} .*gossip-current: true`, "s"))
    })
  )

  it.effect(
    "a write with Content-Range or gzip encoding is refused, and a GET with Range returns the whole value",
    () =>
      Effect.gen(function* () {
        const { get, put, send } = yield* Node
        yield* put("part", "1234")
        for (const [method, target] of [
          ["PUT", "/v1/keys/part"],
          ["PUT", "/v1/announcements/part"],
          ["POST", "/v1/values"]
        ] as const) {
          assertProblem(
            yield* send(method, target, { body: "34", headers: { "content-range": "bytes 2-3/4" } }),
            400,
            "Content-Range"
          )
          assertProblem(yield* send(method, target, { body: "34", headers: { "content-encoding": "gzip" } }), 415)
        }
        assert.include(yield* get("/v1/keys/part", { range: "bytes=0-1" }), { status: 200, text: "1234" })
      })
  )

  it.effect("a body that breaks off writes nothing", () =>
    Effect.gen(function* () {
      const { get, port } = yield* Node
      const { read, socket } = yield* bare(port)
      socket.end(`${head("PUT /v1/keys/partial", "Content-Length: 4")}12`)
      yield* read(/}$/)
      assertProblem(yield* get("/v1/keys/partial"), 404)
    })
  )

  it.effect("a key with a ttl says what is left of it, and expires", () =>
    Effect.gen(function* () {
      const { get, put } = yield* Node
      yield* put("ttl/long?ttl=1+hour", "1")
      const leftMs = Number((yield* get("/v1/keys/ttl/long")).headers["gossip-ttl-ms"])
      assert.isTrue(leftMs <= 3_600_000 && leftMs > 3_000_000, `${leftMs}`)
      assert.match((yield* get("/v1/keys?prefix=ttl/long")).text, /"ttl_ms":3\d{6}\b/)
      assert.strictEqual((yield* put("ttl/short?ttl=50ms", "1")).status, 200)
      yield* until(404, get("/v1/keys/ttl/short"))
    })
  )

  it.effect("conditional reads are evaluated, and conditional writes are refused", () =>
    Effect.gen(function* () {
      const { get, put, send } = yield* Node
      const etag = (yield* put("if", "1")).headers.etag ?? ""
      for (const headers of [{ "if-match": etag }, { "if-none-match": "*" }]) {
        assertProblem(yield* send("PUT", "/v1/keys/if", { body: "2", headers }), 400, "compare-and-set")
        assertProblem(yield* send("DELETE", "/v1/keys/if", { headers }), 400, "compare-and-set")
      }
      assert.include(yield* get("/v1/keys/if", { "if-none-match": `"x", W/${etag}` }), { status: 304, text: "" })
      yield* put("if", "3")
      assert.include(yield* get("/v1/keys/if", { "if-none-match": etag }), { status: 200, text: "3" })
      assertProblem(yield* get("/v1/keys/if", { "if-match": etag }), 412)
    })
  )

  it.effect(
    "If-Match uses strong comparison, ETag conditions apply to all reads, and date conditions are ignored",
    () =>
      Effect.gen(function* () {
        const { get, put, send } = yield* Node
        const etag = (yield* put("when", "1")).headers.etag ?? ""
        const date = "Thu, 01 Jan 1970 00:00:00 GMT"
        for (const [target, headers, status] of [
          ["/v1/keys/when", { "if-match": `"x", ${etag}` }, 200],
          ["/v1/keys/when", { "if-match": `W/${etag}` }, 412],
          ["/v1/keys/when", { "if-match": '"x"', "if-none-match": etag }, 412],
          ["/v1/keys/when", { "if-modified-since": date, "if-unmodified-since": date }, 200],
          ["/v1/keys/when/none", { "if-match": "*" }, 404],
          ["/v1/keys?limit=1", { "if-match": etag }, 412],
          ["/v1/keys?limit=1", { "if-match": "*" }, 200],
          ["/v1/entries/when", { "if-none-match": "*" }, 304]
        ] as const) {
          assert.strictEqual((yield* get(target, headers)).status, status, JSON.stringify([target, headers]))
        }
        assert.strictEqual(
          (yield* send("PUT", "/v1/keys/when", { body: "2", headers: { "if-unmodified-since": date } })).status,
          200
        )
      })
  )

  it.effect("pages of keys have each key once, and end at their limit or after a megabyte", () =>
    Effect.gen(function* () {
      const { get, put } = yield* Node
      const pagesOf = (query: string) =>
        Stream.runCollect(
          Stream.paginate("", (after) =>
            Effect.map(get(`/v1/keys?${query}&after=${encodeURIComponent(after)}`), (page) => [
              [keysOf(page).join("")],
              Schema.decodeUnknownOption(Schema.String)(page.json["next"])
            ])
          )
        )
      for (const key of ["p4", "p3", "p2", "p1"]) yield* put(`~${key}`, `"${"x".repeat(300_000)}"`)
      assert.deepStrictEqual(yield* pagesOf("prefix=~p&limit=2"), ["~p1~p2", "~p3~p4"])
      assert.deepStrictEqual(yield* pagesOf("prefix=~p"), ["~p1~p2~p3", "~p4"])
      for (const limit of ["0", "1001", "1.5", ""]) assertProblem(yield* get(`/v1/keys?limit=${limit}`), 400, "limit")
    })
  )

  it.effect("the set takes each value once, and is read in pages", () =>
    Effect.gen(function* () {
      const { get, send } = yield* Node
      for (const body of ["null", '{"a":1,"b":2}', '{"b":2,"a":1}', "1e20"]) {
        assert.strictEqual((yield* send("POST", "/v1/values", { body })).status, 204)
      }
      const { json } = yield* get("/v1/values?limit=2")
      assert.deepStrictEqual(json["values"], [null, { a: 1, b: 2 }])
      assert.strictEqual(
        (yield* get(`/v1/values?after=${json["next"]}`)).text.replaceAll(" ", ""),
        '{"values":[1e+20]}'
      )
      const cursor = (yield* get("/v1/values")).headers["gossip-cursor"]
      yield* send("POST", "/v1/values", { body: "5" })
      assert.deepStrictEqual((yield* get(`/v1/values?after=${cursor}`)).json, { values: [5] })
      assertProblem(yield* get("/v1/values?after=2"), 400, "after")
    })
  )

  it.effect("an unknown path gets 404, and an unknown method 405 with those that are allowed", () =>
    Effect.gen(function* () {
      const { get, send } = yield* Node
      for (const path of ["/", "/v1/key/a", "/V1/keys", "/v1/values/1"]) assertProblem(yield* get(path), 404, "openapi")
      const response = yield* send("POST", "/v1/keys/a", { body: "1" })
      assertProblem(response, 405)
      assert.sameMembers(response.headers.allow?.split(", ") ?? [], ["GET", "HEAD", "PUT", "DELETE"])
      assertProblem(yield* get("/v1/members?all"), 400, "all")
    })
  )

  it.effect("a client that is derived from the API's schemas decodes every endpoint's response", () =>
    Effect.gen(function* () {
      const { map, node, set } = yield* HttpApiClient.make(api, { baseUrl: (yield* Node).url })
      const params = { key: "typed/a b" }
      const { version } = (yield* map.put({ params, query: { ttl: "1h" }, payload: [1] })).body
      assert.deepStrictEqual((yield* map.get({ params, headers: {} })).body, [1])
      assert.deepInclude((yield* map.entries({ params })).entries[0], { ...params, value: [1], version })
      assert.lengthOf((yield* map.list({ query: { prefix: "typed/" } })).entries, 1)
      const watched = yield* Stream.runCollect(Stream.take(yield* map.watch({ query: { prefix: "typed/" } }), 2))
      assert.deepStrictEqual(
        watched.map(({ event }) => event),
        ["put", "synced"]
      )
      yield* map.remove({ params, query: { replaces: [version] } })
      assert.lengthOf(yield* Stream.runCollect(Stream.take(yield* map.announce({ params, payload: 1 }), 1)), 1)
      assert.isArray((yield* set.read({ query: {} })).body.values)
      const { members, node: name } = yield* node.members()
      assert.deepStrictEqual(members, [name])
      assert.include(yield* node.health(), { node: name, ready: true, current: true, connected: true })
      assert.include(yield* node.status(), { type: "gossip_status_ok", node: name, current: true })
      assert.deepStrictEqual(yield* map.removePrefix({ query: { prefix: "typed/none" } }), { removed: 0 })
      assert.deepStrictEqual([yield* node.alive(), yield* node.ready()], ["ok\n", "ok\n"])
    }).pipe(Effect.provide(FetchHttpClient.layer))
  )

  it.effect("the OpenAPI document describes every parameter, and all its references resolve", () =>
    Effect.gen(function* () {
      const { document, get } = yield* Node
      const references = [...(yield* get("/openapi.json")).text.matchAll(/"#\/components\/schemas\/(\w+)"/g)]
      assert.includeMembers(
        Object.keys(document.components.schemas),
        references.map(([, name]) => name)
      )
      const parameters = Object.values(document.paths).flatMap(({ get: read, put }) => [
        ...(read?.parameters ?? []),
        ...(put?.parameters ?? [])
      ])
      assert.includeMembers(
        parameters.map(({ name }) => name),
        ["key", "ttl", "replaces", "prefix", "after", "limit"]
      )
      for (const { name, schema } of parameters) assert.property(schema, "description", name)
    })
  )

  it.effect("a batch leaves a key alone if its entry has ttl_ms 0", () =>
    Effect.gen(function* () {
      const { get, put, send } = yield* Node
      yield* put("zero", "1")
      const post = (fields: object) =>
        send("POST", "/v1/keys", {
          body: JSON.stringify({
            entries: [
              { key: "beside-zero", value: 1, ttl_ms: 60_000 },
              { key: "zero", value: 2, ttl_ms: 0, ...fields }
            ]
          })
        })
      for (const fields of [{}, { version: "" }]) {
        const { status, text } = yield* post(fields)
        assert.strictEqual(status, 400)
        assert.include(text, "entries.1.ttl_ms")
      }
      assert.strictEqual((yield* get("/v1/keys/beside-zero")).status, 404)
      assert.containSubset((yield* post({ version: "v" })).json, { written: 1, refused: [{ index: 1, status: 410 }] })
      assert.strictEqual((yield* get("/v1/keys/zero")).text, "1")
    })
  )

  it.effect("numbers in the OpenAPI document are numbers", () =>
    Effect.gen(function* () {
      const { paths } = (yield* Node).document
      assert.notInclude(JSON.stringify((yield* Node).document), '"NaN"')
      for (const path of ["/v1/keys", "/v1/values"]) {
        const limit = paths[path]?.get?.parameters.find(({ name }) => name === "limit")
        assert.include(limit?.schema, { type: "integer", minimum: 1, maximum: 1000 })
      }
      const responses = paths["/v1/keys/{key}"]?.get?.responses
      const headers = { ...responses?.[200]?.headers, ...responses?.[503]?.headers }
      for (const name of ["gossip-conflicts", "gossip-ttl-ms", "retry-after"]) {
        assert.include(headers[name]?.schema, { type: "integer" }, name)
      }
    })
  )
})
