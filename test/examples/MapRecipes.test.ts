/**
 * The recipes of docs/service/MAP.md in TypeScript.
 */
import { randomUUID } from "node:crypto"
import { once } from "node:events"
import { readFile } from "node:fs/promises"
import { createServer, get, type RequestOptions } from "node:http"
import { connect, type Socket } from "node:net"
import { tmpdir } from "node:os"
import { runInNewContext } from "node:vm"
import { assert, it, vi } from "@effect/vitest"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import { block, follow, guard, unblock } from "../../docs/examples/map/blocklist.ts"
import { parts } from "../../docs/examples/map/feature-flags.ts"
import { TestCluster } from "../../src/harness/drivers/testing/TestCluster.ts"
import * as Node from "../../src/node/runtime/loop/Node.ts"
import { Transport } from "../../src/node/runtime/transport/Transport.ts"
import { join, type NodeMap } from "../../src/promises.ts"
import * as StandaloneTransport from "../../src/service/StandaloneTransport.ts"
import { read } from "../cli/client/ImportReader.ts"
import { freePort } from "../nats/Servers.ts"

const recipe = await readFile(new URL("../../docs/examples/map/blocklist.ts", import.meta.url), "utf8")

it("the blocklist refuses an address until it is unblocked, or its time is over", async ({ onTestFinished }) => {
  const { close, map } = await join({ standalone: true, inMemory: true })
  const port = await Effect.runPromise(freePort)
  const server = createServer(guard(map, (_, response) => response.end()))
  await new Promise<void>((resolve) => server.listen(port, "127.0.0.1", resolve))
  onTestFinished(() => void server.close())
  onTestFinished(close)
  const status = async () => (await fetch(`http://127.0.0.1:${port}`, { method: "HEAD" })).status

  await block(map, "203.0.113.9", "abuse", "1 hour")
  assert.strictEqual(await status(), 200)
  await block(map, "127.0.0.1", "abuse", "1 hour")
  assert.strictEqual(await status(), 403)
  await unblock(map, "127.0.0.1")
  assert.strictEqual(await status(), 200)

  await Promise.all(["10.0.0.0/8", "2001:DB8::/32", "no/network"].map((range) => block(map, range, "listed", "1 hour")))
  assert.strictEqual(await status(), 200)
  await block(map, "127.0.0.0/8", "listed", "1 hour")
  assert.strictEqual(await status(), 403)
  await unblock(map, "127.0.0.0/8")
  assert.strictEqual(await status(), 200)

  await block(map, "127.0.0.1", "abuse", "1 hour")
  const changes = map.watch("block/127.")[Symbol.asyncIterator]()
  await changes.next()
  await block(map, "127.0.0.1", "a shorter ban", "50ms")
  for await (const { type } of { [Symbol.asyncIterator]: () => changes }) if (type === "expire") break
  assert.strictEqual(await status(), 200)
})

it("a block that expires while the node is not up to date stays in force until the node has caught up", async ({
  onTestFinished
}) => {
  const { close, map } = await join({ standalone: true, inMemory: true })
  onTestFinished(close)
  const key = "block/127.0.0.1"
  const expired = Deferred.makeUnsafe<void>()
  const caughtUp = Deferred.makeUnsafe<void>()
  const mirror: NodeMap["mirror"] = async function* () {
    yield { type: "put", key, value: {}, version: "1" }
    yield { type: "synced", current: true }
    yield { type: "synced", current: false }
    yield { type: "expire", key }
    Deferred.doneUnsafe(expired, Effect.void)
    await Effect.runPromise(Deferred.await(caughtUp))
    yield { type: "synced", current: true }
  }
  const port = await Effect.runPromise(freePort)
  const server = createServer(guard({ ...map, mirror }, (_, response) => response.end()))
  await new Promise<void>((resolve) => server.listen(port, "127.0.0.1", resolve))
  onTestFinished(() => void server.close())
  const status = async () => (await fetch(`http://127.0.0.1:${port}`, { method: "HEAD" })).status

  await Effect.runPromise(Deferred.await(expired))
  assert.strictEqual(await status(), 403)
  Deferred.doneUnsafe(caughtUp, Effect.void)
  assert.strictEqual(await status(), 200)
})

const statusOf = (options: RequestOptions) =>
  new Promise((resolve, reject) =>
    get({ ...options, agent: false }, (response) => resolve(response.resume().statusCode)).on("error", reject)
  )

it("the request of a blocked client that hangs up at once does not reach the handler", async ({ onTestFinished }) => {
  const { close, map } = await join({ standalone: true, inMemory: true })
  const host = "127.0.0.1"
  const port = await Effect.runPromise(freePort)
  let handled = 0
  const server = createServer(guard(map, () => handled++)).listen(port, host)
  onTestFinished(() => void server.close())
  onTestFinished(close)
  await Promise.all([once(server, "listening"), block(map, host, "abuse", "1 hour")])
  const client = connect(port, host, () =>
    client.write("GET / HTTP/1.1\r\nHost: a\r\n\r\n", () => client.resetAndDestroy())
  )
  await once(server, "request")
  assert.deepStrictEqual([await statusOf({ host, port }), handled], [403, 0])
})

