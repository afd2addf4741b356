/**
 * A blocklist with expiry, with promises. Every instance of a service joins the cluster, so a check is a lookup in its own memory, and
 * works while NATS is away.
 *
 *     const { map } = await join({ cluster: "shop", data: "/var/lib/shop" })
 *     await block(map, "203.0.113.9", "abuse", "1 hour")
 *     createServer(guard(map, (_, response) => response.end("welcome\n"))).listen(3000)
 *
 * A published list of addresses and networks is loaded by `import`. Run this every day: it renews what is still listed, and the rest
 * expires. A bad line is reported and skipped. If the download fails, is empty or is no list, nothing is written and the exit code is not
 * 0, so alert on that. The old list then lasts for another day.
 *
 *     curl --fail --output drop.json https://www.spamhaus.org/drop/drop_v4.json &&
 *       maelstrom-gossip import --cluster shop --prefix block/ --value '{"why": "drop"}' --ttl 49h --skip-invalid --fail-if-empty drop.json
 *
 * Run it on one machine, not on every instance. The cluster carries each write to all nodes, so every further import repeats the work at
 * all of them. And imports that overlap write concurrent versions of each key, which all take memory until the next renewal.
 */
import type { RequestListener } from "node:http"
import { isIP } from "node:net"
import type { NodeMap, SharedMap } from "maelstrom-gossip/promises"

/** A server that listens on IPv6 too sees an IPv4 client as `::ffff:203.0.113.9`. */
const keyOf = (address: string) => `block/${address.replace(/^::ffff:/, "")}`

/** Blocks an address for at least this long. Blocking it again resets the TTL. */
export const block = (map: SharedMap, address: string, why: string, ttl: string) =>
  map.put(keyOf(address), { why }, { ttl })

/** Lifts the blocks that this node has heard of. A concurrent one at another node stays. */
export const unblock = (map: SharedMap, address: string) => map.remove(keyOf(address))

const toBinary = (numbers: ReadonlyArray<string>, radix: number, widthBits: number): string =>
  numbers
    .map((number) =>
      parseInt(number || "0", radix)
        .toString(2)
        .padStart(widthBits, "0")
    )
    .join("")

/** The 32 or 128 bits of an address, as a text. */
const bitsOf = (address: string): string => {
  if (isIP(address) === 4) return toBinary(address.split("."), 10, 8)
  // A URL has the canonical one of the many spellings. It takes no zone, such as `%eth0`.
  const canonical = new URL(`http://[${address.replace(/%.*/, "")}]`).hostname.slice(1, -1)
  const [head = "", tail = ""] = canonical.split("::").map((half) => toBinary(half.split(":"), 16, 16))
  return head.padEnd(128 - tail.length, "0") + tail
}

/** The family and the leading bits of a network or an address. Undefined for anything else, such as a domain. */
const prefixOf = (network: string): string | undefined => {
  const [, address = "", length] = /^([^/]*)(?:\/(\d+))?$/.exec(network) ?? []
  if (isIP(address) === 0) return undefined
  const bits = bitsOf(address)
  const lengthBits = Number(length ?? bits.length)
  // IPv6 has the addresses of IPv4 in ::ffff:0:0/96.
  return lengthBits > bits.length
    ? undefined
    : `${isIP(address)}${bits.slice(0, lengthBits)}`.replace(/^60{80}1{16}/, "4")
}

/** A hash table of prefixes. A change touches one entry, and a check looks up each prefix of its address, however many networks there are. */
class Networks {
  /** Several keys may spell the same network. */
  readonly #countByPrefix = new Map<string, number>()

  /** Counts a key in or out. It leaves out single IPv4 addresses, which have one spelling, so that `get` finds them. */
  count(key: string, change: 1 | -1): void {
    const network = key.slice("block/".length)
    const prefix = /[/:]/.test(network) ? prefixOf(network) : undefined
    if (prefix === undefined) return
    const count = (this.#countByPrefix.get(prefix) ?? 0) + change
    if (count === 0) this.#countByPrefix.delete(prefix)
    else this.#countByPrefix.set(prefix, count)
  }

  contains(address: string): boolean {
    const bits = prefixOf(address) ?? ""
    for (let length = 1; length <= bits.length; length++)
      if (this.#countByPrefix.has(bits.slice(0, length))) return true
    return false
  }
}

/**
 * Returns whether an address is blocked. While the node is not current, a block that expires may have been renewed elsewhere. So the last good
 * state holds: such a block stays until the node is current again.
 */
export const follow = (map: NodeMap): ((address: string) => Promise<boolean>) => {
  const [blocks, expired, networks] = [new Set<string>(), new Set<string>(), new Networks()]
  let isCurrent = false
  const add = (key: string) => {
    if (!blocks.has(key)) networks.count(key, 1)
    blocks.add(key)
  }
  const remove = (key: string) => {
    if (blocks.delete(key)) networks.count(key, -1)
  }
  const mirror = async (onSynced: () => void) => {
    for await (const event of map.mirror("block/")) {
      if (event.type === "synced") {
        isCurrent = event.current === true
        onSynced()
      } else if (event.type === "expire") expired.add(event.key)
      else {
        expired.delete(event.key)
        if (event.type === "put") add(event.key)
        else remove(event.key)
      }
      if (!isCurrent) continue
      for (const key of expired) remove(key)
      expired.clear()
    }
  }
  // The mirror ends or fails when the node has left its cluster, and then `get` fails.
  const loaded = new Promise<void>((resolve) => void mirror(resolve).then(resolve, () => resolve()))
  return async (address) => {
    // The first requests wait for the existing keys, or they would slip past the networks among them.
    await loaded
    return (
      (await map.get(keyOf(address))) !== undefined ||
      (!isCurrent && blocks.has(keyOf(address))) ||
      networks.contains(address)
    )
  }
}

/** Answers blocked clients with 403, and hands the others on. */
export const guard = (map: NodeMap, next: RequestListener): RequestListener => {
  const isBlocked = follow(map)
  return (request, response) =>
    isBlocked(request.socket.remoteAddress ?? "").then(
      (blocked) => (blocked ? response.writeHead(403).end() : next(request, response)),
      // The node has left its cluster.
      () => response.writeHead(503).end()
    )
}
