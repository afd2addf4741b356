/**
 * The `judge` command: input files, output and exit codes.
 */
import { gzipSync } from "node:zlib"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as RunFiles from "../../../src/cli/output/RunFiles.ts"
import { histories, lines } from "../../harness/checker/Jepsen.ts"
import * as Proxy from "../../harness/checker/Proxy.ts"
import { assertMentions } from "../../Mentions.ts"
import { run, simulate } from "../CommandLine.ts"
import { event, maelstromHistories, maelstromHistory, ok } from "../../harness/readers/Fixtures.ts"
import { assertRefused, emptyFolder, live } from "../../process/Executable.ts"
import { echo, folderWith, judge, right } from "./Judging.ts"

/** The beginning of a `jepsen.log` with these options, laid out as Jepsen prints them. */
const jepsenLog = (...options: ReadonlyArray<string>): string =>
  [
    "2025-01-20 12:08:02,053{GMT}\tINFO\t[jepsen test runner] jepsen.core: Running test:",
    "{:args []",
    " :db",
    ' #object[maelstrom.db$db$reify__1\n         "0x3c"\n         {:nodes ["other"]\n          :concurrency 9 ...}]',
    ...options.map((option) => ` ${option}`),
    " :topology :grid}\n"
  ].join("\n")

const saved = (workload: string, name: string): string => {
  const found = histories(workload).find((one) => one.name === name)
  if (found === undefined) throw new Error(`there is no history ${name}`)
  return lines(found)
}

