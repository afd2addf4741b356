/** Tables in `import`: many layouts, advice that is pasted into a shell, and a running node. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../../Mentions.ts"
import { live } from "../../process/Executable.ts"
import { standalone } from "../../service/http/Sidecar.ts"
import { ask, outputOf } from "./Ask.ts"
import { dryRun, expand, type Flags, paste, rows, table, withTop } from "./DryRun.ts"

describe("the note on columns that differ", () => {
  it.live.each<readonly [string, string, string, value?: string, flags?: Flags]>([
    ["a header that is a comment", "#domain,#severity\na.example,x\nb.example,y\nc.example,x", "a.example c.example"],
    ["an open quote in a comment", '# see,"the wiki\nIP,Do\n@1,x\n@2,y\n@3,x', "@1 @3"],
    ["no header", "@1;x\n@2;y\n@3;x", "@1 @3"],
    ["spaces and the shell's characters", "IP|it's $HOME `a`\n@1|x\n@2|y\n@3|x", "@1 @3"],
    ["commas, quotes and = in a value", 'IP,Why\n@1,"a=""b"", c"\n@2,a\n@3,"a=""b"", c"', "@1 @3", '"a=""b"", c"'],
    ["a tab or a no-break space beside quotes", 'IP,Why\n@1,\t"a"\n@2,b\n@3,\u00A0"a"', "@1 @3", "a"],
    ["mostly empty cells", "IP\tExempt\n@1\t\n@2\tx\n@3", "@1 @3", ""],
    ["a heading twice", "IP,A,a\n@1,z,x\n@2,z,y\n@3,z,x", "@1 @3"],
    ["= in a heading", "IP,a=b\n@1,x\n@2,y\n@3,x", "@1 @3"],
    ["a dash before a heading", "IP,-b\n@1,x\n@2,y\n@3,x", "@1 @3"],
    ["a number as a heading", "IP,3,c\n@1,x,z\n@2,y,z\n@3,x,z", "@1 @3"],
    ["DShield's three columns", "@0\t@3\t30\tx\n@4\t@7\t30\ty\n@8\t@11\t30\tx", "@0/30 @8/30"],
    [
      "the sinks of a hosts file",
      "0.0.0.0,a.example,x\n::,b.example,y\n0.0.0.0,c.example,x",
      "a.example c.example",
      "0.0.0.0"
    ],
    ["--column", "Do,IP\nx,@1\ny,@2\nx,@3", "@1 @3", "x", ["--column", "ip"]]
  ])(
    "the --where flag that import suggests, with VALUE filled in, selects rows of a table with %s",
    ([, input, keys, value = "x", flags = []]) =>
      Effect.gen(function* () {
        const advised = paste((yield* dryRun(input, ...flags)).note[0])
        const chosen = yield* dryRun(input, ...flags, ...advised.map((arg) => arg.replace(/VALUE$/, value)))
        assert.deepStrictEqual([chosen.exitCode, chosen.keys, chosen.note], [0, keys, []])
      })
  )

  it.live.each<readonly [string, string, number]>([
    ["five values", rows(12, (at) => `@${at},v${at % 5}`), 1],
    ["four values and a missing cell", `${rows(12, (at) => `@${at},v${at % 4}`)}@99`, 1],
    ["a value that first occurs in a late row", `${rows(250, (at) => `@${at},yes`)}@251,no`, 1],
    ["two long values that differ at their ends", rows(4, (at) => `@${at},${"x".repeat(500)}${at % 2}`), 1],
    ["six values", rows(12, (at) => `@${at},v${at % 6}`), 0],
    ["five values and an empty cell", `${rows(12, (at) => `@${at},v${at % 5}`)}@99,`, 0],
    ["one value", "@1,yes\n@2,Yes\n@3,YES", 0],
    ["as many values as rows", "@1,a\n@2,b\n@3,c", 0],
    ["a second value only in a row that is left out", "@1,block\n@2,block\n@3,block\n@4,allow", 0],
    ["repeated addresses", "@1,x\n@1,x\n@2,x", 0],
    ["hosts lines of two forms", ":: a.example\n:: b.example\n:: c.example\n0,d.example\n0,e.example\n0,f.example", 0],
    ["remarks after spaces", "@1 spam\n@2 spam\n@3 scan", 0],
    ["a comma in a remark", "@1 spam, seen twice\n@2 spam\n@3 scan\n@4 scan", 0],
    ["a comma in the only remark", "@1 spam, seen twice\n@2\n@3", 0],
    ["a comma before one of the remarks", "@1, seen twice\n@2 spam\n@3 scan", 0],
    ["a second cell in only one row", "@1\n@2\n@3 , no", 1],
    ["a remark before the separator in all rows", "@1 web,yes\n@2 mail,no\n@3 web,yes", 1],
    ["separators only in comments", "@1 ; a, b\n@2 ; a, b\n@3 # a, c", 0],
    ["the tabs of a hosts file", "0.0.0.0\ta.example\n0.0.0.0 b.example\n127.0.0.1 c.example", 0],
    ["the commas of JSON", rows(4, (at) => `{"cidr":"@${at}/32","rir":"r${at % 2}"}`), 0],
    ["the commas of names in P2P", "A, Inc:@1-@1\nB:@2-@2\nC:@3-@3", 0]
  ])("import prints the expected number of notes on columns that differ, for a list with %s", ([, input, count]) =>
    Effect.map(dryRun(input), ({ exitCode, note }) => assert.deepStrictEqual([exitCode, note.length], [0, count]))
  )

  it.live(
    "import's note on the columns of a wide table is short, and begins with the column with the fewest values",
    () =>
      Effect.map(
        dryRun(rows(9, (at) => `@${at}${`,${"v".repeat(200)}${at % 3}`.repeat(300)},${at > 0}`)),
        ({ note }) => {
          assertMentions(note[0], "column 302", "false (1)")
          assert.isBelow(note.join().length, 2000)
        }
      )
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
    ["a title", "Our list\n\nHost;Why\na.example;x\nb.example;y"],
    ["a title above a single column", "Our list\n\nHost\na.example\nb.example"],
    ["a line break in a cell", 'Host,Why\na.example,"seen\ntwice"\nb.example,y']
  ])("when import refuses a table with %s, it suggests a flag that imports the addresses", ([, input]) =>
    Effect.gen(function* () {
      const { exitCode, stderr } = yield* dryRun(input)
      assert.strictEqual(exitCode, 2)
      assert.strictEqual((yield* dryRun(input, ...paste(stderr))).keys, "a.example b.example")
    })
  )
})
