/** `join` inside an application: its logger, its signal, its errors and its synchronous reads. */
import { getEventListeners } from "node:events"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { setTimeout } from "node:timers/promises"
import { assert, describe, expect, it, onTestFinished, vi } from "@effect/vitest"
import * as Arr from "effect/Array"
import {
  AbortError,
  HasLeft,
  join,
  type JoinedNode,
  JournalError,
  type LoopOptions,
  MapError,
  type StandaloneOptions
} from "../../../src/promises.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"

const emptyFolder = () => {
  const folder = mkdtempSync(`${tmpdir()}/join-`)
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

const start = async (options: object = {}) => {
  const node = await join({ standalone: true, inMemory: !("data" in options), ...options } as StandaloneOptions)
  onTestFinished(node.close)
  return node
}

/** Like pino, it needs `this`, and would take a second argument for a value to interpolate. */
class ApplicationLogger {
  readonly lines: Array<string> = []
  info(...args: ReadonlyArray<unknown>) {
    this.lines.push(`info ${JSON.stringify(args)}`)
  }
  warn(...args: ReadonlyArray<unknown>) {
    this.lines.push(`warn ${JSON.stringify(args)}`)
  }
  error(...args: ReadonlyArray<unknown>) {
    this.lines.push(`error ${JSON.stringify(args)}`)
  }
}

describe("the logger", () => {
  /** Makes a node log a warning and an ordinary event, and returns what went to standard error. */
  const stderrWith = async (logger: object | undefined) => {
    const stderr = vi.spyOn(console, "error").mockReturnValue()
    onTestFinished(() => stderr.mockRestore())
    const { close, map } = await start({ logger, maxMemoryMb: 1 })
    await map.put("first", "x".repeat(700_000))
    await expect(map.put("second", "x".repeat(700_000))).rejects.toThrow(MapError)
    await close()
    return stderr.mock.calls.map(String)
  }

  it("an application's logger gets each line as one text, which names options and no flags", async () => {
    const logger = new ApplicationLogger()
    assert.isEmpty(await stderrWith(logger))
    assertEachMentions(logger.lines.slice(-2), ['warn ["', "the option maxMemoryMb", '"]'], ['info ["', "drops 1 key"])
    assert.notInclude(logger.lines.join(), "--")
  })

  it.each([
    ["no logger", undefined],
    ["a logger that throws", { warn: assert.fail, error: assert.fail }]
  ])("with %s, warnings go to standard error, and ordinary events nowhere", async (_, logger) =>
    assertEachMentions(await stderrWith(logger), ["WARN", "maxMemoryMb"])
  )
})

it.each([{ logger: console.log }, { logger: { warn: console.log } }, { signal: new AbortController() }])(
  "join refuses the option %o by its name",
  (options) => expect(start(options)).rejects.toThrow(`options.${Object.keys(options).join()}: `)
)

describe("the signal", () => {
  it.each(["before", "during"])("an abort %s a join rejects with its reason, and frees the folder", async (when) => {
    const data = emptyFolder()
    const controller = new AbortController()
    const reason = new Error("enough")
    if (when === "before") controller.abort(reason)
    const joining = start({ data, signal: controller.signal })
    controller.abort(reason)
    await expect(joining).rejects.toBe(reason)
    await start({ data })
  })

  it("an abort after the join leaves the node running", async () => {
    const controller = new AbortController()
    const { map } = await start({ signal: controller.signal })
    controller.abort()
    await setTimeout(20)
    assert.isString(await map.put("k", 1))
  })
})

describe.each<readonly [string, (node: JoinedNode, options: LoopOptions) => AsyncIterable<unknown>]>([
  ["watch", ({ map }, options) => map.watch("", options)],
  ["mirror", ({ map }, options) => map.mirror("", options)],
  ["learned", ({ learned }, options) => learned(options)]
])("the signal of %s", (name, loopOf) => {
  /** A loop with two elements to yield, and for `mirror` a `synced` event. */
  const startLoop = async (options: unknown) => {
    const node = await start()
    await Promise.all([node.map.put("a", 1), node.map.put("b", 1), node.add(1), node.add(2)])
    return loopOf(node, options as LoopOptions)[Symbol.asyncIterator]()
  }

  it.each([0, 1])(`after %i elements, an abort makes ${name} throw an AbortError, and not yield`, async (count) => {
    const controller = new AbortController()
    const loop = await startLoop({ signal: controller.signal })
    if (count === 1) await loop.next()
    controller.abort("enough")
    await expect(loop.next()).rejects.toMatchObject({ name: "AbortError", cause: "enough" })
  })

  it(`an abort ends a ${name} that waits for a change`, async () => {
    const controller = new AbortController()
    const loop = await startLoop({ signal: controller.signal })
    for await (const _ of Arr.range(1, name === "mirror" ? 3 : 2)) await loop.next()
    const waiting = loop.next()
    await setTimeout(5)
    controller.abort()
    await expect(waiting).rejects.toThrow(AbortError)
  })

  it(`after an abort, ${name} leaves no listener on its signal, and throws only once`, async () => {
    const controller = new AbortController()
    const loop = await startLoop({ signal: controller.signal })
    await loop.next()
    controller.abort()
    await expect.poll(() => getEventListeners(controller.signal, "abort")).toEqual([])
    await expect(loop.next()).rejects.toThrow(AbortError)
    assert.isTrue((await loop.next()).done)
  })

  it.each(["return", "throw"] as const)(`an abort after %s does not make ${name} throw`, async (method) => {
    const controller = new AbortController()
    const loop = await startLoop({ signal: controller.signal })
    await loop.next()
    await Promise.allSettled([loop[method]?.()])
    controller.abort()
    assert.isTrue((await loop.next()).done)
  })

  it(`${name} leaves no listener on its signal after a break`, async () => {
    const { signal } = new AbortController()
    const loop = await startLoop({ signal })
    await loop.next()
    await loop.return?.()
    assert.isEmpty(getEventListeners(signal, "abort"))
  })

  it.each([[AbortSignal.abort()], [{ signal: new AbortController() }], [{ singal: undefined }], [null]])(
    `${name} refuses options that would not end it (%#)`,
    async (options) => expect((await startLoop(options)).next()).rejects.toThrow(TypeError)
  )
})

it("await using closes the node at the end of the block", async () => {
  const { map } = await (async () => {
    await using node = await join({ standalone: true, inMemory: true })
    return node
  })()
  assert.throws(() => map.getSync("k"), HasLeft)
})

it("after close(), every read and write fails with HasLeft, and every loop ends", async () => {
  const node = await start()
  const { map } = node
  const [{ withdraw }] = await Promise.all([map.announce("a", 1), map.put("k", 1), node.add(1)])
  const loops = () => [map.watch(), map.mirror(), node.learned()].map((loop) => loop[Symbol.asyncIterator]())
  const unstarted = loops()
  const waiting = map.watch("none")[Symbol.asyncIterator]().next()
  await node.close()
  const ends = await Promise.all([waiting, ...[...unstarted, ...loops()].map((loop) => loop.next())])
  assert.isTrue(ends.every(({ done }) => done))
  const reads = [map.get("k"), map.entries("k"), map.list(), node.has(1), node.known(), node.members(), node.status()]
  const writes = [map.put("k", 1), map.remove("k"), map.removePrefix("k"), map.announce("k", 1), node.add(1)]
  await Promise.all([...reads, ...writes, node.ready()].map((call) => expect(call).rejects.toThrow(HasLeft)))
  assert.throws(() => map.getSync("k"), HasLeft)
  await Promise.all([node.close(), node.closed(), withdraw()])
})

it("a refusal of the journal is a JournalError that names the option, and no flag", async () => {
  const data = emptyFolder()
  await (await start({ data, node: "earlier" })).close()
  const error = await start({ data }).catch((thrown) => thrown)
  assert.instanceOf(error, JournalError)
  assertMentions(error.message, "the option node", "earlier")
  assert.notInclude(`${error.message} ${error.stack}`, "--node")
})

describe.each(["in memory", "on disk"])("getSync at a node %s", (where) => {
  const startMap = async () => (await start(where === "on disk" ? { data: emptyFolder() } : {})).map

  it(`getSync sees every write whose promise has resolved, also among concurrent writers (${where})`, async () => {
    const map = await startMap()
    const write = async (key: string) => {
      for await (const value of Arr.range(1, 10)) {
        await map.put(key, value)
        assert.strictEqual(map.getSync(key), value)
      }
      await (key < "4" ? map.remove(key) : map.removePrefix(key))
      assert.isUndefined(map.getSync(key))
      const { withdraw } = await map.announce(key, null)
      assert.isNull(map.getSync(key))
      await withdraw()
      assert.isUndefined(map.getSync(key))
    }
    await Promise.all(Arr.range(1, 8).map((index) => write(String(index))))
  })

  it(`getSync returns a copy, and hides a key that expires while the event loop is blocked (${where})`, async () => {
    const map = await startMap()
    const value = { list: [1], text: "x".repeat(20_000) }
    await Promise.all([map.put("k", value), map.put("brief", 1, { ttl: 30 })])
    Object(map.getSync("k")).list.push(2)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 40)
    assert.deepStrictEqual([map.getSync("k"), map.getSync("brief")], [value, undefined])
    assert.throws(() => map.getSync(1 as never), MapError)
  })
})

