/** `import` blocks no address whose row says not to, and imports every table whose rows only block. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../../Mentions.ts"
import { dryRun, type Flags, rows } from "./DryRun.ts"
import { keysOf, read, template } from "./ImportReader.ts"

type Column = readonly [heading: string, first: string, second: string]

const tableOf = ([heading, first, second]: Column): string => `IP,${heading}\n@1,${first}\n@2,${second}\n@3,${first}\n`

const assertRefused = (input: string, flags: Flags, ...mentions: ReadonlyArray<string>) =>
  Effect.map(dryRun(input, ...flags), ({ exitCode, keys, stderr }) => {
    assert.deepStrictEqual([exitCode, keys], [2, ""], stderr)
    assertMentions(stderr, ...mentions)
  })

const assertKeys = (input: string, flags: Flags, expected: string) =>
  Effect.map(dryRun(input, ...flags), ({ exitCode, keys, stderr }) =>
    assert.deepStrictEqual([exitCode, keys], [0, expected], stderr)
  )

describe("a column that says whether to block", () => {
  it.live.each<Column>([
    ["Blocked", "yes", "no"],
    ["Blocked", "yes", "maybe"],
    ["Blocked", "Yes", ""],
    ["Blocked", "2026-03-04", "0"],
    ["Block? (y/n)", "Y", "N"],
    ["is_banned", "1", "0"],
    ["shouldBlock", "TRUE", "FALSE"],
    ["Blacklist", "yes", "no"],
    ["Blocked in production", "yes", "no"],
    ["Block at firewall", "yes", "no"],
    ["Block traffic", "yes", "no"],
    ["Allow access", "false", "true"],
    ["Ban list", "yes", "no"],
    ["Auto block", "on", "off"],
    ["block_enabled", "1", "0"],
    ["block_connections", "true", "false"],
    ["Blocked by firewall", "yes", "no"],
    ["on_allow_list", "false", "true"],
    ["action_name", "block", "monitor"],
    ["Active", "active", "inactive"],
    ["Whitelisted", "no", "yes"],
    ["Do not block", "", "x"],
    ["False positive", "false", "true"],
    ["Action", "block", "do not block"],
    ["Action", "block", "monitor"],
    ["Firewall action", "drop", "ban lifted"],
    ["Allow/Deny", "deny", "A"],
    ["Verdict", "malicious", "unclear"],
    ["Status", "blocked", "unblocked"],
    ["Type", "deny", "log"],
    ["Result", "deny", "OK."],
    ["#severity", "suspend", "noop"]
  ])("the column %j with %j and %j is refused until --where chooses the rows", (column) =>
    Effect.gen(function* () {
      for (const flags of [[], ["--skip-invalid"], ["--column=IP"]]) {
        yield* assertRefused(tableOf(column), flags, "line 3", "--where")
      }
      yield* assertKeys(tableOf(column), [`--where=2=${column[1]}`], "@1 @3")
      yield* assertKeys(tableOf(column), [`--where=2=${column[2]}`], "@2")
    })
  )

  it.live.each<Column>([
    ["Blocked", "yes", "TRUE"],
    ["Blocked", "2026-03-04", "2026-05-06"],
    ["Blocked", "Jan 3 2026", "March 4 2026"],
    ["Blocked", "", ""],
    ["Blocked traffic", "0 MB", "12 MB"],
    ["Ban list", "sshd", "postfix"],
    ["Whitelisted", "no", ""],
    ["Action", "drop", "reject"],
    ["Action", "block", ""],
    ["Severity", "suspend", "silence"],
    ["Reason", "relay", "OK"],
    ["Reason", "blocked", "spam"],
    ["Block reason", "spam", "not blocked by the firewall"],
    ["Comment", "banned", "scanner"],
    ["Comment", "see no-block.example", "unblocked games"],
    ["Source", "DROP", "trusted"],
    ["Status", "online", "offline"],
    ["Status", "403", "404 Not Found"],
    ["SPF", "pass", "fail"],
    ["Country", "NO", "DE"],
    ["Tor", "yes", "no"],
    ["#reject_media", "true", "false"],
    ["Blocklist", "DROP", "firehol"],
    ["Blocked for", "no rDNS", "spam"],
    ["Blocked at", "10:00", ""],
    ["Times blocked", "1", "0"],
    ["Blocked since", "2026-03-04", ""],
    ["Blocked by", "ann", "fail2ban"],
    ["Blocked requests", "12", "0"],
    ["Trusted source", "yes", "yes"],
    ["Listed by Spamhaus", "yes", "no"],
    ["Active connections", "yes", "no"],
    ["Active user", "yes", "no"],
    ["Blocklist", "-", "n/a"],
    ["Blocked country", "NO", "DE"],
    ["Previously blocked", "yes", "no"]
  ])("the column %j with %j and %j is imported without a warning", (column) =>
    Effect.gen(function* () {
      for (const flags of [[], ["--column=IP"]]) {
        const { keys, stderr } = yield* dryRun(tableOf(column), ...flags)
        assert.strictEqual(keys, "@1 @2 @3", stderr)
        assert.notInclude(stderr, "warning")
      }
    })
  )

  it.live.each([
    ["only no", "IP,Blocked\n@1,no\n@2,no"],
    ["words of another language", "IP;Gesperrt\n@1;ja\n@2;nein"],
    ["a placeholder among 1 and 0", "IP,Enabled\n@1,1\n@2,0\n@3,n/a"],
    ["no header", "@1,yes\n@2,no\n@3,yes"],
    ["a late row", `IP,Blocked\n${rows(250, (at) => `@${at},yes`)}@251,no`],
    ["a # in an earlier cell", "IP,Ticket,Blocked\n@1,#7,yes\n@2,#8,no"],
    ["spaces between the columns", "IP Address  Blocked  Comment\n@1 yes scanner\n@2 no our office"],
    ["an unknown action after a space", "@1 REJECT spam\n@2 HOLD\n@3 REJECT"]
  ] as const)("a list with %s is refused", ([, input]) => assertRefused(input, [], "block"))

  it.live("a condition on another column does not hide a column that says no", () =>
    Effect.gen(function* () {
      const input = "IP,Team,Blocked\n@1,ops,yes\n@2,ops,no\n@3,web,yes"
      yield* assertRefused(input, ["--where=Team=ops"], "line 3", "--where Blocked=VALUE")
      yield* assertKeys(input, ["--where=Team=web"], "@3")
    })
  )

  it.live("the refusal escapes control characters, and gives the number of a column whose heading has any", () =>
    Effect.map(dryRun("IP,Action\u009b\n@1,\u001b[2J\u202e"), ({ stderr }) => {
      assertMentions(stderr, "\\u001b", "\\u202e", "\\u009b", "--where 2=VALUE")
      for (const control of ["\u001b", "\u009b", "\u202e"]) assert.notInclude(stderr, control)
    })
  )
})

describe("a remark that speaks against a block", () => {
  it.live.each([
    "IP,Comment\n@1,scanner\n@2,our office - do not block\n@3,spam",
    "IP,Reason\n@1,scanner\n@2,false positive\n@3,spam",
    "IP,Comment\n@1,scanner\n@2,OK\n@3,spam",
    "IP,Comment,Action\n@1,scanner,block\n@2,don't block,block\n@3,spam,block",
    "IP,Status\n@1,listed\n@2,removed\n@3,listed",
    "@1\n@2 trusted\n@3 spam",
    '["@1", "@2 never ban", "@3"]'
  ])("the row is invalid, and --skip-invalid leaves it out: %j", (input) =>
    Effect.andThen(assertRefused(input, [], "do not block"), assertKeys(input, ["--skip-invalid"], "@1 @3"))
  )
})

describe("an allowlist", () => {
  it.live.each([
    "@1 allow",
    "@1\tpermit\n@2\tpermit\n@3",
    "[allow]\n@1\n@2",
    "ip,action\n@1,allow\n@2,OK",
    "@1 OK\n@2 OK"
  ])("an allowlist is refused, even with --skip-invalid: %j", (input) =>
    assertRefused(input, ["--skip-invalid"], "line")
  )

  it.live("--where imports the rows that allow, if it names their column", () =>
    assertKeys("ip,action\n@1,allow\n@2,deny\n@3,allow", ["--where=action=allow"], "@1 @3")
  )
})

describe("allow rules", () => {
  /** In a list, `+` stands for an address that must be imported, and `~` for one that must be left out. */
  const readMarked = (list: string) =>
    read(
      list.replaceAll(/[+~]/g, (_, index: number) => `192.0.2.${index}`),
      template,
      []
    )

  it.effect.each<readonly [string, string]>([
    ["remarks before it", "ip,why,action\n+,spam,block\n+,relay,block\n+,Accept flood,block\n+,whitelist,block"],
    ["a tie with remarks that deny", "+,blacklist,block\n~,blacklist,allow"],
    ["a tie with remarks that describe", "~\tOK\tblacklisted\n+\tREJECT\tblacklisted\n+\tREJECT\tblocklist"],
    ["the same remark in every row", "+,relay,blacklist\n~,relay,whitelist"],
    ["a remark that is more frequent", "+,relay,\n+,relay,block\n~,relay,allow"],
    ["remarks that begin with a code", "+,blocked,404 scan\n+,blocked,404 scan\n~,whitelisted,404 monitor"],
    ["sentences beside rare actions", "+,,blocked by fail2ban\n+,,banned for spam\n~,allow,office"],
    ["a source beside rare actions", "+,blacklist,\n+,blacklist,\n~,blacklist,allow"],
    ["an empty last cell", "+\tx\tblock\n+\tx\tblock\n+\trelay\t"],
    ["codes and texts in it", "+ REJECT spam, blocked\n+ 554 relay, blocked\n+ 550 bot, blocked\n~ OK partner, x"],
    ["a source that commands in most rows", "+,DROP,blocked\n+,DROP,blocked\n~,manual,allowed"],
    ["a source in more rows", "+,blacklist,blocked\n+,blacklist,blocked\n~,blacklist,allowed\n+,blacklist,"],
    ["actions that are sentences", "+,blocked by admin,relay\n+,blocked by admin,relay\n~,allowed by admin,x"],
    ["one sentence as every action", "+,spam,banned for 24h\n+,spam,banned for 24h\n+,relay,banned for 24h"],
    ["a status that allows, and a short row", "+,blocked,ok\n+,blocked,ok\n+,blocked"],
    ["a status beside two words that allow", "+,block,ok\n+,block,ok\n~,allow,ok\n~,whitelist,ok"],
    ["reasons beside unknown actions", "+,challenge,banned by x\n+,challenge,banned by x\n~,whitelist,office"],
    ["reasons beside a rare vague action", "+,,blocked by fail2ban\n+,,banned for spam\n~,allowed,office"],
    ["a source beside rare commands", "+,blacklist,\n+,blacklist,\n~,blacklist,allow\n+,blacklist,block"],
    ["a source beside a rare description", "+,blacklist,\n+,blacklist,\n~,blacklist,whitelisted"],
    ["a source that ends most rows", "+,blacklist\n+,blacklist\n~,blacklist,allow"],
    ["an empty cell in a wider row", "+,block\n+,block\n~,,allow"],
    ["just half that allow", "~ allow\n~ allow\n+\n+"],
    ["one line that denies", "~ permit\n~ permit\n~ permit\n+ reject\n+"],
    ["a restriction of Postfix that denies", "~ permit\n~ permit\n+ reject_unknown_client"],
    ["a short row that denies", "~,x,allow\n~,x,allow\n+,deny"],
    ["blocks before a longer section that allows", "+\n[allow]\n~\n~\n~"]
  ])("import skips just the rows that allow, in a list with %s", ([, list]) =>
    Effect.map(readMarked(list), (found) =>
      assert.deepStrictEqual(
        keysOf(found),
        [...list.matchAll(/\+/g)].map(({ index }) => `192.0.2.${index}`)
      )
    )
  )

  it.effect.each([
    "~;deny;whitelisted\n~;deny;spam\n~;allow;office",
    "~,spam,REJECT\n~,blocked,OK\n~,banned,REJECT",
    "~,pass,block\n~,pass,block\n~,pass,allow\n~,pass,log",
    '~,"a, b",block\n~,"a,allow",block\n~,a;permit,block\n~,"a,drop",OK',
    "~\t\tblock\tpermit\n~\tpermit\tblock\tx\n~\t\tOK\tbanned\n~\t\tblock\tx",
    "~ REJECT spam, whitelisted\n~\t\tREJECT x, permit\n~\tOK\tblocked\n~\t\t\tOK\tban",
    "~\n~\n~\n~,permit,block\n~,spam,block\n~,office,allow",
    "~,x,block\n~,x,block\n~,x,block\n~,x,block\n~ OK\n~,a, b,allow\n~,relay, open,block",
    "~,reject,block\n~,pass,block\n~,permit,block",
    "~,DROP,ACCEPT\n~,ACCEPT,DROP",
    "~,drop,blocked\n~,permit,blocked\n~,ok,blocked\n~,x,allowed",
    "~,whitelisted,blocked\n~,spam,blocked\n~,scan,blocked",
    "~,REJECT,pass\n~,OK,pass\n~,HOLD,pass",
    "~,REJECT,DROP\n~,REJECT,DROP\n~,OK,DROP",
    "~,blocked,\n~,blocked,\n~,blocked,whitelisted",
    "~\t\tblock\n~\t\tblock\n~\twhitelisted\tblock",
    "~,block,ok\n~,block,ok\n~,challenge,ok\n~,allow,ok",
    "~,banned,\n~,banned,\n~,x,\n~,x,\n~,office,allow"
  ])("import does not guess which of several columns has the actions: %j", (list) =>
    Effect.map(readMarked(list), (found) => assert.include(found.join(), "Invalid"))
  )
})
