/** The Promise API: a node inside an application that does not use Effect. */
import { rejects } from "node:assert/strict"
import { once } from "node:events"
import { type AddressInfo, createServer, type Socket } from "node:net"
import { assert, describe, it, vi } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import { emptyFolder, live } from "../process/Executable.ts"
import {
  AccessDenied,
  type Gossip,
  join,
  type Member,
  NameTaken,
  NatsError,
  type Options,
  Undelivered
} from "../../src/promises.ts"
import type { Value } from "../../src/node/protocol/Value.ts"
import { assertEachMentions } from "../Mentions.ts"
import { described } from "../service/nats/ScriptedMember.ts"
import { client, cluster, server } from "./Servers.ts"

/** An application's value type. Unlike the JSON type, it has no index signature. */
interface Block {
  readonly block: string
  readonly until?: number
}

/** The first values that a node learns. */
const first = async (count: number, gossip: Gossip): Promise<ReadonlyArray<Value>> => {
  const values: Array<Value> = []
  for await (const value of gossip.learned()) if (values.push(value) === count) break
  return values
}

/** Runs an async program against a fresh server. */
const withServer = (program: (options: (node: string, data?: string) => Options, folder: string) => Promise<void>) =>
  live(
    Effect.gen(function* () {
      const { url } = yield* server()
      const folder = yield* emptyFolder
      yield* Effect.promise(() =>
        program(
          (node, data) => ({ servers: url, cluster, node, ...(data === undefined ? { inMemory: true } : { data }) }),
          folder
        )
      )
    })
  )

/** Runs an async program with the URL of a listener that hangs up on every client: NATS is down. */
const whileDown = async <A>(program: (servers: string) => Promise<A>): Promise<A> => {
  const listener = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1")
  await once(listener, "listening")
  return program(`nats://127.0.0.1:${(listener.address() as AddressInfo).port}`).finally(() => listener.close())
}

