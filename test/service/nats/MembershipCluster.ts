/**
 * The membership protocol of many nodes in virtual time, by its pure transitions alone. Tests and the benchmark control every message.
 */
import type * as Random from "effect/Random"
import { VirtualTime } from "../../../src/harness/world/VirtualTime.ts"
import * as Members from "../../../src/service/nats/membership/Members.ts"
import * as Membership from "../../../src/service/nats/membership/Membership.ts"
import type { Message } from "../../../src/service/nats/membership/Messages.ts"

interface Node {
  readonly name: string
  state: Membership.Membership
  isDead: boolean
  /** What has arrived while it is paused. */
  queued: Array<() => void> | undefined
  wakeMs: number
  isPinging: boolean
}

const latencyMs = 1

/** Nodes that know each other, with their heartbeats spread over a second. */
export class MembershipCluster {
  readonly time = new VirtualTime()
  readonly nodes = new Map<string, Node>()
  /** All that was delivered. */
  readonly received = { messages: 0, bytes: 0 }
  /** How many times a node has dropped a peer that was alive. */
  falseVerdicts = 0
  /** Whether a message is lost. */
  drops: (from: string, to: string, outgoing: Membership.Outgoing) => boolean = () => false
  /** While the server hangs, no message and no answer to a ping gets through. */
  #held: Array<() => void> | undefined

  constructor(count: number) {
    const states = Array.from({ length: count }, (_, index) => this.#initial(`node-${String(index).padStart(4, "0")}`))
    const all = states.reduce(
      (members, { members: { self }, own }) => Members.set(members, self, own),
      states[0]?.members ?? Members.alone("", { process: "" })
    )
    for (const [index, state] of states.entries()) {
      this.#add({ ...state, members: { ...all, self: state.members.self }, heartbeatDueMs: (index * 997) % 1000 })
    }
  }

  get names(): ReadonlyArray<string> {
    return [...this.nodes.values()].filter(({ isDead }) => !isDead).map(({ name }) => name)
  }

  #initial(name: string): Membership.Membership {
    const description = {
      process: `1798000000000 ${name}`,
      current: true,
      components: ["gossip", "map"],
      max_bytes: 1_048_576,
      revisions: { map: "0123456789abcd 1" }
    }
    return Membership.join(name, description, this.time.now)
  }

  #add(state: Membership.Membership): Node {
    const node = {
      name: state.members.self,
      state,
      isDead: false,
      queued: undefined,
      wakeMs: Infinity,
      isPinging: false
    }
    this.nodes.set(node.name, node)
    this.#schedule(node)
    return node
  }

  node(name: string): Node {
    const node = this.nodes.get(name)
    if (node === undefined) throw new Error(`no node is named ${name}`)
    return node
  }

  #run(node: Node, action: () => void): void {
    if (node.queued !== undefined) node.queued.push(action)
    else if (!node.isDead) action()
  }

  #throughServer(action: () => void): void {
    this.time.after(latencyMs, () => (this.#held === undefined ? action() : void this.#held.push(action)))
  }

  send(from: string, outgoing: Membership.Outgoing): void {
    const { message, to } = outgoing
    const bytes = JSON.stringify(message).length
    this.#throughServer(() => {
      for (const node of to === undefined ? this.nodes.values() : [this.node(to)]) {
        if (node.name !== from && !node.isDead && !this.drops(from, node.name, outgoing))
          this.#deliver(node, from, message, bytes)
      }
    })
  }

  #deliver(node: Node, from: string, message: Message, bytes: number): void {
    this.received.messages++
    this.received.bytes += bytes
    this.#run(node, () => this.apply(node, Membership.onMessage(node.state, from, message, this.time.now)))
  }

  apply(node: Node, [state, outgoing]: Membership.Transition): void {
    if (state.lost !== node.state.lost) {
      const before = new Set(node.state.lost)
      this.falseVerdicts += state.lost.filter((name) => !before.has(name) && !this.node(name).isDead).length
    }
    node.state = state
    for (const one of outgoing) this.send(node.name, one)
    this.#schedule(node)
  }

  #schedule(node: Node): void {
    const dueMs = Math.min(
      Membership.tickDueMs(node.state),
      node.isPinging ? Infinity : Membership.roundDueMs(node.state)
    )
    const atMs = Math.max(this.time.now, dueMs)
    if (atMs >= node.wakeMs) return
    node.wakeMs = atMs
    this.time.at(atMs, () => (node.wakeMs === atMs ? this.#run(node, () => this.#wake(node)) : undefined))
  }

  #wake(node: Node): void {
    const beganMs = this.time.now
    node.wakeMs = Infinity
    if (!node.isPinging && Membership.roundDueMs(node.state) <= beganMs) {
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

  join(name: string): void {
    const node = this.#add(this.#initial(name))
    this.apply(node, Membership.onConnect(node.state, this.time.now))
  }

  kill(name: string): void {
    this.node(name).isDead = true
  }

  leave(name: string): void {
    this.send(name, { to: undefined, message: { type: "gone", process: this.node(name).state.own.process } })
    this.kill(name)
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
    const [endMs, names] = [this.time.now + durationMs, this.names]
    this.drops = () => random.nextDoubleUnsafe() < 0.01
    while (this.time.now < endMs) {
      this.advance(2500 + 1000 * random.nextDoubleUnsafe())
      this.pause(names[Math.floor(random.nextDoubleUnsafe() * names.length)] ?? "", 2000)
    }
  }

  /** Whether every live node knows exactly the live nodes, and the same about them. */
  get agrees(): boolean {
    const views = this.names.map((name) => this.node(name).state.members)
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
