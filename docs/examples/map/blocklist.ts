/**
 * A blocklist with expiry, with promises. Every instance of a service joins the cluster, so a check is a lookup in its
 * own memory, and works while NATS is away. It needs `npm install ipaddr.js`.
 *
 *     const { map } = await join({ cluster: "shop", data: "/var/lib/shop" })
 *     await block(map, "203.0.113.9", "abuse", "1 hour")
 *     const neverBlocked = ["127.0.0.0/8", "::1", "10.0.0.0/8"]
 *     const server = createServer(guard(map, (_, response) => response.end("hello\n"), { neverBlocked })).listen(3000)
 *
 * A WebSocket begins with an `upgrade`, which never reaches `guard`. Check it before you `accept` it: with ws, set
 * `noServer` and call `handleUpgrade`. If your guard has `addressOf` or `neverBlocked`, apply them here too.
 *
 *     const isBlocked = follow(map)
 *     server.on("upgrade", async (request, socket, head) => {
 *       socket.on("error", () => socket.destroy()) // Otherwise a client's reset would end the process.
 *       const address = request.socket.remoteAddress
 *       if (address === undefined || (await isBlocked(address).catch(() => true))) socket.destroy()
 *       else accept(request, socket, head)
 *     })
 *
 * A published list is loaded by `import`; try it with `--dry-run` first. Run this every day, on one machine: it renews
 * what is still listed, and the rest expires. If the download fails, is empty or is no list, nothing is written and the
 * exit code is not 0, so alert on that. The old list then lasts for another day.
 *
 *     curl --fail --output drop.json https://www.spamhaus.org/drop/drop_v4.json &&
 *       maelstrom-gossip import --cluster shop --prefix block/list/ --value '{"why": "drop"}' --ttl 49h --skip-invalid --fail-if-empty drop.json
 */
import type { IncomingMessage, RequestListener } from "node:http"
import { isIP, type Socket } from "node:net"
import { setImmediate } from "node:timers/promises"
import ipaddr from "ipaddr.js"
import type { NodeMap, SharedMap } from "maelstrom-gossip/promises"

const prefix = "block/"

/** All lists share this prefix, so that their TTL never replaces that of a block by hand. */
const listPrefix = "block/list/"

const addressIn = (key: string): string => key.slice((key.startsWith(listPrefix) ? listPrefix : prefix).length)

type Network = readonly [address: ipaddr.IPv4 | ipaddr.IPv6, prefixBits: number]

/** An address is a network of one. Undefined for anything else, such as a domain. */
const parse = (text: string): Network | undefined => {
  const [, host = "", length] = /^([^%/]*)(?:%[^/]+)?(?:\/(\d+))?$/.exec(text) ?? []
  const widthBits = isIP(host) === 4 ? 32 : 128
  const bits = Number(length ?? widthBits)
  // Unlike a socket, ipaddr.js would take `7` and `::192.0.2.7` for addresses of IPv4.
  if (isIP(host) === 0 || bits > widthBits) return undefined
  const address = ipaddr.parse(host.replace(/^::(?=\d+\.)/, "0::"))
  // A server that listens on IPv6 too sees an IPv4 client as `::ffff:203.0.113.9`.
  const isMapped = address instanceof ipaddr.IPv6 && bits >= 96 && address.isIPv4MappedAddress()
  return isMapped ? [address.toIPv4Address(), bits - 96] : [address, bits]
}

/** Matches a domain or an e-mail address, which `import` stores in lower case and without a final dot. */
const domainOrEmail = /^(?:[\w.+-]+@|\*?\.)?(?:[\p{L}\p{M}\p{N}_-]+\.)+\p{L}[\p{L}\p{M}\p{N}-]+\.?$/u

/** The same text for all spellings of an address, a network or a domain. Other names, such as `user:Ann`, stay. */
const normalize = (text: string): string => {
  if (isIP(text) === 4) return text
  const network = parse(text)
  if (network === undefined) return domainOrEmail.test(text) ? text.toLowerCase().replace(/\.$/, "") : text
  const [address, bits] = network
  if (bits === 8 * address.toByteArray().length) return address.toString()
  const family = address.kind() === "ipv4" ? ipaddr.IPv4 : ipaddr.IPv6
  return `${family.networkAddressFromCIDR(network.join("/")).toString()}/${bits}`
}

/** Some gateways forward `192.0.2.7:50123` or `[2001:db8::7]:50123`. The last group of bare IPv6 is no port. */
const withoutPort = (text: string): string => {
  const [, host = ""] = /^\[(.+)\](?::\d+)?$/.exec(text) ?? /^(.+\.\d+):\d+$/.exec(text) ?? []
  return isIP(host) === 0 ? text : host
}

/** The family and the leading bits of a network or an address, as a text. */
const bitsOf = (text: string): string | undefined => {
  const [address, prefixBits] = parse(text) ?? []
  if (address === undefined) return undefined
  const bytes = address.toByteArray().map((byte) => byte.toString(2).padStart(8, "0"))
  return (address.kind() === "ipv4" ? "4" : "6") + bytes.join("").slice(0, prefixBits)
}

/** Blocks an address or a network for at least this long. Blocking it again resets the TTL. */
export const block = (map: SharedMap, address: string, why: string, ttl: string) =>
  map.put(prefix + normalize(address), { why }, { ttl })

/**
 * Lifts the blocks of an address or a network that this node has heard of; that of a list until its next import. A
 * concurrent block at another node stays, and so does that of a wider network.
 */
