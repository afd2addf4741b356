/** `import` computes with IP addresses by itself, for speed. ipaddr.js is the oracle. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"
import ipaddr from "ipaddr.js"
import { clearHostBits, isLocal } from "../../../src/cli/client/import/line/Addresses.ts"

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
      const [network, expected] = [clearHostBits(written) ?? written, family.networkAddressFromCIDR(written)]
      assert.deepStrictEqual(ipaddr.parseCIDR(network)[0].toByteArray(), expected.toByteArray(), written)
      const overlaps = locals.some(
        ([local, localBits]) => local.kind() === expected.kind() && expected.match(local, Math.min(bits, localBits))
      )
      assert.strictEqual(isLocal(network), overlaps, network)
    }
  }).pipe(Random.withSeed(1))
)
