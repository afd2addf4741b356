/** `judge` on runs in which a node has failed, under this tester or under Maelstrom. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as RunFiles from "../../../src/cli/output/RunFiles.ts"
import * as Workloads from "../../../src/harness/workload/Workloads.ts"
import * as Proxy from "../../harness/checker/Proxy.ts"
import { ok } from "../../harness/readers/Fixtures.ts"
import { assertMentions } from "../../Mentions.ts"
import { emptyFolder, live } from "../../process/Executable.ts"
import { run } from "../CommandLine.ts"

const judge = (path: string) => Effect.map(run(["judge", "--json", path]), ({ stdout }) => JSON.parse(stdout))

const save = Effect.fnUntraced(function* (name: Workloads.Name, options: Proxy.Options) {
  const { report } = yield* Proxy.run(name, options)
  const folder = yield* emptyFolder
  yield* RunFiles.write(folder, report, "")
  return { folder, verdict: report.verdict }
})

describe("the folder of an aborted run", () => {
  it.live.each(Workloads.names)("judge agrees with the run of %s, and finds nothing wrong in its operations", (name) =>
    live(
      Effect.gen(function* () {
        const { folder, verdict } = yield* save(name, {
          fails: ({ count }) => count === 14
        })
        const { convergence_checked, problems, signature, valid } = yield* judge(folder)
        assert.deepStrictEqual(
          [valid, signature, problems, convergence_checked],
          [false, [Proxy.exitKind], verdict.problems, verdict.convergence_checked]
        )
        assert.deepStrictEqual(yield* judge(`${folder}/operations.jsonl`), yield* judge(folder))
        // A copy shows the abort only by its open requests.
        const copy = `${yield* emptyFolder}/operations.jsonl`
        yield* (yield* FileSystem.FileSystem).copyFile(`${folder}/operations.jsonl`, copy)
        const alone = yield* judge(copy)
        assert.deepStrictEqual([alone.valid, alone.problems.length], [false, 1])
        assert.include(alone.signature, "aborted")
      })
    )
  )

  it.live.each([22, 10])("judge agrees on whether cas never succeeded, if it got only error %d with a text", (code) =>
    live(
      Effect.gen(function* () {
        const { folder, verdict } = yield* save("lin-kv", {
          fails: ({ count }) => count === 50,
          bug: Proxy.refuseCas(code)
        })
        assert.deepStrictEqual((yield* judge(folder)).signature, verdict.signature)
      })
    )
  )

  it.live.each([
    { when: "before", extra: -10, signature: [Proxy.exitKind] },
    { when: "after", extra: 1, signature: ["lost", "missing", Proxy.exitKind] }
  ])("if a node failed $when the final reads, judge gives $signature, also for a folder of 0.8.15", (one) =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const { replyCount } = yield* Proxy.run("g-set")
        const { folder } = yield* save("g-set", {
          fails: ({ count }) => count === replyCount + one.extra,
          bug: Proxy.staleReads,
          scenario: { liveness_timeout: 1000 }
        })
        assert.deepStrictEqual((yield* judge(folder)).signature, one.signature)
        const strip = (name: string, pattern: RegExp) =>
          Effect.flatMap(fs.readFileString(`${folder}/${name}`), (text) =>
            fs.writeFileString(`${folder}/${name}`, text.replaceAll(pattern, ""))
          )
        yield* strip("results.json", /^.*convergence_checked.*\n/gm)
        yield* strip("operations.jsonl", /^.*was aborted.*\n/gm)
        assert.deepStrictEqual((yield* judge(folder)).signature, one.signature)
      })
    )
  )
})

describe("the folder of a run of Maelstrom", () => {
  const entry = (thread: string, text: string) => `2025-01-20 12:08:02,053{GMT}\tWARN\t[${thread}] ${text}\n`
  const options = entry("main", "jepsen.core: Running test:") + '{:args []\n :workload :lin-kv\n :nodes ["n0"]}\n'
  const crashed = entry("jepsen test runner", "jepsen.core: Test crashed!")
  const exited = (status: number) =>
    `clojure.lang.ExceptionInfo: Node n1 crashed with exit status ${status}. Before crashing, it wrote to STDOUT:\n`
  const fromNode = (text: string) => entry("n0 stderr", `maelstrom.process: ${text.trimEnd()}`)

  const folderWith = Effect.fnUntraced(function* (log: string, history = ok(0, "write", "[0 1]")) {
    const fs = yield* FileSystem.FileSystem
    const folder = yield* emptyFolder
    yield* fs.writeFileString(`${folder}/history.edn`, history)
    yield* fs.writeFileString(`${folder}/jepsen.log`, log)
    return folder
  })

  it.live.each([0, 1, 139])("a node that exited with status %d fails the run, and no time is given", (status) =>
    live(
      Effect.gen(function* () {
        const folder = yield* folderWith(options + crashed + exited(status))
        const { exitCode, stdout } = yield* run(["judge", folder])
        assertMentions(stdout, "n1", `${status}`, "NOT VALID")
        assert.notMatch(stdout, /\d ms/)
        assert.deepStrictEqual([exitCode, (yield* judge(folder)).signature], [1, [Proxy.exitKind]])
        assert.isFalse((yield* judge(`${folder}/history.edn`)).valid)
      })
    )
  )

  it.live("a crash fails the run even if the log has lost its beginning, with the options", () =>
    live(
      Effect.gen(function* () {
        assert.isFalse((yield* judge(yield* folderWith(crashed + exited(1)))).valid)
      })
    )
  )

  it.live("a crash does not abort a run of Maelstrom, so a value that is lost stays a finding", () =>
    live(
      Effect.gen(function* () {
        const log = options.replace("lin-kv", "g-set") + crashed + exited(1)
        const folder = yield* folderWith(log, ok(0, "add", "5") + ok(0, "read", "[]"))
        assert.includeMembers((yield* judge(folder)).signature, ["lost", Proxy.exitKind])
      })
    )
  )

  it.live("a crash is found with CRLF, at the very end of the log, and wherever a chunk of the file ends", () =>
    live(
      Effect.gen(function* () {
        const end = (crashed + exited(1)).replaceAll("\n", "\r\n").trimEnd()
        for (const before of [1, 40, crashed.length - 5, crashed.length + 1, crashed.length + 70]) {
          const folder = yield* folderWith(`${options.padEnd(2 ** 21 - before - 1, "x")}\n${end}`)
          assert.isFalse((yield* judge(folder)).valid, `${before}`)
        }
      })
    )
  )

  it.live.each([
    { what: "an analysis without memory", end: `${crashed}java.lang.OutOfMemoryError: Java heap space\n` },
    { what: "a node's lines that quote a crash", end: fromNode(crashed) + fromNode(exited(1)) },
    { what: "another error that quotes a crash", end: `${crashed}java.lang.Error: see\n${crashed}${exited(1)}` },
    { what: "a stray line of a node", end: entry("n0 stdout", "maelstrom.process: Error!") + exited(1) }
  ])("a log that ends with $what leaves the run valid", ({ end }) =>
    live(
      Effect.gen(function* () {
        assert.isTrue((yield* judge(yield* folderWith(options + end))).valid)
      })
    )
  )
})
