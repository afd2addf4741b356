/**
 * Ends a connection to NATS at every moment of its life: `node EndAtEveryMoment.cjs SCENARIO MODE ADDRESS CA`.
 *
 * A moment is a fixed delay after the n-th event or write of the client's sockets, so it does not depend on the clock.
 * The program prints each moment that it reaches. It exits with an error if a socket or a timer is left behind. It is
 * a process of its own, because the faults that it looks for are uncaught exceptions and segmentation faults.
 */
import { strict as assert } from "node:assert"
import { subscribe } from "node:diagnostics_channel"
import dns from "node:dns"
import { once } from "node:events"
import { writeSync } from "node:fs"
import { type AddressInfo, createServer, Socket } from "node:net"
import { setImmediate as nextTurn } from "node:timers/promises"
import tls from "node:tls"
import * as Client from "../../src/service/nats/Client.ts"
import type { Endpoint } from "../../src/service/nats/Endpoints.ts"
import { lookupOf } from "./Dns.ts"

const [, , scenario = "", mode, address = "", ca] = process.argv

/** The client's TCP and TLS sockets in the current run of the scenario. */
const sockets = new Set<Socket>()
let onEvent: ((name: string) => void) | undefined

/** Calls `before` at each call of a method. A listener would not do, because the NATS client removes all listeners. */
const intercept = (socket: Socket, method: "destroy" | "emit" | "write", before: (first: unknown) => void): void => {
  const original = socket[method]
  Reflect.set(socket, method, (...args: Array<unknown>) => {
    before(args[0])
    return Reflect.apply(original, socket, args)
  })
}

const watch = (socket: Socket): Socket => {
  if (sockets.has(socket)) return socket
  sockets.add(socket)
  intercept(socket, "emit", (name) => typeof name === "string" && onEvent?.(name))
  intercept(socket, "write", () => onEvent?.("write"))
  // Whether the wrong order crashes the process depends on a race, so the order itself is checked.
  intercept(socket, "destroy", () => {
    const isUnderTls = [...sockets].some((one) => Reflect.get(one, "_parent") === socket && !one.destroyed)
    if (isUnderTls) process.nextTick(assert.fail, "a TCP socket is destroyed before its TLS socket")
  })
  onEvent?.("created")
  return socket
}

/** For each of the relay's sockets to the server, its socket to the client. */
const links = new Map<Socket, Socket>()

/** Passes bytes on unchanged, so that a scenario can end the connection from the server's side. */
const relay = createServer({ noDelay: true }, (near) => {
  const far = new Socket().setNoDelay()
  links.set(far, near)
  const { hostname, port } = new URL(`nats://${address}`)
  near.pipe(far.connect(Number(port), hostname))
  far.on("error", () => near.destroy()).pipe(near)
  near.on("error", () => undefined).on("close", () => links.delete(far.destroy()))
})

const hangUp = (): void => {
  for (const [far, near] of links) {
    far.unpipe(near)
    near.end()
  }
}

/** With TLS first, the moments include those of the lookup, and of a first address that refuses. */
const host = mode === "tls-first" ? "localhost" : "127.0.0.1"

const endpoint = (): Endpoint => ({
  address: `${host}:${(relay.address() as AddressInfo).port}`,
  tlsNames: [host],
  requiresTls: mode === "required" || mode === "tls-first",
  login: undefined
})

const open = (signal = new AbortController().signal) =>
  Client.open(endpoint(), { servers: address, tls: { ca }, tlsFirst: mode === "tls-first" }, signal)

/** Each scenario passes to `at` what is to happen at the moment. Events are counted from that call. */
const scenarios: Record<string, (at: (action: () => unknown) => void) => Promise<void>> = {
  attempt: async (at) => {
    const controller = new AbortController()
    at(() => controller.abort())
    const session = await open(controller.signal).catch((error) => assert.ok(controller.signal.aborted, error))
    // The abort alone must close the session, whenever it comes. A run that never reaches its moment aborts here.
    if (session) controller.abort()
  },
  session: async (at) => {
    const session = await open()
    await session.ping()
    at(() => {
      try {
        session.publish("goodbye", "{}", undefined)
        void session.ping()
      } catch {
        // The client already knows that the session has ended.
      }
      return session.close()
    })
    hangUp()
    for await (const event of session.events()) assert.equal(event._tag, "Info")
    await session.close()
  },
  check: async (at) => {
    const session = await open()
    const controller = new AbortController()
    at(() => controller.abort())
    await session.checkOther(endpoint(), controller.signal)
    await session.close()
  }
}

const schedulers = { microtasks: queueMicrotask, ticks: process.nextTick, turns: setImmediate }

type Delay = readonly [count: number, unit: keyof typeof schedulers]

const delays: ReadonlyArray<Delay> = [
  ...[1, 4, 16].map((count): Delay => [count, "microtasks"]),
  [1, "ticks"],
  [1, "turns"]
]

const after = ([count, unit]: Delay, action: () => void): void =>
  void (count === 0 ? action() : schedulers[unit](() => after([count - 1, unit], action)))

/** Runs the scenario for one moment. Returns false if the scenario has fewer than `eventCount` events. */
const runMoment = async (eventCount: number, delay: Delay): Promise<boolean> => {
  let acted: Promise<unknown> | undefined
  await scenarios[scenario]?.((action) => {
    let seen = 0
    onEvent = (name) => {
      if (++seen !== eventCount) return
      writeSync(1, `${delay.join(" ")} after event ${eventCount}, ${name}\n`)
      acted = new Promise((resolve) => after(delay, () => resolve(action())))
    }
  })
  onEvent = undefined
  await acted
  // An abort takes effect in the next turn.
  await nextTurn()
  assert.equal([...sockets].filter(({ destroyed }) => !destroyed).length, 0, "a socket is left open")
  assert.ok(!process.getActiveResourcesInfo().includes("Timeout"), "a timer is left running")
  sockets.clear()
  return acted !== undefined
}

const main = async (): Promise<void> => {
  subscribe("net.client.socket", (event) => {
    const { socket } = event as { readonly socket: Socket }
    if (!links.has(socket)) watch(socket)
  })
  await once(relay.listen(0, "127.0.0.1"), "listening")
  const lookup = lookupOf(["127.0.0.2", "127.0.0.1"])
  Reflect.set(dns, "lookup", (...args: Parameters<typeof lookup>) => {
    onEvent?.("lookup")
    lookup(...args)
  })
  const { connect } = tls
  Reflect.set(tls, "connect", (...args: Array<unknown>) => watch(Reflect.apply(connect, tls, args)))
  // Exit before the test times out, so that it can name the moment. An unreferenced timer is no active resource.
  setTimeout(() => assert.fail("the scenario hangs"), 300_000).unref()
  for (const delay of delays) {
    // oxlint-disable-next-line no-await-in-loop -- the moments share `onEvent`, so they must not overlap
    for (let eventCount = 1; await runMoment(eventCount, delay);) eventCount++
  }
  relay.close()
}

void main()
