/**
 * What `import` says about an input. `--dry-run` shows it without a node.
 */
import { execFileSync } from "node:child_process"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { assertMentions } from "../../Mentions.ts"
import { emptyFolder, live } from "../../process/Executable.ts"
import { ask, jsonLines } from "./Ask.ts"

/** The URL is invalid, so any attempt to reach a node fails the command. */
const dryRun = (input: Buffer | string, flags: ReadonlyArray<string> = ["--prefix", "B/", "--value", "1"]) =>
  live(
    Effect.gen(function* () {
      const file = `${yield* emptyFolder}/list`
      yield* (yield* FileSystem.FileSystem).writeFile(file, Buffer.from(input))
      return yield* ask("no://node", ["import", "--dry-run", ...flags, file])
    })
  )

it.live("a dry run prints each key once, and the warnings and the format on standard error", () =>
  Effect.map(dryRun(":: a.example b.example\n:: a.example\n192.0.2.1 c.example"), ({ exitCode, stderr, stdout }) => {
    assert.deepStrictEqual([exitCode, stdout], [0, "B/a.example\nB/b.example\n"])
    assertMentions(stderr, "line 3", "c.example", "hosts file", "2 keys")
    assert.notInclude(stderr, "a.example")
  })
)

it.live("a list with text after a semicolon is refused, and the error shows that text", () =>
  Effect.map(dryRun("192.0.2.1 ; block\n192.0.2.2 ; allow"), ({ exitCode, stderr, stdout }) => {
    assert.deepStrictEqual([exitCode, stdout], [2, ""])
    assertMentions(stderr, "allow")
  })
)

it.live("import reads a pipe that has a name, as the shell's <(…) does", () =>
  live(
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const pipe = `${yield* emptyFolder}/pipe`
      execFileSync("mkfifo", [pipe])
      const importing = ask("no://node", ["import", "--dry-run", "--value=1", pipe])
      const [{ stdout }] = yield* Effect.all([importing, fs.writeFileString(pipe, "a.example\n")], { concurrency: 2 })
      assert.strictEqual(stdout, "a.example\n")
    })
  )
)

it.live("a dry run on the output of list skips announced keys, as a real import does", () =>
  Effect.map(dryRun(jsonLines({ key: "a", value: 1 }, { key: "b", value: 1, node: "n" }), []), ({ stderr, stdout }) => {
    assert.strictEqual(stdout, "a\n")
    assertMentions(stderr, "JSON", "announced")
  })
)

it.live("private networks are imported, and reported with a count and an example", () => {
  const local = ["10.0.0.0/8", "0.0.0.0/0", "::ffff:127.0.0.1", "fe80::1%eth0"]
  const all = [...local, "192.0.2.7/32", "172.32.0.0/16", "2001:db8::/32"]
  return Effect.map(dryRun(all.join("\n")), ({ exitCode, stderr, stdout }) => {
    assert.deepStrictEqual([exitCode, stdout], [0, all.map((address) => `B/${address}\n`).join("")])
    assertMentions(stderr, "4 keys", "10.0.0.0/8", "line 1")
  })
})

it.live(
  "from a small hosts file, import takes the blocked names and skips the real hosts, even if those are more",
  () =>
    Effect.map(dryRun("192.0.2.1 git.example\n192.0.2.2 wiki.example\n0.0.0.0 a.example"), ({ exitCode, stdout }) =>
      assert.deepStrictEqual([exitCode, stdout], [0, "B/a.example\n"])
    )
)

it.live("a --value that is nested too deeply for the map is refused", () =>
  Effect.map(dryRun("a.example", ["--value", "[".repeat(600) + "]".repeat(600)]), ({ exitCode, stderr }) => {
    assert.strictEqual(exitCode, 2)
    assertMentions(stderr, "--value", "nested")
  })
)
