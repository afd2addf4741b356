/**
 * The membership protocol of many nodes in virtual time, by its pure transitions alone. Tests and the benchmark control every message.
 */
import type * as Random from "effect/Random"
import { VirtualTime } from "../../../src/harness/world/time/VirtualTime.ts"
import { roundDueMs } from "../../../src/service/nats/membership/FailureDetector.ts"
import * as Members from "../../../src/service/nats/membership/Members.ts"
import * as Membership from "../../../src/service/nats/membership/Membership.ts"
import type { Description, Message } from "../../../src/service/nats/membership/Messages.ts"
import type { Change, State, Transition } from "../../../src/service/nats/membership/State.ts"
import { summarize } from "../../../src/service/nats/membership/Summary.ts"
import { described, gone } from "./ScriptedMember.ts"

/** A message to one name, or to all. */
export interface Outgoing {
  readonly to: string | undefined
  readonly message: Message
}

/** One process. Several may have the same name. */
export interface Node {
  readonly name: string
  state: State
  isDead: boolean
  /** What has arrived while it is paused. */
  queued: Array<() => void> | undefined
  wakeMs: number
  isPinging: boolean
}

/** Nodes that know each other, with their heartbeats spread over a second. */
export class MembershipCluster {
  readonly time = new VirtualTime()
  /** By name, the latest last. */
  readonly #processes = new Map<string, Array<Node>>()
  #processCount = 0
  latencyMs = 1
  /** All that was delivered. */
  readonly received = { messages: 0, bytes: 0 }
  /** What each node has reported of its peers. */
  readonly changes: Array<{ readonly at: string; readonly peer: string; readonly change: Change }> = []
  /** How many times a node has dropped a peer that was alive. */
  falseVerdicts = 0
  /** Whether a message is lost. */
  drops: (from: string, to: string, outgoing: Outgoing) => boolean = () => false
  /** While the server hangs, no message and no answer to a ping gets through. */
  #held: Array<() => void> | undefined

  constructor(count: number, nameOf = (index: number) => `node-${String(index).padStart(4, "0")}`) {
    const states = Array.from({ length: count }, (_, index) => this.#initial(nameOf(index)))
    const all = states.reduce(
      (members, { members: { self }, own }) => Members.set(members, self, own),
      states[0]?.members ?? Members.alone("", described)
    )
    for (const [index, state] of states.entries()) {
      const members = { ...all, self: state.members.self }
      this.#add({ ...state, members, discovery: undefined, heartbeatDueMs: (index * 997) % 1000 })
    }
  }

  /** The processes that run. */
  get nodes(): ReadonlyArray<Node> {
    return [...this.#processes.values()].flat().filter(({ isDead }) => !isDead)
  }

  get names(): ReadonlyArray<string> {
    return this.nodes.map(({ name }) => name)
  }

  #initial(name: string, changes: Partial<Description> = {}): State {
    const description = {
      process: `${1_798_000_000_000 + this.#processCount++} 1234567890`,
      current: true,
      components: ["gossip", "map"],
      max_bytes: 1_048_576,
      timeout_ms: 4500,
      revisions: { map: "0123456789abcd 1" },
      ...changes
    }
    return Membership.initial(name, description, this.time.now)
  }

  #add(state: State): Node {
    const name = state.members.self
    const node = { name, state, isDead: false, queued: undefined, wakeMs: Infinity, isPinging: false }
    this.#processes.set(name, [...(this.#processes.get(name) ?? []), node])
    this.#schedule(node)
    return node
  }

  /** The latest process of a name. */
  node(name: string): Node {
    const node = this.#processes.get(name)?.at(-1)
    if (node === undefined) throw new Error(`no node is named ${name}`)
    return node
  }

