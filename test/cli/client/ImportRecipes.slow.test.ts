/** The recipes of COMMANDS.md that convert other formats for `import`, run as that page prints them. */
import { execFileSync } from "node:child_process"
import { readFileSync, writeFileSync } from "node:fs"
import { gzipSync } from "node:zlib"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../../Mentions.ts"
import { emptyFolder, live, root } from "../../process/Executable.ts"
import { standalone } from "../../service/http/Sidecar.ts"
import { ask, outputOf } from "./Ask.ts"

const [, block = ""] =
  /^#### Other formats$.*?^```sh\n(.*?)^```/ms.exec(readFileSync(`${root}/docs/service/COMMANDS.md`, "utf8")) ?? []
const recipes = new Map(block.split("\n\n").map((recipe) => [/^# ([\w-]+)/.exec(recipe)?.[1], recipe]))

const base64 = (text: string) => Buffer.from(text).toString("base64")

const domains = { "a.example": true, "b.example": true }
const settings = { "app/colour": "grün", "app/empty": "" }

/** The name of a recipe, a sample, the map that it stands for, and a flag that its output needs. */
const samples: ReadonlyArray<readonly [string, Buffer | string, Record<string, unknown>, string?]> = [
  ["gzip", gzipSync("a.example\nb.example\n"), domains],
  ["json-field", '[{"domain":"a.example","by":"c.example"},{"domain":"b.example"}]', domains],
  ["columns", "bad a.example\nbad b.example\nwhitelist c.example\n", domains, "--where=2=bad"],
  [
    "zeros",
    "010.000.000.100\r\n192.000.002.001/32\r\n007.example\r\n",
    { "10.0.0.100": true, "192.0.2.1/32": true, "007.example": true }
  ],
  [
    "access-rules",
    "<RequireAll>\nRequire not ip ::2 ::3\n<RequireNone>\nRequire ip ::4\n</RequireNone>\nRequire ip ::5\n</RequireAll>\n",
    { "::2": true, "::3": true, "::4": true }
  ],
  [
    "adblock",
    "[Adblock Plus]\r\n! c\r\n||a.example^\r\n||b.example^$third-party\r\n@@||c.example^\r\n||d.example/ad\r\ne.example##.ad\r\n",
    domains
  ],
  ["adblock", "||a.example^$all\n||b.example^|$document,important\n||c.example^$all,domain=d.example\n", domains],
  [
    "zeros",
    "192.000.002.000 - 192.000.002.015 , 000 , Example\n192.000.002.016-192.000.002.031,200,Allowed one\n",
    { "192.0.2.0/28": true },
    "--all-rows"
  ],
  ["dnsmasq", "# c\naddress=/a.example/#\nserver=/b.example/a.example/\n", domains],
  ["columns", "ALL: a.example\nALL: a.example\nb.example\n", domains, "--all-rows"],
  ["access-rules", "allow c.example;\ndeny a.example; # why\ndeny b.example;\ndeny all;\n", domains],
  [
    "access-rules",
    "# c\n\n<RequireAll>\n  Require all granted\n  Require not ip 192.0.2.0/24\n  Require not ip ::2\n</RequireAll>\n",
    { "192.0.2.0/24": true, "::2": true }
  ],
  [
    "access-rules",
    "\uFEFF<Files login.php>\r\nOrder allow,deny\r\nAllow from c.example\r\nDeny from a.example\r\n</Files>\r\n" +
      "<Limit GET POST>\r\ndeny from b.example\r\n</Limit>\r\n<Files config.php>\r\nDeny from all\r\n</Files>\r\n",
    domains
  ],
  [
    "adblock",
    "\uFEFF||a.example^\n||B.example^$doc\n||c.example^\n||x.c.example^\n" +
      "@@||c.example^\n||d.example/x^$all\n-ads.js\n",
    domains
  ],
  ["dnsmasq", "local=/a.example/b.example/\r\nserver=/c.example/#\r\naddress=/d.example/192.0.2.1\r\n", domains],
  [
    "unbound",
    'server:\nlocal-zone: "a.example." static\nlocal-zone: "c.example" transparent\n' +
      `local-data: 'b.example A 0.0.0.0'\nlocal-zone: "d.example" static\nlocal-data: "nas.d.example A 10.0.0.1"\n`,
    domains
  ],
  [
    "json-networks",
    JSON.stringify({ date: "12/2026", prefixes: [{ ip_prefix: "192.0.2.0/24" }], v6: ["2001:db8::/32"] }),
    { "192.0.2.0/24": true, "2001:db8::/32": true }
  ],
  [
    "ranges",
    '# c\nfirst,last\n192.0.2.0,192.0.2.3,XX\r\n"2001:db8::","2001:db8::1","XX"\n',
    { "192.0.2.0/30": true, "2001:db8::/127": true },
    "--all-rows"
  ],
  [
    "consul",
    JSON.stringify(
      Object.entries(settings).map(([key, value]) => ({ key, flags: 0, value: base64(value) })),
      null,
      "\t"
    ),
    settings
  ],
  [
    "etcd",
    JSON.stringify({
      header: { revision: 3 },
      kvs: [
        { key: base64("app/colour"), version: 1, value: base64("grün") },
        { key: base64("app/empty") },
        { key: base64("leased"), lease: 7 },
        { key: base64("binary"), value: "CJb/" }
      ]
    }),
    settings
  ]
]

/** Converts a file with the recipe that its refusal names. */
const convert = Effect.fnUntraced(function* (url: string, flags: ReadonlyArray<string>, sample: Buffer | string) {
  const cwd = yield* emptyFolder
  writeFileSync(`${cwd}/FILE`, sample)
  const { exitCode, stderr } = yield* ask(url, ["import", ...flags, `${cwd}/FILE`])
  assert.strictEqual(exitCode, 2)
  const [, name] = /recipe "(.*)" in docs\/service\/COMMANDS.md#other-formats$/m.exec(stderr) ?? assert.fail(stderr)
  const input = String(execFileSync("sh", ["-c", recipes.get(name) ?? assert.fail(name)], { cwd, stdio: "pipe" }))
  return { name, input }
})

it.live.each(samples)(
  "the refusal of a file names the recipe %s, whose output imports: %#",
  ([recipe, sample, expected, flag]) =>
    live(
      Effect.gen(function* () {
        const { url } = yield* standalone()
        const flags = expected === settings ? [] : ["--value", "true"]
        const { input, name } = yield* convert(url, flags, sample)
        assert.strictEqual(name, recipe)
        if (flag !== undefined) assertMentions(recipes.get(name), flag.replace(/=.*/, ""))
        yield* outputOf(url, ["import", ...flags, ...(flag === undefined ? [] : [flag]), "-"], { input })
        const entries = (yield* outputOf(url, ["list"]))
          .split("\n")
          .slice(0, -1)
          .map((line) => JSON.parse(line))
        assert.deepStrictEqual(Object.fromEntries(entries.map(({ key, value }) => [key, value])), expected)
      })
    )
)

it("every recipe for import has a sample", () =>
  assert.sameMembers([...recipes.keys()], [...new Set(samples.map(([recipe]) => recipe))]))

it.live.each([
  ["Deny from 10", '"10"'],
  ["Require not env bad", '"bad"'],
  ["Deny from env=bad", "env=bad"]
] as const)("the recipe for Apache does not drop %j in silence", ([rule, mention]) =>
  live(
    Effect.gen(function* () {
      const flags = ["--dry-run", "--value", "true"]
      const { input } = yield* convert("no://node", flags, `<Limit GET>\nDeny from 192.0.2.1\n${rule}\n</Limit>\n`)
      const { exitCode, stderr } = yield* ask("no://node", ["import", ...flags, "-"], { input })
      assert.strictEqual(exitCode, 2)
      assertMentions(stderr, mention)
    })
  )
)
