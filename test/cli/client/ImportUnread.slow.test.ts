/** The one rule of `import`: if a list has text that it does not read, the user says which rows are meant. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../../Mentions.ts"
import { dryRun, type Flags, rows } from "./DryRun.ts"

/** Asserts that `import` refuses the input, and returns its message. */
const refusalOf = (input: string, ...flags: Flags) =>
  Effect.map(dryRun(input, ...flags), ({ exitCode, keys, stderr }) => {
    assert.deepStrictEqual([exitCode, keys], [2, ""], stderr)
    return stderr
  })

/** Asserts that `import` takes just these keys, and returns its notes. */
const assertKeys = (input: string, flags: Flags, expected: string) =>
  Effect.map(dryRun(input, ...flags), ({ exitCode, keys, stderr }) => {
    assert.deepStrictEqual([exitCode, keys], [0, expected], stderr)
    return stderr
  })

describe("unread text", () => {
  it.live.each<readonly [string, string, mention: string, keys?: string]>([
    ["a column in another language", "Adresse;Décision\n@1;bloquer\n@2;autoriser", "autoriser"],
    ["a column without a header", "@1,active\n@2,lifted", "lifted"],
    ["a column that is mostly empty", "ip,spared\n@1,\n@2,x", "spared"],
    ["a harmless column", "IP,State\n@1,TX\n@2,OK", "OK"],
    ["the same remark in all rows", "@1 allow\n@2 allow", "allow (2)"],
    ["a remark after a range", "@1\n@2 - @2,office", "office"],
    ["a remark in the cell of an address", "IP,Why\n@1,\n@2 (office),", "(office)"],
    ["a second address that is not imported", "@1\n@2 host.example", "host.example"],
    ["a semicolon between spaces", "IP ; Action\n@1 ; block\n@2 ; allow", "allow"],
    ["such a semicolon in a header that is a comment", "# IP ; Action\n@1 ; block\n@2 ; allow", "allow"],
    ["such a semicolon below a comment of single words", "# IP; Action\n@1 ; block\n@2 ; allow", "allow"],
    ["such a semicolon below a comment of several words", "# IP address; Action\n@1 ; deny\n@2 ; allow", "allow"],
    ["such a semicolon below a comment that may be a title", "# A list; daily\n@1 ; scanner\n@2 ; spam", "spam"],
    ["such a semicolon below a comment that begins with one", "; IP ; Action\n@1 ; deny\n@2 ; allow", "allow"],
    ["such a semicolon below a wider comment", "# IP ; Action ; Note\n@1 ; deny\n@2 ; allow", "allow"],
    ["such a semicolon in the second row only", "# IP address; Action\n@1\n@2 ; allow", "allow"],
    ["such a semicolon far below a comment", `# IP address; Action\n${"@1\n".repeat(1100)}@2 ; allow`, "allow"],
    ["such a semicolon below headings with dots and digits", "# source.ip; 2FA\n@1 ; no\n@2 ; yes", "yes"],
    ["such a semicolon below an empty heading", "IP ;\n@1 ; deny\n@2 ; allow", "allow"],
    ["such a semicolon after a comment with a comma", "IP ; Action\n@1 # a, b\n@2 ; allow", "allow"],
    ["such a semicolon after a #", "# IP; Action\n@1 #7 ; deny\n@2 #8;allow", "allow"],
    ["such a semicolon before a #", "# IP; Action\n@1; #deny\n@2; #allow", "#allow"],
    ["such a semicolon in the P2P format", "Range ; Action\nNet:@1-@1 ; deny\nLab:@2-@2 ; allow", "allow"],
    ["a # in rows that lack their last cell", "IP\tTicket\tBlocked\tNote\n@1\t#7\tyes\n@2\t#8\tno", "no (1)"],
    ["such a semicolon among Spamhaus's rows", "# Network; Why\n@1 ; SBL1\n@2 ; allow", "allow"],
    ["such a semicolon below a comment without spaces", "#IP;Action\n@1 ; block\n@2 ; allow", "allow"],
    ["such a semicolon far below the header", `IP ; Action\n${"@1\n".repeat(1100)}@2 ; allow`, "allow"],
    ["such a semicolon without a header", "@1 ; block\n@2 ; allow", "allow"],
    ["such a semicolon below a header without one", "IP Action\n@1 ; block\n@2 ; allow", "allow"],
    ["such a semicolon after Spamhaus's field", "@1 ; SBL1\n@2 ; SBL2 ; allow", "allow"],
    ["such a semicolon in a hosts file", ":: a.example\n:: b.example ; allow", "allow", "a.example b.example"],
    ["such a semicolon in a JSON array", '["@1", "@2 ; allow"]', "allow"],
    ["such a semicolon in a cell", "IP,Why\n@1,\n@2 ; allow,", "allow"],
    ["such a semicolon in a row that lacks the separator", "IP,Why\n@1,\n@2 ; allow", "allow"],
    ["a # in an earlier cell", "IP,Ticket,Blocked\n@1,#7,yes\n@2,#8,no", "no (1)"],
    ["a # in the cell of an address", "IP,Ticket,Action,Note\n@1 #7,x,block\n@2 #8,x,allow", "allow"],
    ["such a # and spaces after the commas", "IP, Action\n@1 #7, block\n@2 #8, allow", "allow"],
    ["such a # before a tab", "IP\tAction\n@1 # seven\tblock\n@2 # eight\tallow", "allow"],
    ["a # in a quoted cell", '@1,"#7",yes\n@2,"#8",no', "no (1)"],
    ["a # below a header that is a comment", "#IP,Ticket,Blocked\n@1,#7,yes\n@2,#8,no", "no (1)"],
    ["a # after a tab", "IP\tTicket\tBlocked\n@1\t#7\tyes\n@2\t#8\tno", "no (1)"],
    ["a # below a header that looks like prose", "# IP, Ticket, Blocked\n@1, #7, yes\n@2, #8, no", "no (1)"],
    ["an empty cell between semicolons", "# IP; Ticket; Blocked\n@1; ; yes\n@2; ; no", "no (1)"],
    ["a column, and stray quotes in comments", '@1 # a,"b\n@2,spam\n@1 // c,"d', "spam"],
    ["a remark in a late line", `${"@1\n".repeat(1100)}@2 trusted`, "trusted"],
    ["a remark in a JSON array", '["@1", "@2 never ban"]', "never ban"],
    ["a remark in a hosts file", "0.0.0.0 a.example\n0.0.0.0 b.example allow", "allow", "a.example b.example"],
    ["a field that Spamhaus does not have", '{"cidr":"@1"}\n{"cidr":"@2","action":"allow"}', "action"],
    ["a column that DShield does not have", "@0\t@3\t30\tallow", "allow", "@0/30"],
    ["a column after DShield's seven", "@0\t@3\t30\t9\tNet\tUS\tNone\tallow", "allow", "@0/30"],
    ["a section on line 1", "[whitelist]\n@1\n@2", "[whitelist]"],
    ["a word and a colon on line 1", "Ausnahmen:\n@1\n@2", "Ausnahmen:"],
    ["a later section", "@1\nautorisés : # ours\n@2", "line 2"],
    ["several words and a colon", "@1\nNever block these (ours, too): # March\n@2", "Never block"],
    ["several words, a comma and a colon", "@1\nAllow (office,vpn):\n@2", "office,vpn"],
    ["several words and a colon in a table", 'IP,Why\n@1,\n"Our own hosts:",\n@2,', "Our own hosts:"],
    ["a section of Privoxy", "{+block}\n@1\n{ -block }\n@2", "-block"],
    ["a section of JSON", '"allow": [\n"@1",\n"@2"', "allow"],
    ["a section in a table", 'IP,Why\n@1,\n"[our own]",\n@2,', "[our own]"],
    ["a section above a header", "whitelist:\nIP\n@1\n@2", "whitelist:"],
    ["a section in a JSON array", '["@1", "[whitelist]", "@2"]', "[whitelist]"]
  ])("a list with %s is refused, even with --skip-invalid, until --all-rows is given", ([, input, mention, keys]) =>
    Effect.gen(function* () {
      assertMentions(yield* refusalOf(input), mention, "--all-rows")
      assertMentions(yield* refusalOf(input, "--skip-invalid"), mention, "--all-rows")
      yield* assertKeys(input, ["--all-rows"], keys ?? "@1 @2")
    })
  )

  it.live.each<readonly [string, string, keys?: string]>([
    ["a title", "Our addresses, March\n@1\n@2"],
    ["comments with separators", "# A list, daily\n@1 # scanner, seen twice\n@2\t// a; b|c"],
    ["comments below a title with a comma", "A list, daily\n@1 # scanner, seen twice\n@2"],
    ["comments with as many commas as the title", "# A list, daily, by Ann\n@1 # scanner, ssh, twice\n@2"],
    ["comments after tabs", "# IP\tSince\tWhy\n@1\t\t# scanner\n@2\t\t# spam"],
    ["prose with a semicolon below the first address", "@1 # a; b\n# From May; unchecked\n@2 # c; d"],
    ["a semicolon in a comment after Spamhaus's field", "@1 ; SBL1 # ssh; twice\n@2 ; SBL2"],
    ["a semicolon in a field of Spamhaus's JSON", '{"cidr":"@1","rir":"a ; b"}\n{"cidr":"@2"}'],
    ["a semicolon in a field of DShield", "@0\t@3\t30\t9\tNet ; Inc\tUS\tNone", "@0/30"],
    ["a title that ends with a colon", "Our addresses of March:\n@1\n# never these:\n@2"],
    ["semicolons within comments", "# Blocklist\n@1 # scanner; ssh\n@2 // spam; twice"],
    ["a semicolon only in the title", "# Blocklist; daily\n@1 # scanner\n@2;"],
    ["Spamhaus's rows below a title with a semicolon", "# DROP; daily\n@1 ; SBL1 # ssh\n@2 ; SBL2"],
    ["stray quotes in comments", '@1 # see,"the wiki\n@2 // "a\n@3\t# b"', "@1 @2 @3"],
    ["Spamhaus's comments", "; A list; daily\n; Expires: soon\n@1 ; SBL1\n@2 ; SBL2"],
    ["a separator at the end of each line", "@1; # a\n@2; // b"],
    ["an empty column", "Review,\n\nIP,Comment\n@1,\n@2,"],
    ["addresses between commas", '@1,@2,@3 # a,"b\n@4 # c, d', "@1 @2 @3 @4"],
    ["hosts between tabs", '#\tHosts\n::\ta.example\t# a\t"b\n::\tb.example\n@1\tnas', "a.example b.example"],
    ["names in the P2P format", "Net, Inc:@1-@1\na.example, allow:@2-@2"],
    ["Spamhaus's fields", '{"cidr":"@1","sblid":"SBL1","rir":"arin"}\n{"cidr":"@2"}\n{"type":"metadata","size":2}'],
    ["DShield's fields", 'Start\tEnd\tBits\n@0\t@3\t30\t9\t"Net #3, Inc\tUS\tNone\n@4\t@7\t30\t8', "@0/30 @4/30"]
  ])("a list with %s needs no flag", ([, input, keys]) => assertKeys(input, [], keys ?? "@1 @2"))

  it.live.each<readonly [string, string, keys?: string]>([
    ["an entry that is commented out", "@1 ; a\n;@3 ; lifted\n; @4\n@2"],
    ["stray quotes", '@1 ; "x\n@2\n@3 # 19"', "@1 @2 @3"],
    ["several addresses in a line", "a.example b.example ; x", "a.example b.example"],
    ["addresses in comments", "@1 ; @7 ; @8\n@2 ; 198.51.100.0/24"]
  ])("the columns after a semicolon change no key of a list with %s", ([, list, keys]) =>
    Effect.gen(function* () {
      const input = `# Ann's\n# A list; daily; checked\n\n${list}`
      assert.notInclude(yield* refusalOf(input), "Line 2")
      yield* assertKeys(input, ["--all-rows"], keys ?? "@1 @2")
    })
  )

  it.live("the addresses in further columns are not imported below a header that is a comment", () =>
    Effect.gen(function* () {
      const input = "#IP,Gateway,Reporter\n@1,@8,@9\n@2,@8,@9"
      assertMentions(yield* refusalOf(input), "line 2", "line 3")
      yield* assertKeys(input, ["--column=IP", "--all-rows"], "@1 @2")
    })
  )

  it.live("a title with a semicolon is named by the refusal if it has made a column of a comment", () =>
    Effect.map(refusalOf("# Ann's\n# A list; daily\n@1 # ssh; twice"), (stderr) => assertMentions(stderr, "Line 2"))
  )

  it.live("--column does not hide the text after a semicolon in its cells", () =>
    Effect.map(refusalOf("IP,Why\n@1,\n@2 ; allow,", "--column=IP"), (stderr) => assertMentions(stderr, "allow"))
  )

  it.live("a row that ends with a colon is no section heading if it has an address or cells", () =>
    assertKeys("Kind,IP,Why\nip,@1,\nip, @2, seen at:\nurl,,see also:", ["--column=IP", "--where=Kind=ip"], "@1 @2")
  )

  it.live("a title with a semicolon is not named by a refusal that it has not caused", () =>
    Effect.map(refusalOf("# A list; daily\n@1 ssh"), (stderr) => assert.notMatch(stderr, /line 1/i))
  )

  it.live("a table keeps a row of several addresses below a comment that is prose", () =>
    assertKeys("# Updated daily, do not edit\n@1,ads\n@2 @3 @4", ["--all-rows"], "@1 @2 @3 @4")
  )

  it.live("a table keeps the machines of a hosts file out, also if spaces follow their addresses", () =>
    assertKeys("::\ta.example\tads\n::\tb.example\tads\n10.0.0.1 nas", ["--all-rows"], "a.example b.example")
  )

  it.live("--column alone does not say which rows are meant", () =>
    Effect.gen(function* () {
      const input = "Action,IP\nblock,@1\nallow,@2"
      assertMentions(yield* refusalOf(input, "--column=IP"), "Action", "allow", "--where Action=VALUE")
      yield* assertKeys(input, ["--column=IP", "--all-rows"], "@1 @2")
    })
  )

  it.live("a list with both an invalid line and unread text is told of both at once", () =>
    Effect.map(refusalOf("@1,x\n@2,y\noops,z"), (stderr) =>
      assertMentions(stderr, "--all-rows", "oops", "--skip-invalid")
    )
  )
})

