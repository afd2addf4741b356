/**
 * A blocklist with expiry, with promises. Every instance of a service joins the cluster, so a check is a lookup in its own memory, and
 * works while NATS is away.
 *
 *     const { map } = await join({ cluster: "shop", data: "/var/lib/shop" })
 *     await block(map, "203.0.113.9", "abuse", "1 hour")
 *     createServer(guard(map, (_, response) => response.end("welcome\n"))).listen(3000)
 */
import type { RequestListener } from "node:http"
import type { SharedMap } from "maelstrom-gossip/promises"

/** A server that listens on IPv6 too sees an IPv4 client as `::ffff:203.0.113.9`. */
const keyOf = (address: string) => `block/${address.replace(/^::ffff:/, "")}`

/** Blocks an address for at least this long. Blocking it again resets the TTL. */
export const block = (map: SharedMap, address: string, why: string, ttl: string) =>
  map.put(keyOf(address), { why }, { ttl })

/** Lifts the blocks that this node has heard of. A concurrent one at another node stays. */
export const unblock = (map: SharedMap, address: string) => map.remove(keyOf(address))

/** Answers blocked clients with 403, and hands the others on. */
export const guard =
  (map: SharedMap, next: RequestListener): RequestListener =>
  (request, response) =>
    map.get(keyOf(request.socket.remoteAddress ?? "")).then(
      (entry) => (entry === undefined ? next(request, response) : response.writeHead(403).end()),
      // The node has left its cluster.
      () => response.writeHead(503).end()
    )
