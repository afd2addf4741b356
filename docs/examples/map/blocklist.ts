/**
 * A blocklist with expiry, with promises. Every instance of a service joins the cluster, so a check is a lookup in its own memory, and
 * works while NATS is away.
 *
 *     const { map } = await join({ cluster: "shop", data: "/var/lib/shop" })
 *     await block(map, "203.0.113.9", "abuse", "1 hour")
 *     createServer(guard(map, (_, response) => response.end("welcome\n"))).listen(3000)
 *
 * A published list of addresses and networks is loaded by `import`. Run this every day: it renews what is still listed, and the rest
 * expires. If the download fails or is no list, nothing is written, and the old one lasts for another day.
 *
 *     curl --fail --output drop.txt https://lists.example/drop.txt &&
 *       maelstrom-gossip import --cluster shop --prefix block/ --value '{"why": "drop"}' --ttl 49h drop.txt
 */
import type { RequestListener } from "node:http"
import { BlockList, isIP } from "node:net"
import type { NodeMap, SharedMap } from "maelstrom-gossip/promises"

/** A server that listens on IPv6 too sees an IPv4 client as `::ffff:203.0.113.9`. */
const keyOf = (address: string) => `block/${address.replace(/^::ffff:/, "")}`

/** Blocks an address for at least this long. Blocking it again resets the TTL. */
export const block = (map: SharedMap, address: string, why: string, ttl: string) =>
  map.put(keyOf(address), { why }, { ttl })

/** Lifts the blocks that this node has heard of. A concurrent one at another node stays. */
export const unblock = (map: SharedMap, address: string) => map.remove(keyOf(address))

const familyOf = (address: string) => (isIP(address) === 6 ? "ipv6" : "ipv4")

/** The keys that a lookup would miss: networks, and IPv6 addresses, which have many spellings. */
const isRange = (key: string) => /[/:]/.test(key.slice("block/".length))

const rangesOf = (keys: Iterable<string>): BlockList => {
  const ranges = new BlockList()
  for (const key of [...keys].filter(isRange)) {
    const [, address = "", bits = "128"] = key.split("/")
    try {
      ranges.addSubnet(address, Number(bits), familyOf(address))
    } catch {
      // It is no network, and so blocks nobody.
    }
  }
  return ranges
}

/**
 * Returns whether an address is blocked. While the node is not current, a block that expires may have been renewed elsewhere. So the last good
 * state holds: such a block stays until the node is current again.
 */
const follow = (map: NodeMap): ((address: string) => Promise<boolean>) => {
  const [blocks, expired] = [new Set<string>(), new Set<string>()]
  let isCurrent = false
  /** Undefined after a change, until it is needed. */
  let ranges: BlockList | undefined
  const mirror = async () => {
    for await (const event of map.mirror("block/")) {
      if (event.type === "synced") isCurrent = event.current === true
      else if (event.type === "expire") expired.add(event.key)
      else {
        expired.delete(event.key)
        if (event.type === "put") blocks.add(event.key)
        else blocks.delete(event.key)
      }
      if (event.type === "synced" || isRange(event.key)) ranges = undefined
      if (!isCurrent) continue
      for (const key of expired) blocks.delete(key)
      expired.clear()
    }
  }
  // It fails when the node has left its cluster, and then so does `get`.
  mirror().catch(() => undefined)
  return async (address) =>
    (await map.get(keyOf(address))) !== undefined ||
    (!isCurrent && blocks.has(keyOf(address))) ||
    (ranges ??= rangesOf(blocks)).check(address, familyOf(address))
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
