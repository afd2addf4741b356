/**
 * Node.js programs in virtual time. Those in other languages have a suite of their own.
 */
import { readFileSync } from "node:fs"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../../../Mentions.ts"
import { root } from "../../../process/Executable.ts"
import { conformance, nodeFolder, observations, runEcho, waysOfWaiting } from "./Conformance.ts"

describe("a run in lock-step", () => {
  conformance("CommonJS", () => `${nodeFolder}/probe.cjs`)
  conformance("an ES module", () => `${nodeFolder}/probe.mjs`)

  waysOfWaiting(
    `${nodeFolder}/waits.cjs`,
    "gzip brotli streams webStreams digest pbkdf2 files blob lookup import wasm ports signal server notify " +
      "childSync child daemon worker idleWorker connection datagram watch watchFile wait100 waitAsync100 abort100 context100",
    { endlessChild: "child process", endlessWorker: "worker", endlessConnection: "TCP", stdinHandle: "standard input" }
  )

  it.live.each(["plain", "path", "subclass", "tty"])(
    "a node that opens its standard streams as sockets answers every request: %s",
    (way) =>
      Effect.gen(function* () {
        const history = yield* runEcho(`${nodeFolder}/sockets.cjs`, { args: [way], time_limit: 2000 })
        assert.isUndefined(history.unsupported)
        assert.isNotEmpty(history.operations)
        assert.isTrue(history.operations.every(({ ending }) => ending === "ok"))
      })
  )

  it.live("a node that reads standard input with a socket's onread is unsupported, and is told so", () =>
    Effect.gen(function* () {
      const { unsupported } = yield* runEcho(`${nodeFolder}/sockets.cjs`, { args: ["onread"] })
      assertMentions(unsupported?.reason, "standard input", "onread")
    })
  )

  it.live("a node whose reply waits for a file that another node writes is not blamed for the delay", () =>
    Effect.gen(function* () {
      const { unsupported } = yield* runEcho(`${nodeFolder}/waits.cjs`, {
        args: ["otherNode"],
        node_count: 2,
        time_limit: 20_000
      })
      assertMentions(unsupported?.reason, "watched file")
    })
  )

  it.live("every clock and source of randomness that this Node.js has is virtual, or named in the manual", () =>
    Effect.gen(function* () {
      const run = (seed: number) =>
        Effect.map(runEcho(`${nodeFolder}/sources.cjs`, { seed, time_limit: 1000 }), observations)
      const [first] = yield* run(1)
      const [second] = yield* run(1)
      const [other] = yield* run(2)
      assert.deepStrictEqual(first, second)
      for (const [name, drawn] of Object.entries(first.random)) assert.notDeepEqual(drawn, other.random[name], name)
      for (const [name, year] of Object.entries(first.years)) assert.strictEqual(year, 2030, name)
      for (const [name, ms] of Object.entries<number>(first.sleptMs)) assert.closeTo(ms, 100, 1, name)
      const manual = readFileSync(`${root}docs/tester/VIRTUAL-TIME.md`, "utf8")
      assert.isNotEmpty(first.others)
      assert.deepStrictEqual(
        first.others.filter((name: string) => !manual.includes(`${name}\``)),
        []
      )
    })
  )

  it.live("an import takes no virtual time, even if module hooks run in another thread", () =>
    Effect.gen(function* () {
      const hooks = `data:text/javascript,import { register } from "node:module"; register("data:text/javascript,")`
      const args = ["--import", hooks, `${nodeFolder}/waits.cjs`, "import"]
      const history = yield* runEcho(process.execPath, { args, time_limit: 2000 })
      for (const { tookMs } of observations(history)) assert.strictEqual(tookMs.import, 0)
    })
  )

  it.live("a node runs under Node's permission model, without leave to read its working directory", () =>
    Effect.gen(function* () {
      const args = ["--permission", `--allow-fs-read=${root}test`, `${nodeFolder}/waits.cjs`, "gzip"]
      const history = yield* runEcho(process.execPath, { args, time_limit: 2000 })
      assert.isEmpty(history.failures)
      for (const { tookMs } of observations(history)) assert.deepStrictEqual(tookMs, { gzip: 0 })
    })
  )

  it.live.each([
    ["spawn", "child process"],
    ["spawnSync", "blocked"]
  ])(
    "a launcher that starts the node by %s is unsupported, with advice to start the node itself",
    ([how = "", word = ""]) =>
      Effect.gen(function* () {
        const args = [how, `${nodeFolder}/probe.cjs`]
        const { unsupported } = yield* runEcho(`${nodeFolder}/launches.cjs`, { args, stepTimeoutMs: 4000 })
        assertMentions(unsupported?.reason, word)
        assertMentions(unsupported?.advice, "launcher", "--import")
      })
  )

  it.live("a program that exits without loading the virtual-time shim is reported as unsupported", () =>
    Effect.gen(function* () {
      const { unsupported } = yield* runEcho(process.execPath, { args: ["--no-such-option", "node.js"] })
      assertMentions(unsupported?.reason, "code 9", "shim")
    })
  )

  it.live("a node that computes for ever is reported at the real-time limit, even if it keeps reading the clock", () =>
    Effect.gen(function* () {
      const { failures = [] } = yield* runEcho(`${nodeFolder}/probe.cjs`, { args: ["hashes"], stepTimeoutMs: 2000 })
      assertMentions(failures[0]?.text, "never waits", "of real time")
    })
  )

  it.live("a program that implements the lockstep protocol itself runs in virtual time without a shim", () =>
    Effect.gen(function* () {
      const all = observations(yield* runEcho(`${nodeFolder}/speaks.sh`, { speaksLockstep: true, rate: 1 }))
      assert.isAbove(all.length, 1)
      for (const { now_ns, sent } of all) assert.closeTo((now_ns - all[0].now_ns) / 1e6, sent - all[0].sent, 0.001)
    })
  )
})
