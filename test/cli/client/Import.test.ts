/**
 * The formats that `import` reads.
 */
import { BlockList } from "node:net"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"
import * as Stream from "effect/Stream"
import { assertMentions } from "../../Mentions.ts"
import { addresses, keysOf, passOf, read, template } from "./ImportReader.ts"

describe("a list of addresses", () => {
  const lines = (format: (address: string) => string, end = "\n") => addresses.map(format).join(end)
  const plain = lines(String)

  it.effect.each<readonly [string, Buffer | string]>([
    ["no last line end", plain],
    ["CRLF and a byte order mark", `\uFEFF${lines(String, "\r\n")}\r\n`],
    ["CR alone", lines(String, "\r")],
    ["UTF-16", Buffer.from(`\uFEFF${lines(String, "\r\n")}`, "utf16le")],
    ["big-endian UTF-16", Buffer.from(`\uFEFF${plain}`, "utf16le").swap16()],
    ["comments of all kinds", `# 192.0.2.1\n ; 192.0.2.2\n// 192.0.2.3\n! 192.0.2.4\n"# quoted"\n\n \t\n${plain}\n#\n`],
    ["a comment in Latin-1", Buffer.concat([Buffer.from("# \xa9 1999\n", "latin1"), Buffer.from(plain)])],
    ["comments after the addresses", lines((address) => `${address} ; 192.0.2.1`)],
    ["comments without a space", lines((address) => `${address}#why`)],
    ["indentation and counts", lines((address) => `  ${address}\t7 `)],
    ["CSV with a header", `"IP Address","Reason"\n${lines((address) => `"${address}","spam, mostly"`)}\n,\n`],
    ["Excel's first line", `sep=;\r\nip;reason\r\n${lines((address) => `${address};spam`)}`],
    ["semicolons", `ip;reason\n${lines((address) => `${address};spam`)}`],
    ["remarks and contacts", lines((address) => `${address} - spam - 2026-01-01 abuse@example.net`)]
  ])("a list with %s gives its addresses", ([, input]) =>
    Effect.map(read(input, template), (found) =>
      assert.deepStrictEqual(
        found,
        addresses.map((address) => `b/${address}`)
      )
    )
  )

  it.effect.each([
    ["<html>", "<html>"],
    ["oops", "oops"],
    [",spamhaus.org", "address"],
    ["203.0.113.999", "203.0.113.999"],
    ["203.0.113.0/33", "/33"],
    ["198.51.100.7/8", "198.51.100.7 for", "198.0.0.0/8"],
    ["2001:db8:7::/4 # cut off", "2001:db8:7:: for", "2000::/4"],
    ["::ffff:192.0.2.7/120", "::ffff:192.0.2.0/120"],
    ["192.0.2.0/25 192.0.2.129/25", "192.0.2.128/25"],
    ['{"cidr":"192.0.2.1/24"}', "192.0.2.0/24"],
    ["[2001:db8::1]", "2001:db8::1"],
    [`${"x".repeat(2000)}.example`, "key", "bytes"],
    ["203.0.113.9:8080", "8080"],
    ["203.0.113.9 - 203.0.113.1", "range"],
    ["203.0.113.0/28 - 203.0.113.64/28", "range"],
    ["203.0.113.1-2001:db8::1", "range"],
    ["203.0.113.1,203.0.113.9", "two addresses"],
    ["203.0.113.0 203.0.113.255 25", "two addresses"],
    ["192.0.2.1 .. 192.0.2.9", "range"],
    ["192.0.2.1 - 192.0.2.999", "range"],
    ["192.0.2.1 - 20", "range"],
    ["192.0.2.1 - 2.50", "range"],
    ["2001:db8::1 - ff", "range"],
    ["192.0.2.0 /24", "range"],
    ["192.0.2.7 to 198.51.100.1 port 22", "range"],
    ["192.0.2.7 to 198.51.100.1, port 22", "range"],
    ["192.0.2.7 - 198.51.100.1 port 22", "range"],
    ["192.0.2.7\t-\t198.51.100.1", "range"],
    ["192.0.2.6 to 192.0.2.7 port 22", "range"],
    ["192.0.2.0/24,198.51.100.0/24", "--column"],
    ["a.example,b.example,c.example", "--column"],
    ["0.0.0.0 ads..example", "ads..example"],
    ["ads.example##.banner", "Adblock"],
    ["a.example,b.example###banner", "Adblock"],
    ['{"cidr":"192.0.2.0/33"}', "/33"],
    ['{"cidr":"192.0.2.0/24","sbl', "cidr"],
    ["\u001b[2J\u009b", "\\u001b", "\\u009b"],
    ['{"key":"a","value":1}', "key"]
  ] as const)("import refuses the line %j, and reports its line number", ([line, ...mentions]) =>
    Effect.map(read(`# list\r\n192.0.2.1\r\n${line}\r\n0.0.0.0 a.example`, template), (found) =>
      assertMentions(found[1], "Invalid", "line 3", ...mentions)
    )
  )

  const hostsPreamble = [
    "127.0.0.1 localhost",
    "127.0.0.1\tlocalhost.localdomain local",
    "127.0.1.1 laptop.example laptop",
    "255.255.255.255 broadcasthost",
    "::1 ip6-localhost ip6-loopback",
    "fe80::1%lo0 localhost",
    "ff02::2 ip6-allrouters",
    "0.0.0.0 0.0.0.0"
  ].join("\n")

  it.effect.each([
    [
      "the lines of a hosts file",
      `${hostsPreamble}\n0.0.0.0 a.example ## why\n:: b.example\n0 c.example`,
      "a.example b.example c.example"
    ],
    ["a hosts file that blocks nothing", hostsPreamble, ""],
    ["the host name before localhost", "127.0.1.1 laptop\n127.0.0.1 localhost\n0.0.0.0 a.example", "a.example"],
    ["sinks without a name", "0.0.0.0\n0.0.0.0 a.example\n127.0.0.1 # b.example", "a.example"],
    ["localhost before addresses with remarks", "127.0.0.1 localhost\n192.0.2.1 scanner", "127.0.0.1 192.0.2.1"],
    ["localhost in CSV", "127.0.0.1,localhost\n::1;localhost\n127.0.1.1,box", "127.0.0.1 ::1 127.0.1.1"],
    ["networks that are called local", "127.0.0.0/8 localhost\nfe80::/10 local", "127.0.0.0/8 fe80::/10"],
    ["no other sink than ::", "::1 localhost\n:: a.example\n:: b.example", "a.example b.example"],
    ["commas after all its sinks", "0.0.0.0,a.example\n0.0.0.0,b.example", "a.example b.example"],
    ["a remark after a range that is one network", "192.0.2.0 - 192.0.2.255 Some ISP", "192.0.2.0/24"],
    [
      "remarks that sound like actions",
      "192.0.2.1 pass guessing\n192.0.2.2,blocked twice\n192.0.2.3 not allowed",
      "192.0.2.1 192.0.2.2 192.0.2.3"
    ],
    ["counts between semicolons", "192.0.2.1;1;\n192.0.2.2;0;", "192.0.2.1 192.0.2.2"],
    ["IP addresses between commas", "192.0.2.1, 192.0.2.2,192.0.2.0/24", "192.0.2.1 192.0.2.2 192.0.2.0/24"],
    ["a dash before a remark", "192.0.2.1 - scanner\n192.0.2.2,spam - 20", "192.0.2.1 192.0.2.2"],
    ["capitals and final dots", "A.Example.\nAnn@B.example\n2001:DB8::1", "a.example ann@b.example 2001:db8::1"],
    ["localhost in a table", "ip,host,count\n127.0.0.1,localhost,5", "127.0.0.1"],
    ["several names for a host", "127.0.0.1 a.example localhost b.example 192.0.2.1", "a.example b.example 192.0.2.1"],
    ["addresses whose host name is localhost", "192.0.2.1 localhost\n192.0.2.2,local", "192.0.2.1 192.0.2.2"],
    ["the machine's name as an entry", "localhost.localdomain\na.example", "localhost.localdomain a.example"],
    [
      "DROP as JSON",
      '{"cidr":"192.0.2.0/24","sblid":"SBL#1"}\n{"type":"metadata","terms":"https://x.example/"}',
      "192.0.2.0/24"
    ],
    ["several domains on a line", "a.example b.example  c.example\t# d.example", "a.example b.example c.example"],
    [
      "several networks on a line",
      "192.0.2.0/25 192.0.2.200\n127.0.0.1 ::2 ::3",
      "192.0.2.0/25 192.0.2.200 127.0.0.1 ::2 ::3"
    ],
    [
      "ranges",
      "192.0.2.1-192.0.2.4\n192.0.2.8 – 192.0.2.15,why\n::2 to ::3",
      "192.0.2.1 192.0.2.2/31 192.0.2.4 192.0.2.8/29 ::2/127"
    ],
    [
      "ranges of IPv6 that embed IPv4",
      "::ffff:c000:204-::ffff:192.0.2.8\n::192.0.2.4-::c000:207",
      "::ffff:192.0.2.4/126 ::ffff:192.0.2.8 ::192.0.2.4/126"
    ],
    [
      "the P2P format",
      "Example.com, Inc: ads:192.0.2.0-192.0.2.255\nSome name:192.0.2.1-192.0.2.1",
      "192.0.2.0/24 192.0.2.1"
    ],
    ["DShield's columns", "Start\tEnd\tNetblock\n192.0.2.0\t192.0.2.255\t24\t788\tISP.example", "192.0.2.0/24"],
    ["the loopback address with a remark", "127.0.0.1 7\n127.0.0.1,abuse\n0.0.0.0 bogon", "127.0.0.1 127.0.0.1 0.0.0.0"]
  ] as const)("a list with %s gives its entries, and no warning", ([, input, expected]) =>
    Effect.map(read(input, { prefix: "", value: true }), (found) => assert.strictEqual(found.join(" "), expected))
  )

  it.effect.each([
    ["192.0.2.1 host.example", "192.0.2.1", "host.example"],
    ["a.example,phishing,source.example", "a.example", "source.example"],
    ["domain,source\na.example,source.example", "a.example", "source.example"],
    ["a.example b..example", "a.example", "b..example"],
    ["a.example https://b.example/", "a.example", "b.example"],
    ["192.0.2.0/24 198.51.100.0/33", "192.0.2.0/24", "/33"],
    ["192.0.2.1 net:192.0.2.0-192.0.2.9", "192.0.2.1", "192.0.2.9"],
    ["a.example,source.example", "a.example", "source.example"],
    ["first seen 192.0.2.9\n192.0.2.1", "192.0.2.1", "192.0.2.9"],
    ["a.example\nlocalhost", "a.example", "localhost"],
    ["a.example - source.example", "a.example", "source.example"],
    ["a.example,inetnum:192.0.2.0-192.0.2.255", "a.example", "192.0.2.255"],
    ["192.0.2.7,198.51.100.0-198.51.100.255", "192.0.2.7", "198.51.100.255"],
    ["192.0.2.7 192.0.2.0/24", "192.0.2.7", "192.0.2.0/24"],
    ["127.0.0.1,mail.example", "127.0.0.1", "mail.example"],
    ["0.0.0.0 a.example,source.example", "a.example", "source.example"],
    ["0.0.0.0 a.example seen by source.example", "a.example", "source.example"],
    ["127.0.0.1 laptop localhost\n0.0.0.0 a.example", "a.example", "laptop"],
    ["0.0.0.0 a.example printer", "a.example", "printer"],
    ["::1 localhost\n192.168.0.2 nas.example\n0.0.0.0 a.example", "a.example", "nas.example"]
  ] as const)("from the input %j, import takes %s, and warns that it skipped %s", ([input, key, leftOut]) =>
    Effect.map(read(input, template), (found) => {
      const warning = found.find((one) => one.startsWith("Warning"))
      assertMentions(warning, "line", leftOut)
      assert.deepStrictEqual(new Set(found), new Set([`b/${key}`, warning]))
    })
  )

  it.effect.each([
    ["one line does not make a hosts file", "192.0.2.1 ssh scanner\n127.0.0.1 a.example", "192.0.2.1 a.example"],
    [
      "one hosts line does not remove a list's loopback address",
      "127.0.0.1\n::2\n::3\n0.0.0.0 a.example",
      "127.0.0.1 ::2 ::3 a.example"
    ],
    [
      "a hosts file may name many neighbours",
      `::1 localhost\n${"10.0.0.1 nas\n".repeat(5)}:: a.example\n:: b.example`,
      "a.example b.example"
    ],
    [
      "a hosts file with many real hosts may block just one name",
      `::1 localhost\n${"10.0.0.1 nas\n".repeat(5)}0.0.0.0 a.example`,
      "a.example"
    ],
    ["a CSV keeps loopback addresses that have a domain", "127.0.0.1,app.example\n::1,app.example", "127.0.0.1 ::1"],
    ["a system's hosts file has no entries", `${hostsPreamble}\n10.0.0.1 nas`, ""]
  ] as const)("import detects the format from all lines of a list: %s", ([, input, expected]) =>
    Effect.map(read(input, template), (found) => assert.strictEqual(keysOf(found).join(" "), expected))
  )

  it.effect.each([
    ["", "nas.example", 2, 2, false],
    ["", "web1", 1, 1, false],
    ["", "git.example", 20, 2, false],
    ["127.0.0.1 localhost", "web1", 5, 1, false],
    ["127.0.0.1 localhost", "git.example", 30, 1, false],
    ["", "scanner", 2, 1, true],
    ["", "ssh scanner", 5, 3, true],
    ["", "reverse.example", 4, 1, true],
    ["", "reverse.example", 21, 2, true],
    ["127.0.0.1 localhost", "scanner", 30, 1, true]
  ] as const)(
    "import tells a hosts file from an address list: first line %j, text %j after %i addresses, %i lines of 0.0.0.0",
    ([head, name, addressCount, blockCount, isEntry]) => {
      const input = `${head}\n${`192.0.2.1 ${name}\n`.repeat(addressCount)}${"0.0.0.0 a.example\n".repeat(blockCount)}`
      return Effect.map(read(input, template, []), (found) => {
        assert.notInclude(found.join(), "Invalid")
        assert.deepStrictEqual([found.includes("b/192.0.2.1"), found.includes("b/a.example")], [isEntry, true])
      })
    }
  )

  it.effect.each([
    ["0.0.0.0 0.0.0.0", []],
    ["0 localhost", []],
    ["0.0.0.0,0.0.0.0", []],
    ["127.0.1.1,192.0.2.1", []],
    ["0,localhost", []],
    ["0,a.example", ["a.example"]],
    ["127.0.0.1,localhost", ["127.0.0.1"]],
    ["127.0.0.1,192.0.2.1,192.0.2.2", ["127.0.0.1", "192.0.2.1", "192.0.2.2"]],
    ["localhost,", []],
    ["0.0.0.0 localhost,a.example", []],
    ["192.0.2.1 192.0.2.9 192.0.2.0/24", ["192.0.2.1", "192.0.2.9", "192.0.2.0/24"]],
    ["192.0.2.1,192.0.2.9,192.0.2.4-192.0.2.7", ["192.0.2.1", "192.0.2.9", "192.0.2.4/30"]],
    ["The a.example Inc:192.0.2.4-192.0.2.7", ["192.0.2.4/30"]]
  ] as const)("import accepts a list of addresses that contains the odd line %j", ([line, keys]) =>
    Effect.map(read(`::7\n::8\n${line}`, template, []), (found) => {
      assert.notInclude(found.join(), "Invalid")
      assert.deepStrictEqual(keysOf(found), ["::7", "::8", ...keys])
    })
  )

  it.effect("import refuses every line of an HTML page, even a line that is an address", () =>
    Effect.map(read("<!DOCTYPE html>\n<pre>\n192.0.2.1\n192.0.2.2\n", template), (found) => {
      assert.lengthOf(found, 4)
      for (const message of found) assertMentions(message, "Invalid", "HTML")
    })
  )

  it.effect("a long line is read whole, and one beyond a mebibyte is invalid", () =>
    Effect.gen(function* () {
      const findingsOf = (count: number) => {
        const line = Buffer.from(`${"x".repeat(1000)}.example `.repeat(count))
        const pass = passOf([line, line], template)
        return Stream.flattenIterable(pass).pipe(
          Stream.map(({ _tag }) => _tag),
          Stream.filter((tag) => tag !== "ChosenRow"),
          Stream.runCollect
        )
      }
      assert.deepStrictEqual(
        yield* findingsOf(50),
        Array.from({ length: 100 }, () => "Entry")
      )
      assert.deepStrictEqual(yield* findingsOf(600), ["Invalid"])
    })
  )

  it.effect.each([
    ["ipv4", 32, (offset: number) => `192.0.${offset >> 8}.${offset & 255}`],
    ["ipv6", 128, (offset: number) => `2001:db8::${offset.toString(16)}`]
  ] as const)(
    "the networks of a range of %s cover each of its addresses once, and no other",
    ([family, widthBits, at]) =>
      Effect.gen(function* () {
        for (let round = 0; round < 15; round++) {
          const first = yield* Random.nextIntBetween(1, 300)
          const last = yield* Random.nextIntBetween(first, 600)
          const covered = new BlockList()
          const networks = yield* read(`${at(first)}-${at(last)}`, { prefix: "", value: 1 })
          let size = 0
          for (const [address = "", bits = widthBits] of networks.map((network) => network.split("/"))) {
            covered.addSubnet(address, Number(bits), family)
            size += 2 ** (widthBits - Number(bits))
          }
          assert.strictEqual(size, last - first + 1)
          assert.isAtMost(networks.length, 18)
          for (let offset = first; offset <= last; offset++) assert.isTrue(covered.check(at(offset), family))
        }
      }).pipe(Random.withSeed(1))
  )

  it.effect("import does not skip a first line as a header if it is the only line, or has an address in column 2", () =>
    Effect.gen(function* () {
      assertMentions((yield* read("Too Many Requests\n", template))[0], "line 1")
      assertMentions((yield* read("deny 192.0.2.1;\n192.0.2.2\n", template))[0], "line 1")
    })
  )
})