export const unblock = async (map: SharedMap, address: string) => {
  const normal = normalize(address)
  // `import` and `put` store an address as it is written. An IPv4 address is plain or IPv4-mapped, so a few prefixes
  // find it. Anything else needs a full scan.
  const starts = isIP(normal) === 4 ? [normal, ":", "0"].flatMap((one) => [prefix + one, listPrefix + one]) : [prefix]
  const entries = (await Promise.all(starts.map((start) => map.list(start)))).flat()
  for await (const [index, { key }] of entries.entries()) {
    if (key !== prefix + normal && normalize(addressIn(key)) === normal) await map.remove(key)
    // Requests go on while a long list is searched.
    if (index % 500 === 499) await setImmediate()
  }
  return map.remove(prefix + normal)
}

/** A hash table of prefixes. A check looks up each prefix of its address, however many networks there are. */
class Networks {
  /** Several keys may spell the same network. */
  readonly #countByBits = new Map<string, number>()

  /** Counts a network in or out. */
  count(network: string, change: 1 | -1): void {
    const bits = bitsOf(network)
    if (bits === undefined) return
    const count = (this.#countByBits.get(bits) ?? 0) + change
    if (count === 0) this.#countByBits.delete(bits)
    else this.#countByBits.set(bits, count)
  }

  contains(address: string): boolean {
    const bits = bitsOf(address) ?? ""
    for (let length = 1; length <= bits.length; length++) if (this.#countByBits.has(bits.slice(0, length))) return true
    return false
  }
}

const warnedMaps = new WeakSet<NodeMap>()

/** Warns of a key such as `block/list/drop/192.0.2.7`. It does so once, because a list has thousands. */
const warnIfUnusable = (map: NodeMap, key: string): void => {
  const address = addressIn(key)
  // `follow` also finds names such as domains, e-mail addresses and `user:42`.
  const isName = !/\/|:.*:|\.\d+(?::\d+)?$/.test(address)
  if (warnedMaps.has(map) || isName || isIP(address) !== 0 || parse(address) !== undefined) return
  warnedMaps.add(map)
  console.warn(`Keys like ${key} block nobody: only an address or a network may follow ${prefix} or ${listPrefix}`)
}

/**
 * Returns whether an address is blocked. While the node is not current, a block that expires may have been renewed
 * elsewhere. So the last good state holds: such a block stays until the node is current again.
 */
export const follow = (map: NodeMap): ((address: string) => Promise<boolean>) => {
  const blocks = new Set<string>()
  const expired = new Set<string>()
  const networks = new Networks()
  let isCurrent = false
  const count = (key: string, change: 1 | -1) => {
    const address = addressIn(key)
    // A single address in its normal spelling is found by its key.
    if (address.includes("/") || address !== normalize(address)) networks.count(address, change)
  }
  const add = (key: string) => {
    if (blocks.has(key)) return
    warnIfUnusable(map, key)
    count(key, 1)
    blocks.add(key)
  }
  const remove = (key: string) => {
    if (blocks.delete(key)) count(key, -1)
  }
  const mirror = async (onSynced: () => void) => {
    for await (const event of map.mirror(prefix)) {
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
  const hasKey = async (address: string) =>
    (await map.get(prefix + address)) !== undefined ||
    (!isCurrent && blocks.has(prefix + address)) ||
    blocks.has(listPrefix + address)
  return async (address) => {
    // The first requests wait for the existing keys, or they would slip past the networks among them.
    await loaded
    const normal = normalize(withoutPort(address))
    // `put` stores a name as it is written, so a key may have capitals.
    return (await hasKey(normal)) || networks.contains(normal) || (address !== normal && hasKey(address))
  }
}

export interface GuardOptions {
  /** Networks that never get 403, such as your probes. Some lists have all private networks. Default: none. */
  readonly neverBlocked?: ReadonlyArray<string>
  /**
   * The client's address behind a proxy, with or without a port. Default, and if it returns undefined: the address of
   * the connection. Clients can send any header, so let only your proxy reach the server, and take only what that has
   * appended:
   *
   *     addressOf: (request) => request.headers["x-forwarded-for"]?.toString().split(",").at(-1)?.trim()
   */
  readonly addressOf?: (request: IncomingMessage) => string | undefined
}

/** A TCP socket that was reset has lost its remote address, but not its local one. A Unix socket never has either. */
const hasHungUp = (socket: Socket): boolean =>
  socket.remoteAddress === undefined && (socket.destroyed || socket.localAddress !== undefined)

/** Answers blocked clients with 403, and hands the others on. If `addressOf` returns no IP address, it answers 400. */
export const guard = (map: NodeMap, next: RequestListener, options: GuardOptions = {}): RequestListener => {
  const exempt = new Networks()
  for (const network of options.neverBlocked ?? []) {
    if (parse(network) === undefined) throw new TypeError(`neverBlocked: ${network} is no IP address or CIDR network`)
    exempt.count(network, 1)
  }
  const isBlocked = follow(map)
  return (request, response) => {
    if (hasHungUp(request.socket)) return response.destroy()
    const client = options.addressOf?.(request) ?? request.socket.remoteAddress
    const address = withoutPort(client ?? "")
    if (client !== undefined && isIP(address) === 0) return response.writeHead(400).end()
    return isBlocked(address).then(
      (blocked) => (blocked && !exempt.contains(address) ? response.writeHead(403).end() : next(request, response)),
      // The node has left its cluster.
      () => response.writeHead(503).end()
    )
  }
}
