/** `import` into a node, with large inputs and as a daily job, and `import` of many generated lists. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Random from "effect/Random"
import * as Stream from "effect/Stream"
import { assertMentions } from "../../Mentions.ts"
import { emptyFolder, live, root, run } from "../../process/Executable.ts"
import { standalone } from "../../service/http/Sidecar.ts"
import { ask, jsonLines, outputOf } from "./Ask.ts"
import { addresses, keysOf, read, template } from "./ImportReader.ts"

const env = { NODE_OPTIONS: "--max-old-space-size=64" }

it.live("import takes an array larger than its heap, and writes nothing if the last entry is wrong", () =>
  live(
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const file = `${yield* emptyFolder}/keys.json`
      const { get, url } = yield* standalone()
      const text = "x".repeat(50_000)
      const entries = Array.from(
        { length: 1600 },
        (_, index) => `{"key":"k${index % 1000}","value":[${index},"${text}"]}`
      )
      const importWith = (last: string) =>
        Effect.andThen(
          fs.writeFileString(file, `[${entries.join()},${last}]`),
          run("", { args: ["import", "--url", url, file], env })
        )
      const refused = yield* importWith('{"key":"last"}')
      assert.strictEqual(refused.exitCode, 2)
      assertMentions(refused.stderr, "entry 1601")
      assert.strictEqual((yield* get("/v1/keys/k0")).status, 404)
      assertMentions((yield* importWith('{"key":"last","value":1}')).stdout, "1001 keys")
      assert.match((yield* get("/v1/keys/k0")).text, /^\[1000,/)
    })
  )
)

/** A blank line makes it a mebibyte, and costs next to nothing to parse. */
const paddedEntry = (index: number) => Buffer.from(`{"key":"k${index}","value":1}\n`.padEnd(2 ** 20 - 1) + "\n")

it.live("import takes a pipe of more than 256 MiB, and leaves no file behind even while it reads", () =>
  live(
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const folder = yield* emptyFolder
      const { url } = yield* standalone()
      const seen: Array<string> = []
      const input = Stream.range(1, 260).pipe(
        Stream.rechunk(1),
        Stream.tap(() => Effect.map(fs.readDirectory(folder), (names) => seen.splice(0, Infinity, ...names))),
        Stream.map(paddedEntry)
      )
      const { stderr, stdout } = yield* run(input, {
        args: ["import", "--url", url, "-"],
        // Node would keep its compile cache in that folder.
        env: { ...env, TMPDIR: folder, NODE_DISABLE_COMPILE_CACHE: "1" }
      })
      assertMentions(stdout + stderr, "260 keys")
      assert.deepStrictEqual([seen, yield* fs.readDirectory(folder)], [[], []])
    })
  )
)

it.live("without a temporary folder, import buffers a pipe in memory, and refuses more than 256 MiB", () =>
  live(
    Effect.gen(function* () {
      // Node's compile cache would create a folder that is merely missing.
      const folder = "/dev/null/missing"
      const { url } = yield* standalone()
      const options = { args: ["import", "--url", url, "-"], env: { ...env, TMPDIR: folder } }
      assertMentions((yield* run('{"key":"k","value":1}', options)).stdout, "1 key")
      // The pipe stays open after 260 MiB, so the refusal cannot wait for its end.
      const input = Stream.range(1, 260).pipe(Stream.rechunk(1), Stream.map(paddedEntry), Stream.concat(Stream.never))
      const { exitCode, stderr } = yield* run(input, options)
      assert.strictEqual(exitCode, 2)
      assertMentions(stderr, folder, "256 MiB", "TMPDIR")
    })
  )
)

it.live("--skip-invalid imports the valid lines and reports the invalid ones, but refuses HTML or prose", () =>
  live(
    Effect.gen(function* () {
      const { url } = yield* standalone()
      const load = (input: string, ...flags: ReadonlyArray<string>) =>
        ask(url, ["import", "--value", "1", ...flags, "-"], { input })
      const linesOf = (count: number, end: string) =>
        Array.from({ length: count }, (_, at) => `192.0.2.${at}${end}\n`).join("")
      const list = linesOf(20, "") + linesOf(12, ":80")
      const refused = yield* load(list)
      assert.strictEqual(refused.exitCode, 2)
      assertMentions(refused.stderr, "line 21", "12", "--skip-invalid")
      for (const input of [`<html><pre>\n${linesOf(20, "")}</pre>`, "Sorry.\nexample.com\nis down.\nTry later."]) {
        const { exitCode, stderr } = yield* load(input, "--skip-invalid")
        assert.strictEqual(exitCode, 2)
        assert.notInclude(stderr, "--skip-invalid")
      }
      assert.strictEqual(yield* outputOf(url, ["list", "--count"]), "0\n")
      const { exitCode, stderr, stdout } = yield* load(`${list}192.0.2.1 host.example`, "--skip-invalid", "--all-rows")
      assert.strictEqual(exitCode, 0)
      assertMentions(stdout, "20 keys")
      assertMentions(stderr, "host.example", ...Array.from({ length: 12 }, (_, at) => `line ${21 + at}`))
      assert.strictEqual((yield* ask(url, ["import", "--skip-invalid", "-"])).exitCode, 2)
    })
  )
)