  #run(node: Node, action: () => void): void {
    if (node.queued !== undefined) node.queued.push(action)
    else if (!node.isDead) action()
  }

  #throughServer(action: () => void): void {
    this.time.after(this.latencyMs, () => (this.#held === undefined ? action() : void this.#held.push(action)))
  }

  /** Sends a message under a name. The `sender` does not get it itself. */
  send(from: string, outgoing: Outgoing, sender = this.#processes.get(from)?.at(-1)): void {
    const { message, to } = outgoing
    this.#throughServer(() => {
      for (const node of to === undefined ? this.nodes : (this.#processes.get(to) ?? [])) {
        if (node !== sender && !node.isDead && !this.drops(from, node.name, outgoing)) this.deliver(node, from, message)
      }
    })
  }

  deliver(node: Node, from: string, message: Message): void {
    this.received.messages++
    this.received.bytes += JSON.stringify(message).length
    this.#run(node, () => this.apply(node, Membership.onMessage(node.state, from, message, this.time.now)))
  }

  apply(node: Node, [state, outputs]: Transition): void {
    node.state = state
    for (const output of outputs) {
      if (output._tag === "Send") this.send(node.name, output, node)
      else if (output._tag === "NameTaken") this.#leave(node)
      else {
        const { change, peer } = output
        this.changes.push({ at: node.name, peer, change })
        if (change === "lost" && this.#processes.get(peer)?.at(-1)?.isDead === false) this.falseVerdicts++
      }
    }
    this.#schedule(node)
  }

  #schedule(node: Node): void {
    const dueMs = Math.min(Membership.tickDueMs(node.state), node.isPinging ? Infinity : roundDueMs(node.state))
    const atMs = Math.max(this.time.now, dueMs)
    if (atMs >= node.wakeMs) return
    node.wakeMs = atMs
    this.time.at(atMs, () => (node.wakeMs === atMs ? this.#run(node, () => this.#wake(node)) : undefined))
  }

  #wake(node: Node): void {
    const beganMs = this.time.now
    node.wakeMs = Infinity
    if (!node.isPinging && roundDueMs(node.state) <= beganMs) {
      node.isPinging = true
      this.#throughServer(() =>
        this.#run(node, () => {
          node.isPinging = false
          this.apply(node, Membership.onRound(node.state, beganMs, this.time.now))
        })
      )
    }
    this.apply(node, Membership.onTick(node.state, beganMs))
  }

  join(name: string, changes?: Partial<Description>): Node {
    const node = this.#add(this.#initial(name, changes))
    this.apply(node, Membership.onConnect(node.state, this.time.now))
    return node
  }

  describe(name: string, changes: Partial<Description>): void {
    const node = this.node(name)
    this.apply(node, [Membership.describe(node.state, changes, this.time.now), []])
  }

  kill(name: string): void {
    this.node(name).isDead = true
  }

  #leave(node: Node): void {
    this.send(node.name, { to: undefined, message: { ...gone, process: node.state.own.process } }, node)
    node.isDead = true
  }

  leave(name: string): void {
    this.#leave(this.node(name))
  }

  pause(name: string, durationMs: number): void {
    const node = this.node(name)
    if (node.queued !== undefined) return
    const queued: Array<() => void> = (node.queued = [])
    this.time.after(durationMs, () => {
      node.queued = undefined
      for (const action of queued) this.#run(node, action)
    })
  }

  /** Holds back what is sent under a name while `action` runs. Returns the function that delivers it. */
  holdBack(name: string, action: () => void): () => void {
    const held: Array<readonly [string, Message]> = []
    this.drops = (from, to, { message }) => from === name && held.push([to, message]) > 0
    action()
    this.drops = () => false
    return () => held.forEach(([to, message]) => this.deliver(this.node(to), name, message))
  }

  hangServer(durationMs: number): void {
    const held: Array<() => void> = (this.#held = [])
    this.time.after(durationMs, () => {
      this.#held = undefined
      for (const action of held) action()
    })
  }

  advance(durationMs: number): void {
    const endMs = this.time.now + durationMs
    this.time.at(endMs, () => undefined)
    while (this.time.next <= endMs) this.time.step()
  }

  /** Advances while 1 % of the messages are lost, and some node pauses for 2 s every 2.5 to 3.5 s. */
  disturb(durationMs: number, random: Random.Random): void {
    const endMs = this.time.now + durationMs
    const names = this.names
    this.drops = () => random.nextDoubleUnsafe() < 0.01
    while (this.time.now < endMs) {
      this.advance(2500 + 1000 * random.nextDoubleUnsafe())
      this.pause(names[Math.floor(random.nextDoubleUnsafe() * names.length)] ?? "", 2000)
    }
  }

  /** Whether every live node knows exactly the live nodes, and the same about them. */
  get agrees(): boolean {
    const views = this.nodes.map(({ state }) => state.members)
    return views.every((members) => Members.size(members) === views.length && members.digest === views[0]?.digest)
  }

  /** Advances until all agree, and returns how long that took; infinite after a minute. */
  settle(): number {
    const fromMs = this.time.now
    while (!this.agrees && this.time.now - fromMs < 60_000) this.advance(50)
    return this.agrees ? this.time.now - fromMs : Infinity
  }

  /** What the cluster receives while `action` runs. */
  measure(action: () => void): { readonly messages: number; readonly bytes: number } {
    const { bytes, messages } = this.received
    action()
    return { messages: this.received.messages - messages, bytes: this.received.bytes - bytes }
  }
}

/** A cluster that has run for a while. */
export const running = (count: number, nameOf?: (index: number) => string): MembershipCluster => {
  const cluster = new MembershipCluster(count, nameOf)
  cluster.advance(6000)
  return cluster
}

/** The name of the first node of a cluster. */
export const first = "node-0000"

/** A node's summary of the membership at the cluster's present time. */
export const summaryAt = (cluster: MembershipCluster, name = first) =>
  summarize(cluster.node(name).state, cluster.time.now)