describe("judge", () => {
  it.live(
    "a history alone keeps Maelstrom's verdict, and a stale read is a warning that costs it the strictest model",
    () =>
      live(
        Effect.gen(function* () {
          const steps = [
            ["w", 0, 1],
            ["w", 0, 2],
            ["r", 0, 1]
          ]
          const history = steps.map((step, index) =>
            echo({
              f: "txn",
              request: { txn: [step] },
              reply: { txn: [step] },
              invoked: 10 * index,
              completed: 10 * index + 1
            })
          )
          const { exitCode, stdout } = yield* judge("", history.join("\n"))
          assertMentions(stdout, "stale-read", "valid", "satisfies", "serializable")
          assert.notInclude(stdout.slice(stdout.indexOf("satisfies")), "strict")
          const verdict = JSON.parse((yield* judge("--json", history.join("\n"))).stdout)
          assert.deepInclude({ ...verdict, exitCode }, { valid: true, complete: true, signature: [], exitCode: 0 })
        })
      )
  )

  it.live("judge refuses a history of the map workload, and points to simulate", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stderr } = yield* judge("", echo({ f: "map_get", request: { key: "a" }, reply: {} }))
        assert.strictEqual(exitCode, 2)
        assertMentions(stderr, "workload map", "simulate")
      })
    )
  )

  it.live("judge shows the transactions that prove an anomaly, and which models are satisfied", () =>
    live(
      Effect.gen(function* () {
        const {
          exitCode,
          lines: printed,
          stdout
        } = yield* judge("-w txn-list-append", saved("txn-list-append", "lost-update"))
        assert.strictEqual(exitCode, 1)
        assert.match(stdout, /^G-single-item: .*#1\s+read\s+1\s+of\s+key\s+1\b.*#2\s+replaced/ms)
        assert.include(stdout, '\n  #1 n2, 4–11 ms: txn {"txn": [["r", 1, [1]], ["append", 1, 3]]}\n')
        assertMentions(stdout, "NOT VALID", "read-uncommitted and read-committed")
        assert.isEmpty(printed.filter((line) => line.length > 80))
      })
    )
  )

  it.live("judge names the client if a history does not record the node", () =>
    live(
      Effect.gen(function* () {
        const cas = { process: 3, f: "cas", request: { key: 1, from: 0, to: 3 }, ending: "ok", reply: {} }
        const { stdout } = yield* judge("-w lin-kv", JSON.stringify({ ...cas, invoked: 1, completed: 2 }))
        assert.include(stdout, "\n  #1 c3, 1–2 ms: cas ")
      })
    )
  )

  it.live("judge checks the requested consistency models, and prints JSON", () =>
    live(
      Effect.gen(function* () {
        const history = saved("txn-list-append", "lost-update")
        const flags = "-w txn-list-append --json --consistency-models"
        const committed = yield* judge(`${flags} read-uncommitted,read-committed`, history)
        assert.deepInclude(JSON.parse(committed.stdout), { workload: "txn-list-append", valid: true, problems: [] })
        assert.strictEqual(committed.exitCode, 0)
        const both = yield* judge(`${flags} read-committed,snapshot-isolation`, gzipSync(history))
        assert.deepInclude(JSON.parse(both.stdout), { valid: false })
        assert.strictEqual(both.exitCode, 1)
      })
    )
  )

  it.live.each([
    { what: "not JSON", text: `${right}\n{"f": nothing}\n`, stderr: /^maelstrom-gossip: FILE: line 2: not JSON \(/ },
    { what: "without a field", text: '{"f": "echo", "ending": "ok"}', stderr: /FILE: line 1: invoked: / },
    { what: "with a wrong field", text: `\n${echo({ invoked: "1" })}`, stderr: /FILE: line 2: invoked: / },
    {
      what: "of another workload",
      text: echo({ f: "txn" }),
      stderr: /line 1: f: the workload echo has no request txn/
    },
    { what: "with a wrong request", text: echo({ request: {} }), stderr: /line 1: request\.echo: / },
    { what: "with a wrong reply", text: echo({ request: { echo: 1 }, reply: {} }), stderr: /line 1: reply\.echo: / },
    {
      what: "that completes before it is invoked",
      text: `${right}\n${echo({ invoked: 100 })}`,
      stderr: /FILE: line 2: completed \(2\) is before invoked \(100\)/
    },
    {
      what: "compressed and truncated",
      text: gzipSync(right).subarray(0, 20),
      stderr: /FILE: cannot be decompressed \(/
    }
  ])("judge rejects a line $what with exit code 2, and gives its location", ({ stderr, text }) =>
    live(
      Effect.gen(function* () {
        const result = yield* judge("-w echo", text)
        assert.match(result.stderr, stderr)
        assert.deepStrictEqual([result.exitCode, result.stdout], [2, ""])
      })
    )
  )

  it.live("judge rejects a missing file, and consistency models for a workload without transactions", () =>
    live(
      Effect.gen(function* () {
        const missing = yield* run(["judge", "/nowhere/operations.jsonl"])
        assert.match(missing.stderr, /^maelstrom-gossip: \/nowhere\/operations\.jsonl: ENOENT/)
        const models = yield* judge("-w echo --consistency-models serializable", right)
        assert.match(models.stderr, /--consistency-models: works only with transactions, not with echo\n$/)
        assert.deepStrictEqual([missing.exitCode, models.exitCode], [2, 2])
      })
    )
  )
})

describe("judge on large integers", () => {
  const line = (f: string, invoked: number | bigint, request: string, reply: string) =>
    `{"client":"a","f":"${f}","request":{${request}},"invoked":${invoked},"completed":${invoked},"ending":"ok","reply":{${reply}}}\n`
  const ids = (...all: ReadonlyArray<string>) => all.map((id, at) => line("generate", at, "", `"id":${id}`)).join("")
  const register = (written: string, read: string) =>
    line("write", 1, `"key":0,"value":${written}`, "") + line("read", 2, '"key":0', `"value":${read}`)

  it.live.each([
    { what: "distinct 64-bit ids", valid: true, history: ids("1798223268526000001", "1798223268526000002") },
    { what: "an id and its digits as a string", valid: true, history: ids("9007199254740993", '"9007199254740993"') },
    { what: "a read of the value written", valid: true, history: register("9007199254740993", "9007199254740993") },
    { what: "a read of the nearest float", valid: false, history: register("9007199254740993", "9007199254740992") },
    { what: "1.0 for 1 in operations.jsonl", valid: true, history: register("1", "1.0") },
    {
      what: "a set in another order",
      valid: true,
      history: ok(0, "write", "#{1 2 3}") + ok(0, "read", "nil", "#{3 1 2}")
    },
    { what: "1.0 for 1 in EDN", valid: false, history: ok(0, "write", "1") + ok(0, "read", "nil", "1.0") },
    {
      what: "a rounded broadcast in EDN",
      valid: false,
      history: ok(0, "broadcast", "9007199254740993") + ok(0, "read", "nil", "[9007199254740992]")
    },
    {
      what: "a stale read with times 1 ns apart since 1970",
      valid: false,
      history:
        line("write", 1798223268526000001n, '"key":0,"value":1', "") +
        line("write", 1798223268526000002n, '"key":0,"value":2', "") +
        line("read", 1798223268526000003n, '"key":0', '"value":1')
    }
  ])("judge compares large integers exactly: a history with $what has valid: $valid", ({ history, valid }) =>
    live(Effect.map(judge("--json", history), ({ stdout }) => assert.strictEqual(JSON.parse(stdout).valid, valid)))
  )

  it.live.each([
    {
      what: "a keyword and the string of its name",
      history: ok(0, "write", ":a") + ok(0, "read", "nil", '"a"'),
      fact: "keyword"
    },
    { what: "a repeated key", history: ids('1,"\\u0069d":2'), fact: '"id" twice' },
    { what: "a string that looks like a sealed number", history: ids('"\uFDD09007199254740993"'), fact: "U+FDD0" }
  ])("a history with $what is refused, since it would be misread", ({ fact, history }) =>
    live(
      Effect.map(judge("", history), ({ exitCode, stderr }) => {
        assertMentions(stderr, "line", fact)
        assert.strictEqual(exitCode, 2)
      })
    )
  )

  it.live("a duplicate 64-bit id is printed with all its digits", () =>
    live(
      Effect.gen(function* () {
        const history = ids("1798223268526000001", "1798223268526000001")
        assert.match((yield* judge("", history)).stdout, /same id[^"]*\s1798223268526000001\n/)
        assert.include((yield* judge("--json", history)).stdout, '"id":1798223268526000001,')
      })
    )
  )
})

describe("judge on Maelstrom's histories", () => {
  it.live.each(maelstromHistories)("$file gets Maelstrom's verdict", ({ model, path, valid, workload }) =>
    live(
      Effect.gen(function* () {
        const models = model === "-" ? [] : ["--consistency-models", model]
        const { exitCode, stdout } = yield* run(["judge", "--json", ...models, path])
        assert.deepInclude(JSON.parse(stdout), { workload, valid })
        assert.notInclude(stdout, "stale-committed-offset")
        assert.strictEqual(exitCode, valid ? 0 : 1)
      })
    )
  )

  it.live("judge refuses a -w that does not match the history, and suggests the right workload", () =>
    live(
      Effect.map(judge("-w g-set", maelstromHistory("g-counter-26")), (result) =>
        assertRefused(result, "FILE: line ", "-w g-counter")
      )
    )
  )

  it.live("a broadcast without an addition is unknown, and both the text and the JSON say why", () =>
    live(
      Effect.gen(function* () {
        const history = ok(0, "read", "nil", "[]", ":final? true")
        assertMentions((yield* judge("-w broadcast", history)).stdout, "validity unknown", "no value was added")
        assertMentions(JSON.parse((yield* judge("-w broadcast --json", history)).stdout).problems[0], "no value")
      })
    )
  )

  it.live.each([
    { read: "0", model: "read-committed", exitCode: 0, namesModels: false },
    { read: "0", model: "serializable", exitCode: 1, namesModels: false },
    { read: "nil", model: "read-committed", exitCode: 0, namesModels: true }
  ])("if a register that nobody wrote is read as $read under $model, judge names models: $namesModels", (one) =>
    live(
      Effect.gen(function* () {
        const history = ok(0, "txn", "[[:r 6 nil]]", `[[:r 6 ${one.read}]]`)
        const { exitCode, stdout } = yield* judge(`-w txn-rw-register --consistency-models ${one.model}`, history)
        assert.deepStrictEqual(
          [exitCode, stdout.includes("satisfies"), stdout.includes("no-writer-of-value")],
          [one.exitCode, one.namesModels, !one.namesModels]
        )
      })
    )
  )

  it.live("judge names no satisfied model if no transaction has committed", () =>
    live(
      Effect.map(judge("-w txn-rw-register", "{:type :invoke, :f :txn, :value [[:w 6 1]], :process 0}"), ({ stdout }) =>
        assert.deepStrictEqual([stdout.includes("verdict"), stdout.includes("satisfies")], [true, false])
      )
    )
  )

  it.live("a counter without final reads is unknown, and the verdict says why", () =>
    live(
      Effect.map(judge("", ok(0, "add", "1") + ok(0, "read", "nil", "1")), ({ stdout }) =>
        assertMentions(stdout, "final", "unknown")
      )
    )
  )
})

describe("judge on folders", () => {
  const neverWritten = event(0, "invoke", "write", "[0 1]") + event(0, "fail", "write", "[0 1]")
  const halfAvailable = neverWritten + ok(0, "write", "[0 2]")

  it.live("given Maelstrom's store folder, judge takes the latest run, and reads nodes and models from its log", () =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const latest = "txn-rw-register/20250120T120801.962+0100"
        const store = yield* folderWith({
          [`${latest}/history.edn`]: maelstromHistory("txn-rw-register-59"),
          [`${latest}/jepsen.log`]: jepsenLog(
            ":concurrency 2",
            ':nodes\n ["left"\n  "right"]',
            ":workload :txn-rw-register",
            ":consistency-models (:read-uncommitted)"
          )
        })
        yield* fs.symlink(latest, `${store}/latest`)
        for (const folder of [store, `${store}/latest`, `${store}/${latest}/`]) {
          const { exitCode, stdout } = yield* run(["judge", folder])
          assertMentions(stdout, "txn-rw-register", "read-uncommitted", "valid")
          assert.strictEqual(exitCode, 0)
        }
        const stricter = yield* run(["judge", "--consistency-models", "read-committed", store])
        assertMentions(stricter.stdout, "G1a", "right", "left", "NOT VALID")
      })
    )
  )

  it.live("without a log, the path in Maelstrom's store gives the workload", () =>
    live(
      Effect.gen(function* () {
        const folder = "pn-counter/20250120T120801.962Z"
        const store = yield* folderWith({ [`${folder}/history.edn`]: maelstromHistory("g-counter-26") })
        const { stdout } = yield* run(["judge", "--json", `${store}/${folder}`])
        assert.deepInclude(JSON.parse(stdout), { workload: "pn-counter", valid: true })
      })
    )
  )

  it.live.each([
    { what: "no write succeeded", history: neverWritten, availability: "nil", valid: false },
    { what: "half succeeded, and all had to", history: halfAvailable, availability: ":total", valid: false },
    { what: "half succeeded, and 2/3 had to", history: halfAvailable, availability: "2/3", valid: false },
    { what: "half succeeded, and 0.5 had to", history: halfAvailable, availability: "0.5", valid: true }
  ])(
    "judge checks the availability of a run's folder, not of a bare history: if $what, valid is $valid",
    ({ availability, history, valid }) =>
      live(
        Effect.gen(function* () {
          const folder = yield* folderWith({
            "history.edn": history,
            "jepsen.log": jepsenLog(`:availability ${availability}`)
          })
          const { problems, ...verdict } = JSON.parse((yield* run(["judge", "--json", folder])).stdout)
          assert.deepStrictEqual([verdict.valid, problems.length], [valid, valid ? 0 : 1])
          assert.strictEqual((yield* run(["judge", `${folder}/history.edn`])).exitCode, valid ? 0 : 1)
          const alone = yield* judge("", history)
          assert.deepStrictEqual([alone.exitCode, alone.stderr.includes("warning")], [0, history === neverWritten])
        })
      )
  )

  it.live(
    "judge reports the run's whole failure signature in its folder, and only the checker's findings for a copy",
    () =>
      live(
        Effect.gen(function* () {
          const out = `${yield* emptyFolder}/run`
          const flags = "-w lin-kv --time-limit 3 --rate 20 --availability total --json"
          const { signature } = JSON.parse((yield* simulate(flags, "--out", out)).stdout)
          const signatureOf = ({ stdout }: { readonly stdout: string }) => JSON.parse(stdout).signature
          assert.isNotEmpty(signature)
          assert.deepStrictEqual(signatureOf(yield* run(["judge", "--json", out])), signature)
          assert.deepStrictEqual(signatureOf(yield* run(["judge", "--json", `${out}/operations.jsonl`])), signature)
          const fs = yield* FileSystem.FileSystem
          yield* fs.copyFile(`${out}/operations.jsonl`, `${out}/operations.copy.jsonl`)
          assert.deepStrictEqual(signatureOf(yield* run(["judge", "--json", `${out}/operations.copy.jsonl`])), [])
          assert.include(signatureOf(yield* judge("--json", saved("txn-list-append", "lost-update"))), "lost-update")
        })
      )
  )

  it.live("judge gives the verdict unknown to a run whose node did something that virtual time does not support", () =>
    live(
      Effect.gen(function* () {
        const failures = [{ node: "n1", at: 3, text: "starts a worker thread", hasRun: false, isUnsupported: true }]
        const results = JSON.stringify({ workload: "echo", failures })
        const folder = yield* folderWith({ "operations.jsonl": right, "results.json": results })
        assert.strictEqual(JSON.parse((yield* run(["judge", "--json", folder])).stdout).valid, "unknown")
        assertMentions((yield* run(["judge", folder])).stdout, "validity unknown", "virtual time")
      })
    )
  )

  it.live("the history file of a run is judged by that run's consistency models, unless a flag names others", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* folderWith({
          "operations.jsonl": saved("txn-list-append", "lost-update"),
          "results.json": '{"workload": "txn-list-append", "consistency_models": ["read-committed"]}'
        })
        const file = `${folder}/./operations.jsonl`
        assert.strictEqual((yield* run(["judge", file])).exitCode, 0)
        assert.strictEqual((yield* run(["judge", "--consistency-models", "serializable", file])).exitCode, 1)
      })
    )
  )

  it.live.each([
    { what: "empty", files: { "results.json": "" } },
    { what: "cut off", files: { "results.json": '{"workload": "ec', "messages.jsonl": "" } }
  ])("if a run's results.json is $what, its history file is refused, with the advice to pipe it in", ({ files }) =>
    live(
      Effect.gen(function* () {
        const file = `${yield* folderWith({ "operations.jsonl": right, ...files })}/operations.jsonl`
        assertRefused(yield* run(["judge", file]), "results.json", `judge - < ${file}`)
      })
    )
  )

  it.live("a history file next to the results.json of another program is judged alone", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* folderWith({ "operations.jsonl": right, "results.json": '{"passed": 3}' })
        assert.include(yield* run(["judge", `${folder}/operations.jsonl`]), { exitCode: 0, stderr: "" })
      })
    )
  )

  it.live("a run that a node aborted is not valid", () =>
    live(
      Effect.gen(function* () {
        const failures = [{ node: "n1", at: 3, text: "exited with code 1", hasRun: true }]
        const results = JSON.stringify({ workload: "echo", failures, defect_count: 2 })
        const { stdout } = yield* run([
          "judge",
          yield* folderWith({ "operations.jsonl": right, "results.json": results })
        ])
        assertMentions(stdout, "2 defects", "n1 exited", "NOT VALID")
      })
    )
  )

  it.live("a run that did not record its consistency models is judged by the default, with a warning", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* folderWith({
          "operations.jsonl": saved("txn-list-append", "lost-update"),
          "results.json": '{"workload": "txn-list-append"}'
        })
        const { exitCode, stderr } = yield* run(["judge", folder])
        assertMentions(stderr, "warning", "--consistency-models", "strict-serializable")
        assert.strictEqual(exitCode, 1)
      })
    )
  )

  it.live.each([
    { command: "simulate --workload txn-rw-register --seed 1", models: ["read-committed"] },
    { command: "test --bin ./simulate --workload txn-rw-register --seed 1", models: ["strict-serializable"] },
    { command: "test --bin a --consistency-models read-atomic,serializable", models: ["read-atomic", "serializable"] }
  ])(
    "for a run of $command from before 0.3.0, judge reads the consistency models from the HTML report",
    ({ command, models }) =>
      live(
        Effect.gen(function* () {
          const folder = yield* folderWith({
            "operations.jsonl": "",
            "results.json": '{"workload": "txn-rw-register"}',
            "index.html": `<h1>A run</h1>\n<pre>dist/maelstrom-gossip.cjs ${command}</pre>`
          })
          assert.deepStrictEqual(
            JSON.parse((yield* run(["judge", "--json", folder])).stdout).consistency_models,
            models
          )
        })
      )
  )

  it.live.each([
    { what: "no history", files: { "notes.txt": "" }, fact: "history.edn" },
    {
      what: "several runs",
      files: { "seed-1/operations.jsonl": right, "seed-2/operations.jsonl": right },
      fact: "seed-1"
    },
    { what: "an interrupted run", files: { "operations.jsonl": right, "results.json": "" }, fact: "results.json" },
    { what: "a run that Maelstrom aborted", files: { "jepsen.log": jepsenLog() }, fact: "jepsen.log" },
    {
      what: "a consistency model that judge lacks",
      files: { "history.edn": ok(0, "txn", "[]"), "jepsen.log": jepsenLog(":consistency-models [:prefix]") },
      fact: "--consistency-models"
    }
  ])("a folder with $what is refused", ({ fact, files }) =>
    live(
      Effect.gen(function* () {
        const folder = yield* folderWith(files)
        assertRefused(yield* run(["judge", folder]), folder, fact)
      })
    )
  )
})

