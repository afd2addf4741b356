/** JSON arrays of strings, and the names of the formats that `import` refuses. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../../Mentions.ts"
import { live } from "../../process/Executable.ts"
import { ask } from "./Ask.ts"
import { dryRun, expand, type Flags } from "./DryRun.ts"
import { keysOf, read, template } from "./ImportReader.ts"

/** Asserts that `import` refuses the input, and returns the last line of its message. */
const refusalOf = (input: Buffer | string, ...flags: Flags) =>
  Effect.map(dryRun(input, ...flags), ({ exitCode, keys, stderr }) => {
    assert.deepStrictEqual([exitCode, keys], [2, ""])
    return stderr.trimEnd().split("\n").at(-1) ?? ""
  })

describe("a JSON array of strings", () => {
  const lines = ["bücher.example", " @1 # why", "", "@4-@8", "0.0.0.0 a.example", "b.example allow"].map(expand)

  it.effect.each<readonly [string, Buffer | string]>([
    ["on one line", JSON.stringify(lines)],
    ["indented", `\n${JSON.stringify(lines, null, 2)}\n`],
    ["with escapes", JSON.stringify(lines).replace("ü", "\\u00fc")],
    ["from PowerShell", Buffer.from(`\uFEFF${JSON.stringify(lines, null, 4).replaceAll("\n", "\r\n")}`, "utf16le")]
  ])("an array of strings %s gives the keys of the same list in plain text", ([, input]) =>
    Effect.gen(function* () {
      const keys = keysOf(yield* read(input, template))
      assert.deepStrictEqual(keys, keysOf(yield* read(lines.join("\n"), template)))
      assert.lengthOf(keys, 6)
    })
  )

  it.live.each(['"note"', "null", '{"allow":["c.example"]}', String.raw`"c.example\nd.example"`])(
    "the element %s is invalid, also as the first string, and --skip-invalid skips it",
    (element) =>
      Effect.gen(function* () {
        const input = `["",${element},"a.example","b.example"]`
        const { exitCode, stderr } = yield* dryRun(input)
        assert.strictEqual(exitCode, 2)
        assertMentions(stderr, "entry 2")
        assert.strictEqual((yield* dryRun(input, "--skip-invalid")).keys, "a.example b.example")
      })
  )

  it.live("an array that is cut off is refused, even with --skip-invalid", () =>
    Effect.map(refusalOf('["a.example","b.example","c.exa', "--skip-invalid"), (hint) =>
      assertMentions(hint, "cut off")
    )
  )

  it.live("an empty array is an empty list", () =>
    Effect.gen(function* () {
      assert.strictEqual((yield* dryRun("[ ]\n")).exitCode, 0)
      assertMentions(yield* refusalOf("[ ]\n", "--fail-if-empty"), "no entries")
    })
  )

  it.live("without --value, an array of strings is refused with that flag", () =>
    Effect.map(live(ask("no://node", ["import", "--dry-run", "-"], { input: '["a.example"]' })), ({ stderr }) =>
      assertMentions(stderr, "needs --value")
    )
  )
})

describe("a refused format", () => {
  it.live.each<readonly [string, Buffer | string, ...Flags]>([
    ["JSON array of objects", JSON.stringify([{ source: "@1" }], null, 2)],
    ["JSON array of strings", '["a.example"]', "--column=1"],
    ["leave out --value", '[{"key":"a","value":1}]'],
    ["leave out --value", '{"key":"a","value":1}\n'],
    ["Adblock", Buffer.from("\uFEFF||a.example^\n", "utf16le")],
    ["byte order mark", Buffer.from("a.example\r\nb.example\r\n", "utf16le"), "--skip-invalid"],
    ["access rules", "# a blocklist\n\n  <files *>\nRequire not ip @1\n"],
    ["access rules", "<IfModule mod_authz_core.c>\n@1\n@2\n@3\n</IfModule>\n", "--skip-invalid"],
    ["access rules", "<Limit GET>\n@1\n@2\n@3\n</Limit>\n", "--column=1"],
    ["access rules", "deny @1;\nproxy_set_header X-Real-IP $remote_addr;\n"],
    ["HTML", "<!DOCTYPE html>\n<Limit GET>\ndeny from @1\n</Limit>\n"],
    ["HTML", '<files count="1">\n<Limit GET>\ndeny from @1\n</Limit>\n'],
    ["range", "Start,End\n@1,@8\n@16,@31"],
    ["white space", "ALL:\t\ta.example\nsendmail:\tb.example"],
    ["white space", "ALL:\ta.example\nALL: b.example"],
    ["--column From", "Id,From,To\n1,@8,@1\n2,@9,@2"],
    ["--column 2", "1,@1\n2,@2\n3,@999"]
  ])("the refusal says %s: %#", ([mention, input, ...flags]) =>
    Effect.map(refusalOf(input, ...flags), (hint) => assertMentions(hint, mention))
  )

  it.live.each([
    ["||a.example^\n||b.example^\nplain.example", "plain.example"],
    ["[Adblock Plus]\n||a.example^\n@7", "192.0.2.7"],
    ["address=/a.example/#\nplain.example # why", "plain.example"],
    ['local-zone: "a.example" static\n0.0.0.0 plain.example', "plain.example"],
    ["deny @1;\n@7;", "192.0.2.7"],
    ["<Limit GET>\ndeny from @1\n@7\n</Limit>", "192.0.2.7"],
    ["@0 @3\n@4 @7\nplain.example # why", "plain.example"],
    ["ALL: a.example\nALL: b.example\nplain.example # why", "plain.example"],
    ['{"addresses": ["@0/24", "@7"]}', "192.0.2.7"],
    ['[{"domain": "a.example"}, "plain.example"]', "plain.example"]
  ] as const)(
    "import names no recipe that would drop a plain address, but names that address: %j",
    ([input, address]) =>
      Effect.map(refusalOf(input), (hint) => {
        assertMentions(hint, address)
        assert.notInclude(hint, 'recipe "')
      })
  )

  it.live.each([
    "1,http://a.example/x,c.example\n2,http://b.example/x,d.example",
    "1,source.example\n2,source.example",
    "1,elf\n2,tag.example\n3,arm",
    "id,source.ip\n1,@1\n2,@2",
    "1,a.example,c.example\n2,b..example,d.example",
    "@1,x\n@2,y\n@999,z",
    "@0 255.255.255.0",
    "Network\n@0/24\n@7/24",
    '{"cidr":"@0/24"}\n{"cidr":"oops"}'
  ])("import suggests no column and no recipe if it cannot be sure where the addresses are: %j", (input) =>
    Effect.map(refusalOf(input), (hint) => assert.notMatch(hint, /--column|recipe/))
  )
})
