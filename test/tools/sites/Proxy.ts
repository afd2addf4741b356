/**
 * The network between sites, as a worker thread: a TCP proxy in front of each site, which delays all bytes. A connection that is cut holds
 * its bytes back until the heal, as TCP's retransmissions would.
 */
import { execFileSync } from "node:child_process"
import { connect, createServer, type Socket } from "node:net"
import { parentPort, workerData } from "node:worker_threads"

export interface Setup {
  readonly delayMs: number
  /** For each site, the port of its proxy and that of its server. */
  readonly sites: ReadonlyArray<{ readonly publicPort: number; readonly port: number }>
}

/** The site to cut off, with its processes. `undefined` heals. */
export type Cut = { readonly site: number; readonly pids: ReadonlyArray<number> } | undefined

const host = "127.0.0.1"
const { delayMs, sites } = workerData as Setup
const onCut = new Set<() => void>()
let cut: Cut

/** All connections come from loopback, so only the process tells from which site. NaN if it has hung up. */
const pidOf = ({ localPort, remotePort }: Socket): number => {
  if (localPort === undefined || remotePort === undefined) return Number.NaN
  const filter = ["sport", "=", `:${remotePort}`, "dport", "=", `:${localPort}`]
  return Number(/\bpid=(\d+)/.exec(execFileSync("ss", ["-Htnp", ...filter], { encoding: "utf8" }))?.[1])
}

const relay = (client: Socket, site: number, port: number) => {
  const server = connect({ port, host, noDelay: true })
  let held: Array<() => void> | undefined
  const later = (action: () => void) =>
    void setTimeout(() => (held === undefined ? action() : held.push(action)), delayMs)
  const update = () => {
    if (cut !== undefined && (cut.site === site || cut.pids.includes(pidOf(client)))) return void (held ??= [])
    held?.forEach((action) => action())
    held = undefined
  }
  const pipe = (from: Socket, to: Socket) =>
    from
      .on("data", (chunk: Buffer) => later(() => to.write(chunk)))
      .on("error", () => undefined)
      .on("close", () => later(() => to.destroy()))
  update()
  onCut.add(update)
  pipe(client, server).on("close", () => later(() => onCut.delete(update)))
  pipe(server, client)
}

for (const [site, { port, publicPort }] of sites.entries()) {
  createServer({ noDelay: true }, (client) => relay(client, site, port)).listen(publicPort, host)
}

parentPort?.on("message", (next: Cut) => {
  cut = next
  for (const update of onCut) update()
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a port has no origin
  parentPort?.postMessage("done")
})