describe("the errors in a saved history", () => {
  const failed = (fields: object) => echo({ request: { echo: "b" }, ending: "info", ...fields })
  const jepsen = (error: string) =>
    `{:type :invoke, :process 0, :f :echo, :value "a"}\n` +
    `{:type :info, :process 0, :f :echo, :value "a", :error ${error}}`
  /** An error reply that Maelstrom's client has not caught. */
  const uncaught = (code: number, text?: string) =>
    jepsen(
      JSON.stringify(
        `indeterminate: throw+: {:type :rpc-error, :code ${code}, :name :some-name, :definite? false, ` +
          `:body {:type "error", :code ${code}, :text ${JSON.stringify(text) ?? "nil"}, :in_reply_to 1}}`
      )
    )
  const java = `${"request ".repeat(30)}\nNullPointerException${"\n\tat a.Node.run(Node.java:1)".repeat(9)}`
  const python = `Traceback:${'\n  File "node.py", line 1, in run'.repeat(9)}\nKeyError`

  it.live.each([
    { history: failed({ reply: { code: 13, text: "KeyError" } }), facts: ["13", "echo", "n1", "KeyError"] },
    { history: failed({ cause: "error", reason: "code 12" }), facts: ["error 12", "echo"] },
    { history: failed({ cause: "malformed-reply", reason: "echo_ok: x" }), facts: ["malformed", "echo_ok: x"] },
    { history: jepsen('[:not-supported "no echo"]'), facts: ["error 10", "echo", "no echo"] },
    { history: jepsen(`[:crash ${JSON.stringify(java)}]`), facts: ["error 13", "NullPointerException", "verdict"] },
    { history: uncaught(10, 'no "echo"'), facts: ["error 10", 'no "echo"'] },
    { history: uncaught(12), facts: ["error 12", "echo"] },
    { history: uncaught(13, java), facts: ["error 13", "NullPointerException"] },
    { history: uncaught(13, python), facts: ["error 13", "KeyError"] },
    { history: jepsen('"indeterminate: Malformed RPC response. Maelstrom sent"'), facts: ["malformed reply", "echo"] }
  ])("judge counts and quotes the error in $history", ({ facts, history }) =>
    live(Effect.map(judge("", history), ({ stdout }) => assertMentions(stdout, "errors", "1 request", ...facts)))
  )

  it.live.each([
    failed({ reply: { code: 11, text: "busy" } }),
    failed({ cause: "error", reason: "crash: its code was not saved" }),
    uncaught(11, "{:type :rpc-error, :code 13}"),
    uncaught(1300),
    jepsen('[:precondition-failed "no"]')
  ])("judge shows no line of errors for %s", (history) =>
    live(Effect.map(judge("", history), ({ stdout }) => assert.match(stdout, /^workload(?!.*errors).*verdict/s)))
  )
})

it.live.each(["broadcast", "add"])("judge shows the stable latency of a history of %s and read", (f) =>
  live(
    Effect.gen(function* () {
      const [added, shown] = f === "add" ? ["element", "value"] : ["message", "messages"]
      const history = [
        { f, request: { [added]: 7 }, reply: {}, invoked: 9, completed: 10 },
        { f: "read", request: {}, reply: { [shown]: [] }, invoked: 685, completed: 686 },
        { f: "read", request: {}, reply: { [shown]: [7] }, invoked: 900, completed: 901, final: true }
      ]
      const { stdout } = yield* judge("", history.map((fields) => echo(fields)).join("\n"))
      assertMentions(stdout, "stable latency 675 ms")
    })
  )
)

it.live("judge finds the node that has exited in the folder of an aborted run", () =>
  live(
    Effect.gen(function* () {
      const { report } = yield* Proxy.run("echo", { fails: ({ count }) => count === 14 })
      const folder = yield* emptyFolder
      yield* RunFiles.write(folder, report, "")
      const { signature, valid } = JSON.parse((yield* run(["judge", "--json", folder])).stdout)
      assert.deepStrictEqual([valid, signature], [false, [Proxy.exitKind]])
    })
  )
)