it("the blocklist guard works on a Unix socket, reads a proxy's address header, and obeys neverBlocked", async ({
  onTestFinished
}) => {
  const { close, map } = await join({ standalone: true, inMemory: true })
  await map.put("block/list/10.0.0.0/8", true)
  const listener = guard(map, (_, response) => response.end(), {
    neverBlocked: ["10.1.0.0/16"],
    addressOf: ({ headers }) => headers.from
  })
  const socketPath = `${tmpdir()}/${randomUUID()}`
  const server = createServer(listener).listen(socketPath)
  onTestFinished(() => void server.close())
  onTestFinished(close)
  const clients = [{}, { from: "10.0.0.1" }, { from: "::ffff:10.1.0.1" }, { from: "unknown" }]
  assert.deepStrictEqual(
    await Promise.all(clients.map((headers) => statusOf({ headers, socketPath }))),
    [200, 403, 200, 400]
  )
  assert.throws(() => guard(map, listener, { neverBlocked: ["10.0.0.0/33"] }), "10.0.0.0/33")
})

it.for([
  [403, ["192.0.2.7:50123", "[::ffff:192.0.2.7]:1", "[2001:db8::7]:443", "[2001:db8::7]", "2001:db8::7"]],
  [200, ["198.51.100.1:50123", "192.0.2.1:80", "[2001:db8::8]:7", "2001:db8::7:443"]],
  [400, ["", ":80", "192.0.2.7:", "192.0.2.7:http", "192.0.2:80", "example.com:80", "[2001:db8::7", "[]:80"]]
] as const)(
  "the blocklist guard answers %d if a proxy reports any of the client addresses %j",
  async ([status, clients], { onTestFinished }) => {
    const { close, map } = await join({ standalone: true, inMemory: true })
    await Promise.all(["192.0.2.0/24", "2001:db8::7"].map((address) => block(map, address, "abuse", "1 hour")))
    const listener = guard(map, (_, response) => response.end(), {
      neverBlocked: ["192.0.2.1"],
      addressOf: ({ headers }) => headers.from
    })
    const socketPath = `${tmpdir()}/${randomUUID()}`
    const server = createServer(listener).listen(socketPath)
    onTestFinished(() => void server.close())
    onTestFinished(close)
    for await (const from of clients) {
      assert.strictEqual(await statusOf({ headers: { from }, socketPath }), status, from)
      if (status === 403) assert.isTrue(await follow(map)(from), from)
    }
  }
)

it("the recipe's lines for WebSockets accept only a client that is known not to be blocked", async ({
  onTestFinished
}) => {
  const { close, map } = await join({ standalone: true, inMemory: true })
  const host = "127.0.0.1"
  const port = await Effect.runPromise(freePort)
  const server = createServer().listen(port, host)
  onTestFinished(() => void server.close())
  onTestFinished(close)
  const accept = vi.fn<(request: unknown, socket: Socket) => void>((_, socket) => socket.end())
  const lines = / \* +const isBlocked = .*?\n \*\n/s.exec(recipe)?.[0] ?? assert.fail("the recipe has no such lines")
  runInNewContext(lines.replaceAll(/^ \*/gm, ""), { accept, follow, map, server })
  await once(server, "listening")
  const request = "GET / HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n"
  const isAccepted = async (afterWrite: "resetAndDestroy" | "resume" = "resume"): Promise<boolean> => {
    accept.mockClear()
    const client = connect(port, host, () => client.write(request, () => client[afterWrite]()))
    await new Promise((resolve) => server.once("connection", (socket) => socket.on("close", resolve)))
    return accept.mock.calls.length > 0
  }

  assert.isTrue(await isAccepted())
  await block(map, host, "abuse", "1 hour")
  assert.deepStrictEqual([await isAccepted(), await isAccepted("resetAndDestroy")], [false, false])
  await unblock(map, host)
  await close()
  assert.isFalse(await isAccepted())
})

