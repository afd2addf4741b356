/**
 * A client whose requests go straight to maps in this process. Nothing spreads unless the test says so.
 */
import * as Effect from "effect/Effect"
import * as Logger from "effect/Logger"
import type { Requests } from "../../../../src/service/nats/Requests.ts"
import type { Request, Sent } from "../../../../src/service/map/Messages.ts"
import * as CatchUp from "../../../../src/node/replication/CatchUp.ts"
import * as CallError from "../../../../src/node/runtime/contract/CallError.ts"
import * as InitialSync from "../../../../src/node/runtime/persistence/InitialSync.ts"
import { print } from "../../../../src/node/protocol/JsonText.ts"
import { type NatsError, NoResponders } from "../../../../src/service/nats/NatsError.ts"
import { LoneMap } from "../../map/LoneMap.ts"

export class StubNode extends LoneMap {
  isCurrent = true
  /** Default: whether it is current. */
  isReady: boolean | undefined
  isUp = true

  put(key: string, value: number, ttl_ms?: number): void {
    this.ask({ type: "map_put", key, value, ...(ttl_ms === undefined ? {} : { ttl_ms }) })
  }

  beginInitialSync(): void {
    this.isCurrent = false
    this.state = {
      ...this.state,
      replication: { ...CatchUp.restart(this.state.replication), initialSync: InitialSync.begun }
    }
  }

  remove(key: string): void {
    this.ask({ type: "map_remove", key })
  }

  /** The value that a key shows, and then its conflicts. */
  values(key: string) {
    const reply = this.ask({ type: "map_get", key })
    return reply?.type === "map_get_ok" && reply.entry
      ? [reply.entry, ...reply.conflicts].map(({ value }) => value)
      : []
  }
}

export class StubCluster {
  readonly nodes = { a: new StubNode("a"), b: new StubNode("b") }
  readonly warnings: Array<string> = []
  readonly logger = Logger.layer([Logger.make(({ message }) => void this.warnings.push(String(message)))])
  /** Runs before each request of the map, which is lost if it returns an error. */
  intercept: (name: string, request: Request) => NatsError | CallError.CallError | void = () => undefined
  /** Changes each reply of the map. */
  rewrite: (reply: Sent | undefined) => object | undefined = (reply) => reply

  #status(node: string, { isCurrent, isReady = isCurrent }: StubNode) {
    return { node, nodes: this.#up().map(([name]) => name), current: isCurrent, ready: isReady, map: {} }
  }

  #up() {
    return Object.entries(this.nodes).filter(([, { isUp }]) => isUp)
  }

  #ask(name: string, printed: string): Effect.Effect<unknown, NatsError | CallError.CallError> {
    const request = JSON.parse(printed)
    const error = request.type === "gossip_status" ? undefined : this.intercept(name, request)
    if (error) return Effect.fail(error)
    const node = this.#up().find(([other]) => other === name)?.[1]
    if (node === undefined) return Effect.fail(new NoResponders({ message: `${name} is not there` }))
    if (request.type === "gossip_status") return Effect.succeed(this.#status(name, node))
    // No request is held, so a watcher polls.
    const reply = node.ask({ ...request, wait_ms: 0 })
    if (reply?.type === "error") return Effect.fail(CallError.fromReply({ dest: name, request: request.type }, reply))
    return Effect.succeed(this.rewrite({ ...JSON.parse(print(reply)), ...(!node.isCurrent && { current: false }) }))
  }

  readonly client = {
    ask: (name: string, { request }: { request: object }) => Effect.suspend(() => this.#ask(name, print(request))),
    askAll: () => Effect.sync(() => ({ replies: this.#up().map((entry) => this.#status(...entry)), errors: [] }))
  } as unknown as Requests
}
