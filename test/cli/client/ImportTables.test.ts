/**
 * Tables in `import`: `--column` and `--where`.
 */
import { gzipSync } from "node:zlib"
import { assert, describe, it, vi } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Lines from "../../../src/cli/client/import/line/Lines.ts"
import * as Csv from "../../../src/cli/client/import/table/Csv.ts"
import { assertMentions } from "../../Mentions.ts"
import { live } from "../../process/Executable.ts"
import { ask } from "./Ask.ts"
import { dryRun, expand, type Flags, table, withTop } from "./DryRun.ts"

describe("--column and --where", () => {
  it.live.each<readonly [string, string, number]>([
    ["a row without an address", "Owner,IP,Blocked\nops,pending,maybe\nx,@1,yes", 1],
    ["a row with more words than the header", "2025,IP,2026\nyes,pending,no\nyes,@1,no", 1],
    ["a row below a header that is a comment", "#severity,#domain\nx,pending\nx,a.example", 1],
    ["a row below Markdown's dashes", "Owner|IP\n-|-\nops|pending\nx|@1", 1],
    ["a row below a padded title", "Review,,\nOwner,IP,Blocked\nops,pending,maybe\nx,@1,yes", 2],
    ["a row among others", "Owner,IP\nx,@1\nops,pending\ny,@2", 1]
  ])("an invalid row is reported, and is not taken for the header: %s", ([, input, headerLine]) =>
    Effect.gen(function* () {
      const { exitCode, stderr } = yield* dryRun(input, "--column", "2")
      assert.strictEqual(exitCode, 2)
      assertMentions(stderr, "pending")
      assertMentions((yield* dryRun(input, "--column", "Adress")).stderr, `line ${headerLine}`)
    })
  )

  it.live.each([
    "Owner,ann@corp.example\n\n",
    "Owner,ann@corp.example\nDate,March\nContact,bob@corp.example\n\n",
    "corp.example blocklist\n",
    "corp.example blocklist,\n,\n",
    "corp.example\n",
    "Review, March\n",
    "Owner,Ann\n,\n",
    "Review,March,final\n"
  ])("the title %j does not hide the header", (title) =>
    Effect.gen(function* () {
      const input = `${title}Host,Blocked\na.example,yes\nb.example,yes`
      assertMentions((yield* dryRun(input, "--column", "Hots")).stderr, "Host", "Blocked")
      assert.strictEqual((yield* dryRun(input, "--column", "1", "--all-rows")).keys, "a.example b.example")
    })
  )

  it.live.each([
    ["S.No,Domain\n1,a.example\n2,b.example", "--column Domain"],
    ["Domain;event.count\na.example;7\nb.example;12", "--column Domain"],
    ["Owner,Ann\nS.No,Domain\n1,a.example\n2,b.example", "--column Domain"],
    ["Domain,feed.name\na.example,f.example\nb.example,f.example", "--column Domain"],
    ["# Free, daily\nDomain,feed.name\na.example,f.example\nb.example,f.example", "--column Domain"],
    ["S.No,Domain,Do\n1,a.example,x\n2,b.example,x\n3,c.example,y", "--column 2 --where Do=x"],
    ["id,host.name\n1,a.example\n2,b.example", "--column host.name"]
  ] as const)("a row with a dotted heading is the header if the user names one of its headings: %j", ([input, flags]) =>
    Effect.map(dryRun(input, "--all-rows", ...flags.split(" ")), ({ keys, stderr }) => {
      assert.strictEqual(keys, "a.example b.example", stderr)
      assert.notInclude(stderr, "not imported")
    })
  )

  const windows1252 = Buffer.from(expand("IP,Do,Why\n@1,x,Büro\n@2,geprüft,a\n@3,später,b"), "latin1")
  const actions = "Who,IP,Action\na,@1,block\nb,@2,allow\na,@3,drop\n"

  it.live.each<readonly [string, Buffer | string, string, string]>([
    ["other cells may be in Windows-1252", windows1252, "--where Do=x,früher", "@1"],
    ["a cell may have lines that are no rows", 'IP,A\n@1,"seen from\n@2"\n@4,y', "--column IP", "@1 @4"],
    ["a wider row may fail the condition anyway", "IP,Why,Do\n@1,a, b,y\n@2,c,x", "--where Do=x", "@2"],
    ["a # hides no later cell", "x #1,deny,@1\nx #2,allow,@2\ny,deny,@3", "--column 3 --where 2=deny", "@1 @3"],
    ["all conditions must hold", actions, "--column IP --where Who=a --where Action=allow,drop", "@3"],
    ["a row that is not chosen may be invalid", "IP,Do\nn/a,no\n@1,yes", "--where Do=yes", "@1"],
    ["a cell may have a range, or lines", 'a,@0 - @3\nb,"@8\n@9"', "--column 2", "@0/30 @8 @9"],
    ["the only cell may have lines", 'Host\n"a.example\n@9"', "--column Host", "a.example @9"],
    ["other columns of addresses are ignored", "From,To\n@1,@2\n@3,@4", "--column To", "@2 @4"],
    ["a heading may look like a domain", "id,source.ip\n1,@1\n2,@2", "--column source.ip", "@1 @2"],
    ["a title may contain a heading", "Host,corp.example\nHost,#\na.example,1", "--column Host", "a.example"],
    ["a heading may be a high number", "IP,2026\n@1,x\n@2,y", "--where 2026=x", "@1"],
    ["# makes a low number a heading", "IP,3,2\n@1,x,y\n@2,y,x", "--where #2=x", "@2"],
    ["a row may begin with a no-break space", "IP,Do\n\u00A0@1,x\n\u3000# @2,x", "--where Do=x", "@1"],
    ["; begins a comment or an empty cell", "Why;IP\n;@1\n; old ones\n;a;b\nx;@2", "--column IP", "@1 @2"],
    ["a number reaches a cell that few rows have", "@1\n@2,x", "--where 2=x", "@2"]
  ])("import selects from a table with --column and --where: %s", ([, input, flags, expected]) =>
    Effect.map(dryRun(input, "--all-rows", ...flags.split(" ")), ({ exitCode, keys, stderr }) =>
      assert.deepStrictEqual([exitCode, keys], [0, expected], stderr)
    )
  )

  it.live.each<readonly [string, string, string, Flags]>([
    ["a value that no row has", table, "--column IP --where Blocked=yes,nein", ["nein", "Blocked", "2 keys"]],
    ["no match", table, "--column IP --where Blocked=ja", ["ja", "Blocked", "yes", "no", "0 keys"]],
    ["conditions that exclude each other", table, "--column 2 --where 1=web --where 3=no", ["no row", "0 keys"]],
    ["a row that is a comment", "Ticket,IP\n#7,@1\n8,@2", "--column IP", ["line 2", "192.0.2.1", "comment", "1 key"]],
    ["a mistyped address above the header", "@999,x\nIP,Why\n@2,y", "--skip-invalid", ["line 1", "192.0.2.999"]],
    ["an address above the header", "Of,a.example\nId,IP\n8,@2", "--column IP", ["line 1", "a.example", "1 key"]]
  ])("the user is warned of %s", ([, input, flags, mentions]) =>
    Effect.map(dryRun(input, "--all-rows", ...flags.split(" ")), ({ exitCode, stderr }) => {
      assert.strictEqual(exitCode, 0)
      assertMentions(stderr, ...mentions)
    })
  )

  it.live.each<readonly [string, Buffer | string, string, Flags]>([
    ["an unknown heading", withTop("Review\n"), "--where Bloked=yes", ["Bloked", "Owner", "IP", "Blocked", "Why"]],
    ["too high a number", table, "--column 5", ["--column", "5", "Owner", "Why"]],
    ["the number 0", table, "--column 0", ["Owner"]],
    ["a heading, if there is no header", "a.example,spam\nb.example,spam", "--where spam=x", ["no header", "number"]],
    ["a heading, if the first row has an IP address", "@1,spam\n@2,x", "--where spam=x", ["no header", "number"]],
    ["a value in place of a heading", "#Host,#Why\na.example,spam\nb.example,x", "--where spam=x", ["Host", "Why"]],
    ["a value of the only row in place of a heading", "Host,Why\na.example,spam", "--where spam=x", ["Host", "Why"]],
    ["a heading that occurs twice", "IP,ip\n@1,@2", "--column IP", ["1 and 2"]],
    ["a condition without =", table, "--where Blocked", ["--where", "Blocked", "Blocked=yes"]],
    ["a condition with an open quote", table, '--where Why="a', ["--where", String.raw`Why=\"a`, "quotes"]],
    ["a quote that is never closed", `${table}web,@4,"yes\n`, "--column IP", ["line 6", "quote"]],
    ["a quote that only a later cell closes", 'IP,A\r\n@1,"x\r\n@2,y\r\n@3,"z"', "--column IP", ["line 2", "quote"]],
    ["an open quote in the header", 'IP,"A\n@1,x', "--where A=x", ["line 1", "quote"]],
    ["a mistyped address in the first row", "a,@999\nb,@1", "--column 2", ["line 1", "192.0.2.999"]],
    ["a row of words among addresses", "@1 x,a\npending,b\nc.example,d", "--column 1", ["line 2", "pending"]],
    ["a defanged address in the header", "a[.]example,x\nb.example,y", "--column 1", ["a[.]example", "defanged"]],
    ["rows between stray quotes", 'IP,A\n@1,"x\n@2,y\n@3,19"\n@4,y', "--column IP", ["line 2", "192.0.2.3"]],
    ["a row that a comma shifts", "IP,Why,Do\n@1,a, b,x\n@2,c,x", "--where Do=x", ["line 2", "header"]],
    ["a value that is not UTF-8", windows1252, "--where Do=x,geprüft", ["line 3", "UTF-8"]],
    ["an empty cell", `${table}web,,yes`, "--column IP --where 3=yes", ["line 6", "IP"]],
    ["a mistyped address after an empty first cell", "Why;IP\nx;@1\n;@999", "--column IP", ["line 3", "192.0.2.999"]],
    ["the wrong column", table, "--column Owner", ["ops", "--column IP"]],
    ["no match, with --fail-if-empty", table, "--column IP --where 3=ja --fail-if-empty", ["ja"]],
    ["an error message in place of the table", "Error\nToo many requests, try later", "--column 2", ["line 2"]],
    ["HTML", "<html>\n@1\n@2\n@3", "--column 1 --skip-invalid", ["HTML"]],
    ["gzip", gzipSync(table), "--column IP", ["gzip"]]
  ])("a refusal has exit code 2 and says why: %s", ([, input, flags, mentions]) =>
    Effect.map(dryRun(input, "--all-rows", ...flags.split(" ")), ({ exitCode, keys, stderr }) => {
      assert.deepStrictEqual([exitCode, keys], [2, ""])
      assertMentions(stderr, ...mentions)
    })
  )

  it.live("if --column exceeds the width of a table without a header, the error does not advise a column number", () =>
    Effect.map(dryRun("@1,x\n@2,y", "--column", "3"), ({ stderr }) => {
      assertMentions(stderr, "--column", "3", "line 1")
      assert.notInclude(stderr, "number")
    })
  )

  it.live.each(["--column=1", "--where=1=a", "--all-rows"])("%s needs --value", (flag) =>
    Effect.map(live(ask("no://node", ["import", "--dry-run", flag, "-"])), ({ exitCode, stderr }) => {
      assert.strictEqual(exitCode, 2)
      assertMentions(stderr, "--value")
    })
  )

  it.effect("CSV rows and their line numbers do not depend on how the input is split into chunks", () =>
    Effect.gen(function* () {
      const bytes = Buffer.from('ä,"b\r\n# ""c"""\r\n\r\n  // f,"g\r\n"d" ,e')
      for (const size of [2, 3, 100]) {
        const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
          bytes.subarray(at * size, (at + 1) * size)
        )
        const read = yield* Stream.runCollect(Csv.read(Lines.decode(Stream.fromIterable(chunks)), ","))
        assert.deepStrictEqual(
          read.flat().map(({ cells, firstLine }) => [firstLine, ...cells]),
          [
            [1, "ä", 'b\n# "c"'],
            [3, ""],
            [4, "// f", '"g'],
            [5, "d", "e"]
          ]
        )
      }
    })
  )

  it.effect("an empty or short row does not cost a stack trace, which takes longer than reading the row", () =>
    Effect.gen(function* () {
      const capture = yield* Effect.acquireRelease(
        Effect.sync(() => vi.spyOn(Error, "captureStackTrace")),
        (spy) => Effect.sync(() => spy.mockRestore())
      )
      yield* Stream.runDrain(Csv.read(Stream.make("a,b,c\n\nd\n".repeat(100)), ","))
      assert.isBelow(capture.mock.calls.length, 10)
    })
  )

  it.effect("an open quote is refused without reading to the end of the input", () =>
    Effect.gen(function* () {
      const endless = Stream.concat(Stream.make('a,b\nc,"d\n'), Stream.forever(Stream.make("e,f\n".repeat(10_000))))
      const { message } = yield* Effect.flip(Stream.runDrain(Csv.read(endless, ",")))
      assertMentions(message, "line 2", "quote")
    })
  )
})

