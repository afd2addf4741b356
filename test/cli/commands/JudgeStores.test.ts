/** `judge` on Maelstrom's store, if a run has no history, a log in JSON, or timeouts that its clients did not catch. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { event, ok } from "../../harness/readers/Fixtures.ts"
import { assertMentions } from "../../Mentions.ts"
import { assertRefused, live } from "../../process/Executable.ts"
import { run } from "../CommandLine.ts"
import { folderWith, judge } from "./Judging.ts"

const entry = (text: string) => `2025-01-20 12:08:02,053{GMT}\tWARN\t[jepsen test runner] jepsen.core: ${text}\n`
const options = 'Running test:\n{:args []\n :workload :lin-kv\n :nodes ["n0" "n1"]}'
const nodeCrash = "clojure.lang.ExceptionInfo: Node n1 crashed with exit status 7. Before crashing, it wrote to STDOUT:"
const logs = {
  plain: entry(options),
  crashed: entry(options) + entry(`Test crashed!\n${nodeCrash}`),
  otherException: entry(options) + entry("Test crashed!\njava.io.IOException: Cannot run program")
}
const history = ok(0, "write", "[0 1]")

describe("a run without a history", () => {
  it.live("judge names the node that crashed, and its exit status", () =>
    live(
      Effect.gen(function* () {
        const result = yield* run(["judge", yield* folderWith({ "jepsen.log": logs.crashed })])
        assertRefused(result)
        assertMentions(result.stderr, "n1", "7", "jepsen.log")
      })
    )
  )

  it.live.each([
    { what: "Ctrl-C", log: logs.plain },
    { what: "another exception", log: logs.otherException }
  ])("after $what, judge points to the end of the log, and neither quotes nor promises a reason", ({ log }) =>
    live(
      Effect.gen(function* () {
        const result = yield* run(["judge", yield* folderWith({ "jepsen.log": log })])
        assertRefused(result)
        assertMentions(result.stderr, "end", "jepsen.log")
        assert.notMatch(result.stderr, /why|crashed|Cannot run|Exception/)
      })
    )
  )
})

describe("a store with an older run and a latest run", () => {
  const [older, latest] = ["20250120T100000.000Z", "20250120T110000.000Z"]
  const storeWith = Effect.fnUntraced(function* (name: string, text: string) {
    const fs = yield* FileSystem.FileSystem
    const store = yield* folderWith({ [`lin-kv/${older}/history.edn`]: history, [`lin-kv/${latest}/${name}`]: text })
    yield* fs.symlink(latest, `${store}/lin-kv/latest`)
    yield* fs.symlink(`lin-kv/${latest}`, `${store}/latest`)
    return store
  })

  it.live.each([
    { what: "a crash", name: "jepsen.log", text: logs.crashed },
    { what: "a log without a crash", name: "jepsen.log", text: logs.plain },
    { what: "no log either", name: "test.jepsen", text: "" }
  ])("if the latest run has no history, but $what, the store's folders get that run's message", ({ name, text }) =>
    live(
      Effect.gen(function* () {
        const store = yield* storeWith(name, text)
        const own = `${store}/lin-kv/${latest}`
        const { stderr } = yield* run(["judge", own])
        for (const folder of [store, `${store}/lin-kv`]) {
          assertRefused(yield* run(["judge", folder]), stderr.replace(own, `${folder}/latest`))
        }
      })
    )
  )

  it.live.each([
    { newest: "lin-kv", name: "jepsen.log", warns: [true, true, false] },
    { newest: "echo", name: "jepsen.log", warns: [true, false, false] },
    { newest: "lin-kv", name: "history.edn", warns: [false, false, false] }
  ])("if only the link current leads to a run of $newest with $name, judge takes latest, and warns $warns", (one) =>
    live(
      Effect.gen(function* () {
        const [fs, store] = [yield* FileSystem.FileSystem, yield* storeWith("history.edn", history)]
        const current = `${one.newest}/20250120T120000.000Z`
        yield* fs.makeDirectory(`${store}/${current}`, { recursive: true })
        yield* fs.writeFileString(`${store}/${current}/${one.name}`, "")
        yield* fs.symlink(current, `${store}/current`)
        const results = yield* Effect.forEach(["", "/lin-kv", "/latest"], (folder) => run(["judge", store + folder]))
        assert.deepStrictEqual(
          results.map(({ exitCode, stderr }) => [exitCode, stderr.includes(current)]),
          one.warns.map((warns) => [0, warns])
        )
      })
    )
  )

  it.live.each([
    { current: latest, isNamed: false },
    { current: "20250120T120000.000Z", isNamed: true }
  ])("if the latest run has crashed, and current is $current, the refusal names it: $isNamed", ({ current, isNamed }) =>
    live(
      Effect.gen(function* () {
        const [fs, store] = [yield* FileSystem.FileSystem, yield* storeWith("jepsen.log", logs.crashed)]
        yield* fs.makeDirectory(`${store}/lin-kv/${current}`, { recursive: true })
        yield* fs.writeFileString(`${store}/lin-kv/${current}/jepsen.log`, "", { flag: "a" })
        yield* fs.symlink(`lin-kv/${current}`, `${store}/current`)
        for (const folder of [store, `${store}/lin-kv`]) {
          const result = yield* run(["judge", folder])
          assertRefused(result, "n1")
          assert.strictEqual(result.stderr.includes(current), isNamed)
        }
      })
    )
  )

  it.live("if the latest run was deleted, judge advises the older run", () =>
    live(
      Effect.gen(function* () {
        const [fs, store] = [yield* FileSystem.FileSystem, yield* storeWith("jepsen.log", logs.crashed)]
        yield* fs.remove(`${store}/lin-kv/${latest}`, { recursive: true })
        assertRefused(yield* run(["judge", `${store}/lin-kv`]), older)
      })
    )
  )
})

describe("a log in JSON", () => {
  const jsonLog = [{ message: options }, { message: "Test crashed!", stack_trace: nodeCrash }]
    .map((fields) => `${JSON.stringify({ "@timestamp": "2025-01-20T12:08:02.053Z", ...fields })}\n`)
    .join("")

  it.live("judge warns that it has read neither the options nor a crash, but not if it is given the file", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* folderWith({ "history.edn": history, "jepsen.log": jsonLog })
        const { exitCode, stderr, stdout } = yield* run(["judge", "--json", folder])
        assertMentions(stderr, "warning", "jepsen.log", "options", "crashed", "--logging-json")
        assert.deepStrictEqual([exitCode, JSON.parse(stdout).valid], [0, true])
        assert.include(yield* run(["judge", `${folder}/history.edn`]), { exitCode: 0, stderr: "" })
      })
    )
  )

  it.live("without a history, the refusal says that the log was not read", () =>
    live(
      Effect.gen(function* () {
        assertRefused(yield* run(["judge", yield* folderWith({ "jepsen.log": jsonLog })]), "--logging-json")
      })
    )
  )

  it.live("the rules for a folder still apply, so the run fails if no write succeeded", () =>
    live(
      Effect.gen(function* () {
        const failed = event(0, "invoke", "write", "[0 1]") + event(0, "fail", "write", "[0 1]")
        const folder = yield* folderWith({ "history.edn": failed, "jepsen.log": jsonLog })
        assert.strictEqual((yield* run(["judge", folder])).exitCode, 1)
      })
    )
  )

  it.live.each([
    { what: "an ordinary log that quotes JSON", files: { "jepsen.log": logs.plain + jsonLog } },
    { what: "an empty log", files: { "jepsen.log": "" } },
    { what: "no log", files: {} }
  ])("a folder with $what gets no warning", ({ files }) =>
    live(
      Effect.gen(function* () {
        const folder = yield* folderWith({ "history.edn": history, ...files })
        assert.include(yield* run(["judge", folder]), { exitCode: 0, stderr: "" })
      })
    )
  )
})

describe("a final read that failed", () => {
  const uncaught = '"indeterminate: Client read timeout"'
  const judgeWith = (flags: string, error: string) =>
    judge(
      flags,
      ok(0, "add", "1") +
        event(0, "invoke", "read", "nil", ":final? true") +
        event(0, "info", "read", "nil", `:error ${error}`)
    )

  it.live.each(["g-set", "g-counter", "pn-counter"])("in %s, an uncaught timeout reads like :net-timeout", (name) =>
    live(
      Effect.gen(function* () {
        assert.deepStrictEqual(yield* judgeWith(`-w ${name}`, uncaught), yield* judgeWith(`-w ${name}`, ":net-timeout"))
        const { stdout } = yield* judgeWith(`-w ${name} --json`, uncaught)
        assert.include(JSON.parse(stdout).signature, "final-read-failed: timeout")
      })
    )
  )

  it.live.each([
    `[:unknown ${uncaught}]`,
    `[nil ${uncaught}]`,
    JSON.stringify(`indeterminate: throw+: {:type :rpc-error, :code 11, :body {:text ${uncaught}}}`)
  ])("a node's error that quotes a timeout stays an error: %s", (error) =>
    live(
      Effect.map(judgeWith("-w g-counter --json", error), ({ stdout }) =>
        assert.include(JSON.parse(stdout).signature, "final-read-failed: error")
      )
    )
  )
})