describe("the refusal", () => {
  it.live("the refusal has a line for each column, with the most frequent values of the whole file", () =>
    Effect.gen(function* () {
      const middle = rows(1200, (at) => `@2,${at < 1100 ? "Yes" : "yes"},c${at % 20}`)
      const input = `IP,Blocked,Comment\n@1,no,\n${middle}@3,no,`
      const [, blocked, comment, advice] = (yield* refusalOf(input)).split("\n")
      assertMentions(blocked, "Blocked", "Yes (1,200)", "no (2)")
      assertMentions(comment, "Comment", "c0 (60)", "16 others")
      assertMentions(advice, "--where Blocked=VALUE", "--all-rows")
    })
  )

  it.live("the refusal shows all values of a column that has at most 15", () =>
    Effect.gen(function* () {
      const withValues = (count: number) => `${rows(2 * (count - 1), (at) => `@1,v${at >> 1}`)}@2,trusted`
      assertMentions(yield* refusalOf(withValues(15)), "trusted (1)")
      assertMentions(yield* refusalOf(withValues(16)), "11 others")
    })
  )

  it.live("the refusal does not advise a --column with which the same row would be refused", () =>
    Effect.map(
      refusalOf(`Domain,Use\n${rows(150, (at) => `s${at}.example,spam`)}two..dots.example,spam`, "--all-rows"),
      (stderr) => assert.notInclude(stderr, "--column")
    )
  )

  it.live("the refusal counts empty cells, and at most 1,000 distinct values", () =>
    Effect.map(refusalOf(`${rows(1500, (at) => `@1,v${at}`)}@2,v7\n@2,\n@2\n@2`), (stderr) =>
      assertMentions(stderr, '"" (3)', "v7 (2)", "more than 996 others")
    )
  )

  it.live("the refusal of a very wide table lists 100 columns, and says that there are more", () =>
    Effect.map(refusalOf(`@1${",x".repeat(5000)}`), (stderr) => {
      assertMentions(stderr, "column 101", "further columns")
      assert.notInclude(stderr, "column 102")
    })
  )

  it.live("the refusal escapes control characters, and gives the number of a column whose heading has any", () =>
    Effect.map(refusalOf("IP,Action\u009b\n@1,\u001b[2J\u202e"), (stderr) => {
      assertMentions(stderr, "\\u009b", "\\u001b", "\\u202e", "--where 2=VALUE")
      for (const control of ["\u001b", "\u009b", "\u202e"]) assert.notInclude(stderr, control)
    })
  )
})

