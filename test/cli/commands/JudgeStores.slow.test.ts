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
const crashedLog = (exception: string) => entry(options) + entry(`Test crashed!\n${exception}\n\tat a.Frame(a.clj:1)`)
const history = ok(0, "write", "[0 1]")

describe("a run without a history", () => {
  it.live.each([
    { exception: nodeCrash, facts: ["n1", "7", "jepsen.log"] },
    {
      exception:
        "clojure.lang.ExceptionInfo: Expected node n1 to respond to an init message, but node did not respond. ",
      facts: ["n1", "init", "node-logs/n1.log"]
    },
    {
      exception:
        'java.io.IOException: Cannot run program "/opt/my node" (in directory "/tmp"): error=13, Permission denied',
      facts: ["/opt/my node", "Permission denied", "--bin"]
    },
    { exception: "clojure.lang.ExceptionInfo: Client read timeout", facts: ["Client read timeout", "jepsen.log"] }
  ])("judge names the cause of $exception", ({ exception, facts }) =>
    live(
      Effect.gen(function* () {
        const result = yield* run(["judge", yield* folderWith({ "jepsen.log": crashedLog(exception) })])
        assertRefused(result, ...facts)
        assert.notMatch(result.stderr, /Exception|Frame/)
      })
    )
  )

  it.live("after Ctrl-C, judge points to the end of the log, and promises no reason", () =>
    live(
      Effect.gen(function* () {
        const result = yield* run(["judge", yield* folderWith({ "jepsen.log": entry(options) })])
        assertRefused(result, "end", "jepsen.log")
        assert.notMatch(result.stderr, /why|crashed/)
      })
    )
  )
})