describe.concurrent("an application that joins a cluster", () => {
  it.live("what one application adds, another learns, however late it joins", () =>
    withServer(async (options) => {
      const a = await join(options("a"))
      const block: Block = { block: "203.0.113.9" }
      await a.add(block)
      const b = await join(options("b"))
      const learning = first(2, b)
      await a.add("later")
      assert.sameDeepMembers([...(await learning)], [{ block: "203.0.113.9" }, "later"])
      await b.add("from b")
      assert.include(await b.known(), "from b")
      // One after the other: a node that is leaving without a disk acknowledges nothing.
      await a.close()
      await b.close()
      await a.closed()
    })
  )

  it.live("with data, a restarted application has its earlier values", () =>
    withServer(async (options, data) => {
      const before = await join(options("a", data))
      await before.add("kept")
      await before.close()
      const after = await join(options("a", data))
      assert.deepStrictEqual(await after.known(), ["kept"])
      await after.close()
    })
  )

  it.live("writes that reached no peer still count as unconfirmed after a restart, until a peer has them", () =>
    withServer(async (options, data) => {
      await (await join(options("a", data))).close()
      await whileDown(async (servers) => {
        const before = await join({ ...options("a", data), servers })
        await Promise.all([before.add("value"), before.map.put("key", 1)])
        await before.close()
        const after = await join({ ...options("a", data), servers })
        const { lagMs, unconfirmed } = await after.status()
        await after.close()
        assert.strictEqual(unconfirmed, 2)
        assert.isAbove(lagMs, 0)
      })
      const a = await join(options("a", data))
      assert.include(await a.status(), { unconfirmed: 0, lagMs: 0 })
      const b = await join(options("b"))
      await vi.waitFor(async () => assert.containSubset(await a.status(), { members: ["b"], unconfirmed: 0 }), 60_000)
      assert.deepStrictEqual([await b.known(), await b.map.get("key")], [["value"], 1])
      await Promise.all([a.close(), b.close()])
    })
  )

  it.live("with a new folder, join waits for NATS and for the cluster's keys", () =>
    live(
      Effect.gen(function* () {
        const { kill, start, url } = yield* server()
        const data = yield* emptyFolder
        const joinAs = (node: string) =>
          Effect.acquireRelease(
            Effect.promise(() => join({ servers: url, cluster, node, data })),
            (member) => Effect.promise(member.close)
          )
        const keeper = yield* joinAs("keeper")
        yield* Effect.promise(() => keeper.map.put("k", 1))
        yield* kill
        const read = Effect.flatMap(joinAs("new"), ({ map }) => Effect.promise(() => map.get("k")))
        const [value] = yield* Effect.all([read, Effect.delay(start, "2 seconds")], { concurrency: 2 })
        assert.strictEqual(value, 1)
      })
    )
  )

  it.live.each<readonly [string, (member: Member) => Promise<unknown>, boolean]>([
    ["a put", ({ map }) => map.put("k", 1), true],
    ["a value", ({ add }) => add(1), true],
    ["an announcement", ({ map }) => map.announce("k", 1), false],
    ["a key that was removed", ({ map }) => map.put("k", 1).then(() => map.remove("k")), false]
  ])("close() of a node in memory that never had a peer rejects only if a write is lost: %s", ([, write, isLost]) =>
    withServer(async (options) => {
      const member = await join(options("a"))
      await write(member)
      await (isLost ? rejects(member.close(), /1 write may be lost.*standalone/) : member.close())
    })
  )

  it.live("while the only disk is away, a write is handed on, and close() of its last holder rejects", () =>
    withServer(async (options, data) => {
      const keeper = await join(options("keeper", data))
      const a = await join(options("a"))
      const b = await join(options("b"))
      await keeper.close()
      await a.map.put("k", 1)
      await a.close()
      await rejects(b.close(), Undelivered)
    })
  )

  it.live("a write that a disk has acknowledged is no loss, although the disk leaves first", () =>
    withServer(async (options, data) => {
      const keeper = await join(options("keeper", data))
      const a = await join(options("a"))
      const b = await join(options("b"))
      await a.map.put("k", 1)
      await vi.waitFor(async () => assert.include(await a.status(), { unconfirmed: 0 }), 60_000)
      await keeper.close()
      await a.close()
      await b.close()
    })
  )

  it.live("the errors of join differ in their class, and advise options instead of flags", () =>
    live(
      Effect.gen(function* () {
        const open = yield* server()
        const locked = yield* server("--user", "app", "--pass", "secret")
        const at = (servers: string) => join({ servers, cluster, node: "a", inMemory: true })
        const errorAt = (servers: string) => at(servers).then(assert.fail as never, (error: Error) => error)
        yield* Effect.acquireRelease(
          Effect.promise(() => at(open.url)),
          ({ close }) => Effect.promise(close)
        )
        const errors = yield* Effect.promise(() =>
          Promise.all([errorAt(open.url), errorAt(locked.url), whileDown(errorAt)])
        )
        assert.deepStrictEqual(
          errors.map(({ constructor }) => constructor),
          [NameTaken, AccessDenied, NatsError]
        )
        assertEachMentions(errors.map(String), ["the option node"], ["the option credentials"], ["cannot connect"])
        assert.notInclude(errors.join(), " --")
      })
    )
  )

  it.live.each(["inMemory", "data"])(
    "a signal ends a join (%s) at a server that hangs, and closes its socket",
    (storage) =>
      withServer(async (options, data) => {
        const listener = createServer().listen(0, "127.0.0.1")
        await once(listener, "listening")
        const servers = `nats://127.0.0.1:${(listener.address() as AddressInfo).port}`
        const controller = new AbortController()
        const joining = join({
          ...options("a", storage === "data" ? data : undefined),
          servers,
          signal: controller.signal
        })
        const [socket] = (await once(listener, "connection")) as [Socket]
        const closed = once(socket.resume(), "close")
        controller.abort()
        await rejects(joining, (error) => error === controller.signal.reason)
        await closed
        await once(listener.close(), "close")
      })
  )

  it.live.each<readonly [string, object]>([
    ["durability", { durability: "Disk" }],
    ["cluster", { cluster: undefined }],
    ["servers", { servers: undefined }],
    ["profile", { profile: "quick" }],
    ["settings.fanout", { settings: { fanout: -1 } }]
  ])("an invalid option from untyped code is refused by name: %j", ([name, wrong]) =>
    withServer((options, data) => rejects(join({ ...options("a", data), ...wrong }), new RegExp(`${name}: `)))
  )

  it.live("the Promise API rejects with an Error that says why a join or a call failed", () =>
    withServer(async (options, data) => {
      const why = async (promise: Promise<unknown>): Promise<string> => {
        try {
          await promise
          return "nothing"
        } catch (error) {
          return error instanceof Error ? error.message : "no Error"
        }
      }
      const a = await join(options("a", data))
      assert.match(await why(join(options("a"))), /^the cluster shop has a node named a already/)
      assert.match(await why(whileDown((servers) => join({ ...options("b"), servers }))), /^cannot connect to NATS/)
      assert.match(await why(a.add(NaN)), /must be JSON/)
      assert.match(await why(a.add({ until: undefined })), /must be JSON .* nothing undefined/)
      await a.close()
      assert.strictEqual(await why(a.add(1)), "this node has left its cluster")
      assert.strictEqual(await why(a.known()), "this node has left its cluster")
      assert.deepStrictEqual(await first(1, a), [])
      assert.match(await why(join({ ...options("b"), cluster: "" })), /cluster is empty/)
    })
  )

  it.live("a node that has to leave logs why, and learned() and getSync throw that reason", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const logger = { warn: vi.fn<() => void>(), error: vi.fn<() => void>() }
        const gossip = yield* Effect.promise(() => join({ servers: url, cluster, node: "a", inMemory: true, logger }))
        const learning = yield* Effect.forkScoped(Effect.tryPromise(() => first(1, gossip)))
        const { connection } = yield* client(url)
        // An older process of the same name sends a heartbeat, and answers the challenge that follows.
        const rival = { type: "here", ...described, age: 3000, away: false }
        connection.subscribe("gossip.shop.a.a", ({ payload }) => {
          const { ask } = JSON.parse(Buffer.from(payload).toString())
          if (ask !== undefined) connection.publish("gossip.shop.a.a", JSON.stringify({ ...rival, echo: ask }))
        })
        connection.publish("gossip.shop.@members.a", JSON.stringify(rival))
        const { cause } = yield* Effect.flip(Fiber.join(learning))
        assert.match(String(cause), /has a node named a already/)
        assertEachMentions(logger.error.mock.calls.map(String), ["stopped", "has a node named a already"])
        assert.throws(() => gossip.map.getSync("k"), NameTaken)
      })
    )
  )
})