it.live("import sorts its writes, but the later of two duplicates wins, and refusals keep the order of the input", () =>
  live(
    Effect.gen(function* () {
      const { get, url } = yield* standalone()
      const large = "é".repeat(600_000)
      const input = jsonLines(
        ...[
          ["z", large],
          ["m", 1],
          ["a", large],
          ["m", 2],
          ["b", 3]
        ].map(([key, value]) => ({ key, value }))
      )
      const { stderr, stdout } = yield* ask(url, ["import", "-"], { input })
      assertMentions(stdout, "2 keys")
      assert.match(stderr, /line 1: "z".*line 3: "a"/s)
      assert.strictEqual((yield* get("/v1/keys/m")).text, "2")
    })
  )
)

it.live("importing an empty list warns, and fails with the flags of the blocklist recipe", () =>
  live(
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const { url } = yield* standalone()
      const recipe = yield* fs.readFileString(`${root}/docs/examples/map/blocklist.ts`)
      const [, words = ""] = /maelstrom-gossip import --cluster shop (.*) \S+$/m.exec(recipe) ?? assert.fail()
      const flags = [...words.matchAll(/'(.*?)'|\S+/g)].map(([word, quoted]) => quoted ?? word)
      for (const input of ["", "; moved\n", "127.0.0.1 localhost\n", '{"type":"metadata","records":0}\n']) {
        const { exitCode, stderr } = yield* ask(url, ["import", "--value", "1", "-"], { input })
        assert.strictEqual(exitCode, 0)
        assertMentions(stderr, "--fail-if-empty")
        assert.strictEqual((yield* ask(url, ["import", ...flags, "-"], { input })).exitCode, 2)
      }
      const input = '{"cidr":"192.0.2.0/24"}\n{"cidr":"oops"}\n'
      assertMentions(yield* outputOf(url, ["import", ...flags, "-"], { input }), "1 key")
    })
  )
)

describe("a list of addresses", () => {
  it.effect("a column of remarks adds no key to a line, and removes none without a message", () =>
    Effect.gen(function* () {
      const entries = [
        ...addresses,
        "127.0.0.2",
        "127.0.0.1,box",
        "a@b.example",
        "0.0.0.0 a.example b.example",
        "192.0.2.4-192.0.2.8",
        "192.0.2.4 - 192.0.2.8",
        "192.0.2.0 192.0.2.255 24"
      ]
      // These forms take a whole line, so a remark ends them. What is then left out must be reported.
      const wholeLines = ["a.example b.example", "192.0.2.4 to 192.0.2.8", "Some name:192.0.2.4-192.0.2.8"]
      const words = [
        "spam",
        "7",
        "- by",
        "to",
        "localhost",
        "c.example",
        "c@d.example",
        "https://c.example/",
        "203.0.113.0/24",
        "203.0.113.0-203.0.113.77",
        "net:203.0.113.0-203.0.113.77",
        "via 203.0.113.200"
      ]
      for (let round = 0; round < 400; round++) {
        const line = yield* Random.choice([...entries, ...wholeLines])
        const remark = (yield* Random.shuffle(words)).slice(0, yield* Random.nextIntBetween(1, 3)).join(" ")
        const longer = line + (yield* Random.choice([",", ", ", ";", " | ", "\t"])) + remark
        const before = keysOf(yield* read(`::9\n${line}`, template, []))
        const after = yield* read(`::9\n${longer}`, template, [])
        const isSilent = after.length === keysOf(after).length
        if (isSilent) assert.deepStrictEqual(keysOf(after), before, longer)
        const isRefused = after.some((one) => one.startsWith("Invalid"))
        if (entries.includes(line) && !isRefused) assert.includeMembers(keysOf(after), before, longer)
      }
    }).pipe(Random.withSeed(1))
  )
})
