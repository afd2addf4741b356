/** Tables in `import`: many layouts, advice that is pasted into a shell, and a running node. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { live } from "../../process/Executable.ts"
import { standalone } from "../../service/http/Sidecar.ts"
import { ask, outputOf } from "./Ask.ts"
import { dryRun, expand, type Flags, paste, table, withTop } from "./DryRun.ts"

describe("the --where flag that a refusal suggests", () => {
  it.live.each<readonly [string, string, string, flags?: Flags]>([
    ["a header that is a comment", "#domain,#action\na.example,ban\nb.example,y\nc.example,ban", "a.example c.example"],
    ["an open quote in a comment", '# see,"the wiki\nIP,Do\n@1,ban\n@2,y\n@3,ban', "@1 @3"],
    ["no header", "@1;ban\n@2;y\n@3;ban", "@1 @3"],
    ["spaces and the shell's characters", "IP|it's $HOME `a`\n@1|ban\n@2|y\n@3|ban", "@1 @3"],
    ["a tab or a no-break space beside quotes", 'IP,Do\n@1,\t"ban"\n@2,b\n@3,\u00A0"ban"', "@1 @3"],
    ["a heading twice", "IP,A,a\n@1,ban,z\n@2,y,z\n@3,ban,z", "@1 @3"],
    ["= in a heading", "IP,a=b\n@1,ban\n@2,y\n@3,ban", "@1 @3"],
    ["a dash before a heading", "IP,-b\n@1,ban\n@2,y\n@3,ban", "@1 @3"],
    ["a number as a heading", "IP,3,c\n@1,ban,z\n@2,y,z\n@3,ban,z", "@1 @3"],
    ["DShield's three columns", "@0\t@3\t30\tban\n@4\t@7\t30\ty\n@8\t@11\t30\tban", "@0/30 @8/30"],
    [
      "the sinks of a hosts file",
      "0.0.0.0,a.example,ban\n::,b.example,y\n0.0.0.0,c.example,ban",
      "a.example c.example"
    ],
    ["--column", "Do,IP\nban,@1\ny,@2\nban,@3", "@1 @3", ["--column", "ip"]]
  ])(
    "the suggested --where flag, with VALUE filled in, selects rows of a table with %s",
    ([, input, keys, flags = []]) =>
      Effect.gen(function* () {
        const advised = paste((yield* dryRun(input, ...flags)).stderr)
        const chosen = yield* dryRun(input, ...flags, ...advised.map((arg) => arg.replace(/VALUE$/, "ban")))
        assert.deepStrictEqual([chosen.exitCode, chosen.keys], [0, keys])
      })
  )
})

describe("--column and --where", () => {
  it.live("import writes a table from standard input to a node, but writes nothing if the last row is malformed", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* standalone()
        const args = ["import", "--value", "1", "--column", "IP", "--where", "Blocked=yes", "--skip-invalid", "-"]
        assert.strictEqual((yield* ask(url, args, { input: expand(`${table}web,@4,"yes`) })).exitCode, 2)
        assert.strictEqual(yield* outputOf(url, ["list", "--keys"]), "")
        yield* outputOf(url, args, { input: expand(table) })
        assert.strictEqual(yield* outputOf(url, ["list", "--keys"]), expand("@1\n@3\n"))
      })
    )
  )

  const utf16 = Buffer.from(`\uFEFF${expand(table).replaceAll(",", "\t").replaceAll("\n", "\r\n")}`, "utf16le")

  it.live.each<readonly [string, Buffer | string]>([
    ["commas", table],
    ["semicolons, and Excel's first line", `sep=;\n${table.replaceAll(",", ";")}`],
    ["bars with spaces around them", table.replaceAll(",", " | ")],
    ["tabs, in UTF-16", utf16],
    ["big-endian UTF-16", Buffer.from(utf16).swap16()],
    ["a byte order mark and CR alone", `\uFEFF${table.replaceAll("\n", "\r")}`],
    ["a title and empty rows", `${withTop("Review; March | 2026,,,\n,,,\n\n")}\n,,,\n`],
    ["a title of several cells", withTop("Review, by Ann, final, for ops, signed\nDate,2026-03-01\n")],
    ["comments with quotes", `${withTop('# Terms: free, "as is" only\n'.repeat(210))}# end, really\n`],
    ["a quote that one comment opens and another closes", `${table.replace("ops,@2", '# old,"x\nops,@2')} // y"\n`],
    ["a header that is a comment", table.replace("Owner,IP", '# "Owner",#IP')],
    ["quotes and # within cells", table.replace("office", '5" disk').replace("web", '"Big" web #2')]
  ])("a table with %s is read by headings and by numbers", ([, input]) =>
    Effect.gen(function* () {
      for (const flags of [
        ["--column", " #ip ", "--where", "BLOCKED = yes"],
        ["--column", "2", "--where", "3=YES"]
      ]) {
        const { exitCode, keys, stderr } = yield* dryRun(input, ...flags)
        assert.deepStrictEqual([exitCode, keys], [0, "@1 @3"], stderr)
      }
    })
  )
})

describe("the advice for a table that is refused", () => {
  it.live.each<readonly [string, Buffer | string]>([
    ["comments and quotes", '# a, b\n"first seen","the host"\n"2026-01-01","a.example"\n"2026-01-02","b.example"\n'],
    ["bars", "64496 | Example, Inc | a.example\n64497 | Other | b.example\n"],
    ["tabs, in UTF-16", Buffer.from("\uFEFF2026-01-01 10:00\ta.example\n2026-01-01 11:00\tb.example\n", "utf16le")],
    ["a quoted comma in some rows", '1,x,a.example\n2,"y, z",b.example\n'],
    ["a title above a single column", "Our list\n\nHost\na.example\nb.example"]
  ])("when import refuses a table with %s, it suggests a flag that imports the addresses", ([, input]) =>
    Effect.gen(function* () {
      const { exitCode, stderr } = yield* dryRun(input)
      assert.strictEqual(exitCode, 2)
      assert.strictEqual((yield* dryRun(input, "--all-rows", ...paste(stderr))).keys, "a.example b.example")
    })
  )
})
