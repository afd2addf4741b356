/**
 * What `import` says about an input. `--dry-run` shows it without a node.
 */
import { gzipSync } from "node:zlib"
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

it.live("a dry run on the output of list skips announced keys, as a real import does", () =>
  Effect.map(dryRun(jsonLines({ key: "a", value: 1 }, { key: "b", value: 1, node: "n" }), []), ({ stderr, stdout }) => {
    assert.strictEqual(stdout, "a\n")
    assertMentions(stderr, "JSON", "announced")
  })
)

it.live("suspicious entries, such as private networks, are imported, and reported with a count and an example", () => {
  const local = ["10.0.0.0/8", "0.0.0.0/0", "::ffff:127.0.0.1", "fe80::1%eth0"]
  const all = [...local, "192.0.2.7/24", "A.example", "b.example.", "172.32.0.0/16", "2001:DB8::/32"]
  return Effect.map(dryRun(all.join("\n")), ({ exitCode, stderr, stdout }) => {
    assert.deepStrictEqual([exitCode, stdout], [0, all.map((address) => `B/${address}\n`).join("")])
    assertMentions(stderr, "4 entries", "10.0.0.0/8", "1 entry", "192.0.2.7/24", "line 5", "2 entries", "A.example")
  })
})

it.live("a list that has only allow rules is imported with a warning", () =>
  Effect.map(dryRun("192.0.2.1 allow"), ({ stderr }) => assertMentions(stderr, "warning", "allows", "1 key"))
)

it.live(
  "from a small hosts file, import takes the blocked names and skips the real hosts, even if those are more",
  () =>
    Effect.map(dryRun("192.0.2.1 git.example\n192.0.2.2 wiki.example\n0.0.0.0 a.example"), ({ exitCode, stdout }) =>
      assert.deepStrictEqual([exitCode, stdout], [0, "B/a.example\n"])
    )
)

it.live("a line whose comment might mean allow, such as OK, is imported with a warning", () =>
  Effect.map(dryRun("a.example,spam\nb.example,OK"), ({ stderr }) => assertMentions(stderr, "line 2", "2 keys"))
)

it.live("a compressed list is refused with the command that unpacks it", () =>
  Effect.map(dryRun(gzipSync("192.0.2.1\n")), ({ exitCode, stderr }) => {
    assert.strictEqual(exitCode, 2)
    assertMentions(stderr, "gzip -dc", "FILE")
  })
)

it.live.each([
  { flaw: "is cut off", input: '["a.example","b.example"', fact: "line 1" },
  { flaw: "has a null", input: '["a.example","b.example",null]', fact: "entry 3" },
  { flaw: "has a network and many notes", input: '["192.0.2.0/24","a.example","note","note"]', fact: ".[]" }
])("the refusal of a JSON array of domains that $flaw still names the format", ({ fact, input }) =>
  Effect.map(dryRun(input), ({ stderr }) => assertMentions(stderr, "JSON array", "domains", fact))
)

it.live.each([
  { how: "without --value", flags: [] },
  { how: "with --value", flags: ["--value", "1"] }
])("$how, a JSON array of domains is refused with its format and a jq command", ({ flags }) =>
  Effect.map(dryRun('["a.example","b.example"]', flags), ({ exitCode, stderr }) => {
    assert.strictEqual(exitCode, 2)
    assertMentions(stderr, "JSON array", "domains", "jq", "FILE")
  })
)

it.live.each([undefined, 2])(
  "a JSON array of objects with indent %s is refused with advice that names no field",
  (indent) =>
    Effect.map(dryRun(JSON.stringify([{ source: "192.0.2.1" }, { source: "192.0.2.2" }], null, indent)), (result) => {
      const advice = result.stderr.trim().split("\n").at(-1) ?? ""
      assert.strictEqual(result.exitCode, 2)
      assertMentions(advice, "JSON array of objects", "jq")
      assert.notMatch(advice, /source|FILE/)
    })
)

it.live.each(["a", "192.0.2.0/24"])(
  "with --value, an array of entries with the key %s gets the advice to omit it",
  (key) =>
    Effect.map(dryRun(JSON.stringify([{ key, value: 1 }])), ({ exitCode, stderr }) => {
      assert.strictEqual(exitCode, 2)
      assertMentions(stderr, "entries", "leave out --value")
      assert.notInclude(stderr, "jq")
    })
)

it.live("a JSON array of objects that has only networks still gets the command that prints them", () =>
  Effect.map(dryRun('[{"prefix":"192.0.2.0/24"}]'), ({ stderr }) => assertMentions(stderr, "networks", "jq", "FILE"))
)

it.live.each<readonly [string, Buffer | string]>([
  ["a row that allows", "-d a.example\n+d b.example"],
  ["two entries in one rule", "ALL: a.example\nALL: b.example c.example"],
  ["pairs that are not all ranges", "192.0.2.1,192.0.2.9\n192.0.2.7,192.0.2.2"],
  ["an action that allows in a longer word", "whitelist_from a@a.example\nblacklist_from b@b.example"],
  ["three addresses and a remark", "192.0.2.1 198.51.100.1 203.0.113.1,spam"],
  ["netmasks", "192.0.2.0 255.255.255.0"],
  ["leading zeros in a domain too", "192.000.002.001\n007.example"],
  ["only forwarded domains", "server=/a.example/192.0.2.1"],
  ["rules in UTF-16", Buffer.from("\uFEFF||a.example^\n", "utf16le")],
  ["a JSON array of words", '["spam","scanner","a.example"]'],
  ["an object in a JSON array of domains", '["a.example","b.example",{"allow":["c.example"]}]'],
  ["a line break in a JSON array of domains", String.raw`["a.example","b.example","not\nc.example"]`],
  ["a JSON array of domains that is cut off", '["a.example","b.example","c.exa'],
  ["allowed networks in JSON", '{"deny":["192.0.2.0/24"],"allow":["192.0.2.0/28"]}'],
  ["addresses and their networks in JSON", '[{"ip":"192.0.2.1","route":"192.0.2.0/24"}]']
])("import refuses a file with %s, and suggests no command to convert it", ([, input]) =>
  Effect.map(dryRun(input), ({ exitCode, stderr, stdout }) => {
    assert.deepStrictEqual([exitCode, stdout], [2, ""])
    assert.notInclude(stderr, "FILE")
  })
)
