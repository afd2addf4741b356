/** `import` computes with IP addresses by itself, for speed. ipaddr.js is the oracle. */
import { SocketAddress } from "node:net"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"
import ipaddr from "ipaddr.js"
import { canonicalize, clearHostBits, isLocal } from "../../../src/cli/client/import/line/Addresses.ts"
import { live } from "../../process/Executable.ts"
import { jsonLines, outputOf } from "./Ask.ts"
import { dryRun } from "./DryRun.ts"

const locals = [
  ["127.0.0.0/8", "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "169.254.0.0/16"],
  ["::1/128", "fc00::/7", "fe80::/10", "::ffff:127.0.0.0/104"]
].flatMap((networks) => networks.map((network) => ipaddr.parseCIDR(network)))

const edgeBytes = [0, 0, 0, 0, 1, 10, 16, 64, 100, 126, 127, 128, 168, 169, 172, 192, 252, 254, 255]

it.effect("random networks are masked as ipaddr.js masks them, and are local if they overlap a local network", () =>
  Effect.gen(function* () {
    for (let round = 0; round < 2000; round++) {
      const [length, family] = round % 2 === 0 ? [4, ipaddr.IPv4] : [16, ipaddr.IPv6]
      const bytes = yield* Effect.all(Array.from({ length }, () => Random.choice(edgeBytes)))
      const bits = yield* Random.nextIntBetween(0, round % 4 < 2 ? 12 : 8 * length)
      const written = `${ipaddr.fromByteArray(bytes).toString()}/${bits}`
      const network = clearHostBits(written) ?? written
      const expected = family.networkAddressFromCIDR(written)
      assert.deepStrictEqual(ipaddr.parseCIDR(network)[0].toByteArray(), expected.toByteArray(), written)
      const overlaps = locals.some(
        ([local, localBits]) => local.kind() === expected.kind() && expected.match(local, Math.min(bits, localBits))
      )
      assert.strictEqual(isLocal(network), overlaps, network)
    }
  }).pipe(Random.withSeed(1))
)

it.effect("an IPv6 address in any spelling is canonicalized to what a socket reports", () =>
  Effect.gen(function* () {
    const groups = ["0", "0", "0", "00", "0000", "0000", "1", "0Db8", "ffff", "FFFF", "c000"]
    for (let round = 0; round < 1000; round++) {
      const zeroCount = yield* Random.nextIntBetween(0, 6)
      const chosen = yield* Effect.all(Array.from({ length: 8 - zeroCount }, () => Random.choice(groups)))
      const full = "0:".repeat(zeroCount) + chosen.join(":")
      const dotted = full.replace(/\w+:\w+$/, "192.0.2.2")
      for (const address of [full, dotted, full.replace(/(^|:)0+(:|$)/, "::")]) {
        assert.strictEqual(canonicalize(address), new SocketAddress({ address, family: "ipv6" }).address, address)
      }
    }
  }).pipe(Random.withSeed(1))
)

it.live.each([
  { list: "2001:DB8::1\n2001:0db8:0:0:0:0:0:1", keys: "2001:db8::1" },
  { list: "2001:0DB8:0000::/48", keys: "2001:db8::/48" },
  { list: "2001:db8::1:2:3:4:5\n1:2:3:4:5:6:7::/128", keys: "2001:db8:0:1:2:3:4:5 1:2:3:4:5:6:7:0/128" },
  { list: "::FFFF:C000:0202", keys: "::ffff:@2" },
  { list: "FE80:0::1%Eth0", keys: "fe80::1%Eth0" },
  { list: "FE80::1%Eth0/64", flag: "--mask-host-bits", keys: "fe80::%Eth0/64" },
  { list: '["2001:DB8::1"]', keys: "2001:db8::1" },
  { list: '{"cidr":"2001:DB8::/32"}', keys: "2001:db8::/32" },
  { list: "2001:DB8:: 2001:DB8::FF 120", keys: "2001:db8::/120" },
  { list: "Owner,IP\nops,2001:DB8::1", flag: "--column=IP", keys: "2001:db8::1" }
])("import stores the addresses of $list as $keys", ({ flag = "--skip-invalid", keys, list }) =>
  Effect.map(dryRun(list, flag, "--all-rows"), (result) => assert.strictEqual(result.keys, keys, result.stderr))
)

it.live("import keeps the spelling of a listing's keys", () =>
  Effect.gen(function* () {
    const input = jsonLines({ key: "2001:DB8::1", value: 1 })
    assert.strictEqual(yield* outputOf("no://node", ["import", "--dry-run", "-"], { input }), "2001:DB8::1\n")
  }).pipe(live)
)