describe("defanged addresses", () => {
  it.live.each([
    "a[.]example",
    "a(.)example",
    "a[DOT]example",
    "a [.] example",
    "192.0.2[.]1:443",
    "2001[:]db8::1",
    "ann[at]a.example",
    "hxxps://a.example/x",
    "https://a[.]example/x",
    "0.0.0.0 a[.]example",
    "7 a{.}example"
  ])("%s is refused as defanged, in a list and in a table", (text) =>
    Effect.gen(function* () {
      const list = yield* dryRun(`0.0.0.0 b.example\n0.0.0.0 c.example\n${text}`)
      const column = yield* dryRun(`Id,Host\n1,b.example\n2,${text.replace("0.0.0.0 ", "")}`, "--column=Host")
      for (const { exitCode, stderr } of [list, column]) {
        assert.strictEqual(exitCode, 2)
        assertMentions(stderr, "line 3", "defanged")
      }
    })
  )

  it.live.each(["a..example", "^ads[.]example$", "[2001:db8::1]", "https://a.example/x"])(
    "the invalid address %s is not called defanged",
    (text) =>
      Effect.map(dryRun(`b.example\n${text}`), ({ exitCode, stderr }) => {
        assert.strictEqual(exitCode, 2)
        assert.notInclude(stderr, "defanged")
      })
  )
})