describe("--where", () => {
  it.live("--where skips no row for its words, and shows the other columns of the chosen rows", () =>
    Effect.gen(function* () {
      const input = "IP,Type,Action\n@1,ip,Block\n@2,ip,Allow\n@3,net,Log"
      const notes = yield* assertKeys(input, ["--where=Type=ip"], "@1 @2")
      assertMentions(notes, "Action", "Block (1)", "Allow (1)")
      assert.notMatch(notes, /Type|Log/)
    })
  )

  it.live.each<readonly [string, string, value: string, keys?: string]>([
    ["a response policy zone", "$TTL 60\n@1 CNAME . ; a, b\n@2 CNAME rpz-passthru. ; c\n@3  CNAME\t. ; d", "CNAME ."],
    ["a comma in one remark", "@1 REJECT\n@2 OK ours, really\n@3 REJECT", "reject"],
    ["tabs in most lines", "@1\tREJECT\n@2\tOK\n@3 REJECT", "reject"],
    ["nginx's values", "@1 1;\n@2 0;\n@3 1;", "1;"],
    ["no remark in the chosen lines", "@1\n@2 nomatch\n@3", ""],
    ["a JSON array", '["@1 ban", "@2 ok", "@3 ban"]', "ban"],
    ["several fields before the remark", "@0 - @3 ban\n@4 - @7 ok", "ban", "@0/30"],
    ["a hosts file", ":: a.example ads\n:: b.example ours", "ads", "a.example"],
    ["a header that is a comment", '; IP ; Action\n@0 # a, b\n@1 ; "ban"\n@2 ; ok\n@3 ; ban', "ban"],
    ["a title with a semicolon", "# A list; daily\n@1 ban ; x\n@2 ok\n@3 ban", "ban"],
    ["semicolons and a stray quote", '@1 ; ban\n@2 ; "ok\n@3 ; ban', "ban"],
    ["runs of tabs", "@1\t\t\tREJECT\n@2\t\tOK\n@3\tREJECT", "reject"],
    ["runs of tabs below a comment", "# host\t\taction\n@1\t\tREJECT\n@2\t\tOK\n@3\tREJECT", "reject"]
  ])("the remark is column 2 in a list with %s", ([, input, value, keys]) =>
    assertKeys(input, [`--where=2=${value}`], keys ?? "@1 @3")
  )

  it.live.each([
    ["a header", "IP\tBlock\tAllow\n@1\tx\n@2\t\tx"],
    ["a late row with two remarks", `${"@1\tx\n".repeat(1100)}@2\t\tx\n@3\ty\tx`]
  ] as const)("each tab begins a column in a list with %s", ([, input]) => assertKeys(input, ["--where=2=x"], "@1"))

  it.live("a list that is aligned with tabs has no column 3", () =>
    Effect.map(refusalOf("@1\t\tx\n@2\tx", "--where=3=x"), (stderr) => assertMentions(stderr, "no column"))
  )

  it.live("--where finds the text after a remark and a semicolon in the column that the refusal shows", () =>
    Effect.gen(function* () {
      const input = "@1 ssh ; ban\n@2 web ; ok"
      assert.match(yield* refusalOf(input), /column 3 +ban/)
      yield* assertKeys(input, ["--where=3=ban"], "@1")
    })
  )

  it.live.each(["IP,Do\n@1,x\n@2,y\n@3,x", "IP Do\n@1 x\n# none\n@2 y\n@3 x"])(
    "--where says how many rows it chose of how many: %j",
    (input) => Effect.map(assertKeys(input, ["--where=2=x"], "@1 @3"), (notes) => assertMentions(notes, "2 of 3"))
  )

  it.live("the ; that makes a comment of a header shifts no heading", () =>
    assertKeys("; IP ; Blocked ; Reviewed\n@1 ; yes ; no\n@2 ; no ; yes", ["--where=Blocked=yes"], "@1")
  )

  it.live("the ; that makes a comment of a header without spaces shifts no heading", () =>
    assertKeys(";IP;Blocked;Reviewed\n@1;yes;no\n@2;no;yes", ["--where=Blocked=yes"], "@1")
  )

  it.live("a header may begin with an empty heading", () =>
    assertKeys(";IP;Blocked;Note\n0;@1;yes\n1;@2;no;x", ["--column=IP", "--where=Blocked=yes"], "@1")
  )

  it.live("a list without any remark has no column 2", () =>
    Effect.map(refusalOf("@1\n@2", "--where=2=x"), (stderr) => assertMentions(stderr, "no column", "2", "remark"))
  )

  it.live.each([
    "@1 x\n[whitelist]\n@2 x\n@3 y",
    "IP,Do\n@1,x\nwhitelist:,\n@2,x\n@3,y",
    "@1,x\n[whitelist, ours]\n@2,x"
  ])("--where does not lift the rule for sections, but chooses rows beside --all-rows: %j", (input) =>
    Effect.gen(function* () {
      assertMentions(yield* refusalOf(input, "--where=2=x"), "whitelist", "split", "--all-rows")
      yield* assertKeys(input, ["--where=2=x", "--all-rows"], "@1 @2")
    })
  )
})