it.for([
  "list/drop/192.0.2.7",
  "list/drop/192.0.2.0/24",
  "drop/2001:db8::7",
  "list/drop-192.0.2.7",
  "list-2001:db8::7"
])(
  "the blocklist warns once of keys like block/%s, and of no key that it can use",
  async (name, { onTestFinished }) => {
    const { close, map } = await join({ standalone: true, inMemory: true })
    const warn = vi.spyOn(console, "warn").mockReturnValue()
    onTestFinished(() => warn.mockRestore())
    onTestFinished(close)
    const usable = [
      "192.0.2.9",
      "list/10.0.0.0/8",
      "list/2001:DB8::9",
      "::/8",
      "list/example.com",
      "a@example.com",
      "user:42"
    ]
    await Promise.all(usable.map((one) => map.put(`block/${one}`, true)))
    assert.isTrue(await follow(map)("example.com"))
    assert.isEmpty(warn.mock.calls)
    await Promise.all([name, `${name}0`].map((one) => map.put(`block/${one}`, true)))
    await follow(map)("192.0.2.7")
    assert.lengthOf(warn.mock.calls, 1)
    assert.include(warn.mock.calls.join(), `block/${name}`)
  }
)

it("a manual block stays when an imported entry for the same address is removed", async ({ onTestFinished }) => {
  const { close, map } = await join({ standalone: true, inMemory: true })
  onTestFinished(close)
  const key = `${/--prefix (\S+)/.exec(recipe)?.[1]}192.0.2.7`
  await map.put(key, true)
  assert.isTrue(await follow(map)("192.0.2.7"))
  await block(map, "192.0.2.7", "abuse", "30 days")
  await map.remove(key)
  assert.isTrue(await follow(map)("192.0.2.7"))
})

it("the blocklist finds each imported name in the spelling of its list", async ({ onTestFinished }) => {
  const { close, map } = await join({ standalone: true, inMemory: true })
  onTestFinished(close)
  const names = ["Ads.example", "Offers@Mail.example", "zone.example.", "BÜCHER.example", "*.Wild.example"]
  const keys = await Effect.runPromise(read(names.join("\n"), { prefix: "block/list/", value: true }))
  await Promise.all(keys.map((key) => map.put(key, true)))
  const isBlocked = follow(map)
  for await (const name of names) assert.isTrue(await isBlocked(name), name)
})

it("a block by hand ignores the case of a domain, but not the case of a user's name", async ({ onTestFinished }) => {
  const { close, map } = await join({ standalone: true, inMemory: true })
  onTestFinished(close)
  await Promise.all(["Ads.example", "user:Ann", "user:Ann.Lee"].map((name) => block(map, name, "abuse", "1 hour")))
  const names = ["ads.EXAMPLE.", "user:Ann", "user:Ann.Lee", "user:ann", "user:ann.lee"]
  assert.deepStrictEqual(await Promise.all(names.map(follow(map))), [true, true, true, false, false])
})

it.for(["Ads.example", "ads.example"])(
  "a domain that is stored with capitals is blocked until %s is unblocked",
  async (name, { onTestFinished }) => {
    const { close, map } = await join({ standalone: true, inMemory: true })
    onTestFinished(close)
    await map.put("block/Ads.example", true)
    const isBlocked = follow(map)
    assert.isTrue(await isBlocked("Ads.example"))
    await unblock(map, name)
    assert.isFalse(await isBlocked("Ads.example"))
  }
)

it.live("a node that is not up to date evaluates the feature flags that it has, and answers error 11 for others", () =>
  Effect.gen(function* () {
    const incoming = yield* Queue.unbounded<string>()
    const sent = yield* Queue.unbounded<object>()
    const { members = Stream.empty } = yield* Effect.provide(Transport, StandaloneTransport.layer("n0"))
    const disconnected = Layer.succeed(Transport, {
      members: Stream.map(members, ({ link, ...rest }) =>
        link === undefined ? rest : { ...rest, link: { ...link, isConnected: false } }
      ),
      incoming: Stream.fromQueue(incoming),
      send: (messages) =>
        Effect.asVoid(
          Queue.offerAll(
            sent,
            messages.map(({ body }) => body)
          )
        )
    })
    yield* Effect.forkChild(Effect.provide(Node.run(parts), disconnected))
    const ask = (body: object) =>
      Effect.andThen(
        Queue.offer(incoming, JSON.stringify({ src: "c1", dest: "n0", body: { ...body, msg_id: 1 } })),
        Queue.take(sent)
      )

    yield* ask({ type: "set_flag", flag: "known", percent: 100 })
    assert.include(yield* ask({ type: "is_enabled", flag: "known", user: "u" }), { enabled: true })
    assert.include(yield* ask({ type: "is_enabled", flag: "other", user: "u" }), { type: "error", code: 11 })
    assert.include(yield* ask({ type: "conflicts", flag: "other" }), { type: "error", code: 11 })
  })
)

it.effect("a malformed feature flag checkout-v2 does not affect the flag checkout", () =>
  Effect.gen(function* () {
    const { ask } = yield* TestCluster
    yield* ask("n0", { type: "map_put", key: "flag/checkout-v2", value: "oops" })
    assert.include(yield* ask("n0", { type: "is_enabled", flag: "checkout", user: "u" }), { enabled: false })
  }).pipe(Effect.provide(TestCluster.layer(parts, { nodes: 1, seed: 1 })))
)