describe("a JSON array of entries", () => {
  const entries = [
    { key: 'a"],\\', value: [{}, [1, 2]] },
    { key: "é", value: "}" }
  ]
  const keys = entries.map(({ key }) => key)

  it.effect.each([
    ["on one line", JSON.stringify(entries)],
    ["indented, from Windows", `\uFEFF\r\n${JSON.stringify(entries, null, 2).replaceAll("\n", "\r\n")}\r\n`],
    ["in UTF-16, from PowerShell", Buffer.from(`\uFEFF${JSON.stringify(entries)}\r\n`, "utf16le")],
    ["in several parts", `[]\n${entries.map((entry) => JSON.stringify([entry])).join("\n")}`]
  ] as const)("an array %s gives its entries", ([, input]) =>
    Effect.map(read(input), (found) => assert.deepStrictEqual(found, keys))
  )

  const good = '{"key":"a","value":1}'

  it.effect.each([
    [`[${good},\n${good}`, "line 2", "cut off"],
    [`[${good},\n`, "line 2", "cut off"],
    [`[${good},]`, "line 1", "comma"],
    [`[${good},,${good}]`, "line 1", "comma"],
    [`[${good},${good} ${good}]`, "entry 2", "not JSON"],
    [`[${good}] x`, "line 1", "after the end"],
    [`[${good},\n\n{"key":"b"}]`, "entry 2, line 3", "value"],
    [`[${good},{"key":"b","value":9007199254740993}]`, "entry 2", "2^53"],
    [`[${good},{"key":"b","value":"${"x".repeat(1000)}"}]`, "entry 2", "1,000 bytes"]
  ] as const)("a mistake in an array is named with its place: %#", ([input, ...mentions]) =>
    Effect.map(read(input), (found) => assertMentions(found[1], ...mentions))
  )
})