it.live("--where tests a later column of DShield's list, also if a provider's name has a semicolon", () =>
  assertKeys("@0\t@3\t30\t9\tNet ; Inc\tUS\tNone\n@4\t@7\t30\t9\tLab\tDE\tNone", ["--where", "6=US"], "@0/30")
)

describe("--mask-host-bits", () => {
  const input = "@7/24\n2001:db8::1/64 @9/30\n@128/25\n@9/24"

  it.live("the last line of a refusal for host bits names --mask-host-bits", () =>
    Effect.map(refusalOf(input), (stderr) => assertMentions(stderr.trimEnd().split("\n").at(-1), "--mask-host-bits"))
  )

  it.live("--mask-host-bits stores the networks, and counts the lines that it has changed", () =>
    Effect.map(assertKeys(input, ["--mask-host-bits"], "@0/24 2001:db8::/64 @8/30 @128/25"), (notes) =>
      assertMentions(notes, "3 lines")
    )
  )
})

describe("a quoted cell with a line break", () => {
  it.live.each([
    ["in the last column", 'IP,Comment\r\n@1,"scanner,\nreported twice"\r\n@2,spam'],
    ["in a middle column", 'IP,Comment,Blocked\n@1,"scanner,\nreported twice",yes\n@2,spam,yes'],
    ["before an address", '@1;"seen with\n@9 today"\n@2;spam'],
    ["before an address and a comma", 'IP,Comment\n@1,"seen with\n@9, twice"\n@2,spam'],
    ["before a word and a colon", '@1,"seen at\nports:\n22"\n@2,spam'],
    ["in a late row", `${"@1,\n".repeat(1100)}@2,"seen with\n@9"`],
    ["among the addresses", 'IP,Comment\n"@1\n@2",spam']
  ] as const)("a line break %s begins no row, also without --column", ([, input]) =>
    assertKeys(input, ["--all-rows"], "@1 @2")
  )
})
