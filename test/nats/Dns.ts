/** A mock of the resolver. */
import { isIP } from "node:net"

/** A `dns.lookup` that resolves every host name to these IP addresses, in this order. */
export const lookupOf =
  (ips: ReadonlyArray<string>, delayMs = 0) =>
  (host: string, { all }: { readonly all?: boolean }, callback: (error: null, ...found: Array<unknown>) => void) => {
    const found = (isIP(host) === 0 ? ips : [host]).map((address) => ({ address, family: isIP(address) }))
    const answer = () => (all ? callback(null, found) : callback(null, found[0]?.address, found[0]?.family))
    if (delayMs === 0) setImmediate(answer)
    else setTimeout(answer, delayMs)
  }
