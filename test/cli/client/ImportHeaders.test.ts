/**
 * Where `import` could misread a table in silence: headings that look like addresses, and defanged addresses.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../../Mentions.ts"
import { live } from "../../process/Executable.ts"
import { ask } from "./Ask.ts"

/** The tables have further columns, which these tests are not about. */
const dryRun = (input: string, ...flags: ReadonlyArray<string>) =>
  live(ask("no://node", ["import", "--dry-run", "--value=1", "--all-rows", ...flags, "-"], { input }))

const bothKeys = "a.example\nb.example\n"

describe("headings that look like addresses", () => {
  it.live.each([
    "S.No,Domain,Type\n1,a.example,domain\n2,b.example,domain",
    "S.No,Domain,Type\n1,a.example,domain,\n2,b.example,domain,",
    "Domain,192.0.2.8,192.0.2.1\na.example,yes,no\nb.example,no,no",
    "S.No,Domain,Type\n1,pending,domain\n2,a.example,domain\n3,b.example,domain",
    "host.name,Domain\nlaptop,localhost\nh.example,a.example\ni.example,b.example",
    "Domain,first.seen\n# note\na.example,2026\nb.example,2026",
    "S.No,Domain,IP\n1,pending,unknown\n2,a.example,192.0.2.1\n3,b.example,192.0.2.2",
    "Domain,192.0.2.8\nn/a,n/a\na.example,192.0.2.1\nb.example,192.0.2.2",
    "Domain,192.0.2.8,2026\npending,192.0.2.3,new\na.example,192.0.2.1,1\nb.example,192.0.2.2,2",
    "Domain,192.0.2.8\npending,unknown\na.example,yes\nb.example,no",
    "Domain,192.0.2.8\n# offices, then shops\na.example,192.0.2.1\nb.example,192.0.2.2",
    "S.No,Domain\n1,a.example\nS.No,Domain\n1,b.example"
  ])("the first row is the header if addresses are below the cell that --column names: %j", (input) =>
    Effect.map(dryRun(input, "--column=Domain", "--skip-invalid"), ({ stderr, stdout }) =>
      assert.strictEqual(stdout, bothKeys, stderr)
    )
  )

  it.live("--column may name a dotted heading in a header that also has an IP address", () =>
    Effect.map(dryRun("host.name,192.0.2.8\na.example,yes\nb.example,no", "--column=host.name"), ({ stdout }) =>
      assert.strictEqual(stdout, bothKeys)
    )
  )

  it.live("a heading may be an IP address above a column of both domains and IP addresses", () =>
    Effect.map(dryRun("Host,192.0.2.8\na.example,yes\n192.0.2.1,no", "--column=Host"), ({ stdout }) =>
      assert.strictEqual(stdout, "a.example\n192.0.2.1\n")
    )
  )

  it.live.each([
    "Rank,Domain,Score 1,a.example,99 2,b.example,98",
    "Owner;Domain;Type ops;a.example;spam",
    "Domain,a.example,b.example",
    "Domain,a.example",
    "192.0.2.1,Domain\nSource,Target\n192.0.2.1,192.0.2.8",
    "Domain,192.0.2.1\nTarget,Source IP\na.example,192.0.2.8",
    "Rank,Domain,Score 1,A.EXAMPLE,99",
    "Domain,192.0.2.1\nTarget\n192.0.2.1\n192.0.2.2",
    "Domain,192.0.2.1\ndest.ip,source.ip\n192.0.2.1,192.0.2.8\n192.0.2.2,192.0.2.9",
    "S.No,Domain,Type 1,a[.]example,spam",
    "Domain,192.0.2.1\nTarget,Hits\n192.0.2.1,5\n192.0.2.2,7",
    "Domain,192.0.2.1,Owner,Ann\nDate,today\nTarget,source.ip\n192.0.2.1,192.0.2.8\n192.0.2.2,192.0.2.9",
    "Domain,192.0.2.1\n#Target,Source\n192.0.2.1,192.0.2.8",
    "Domain,corp.example\nTarget,Source,2026\ncorp.example,a.example,1\ncorp.example,b.example,2"
  ])("neither a table on one line nor a title with an address is a header: %j", (input) =>
    Effect.map(dryRun(input, "--column=Domain", "--skip-invalid"), ({ exitCode, stdout }) =>
      assert.deepStrictEqual([exitCode, stdout], [2, ""])
    )
  )

  it.live.each([
    "S.No,Domain\n",
    "S.No,Domain,Reg.Date,First seen",
    "S.No,Domain,Reg.Date,Exp.Date",
    "Domain,First seen,Reg.Date",
    "S.No,Ref.No,Domain,First seen,2026"
  ])("a header with a dotted heading and no rows is an empty table: %j", (input) =>
    Effect.map(dryRun(input, "--column=Domain"), ({ exitCode, stdout }) =>
      assert.deepStrictEqual([exitCode, stdout], [0, ""])
    )
  )

  it.live.each([
    ["defanged rows", "S.No,Domain,Type\n1,a[.]example,domain\n2,b[.]example,domain", "--column=Domain", "defanged"],
    ["an ambiguous title", "Domain,corp.example\nfeed.name,Domain\nf.example,a.example", "--column=Domain", "header"],
    ["a value given as a heading", "a.example,spam\nb.example,x", "--where=spam=x", "no header"],
    ["addresses in a later column", "S.No,Domain,Do\n1,a.example,x\n2,b.example,x", "--where=Do=x", "--column Domain"]
  ] as const)("a table with %s is refused, and the message says why", ([, input, flag, mention]) =>
    Effect.map(dryRun(input, flag), ({ exitCode, stderr }) => {
      assert.strictEqual(exitCode, 2)
      assertMentions(stderr, mention)
    })
  )
})

describe("defanged addresses", () => {
  it.live.each([
    ["a[.]example\nb.example\nc.example", undefined],
    ["1,a[.]example\n2,b.example\n3,c.example", "2"]
  ] as const)("a defanged address is never advised as a heading: %j", ([input, advised]) =>
    Effect.map(dryRun(input), ({ exitCode, stderr }) =>
      assert.deepStrictEqual([exitCode, /--column (\S+)/.exec(stderr)?.[1]], [2, advised])
    )
  )

  it.live.each([
    ["0.0.0.0 a[.]example"],
    ["a [.] example\nb.example"],
    ["a[.]example\nb.example", "--column=a[.]example"]
  ] as const)("a defanged address does not pass for a remark or a heading: %j", ([input, ...flags]) =>
    Effect.map(dryRun(input, ...flags), ({ exitCode, stderr }) => {
      assert.strictEqual(exitCode, 2)
      assertMentions(stderr, "line 1", "defanged")
    })
  )

  it.live.each([
    '{"cidr":"192.0.2[.]0/24"}',
    "||a[.]example^",
    "http[:]//a.example",
    "https[://]a.example",
    "2001:db8[::]1",
    "a[ . ]example"
  ])("the line %s is refused as defanged", (line) =>
    Effect.map(dryRun(line), ({ exitCode, stderr }) => {
      assert.strictEqual(exitCode, 2)
      assertMentions(stderr, "defanged")
    })
  )

  it.live.each(["[::]", "||a.example^", "/^ads[.]example/", "192.0.2.1 abuse[at]a.example"])(
    "the line %s gets no hint about defanged addresses",
    (line) => Effect.map(dryRun(line), ({ stderr }) => assert.notInclude(stderr, "defanged"))
  )
})
