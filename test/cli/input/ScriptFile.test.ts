/**
 * The file of `simulate --script`, as editors save it and as people annotate it.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { assertMentions } from "../../Mentions.ts"
import { emptyFolder, live } from "../../process/Executable.ts"
import { run } from "../CommandLine.ts"

const script = '500 cut-off n4\n1000 broadcast n4 {"größe": 17}\n'

/** Simulates the script in a file with these bytes. */
const runScript = Effect.fnUntraced(function* (bytes: Uint8Array, flags: ReadonlyArray<string> = []) {
  const file = `${yield* emptyFolder}/script.txt`
  yield* FileSystem.FileSystem.use((fs) => fs.writeFile(file, bytes))
  return { file, ...(yield* run(["simulate", "--json", "--script", file, ...flags])) }
})

describe("--script", () => {
  it.live("--script reads a file that PowerShell has written, in UTF-16 with CRLF", () =>
    live(
      Effect.gen(function* () {
        const plain = yield* runScript(Buffer.from(script))
        const windows = yield* runScript(Buffer.from(`\uFEFF${script.replaceAll("\n", "\r\n")}`, "utf16le"))
        assert.strictEqual(plain.exitCode, 0)
        assert.strictEqual(windows.stdout, plain.stdout)
      })
    )
  )

  const json = (value: string) =>
    `{"workload":"broadcast","nodes":["n0"],\n"requests":[{"at":1,"node":"n0","request":{"type":"broadcast","message":${value}}}]}`

  /** It looks like three comments, but is in a string. */
  const value = String.raw`"\"# // /* \\"`
  const actions = `500 cut-off n4\n1000 broadcast n4 ${value}\n`

  it.live.each([
    { what: "actions with CR line ends", plain: actions, saved: actions.replaceAll("\n", "\r") },
    { what: "actions with comments", plain: actions, saved: `# it's "n4\n${actions.replaceAll("\n", " // why\n")}` },
    { what: "JSON below a comment, with CR line ends", plain: json(value), saved: `// for {it}\r${json(value)}` },
    { what: "JSON between comments", plain: json(value), saved: `/* one\n * "two */\n# three\n${json(value)} // four` },
    { what: "JSON with a comment inside", plain: json(value), saved: json(`/* 1, */ ${value} // 2\n`) }
  ])("--script reads $what", ({ plain, saved }) =>
    live(
      Effect.gen(function* () {
        const explain = ["--explain", value]
        const expected = yield* runScript(Buffer.from(plain), explain)
        const actual = yield* runScript(Buffer.from(saved), explain)
        assert.strictEqual(expected.exitCode, 0, expected.stderr)
        assert.strictEqual(actual.stdout, expected.stdout, actual.stderr)
      })
    )
  )

  it.live.each([
    { what: "a file of comments", bytes: Buffer.from("# 500 cut-off n4\n"), facts: ["comments"] },
    { what: "a comment without its end", bytes: Buffer.from(`/* why\n${json("1")}`), facts: ["comment", "*/"] },
    { what: "a wrong line below comments", bytes: Buffer.from("/*\r*/\r# a\r5 cut n4"), facts: ["line 4", "action"] },
    { what: "Latin-1 after CR", bytes: Buffer.from('\r5 broadcast n0 "é"', "latin1"), facts: ["line 2", "UTF-8"] },
    { what: "a title above JSON", bytes: Buffer.from(`Lost\n${json("1")}`), facts: ["Lost", "not valid JSON"] },
    { what: "an empty file", bytes: Buffer.from(""), facts: ["empty"] },
    { what: "a blank file", bytes: Buffer.from("\uFEFF \r\n"), facts: ["empty"] },
    { what: "Latin-1", bytes: Buffer.from(json('"café"'), "latin1"), facts: ["line 2", "UTF-8"] },
    { what: "a 64-bit integer", bytes: Buffer.from(json("9007199254740993")), facts: ["requests", "message", "2^53"] },
    { what: "a long fraction", bytes: Buffer.from(json("0.10000000000000000001")), facts: ["message", "digit"] },
    { what: "a repeated key", bytes: Buffer.from(json('1,"message":2')), facts: ["message", "twice"] }
  ])("--script refuses $what instead of misreading it", ({ bytes, facts }) =>
    live(
      Effect.map(runScript(bytes), ({ exitCode, stderr }) => {
        assertMentions(stderr, ...facts)
        assert.strictEqual(exitCode, 2)
      })
    )
  )

  it.live.each([
    { text: "1000 broadcast n0 1", flags: [] },
    { text: "1000 broadcast n0 1", flags: ["--runs", "2", "--shrink"] },
    { text: "1000 crash n0-kcjg", flags: [] },
    { text: json("1"), flags: ["--time-limit", "10"] }
  ])("--script with --random-names is a usage error: $text $flags", ({ flags, text }) =>
    live(
      Effect.map(runScript(Buffer.from(text), ["--random-names", ...flags]), ({ exitCode, stderr }) => {
        assertMentions(stderr, "--random-names")
        assert.notMatch(stderr, /^\s+at /m)
        assert.strictEqual(exitCode, 2)
      })
    )
  )
})