describe("a run whose setup failed", () => {
  const logged = (thread: string, text: string) => `2025-01-20 12:08:02,053{GMT}\tWARN\t[${thread}] ${text}\n`
  const rejected = (node: string, exception: string) =>
    logged(`${node} stdout`, `maelstrom.process: Error!\n${exception}\n\tat a.Frame(a.clj:1)`)
  const tearingDown = logged("jepsen node n0", "maelstrom.db: Tearing down n0")
  const crashed = (message: string, ...frames: ReadonlyArray<string>) =>
    entry(`Test crashed!\nclojure.lang.ExceptionInfo: ${[message, ...frames].join("\n\tat maelstrom.")}`)
  const initTimeout = crashed("Expected node n1 to respond to an init message, but node did not respond.")
  const notJson =
    "clojure.lang.ExceptionInfo: Node n1 printed a line to STDOUT which was not well-formed JSON:\n" +
    "2025-01-20 12:08:02,053 [main] app: hello\nDid you mean to encode this line as JSON?"
  const invalid = (what: string) =>
    `java.lang.AssertionError: Assert failed: Invalid ${what} for message #maelstrom.net.message.Message` +
    '{:id 2, :src "n1", :dest "c7", :body {:type "init_ok"}}\n(get queues (:dest m))'
  const refusalOf = Effect.fnUntraced(function* (log: string, ...facts: ReadonlyArray<string>) {
    const result = yield* run(["judge", yield* folderWith({ "jepsen.log": log })])
    assertRefused(result, ...facts)
    assert.notMatch(result.stderr, /Exception|Frame|queues/)
    return result.stderr
  })

  it.live.each([
    { exception: notJson, facts: ["well-formed JSON", "hello"] },
    {
      exception:
        "clojure.lang.ExceptionInfo: Malformed network message. Node n1 tried to send the following message via " +
        `STDOUT:\n\n{:src "n1",\n :body {:text "${"x".repeat(500)}"}}\n\nThis is malformed because:\n\n` +
        "{:dest missing-required-key}\n\nSee doc/protocol.md for more guidance.",
      facts: ["Malformed", ":dest missing-required-key"]
    },
    { exception: invalid("dest"), facts: ["Invalid dest", "c7"] },
    { exception: invalid("source"), facts: ["Invalid source"] },
    { exception: "java.lang.UnsupportedOperationException: nth not supported", facts: ["nth not supported"] }
  ])("judge quotes why Maelstrom rejected a line, and does not say that the node was silent: $facts", (one) =>
    live(
      Effect.gen(function* () {
        const log = rejected("n1", one.exception) + tearingDown + initTimeout
        for (const text of [log, log.replaceAll("\n", "\r\n")]) {
          assert.notMatch(yield* refusalOf(text, "init", "n1", "rejected", ...one.facts), /did not\s+answer|flush/)
        }
      })
    )
  )

  it.live("a rejected line is found in a log in JSON", () => {
    const entries = [
      { logger_name: "maelstrom.process", thread_name: "n1 stdout", message: "Error!", stack_trace: invalid("dest") },
      { message: "Test crashed!", stack_trace: "a.B: Expected node n1 to respond to an init message" }
    ]
    return live(refusalOf(entries.map((one) => JSON.stringify(one)).join("\n"), "n1", "Invalid dest"))
  })

  it.live.each([
    { what: "in the teardown", log: tearingDown + rejected("n1", invalid("dest")) },
    { what: "as its client closed", log: rejected("n1", 'a.B: No such node in network: "c7"') }
  ])("a reply that Maelstrom rejected $what is called late, and the advice to flush stays", ({ log }) =>
    live(refusalOf(log + initTimeout, "n1", "flush", "after the timeout", "c7"))
  )

  it.live.each([
    { what: "another node's rejected line", log: rejected("n0", invalid("dest")) },
    { what: "a line on stderr", log: logged("n1 stderr", "maelstrom.process: Error!") }
  ])("$what does not explain why n1 left init unanswered", ({ log }) =>
    live(Effect.map(refusalOf(log + initTimeout, "n1", "in_reply_to"), (text) => assert.notInclude(text, "rejected")))
  )

  const topology = "workload.broadcast$fn__1$topology_BANG___2.invoke"
  const init = "db$db$reify__3.setup_BANG_"
  const error = 'throw+: {:type :rpc-error, :code 10, :name :not-supported, :body {:text "no handler"}}'
  const malformed =
    "Malformed RPC response. Maelstrom sent node n0 the following request:\n... but instead received\n\n{:a 1}\n\n" +
    "This is malformed because:\n\n{:a disallowed-key}\n\nSee doc/protocol.md for more guidance."

  it.live.each([
    { log: crashed("Client read timeout", topology), facts: ["topology", "timed out"] },
    { log: crashed(error, topology), facts: ["topology", "not-supported", "no handler"] },
    { log: crashed(malformed, topology), facts: ["topology", ":a disallowed-key"] },
    { log: crashed(error, init), facts: ["init", "no handler"] },
    { log: rejected("n1", notJson) + crashed("Client read timeout", topology), facts: ["topology", "n1", "hello"] },
    { log: rejected("n1", notJson), facts: ["end", "jepsen.log", "n1", "hello"] }
  ])("judge says where the run stopped, and why: $facts", ({ facts, log }) => live(refusalOf(log, ...facts)))
})