it("getSync shows a write only once it is committed, and the journal's keys right after a restart", async () => {
  const data = emptyFolder()
  const { close, map } = await start({ data })
  const writing = map.put("k", 1)
  assert.isUndefined(map.getSync("k"))
  await writing
  await close()
  assert.strictEqual((await start({ data })).map.getSync("k"), 1)
})

describe("undefined in a value", () => {
  it.each(["put", "announce"] as const)("%s drops a field that is undefined, at any depth", async (method) => {
    const { map } = await start()
    await map[method]("k", { a: undefined, b: [{ c: undefined, d: null }] })
    assert.deepStrictEqual(await map.get("k"), { b: [{ d: null }] })
  })

  const cyclic: Record<string, unknown> = { a: undefined }
  Object.assign(cyclic, { left: cyclic, right: cyclic })

  it.each([[undefined], [[undefined]], [{ a: undefined, b: NaN }], [{ a: undefined, b: new Date(0) }], [cyclic]])(
    "put still refuses a value that JSON would alter otherwise (%#)",
    async (value) => expect((await start()).map.put("k", value as object)).rejects.toThrow(MapError)
  )
})

it("join reads its options at once, so that one object can serve for several nodes", async () => {
  const options = { standalone: true, inMemory: true, node: "a" } as const
  const joining = join(options)
  Object.assign(options, { node: "b" })
  await using node = await joining
  assert.strictEqual((await node.status()).node, "a")
})
