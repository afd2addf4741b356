/** Apache's access rules, whose sections look like HTML. Import.slow.test.ts runs the command that converts them. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../../Mentions.ts"
import { dryRun } from "./DryRun.ts"

/** Asserts that `import` refuses the input, and returns the message with its last line, the advice. */
const refusalOf = (input: Buffer | string, ...flags: ReadonlyArray<string>) =>
  Effect.map(dryRun(input, ...flags), ({ exitCode, keys, stderr }) => {
    assert.deepStrictEqual([exitCode, keys], [2, ""])
    return { stderr, advice: stderr.trimEnd().split("\n").at(-1) ?? "" }
  })

it.live.each([
  "<RequireAll>",
  "<Limit GET POST>",
  "  <files *>",
  '<FilesMatch "\\.php$">',
  "<IfModule mod_authz_core.c>"
])("rules that begin with %s get the command for access rules, and none of their lines is called HTML", (tag) =>
  Effect.map(refusalOf(`# a blocklist\n\n${tag}\nRequire not ip @1\n`), ({ advice, stderr }) => {
    assertMentions(advice, "access rules", "awk", "FILE")
    assert.notInclude(stderr, "HTML")
  })
)

it.live.each(["--skip-invalid", "--column=1"])(
  "with %s, a section of Apache with bare addresses is refused too",
  (flag) =>
    Effect.map(refusalOf("<Limit GET>\n@1\n@2\n@3\n</Limit>\n", flag), ({ advice, stderr }) => {
      assertMentions(advice, "access rules", "line 2")
      assert.notMatch(stderr, /HTML|FILE/)
    })
)

it.live.each([
  "<RequireNone>\nRequire ip @2\n</RequireNone>",
  "Require not ip @2 @3",
  "Require not ip 10",
  "Require not ip 10 172.20",
  "Deny from 192.168",
  "require not ip @2",
  "Require not ip \\\n@2",
  "Require not env blocked",
  "Deny from @2 // see abuse.example",
  "RewriteCond %{HTTP:X-Forwarded-For} ^192\\.0\\.2\\.2$",
  "Deny from all // see abuse.example",
  "SetEnvIf Remote_Addr ^198 blocked",
  "Include conf/blocked",
  "RewriteCond %{REMOTE_ADDR} ^192\\.0\\.2\\.2$",
  `<If "-R '@2'">\nRequire all denied\n</If>`,
  "<Limit GET> deny from @2 </Limit>"
])("Apache's rules get no command if it would drop the addresses of %j", (rule) =>
  Effect.map(refusalOf(`<RequireAll>\nRequire not ip @1\n${rule}\n</RequireAll>\n`), ({ advice, stderr }) => {
    assertMentions(advice, "access rules", "line 3")
    assert.notMatch(stderr, /HTML|FILE/)
  })
)

it.live.each<readonly [string, Buffer | string]>([
  ["only allow", "<RequireAny>\nRequire ip @1\nRequire ip @2\n</RequireAny>\n"],
  ["begin with <RequireNone>", "<RequireNone>\nRequire ip @1\nRequire ip @2\n</RequireNone>\n"],
  ["have <RequireNone> after a directive", "Deny from @1\n<RequireNone>\nRequire ip @2\n</RequireNone>\n"],
  ["mostly cannot be converted", "Deny from 10\nDeny from @1 @2\nDeny from @3 @4\nAllow from @9\n"],
  ["are in UTF-16", Buffer.from("\uFEFF<Limit GET>\ndeny from 192.0.2.1\n</Limit>\n", "utf16le")]
])("Apache's rules that %s are named, and get no command", ([, input]) =>
  Effect.map(refusalOf(input), ({ advice, stderr }) => {
    assertMentions(advice, "access rules")
    assert.notMatch(stderr, /HTML|FILE/)
  })
)

it.live.each(["<!DOCTYPE html>", "<pre>", '<iframe src="a">', '<files count="1">'])(
  "a page that begins with %s is called HTML, although it quotes Apache's rules",
  (tag) =>
    Effect.map(refusalOf(`${tag}\n<Limit GET>\ndeny from @1\n</Limit>\n`), ({ advice }) => {
      assertMentions(advice, "HTML")
      assert.notInclude(advice, "FILE")
    })
)

it.live.each(["proxy_set_header X-Real-IP $remote_addr;", "RewriteCond %{HTTP_USER_AGENT} Firefox/3\\.6\\.28"])(
  "access rules keep their command beside %s, which denies no address",
  (line) =>
    Effect.map(refusalOf(`deny @1;\n${line}\n`), ({ advice }) => assertMentions(advice, "access rules", "awk", "FILE"))
)