describe("a store with several runs", () => {
  const oldest = "lin-kv/20250120T090000.000Z"
  const older = "lin-kv/20250120T100000.000Z"
  const wrong = ok(0, "read", "[0 nil]", "[0 9]")
  const storeWith = Effect.fnUntraced(function* (files: Record<string, string>, hasLinks = true) {
    const fs = yield* FileSystem.FileSystem
    const store = yield* folderWith({ [`${oldest}/history.edn`]: wrong, [`${older}/history.edn`]: history, ...files })
    if (!hasLinks) return store
    yield* fs.symlink(`${store}/${older}`, `${store}/lin-kv/latest`)
    yield* fs.symlink(older, `${store}/latest`)
    return store
  })
  const exitCodes = (store: string, ...folders: ReadonlyArray<string>) =>
    Effect.forEach(folders, (folder) => Effect.map(run(["judge", `${store}/${folder}`]), ({ exitCode }) => exitCode))

  it.live.each([
    { what: "a crash", name: "jepsen.log", text: crashedLog(nodeCrash), facts: ["n1"], hasLinks: true },
    { what: "a log without a crash", name: "jepsen.log", text: entry(options), facts: [], hasLinks: true },
    { what: "no log either", name: "test.jepsen", text: "", facts: [], hasLinks: false }
  ])("if the newest run has no history, but $what, judge refuses the store, and names both runs", (one) =>
    live(
      Effect.gen(function* () {
        const newest = "lin-kv/20250120T110000.000Z"
        const store = yield* storeWith({ [`${newest}/${one.name}`]: one.text }, one.hasLinks)
        for (const folder of [store, `${store}/lin-kv`]) {
          assertRefused(yield* run(["judge", folder]), newest, ...one.facts, older)
        }
        assert.deepStrictEqual(yield* exitCodes(store, older), [0])
      })
    )
  )

  it.live("a newer run without a history concerns the store's link latest, but not another workload", () =>
    live(
      Effect.gen(function* () {
        const store = yield* storeWith({ "echo/20250120T110000.000Z/jepsen.log": "" })
        assert.deepStrictEqual(yield* exitCodes(store, "", "echo", "latest", "latest/history.edn"), [2, 2, 2, 2])
        assert.deepStrictEqual(yield* exitCodes(store, "lin-kv", "lin-kv/latest", older), [0, 0, 0])
      })
    )
  )

  it.live.each([
    { what: "an earlier run without a history", file: "20250120T093000.000Z/jepsen.log", exitCode: 0 },
    {
      what: "a run whose local time is later, but which began earlier",
      file: "20250120T150000.000+0530/a",
      exitCode: 0
    },
    { what: "a failed run whose local time is earlier", file: "20250120T070000.000-0400/history.edn", exitCode: 1 }
  ])("a store without links stands for its newest run, also with $what", ({ exitCode, file }) =>
    live(
      Effect.gen(function* () {
        const store = yield* storeWith({ [`lin-kv/${file}`]: wrong }, false)
        assert.deepStrictEqual(yield* exitCodes(store, "", "lin-kv"), [exitCode, exitCode])
      })
    )
  )
})

describe("a log in JSON", () => {
  const jsonLog = (...entries: ReadonlyArray<object>) =>
    entries.map((fields) => `${JSON.stringify({ logger_name: "jepsen.core", level: "INFO", ...fields })}\n`).join("")
  const crash = { message: "Test crashed!", stack_trace: `${nodeCrash}\n\nboom` }

  it.live("a crash fails the run, even if the log ends in the middle of a line", () =>
    live(
      Effect.gen(function* () {
        const log = `${jsonLog({ message: options }, crash)}{"message": "cut o`
        const result = yield* run(["judge", yield* folderWith({ "history.edn": history, "jepsen.log": log })])
        assertMentions(result.stdout, "n1", "7", "jepsen.log", "NOT VALID")
        assert.include(result, { exitCode: 1, stderr: "" })
      })
    )
  )

  it.live("without a history, the refusal names the crash", () =>
    live(
      Effect.gen(function* () {
        assertRefused(yield* run(["judge", yield* folderWith({ "jepsen.log": jsonLog(crash) })]), "n1", "7")
      })
    )
  )

  it.live("the run's options apply, and a node's line that quotes a crash changes nothing", () =>
    live(
      Effect.gen(function* () {
        const log = jsonLog(
          { message: "Running test:\n{:args []\n :workload :txn-rw-register\n :consistency-models [:read-committed]}" },
          ...[crash.message, nodeCrash].map((message) => ({ logger_name: "maelstrom.process", message }))
        )
        const folder = yield* folderWith({ "history.edn": ok(0, "txn", "[[:w 1 1]]"), "jepsen.log": log })
        const { stderr, stdout } = yield* run(["judge", "--json", folder])
        assert.deepInclude(JSON.parse(stdout), { valid: true, consistency_models: ["read-committed"] })
        assert.isEmpty(stderr)
      })
    )
  )

  it.live.each([
    { what: "an ordinary log that quotes JSON", files: { "jepsen.log": entry(options) + jsonLog(crash) } },
    { what: "an empty log", files: { "jepsen.log": "" } },
    { what: "no log", files: {} }
  ])("a folder with $what is valid, and gets no warning", ({ files }) =>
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
