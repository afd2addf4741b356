/**
 * The clients of a run. Each occupies a slot (a worker thread, in Jepsen's terms) that is bound to one node, and has at
 * most one request outstanding.
 *
 * After a timeout or an indeterminate result, a client is retired, and a new one with a fresh name takes over its slot.
 * In some workloads a retired client stays addressable, and ignores late replies.
 */
import * as MutableList from "effect/MutableList"
import { constVoid } from "effect/Function"
import * as Result from "effect/Result"
import type * as Message from "../../../node/protocol/Message.ts"
import * as Wire from "../../../node/protocol/Wire.ts"
import type { Operation } from "../../history/History.ts"
import type { Cause } from "../../history/Inputs.ts"
import * as Pending from "../../history/Pending.ts"
import type { Frame } from "../network/Network.ts"
import { Replies } from "../../history/Replies.ts"
import * as Conclusion from "./Conclusion.ts"
import type { Asked, Circumstances, Session, Turn } from "./Session.ts"
import type { Time } from "../time/Time.ts"
import * as SlotPicker from "./SlotPicker.ts"

/** A client and its outstanding request. */
interface Client {
  readonly name: Message.NodeId
  readonly node: Message.NodeId
  pending: { readonly id: Message.MessageId; readonly settle: (reply: Wire.RawBody | undefined) => void } | undefined
  isRetired: boolean
  /** Whether a node may still reply to this client after its timeout, even if the workload forbids late replies. */
  acceptsLateReply: boolean
  /** The last `msg_id` used. As in Maelstrom, each client counts from 1, so a node sees the same id many times. */
  lastId: number
  /** The id of its latest request. The messages that this request triggers record the id as their `cause`. */
  cause: Cause
}

/** A request of the client in a slot. */
export interface SlotRequest<Op extends Operation> {
  readonly id: Cause
  /** When it is due, in ms since the start. */
  readonly at: number
  readonly slot: number
  readonly ask: (turn: Turn) => Asked<Op>
}

/** A request that may have a timeout of its own. */
export interface AskedWithin<Op extends Operation> extends Asked<Op> {
  /** Default: the timeout of all requests. */
  readonly timeoutMs?: number
}

/** A request that the client in a slot has sent. */
export interface Issued extends Omit<SlotRequest<Operation>, "ask"> {
  readonly request: Message.WireBody
}

/** An operation that has been invoked, and has not completed. */
interface Open<Op extends Operation> extends Omit<Circumstances, "completed"> {
  readonly asked: Asked<Op>
}

/** Times a request out if it is still pending. The timer outlives most requests, so it must not retain the request. */
const expire = (client: Client, id: Message.MessageId) => (): void => {
  if (client.pending?.id === id) client.pending.settle(undefined)
}

// Final requests are staggered slightly, because the verdict may depend on which of two final reads began later.
const finalStaggerMs = 0.001

/** The minimum interval between the starts of two final requests in one slot. */
const finalIntervalMs = 200

/**
 * If a real timer fires at most this late, the next request is still scheduled from the planned time. Otherwise the
 * delays would add up, and a high request rate would never be reached.
 */
const timerSlackMs = 2

/** All clients of a run. */
export class Clients<Op extends Operation> {
  /** The completed operations, in order of completion. */
  readonly operations: Array<Op> = []
  /** The requests that the workload's clients have sent, in order. Final requests are left out. */
  readonly issued: Array<Issued> = []
  readonly #nodes: ReadonlyArray<Message.NodeId>
  readonly #timeoutMs: number
  #acceptsLateReplies: boolean
  readonly #time: Time
  readonly #send: (frame: Frame) => void
  readonly #learn: Session<Op>["learn"]
  /** The clients that are currently addressable, by name. */
  readonly #clients = new Map<Message.NodeId, Client>()
  /** In order of invocation. */
  readonly #open = new Set<Open<Op>>()
  /** The current client of each slot. */
  readonly #slots: Array<Client>
  /** Called with a slot whenever its client becomes idle. */
  #onIdle: (slot: number) => void = constVoid
  /** The scripted requests that wait for the client of each slot. */
  readonly #backlogs = new Map<number, MutableList.MutableList<SlotRequest<Op>>>()
  readonly #replies = new Replies()
  #clientCount = 0
  #isEveryClientAddressable = false

  constructor(options: {
    readonly nodes: ReadonlyArray<Message.NodeId>
    /** The concurrency: how many slots there are. */
    readonly count: number
    /** The request timeout, in ms. */
    readonly timeoutMs: number
    /** Whether nodes may still reply to clients that have timed out. Default: false. */
    readonly acceptsLateReplies?: boolean
    readonly time: Time
    readonly send: (frame: Frame) => void
    /** Called with each completed operation. */
    readonly learn: Session<Op>["learn"]
  }) {
    this.#nodes = options.nodes
    this.#timeoutMs = options.timeoutMs
    this.#acceptsLateReplies = options.acceptsLateReplies ?? false
    this.#time = options.time
    this.#send = options.send
    this.#learn = options.learn
    this.#slots = Array.from({ length: options.count }, (_, slot) => this.#createClient(this.#nodeAt(slot)))
  }

  /** Whether a client of this name is currently addressable. */
  readonly has = (name: Message.NodeId): boolean =>
    this.#clients.has(name) ||
    (this.#isEveryClientAddressable && Number(/^c(\d+)$/.exec(name)?.[1]) < this.#clientCount)

  /** The operations that are open now, in order of invocation. Their outcome is unknown. */
  pending(): ReadonlyArray<Op> {
    return Array.from(this.#open, ({ asked, ...invocation }) => ({
      ...asked.conclude({ ...invocation, completed: this.#time.now }, undefined),
      ...Pending.outcome
    }))
  }

  /** The id of this client's latest request. The messages that the request triggers record it as their `cause`. */
  causeOf(name: Message.NodeId): Cause {
    return this.#clients.get(name)?.cause ?? "timer"
  }

  /**
   * Sends a setup request to every node at once, without recording operations. `onReply` gets each reply, or undefined
   * on a timeout; `done` is called after the last. Clients that got a reply stay addressable, because some nodes reply
   * twice.
   */
  askAll(
    bodyOf: (node: Message.NodeId) => Message.WireBody,
    timeoutMs: number,
    onReply: (node: Message.NodeId, body: Message.WireBody, reply: Wire.RawBody | undefined) => void,
    done: () => void
  ): void {
    let remaining = this.#nodes.length
    for (const node of this.#nodes) {
      const client = this.#createClient(node)
      const body = bodyOf(node)
      const end = (reply: Wire.RawBody | undefined) => {
        if (reply === undefined) this.#clients.delete(client.name)
        onReply(node, body, reply)
        if (--remaining === 0) done()
      }
      this.#ask(client, body, end, timeoutMs)
    }
  }

  /** From now on, lets nodes reply to clients that time out. */
  acceptLateReplies(): void {
    this.#acceptsLateReplies = true
  }

  /** From now on, lets nodes reply to every client that there has been, even to one that has timed out already. */
  acceptAllReplies(): void {
    this.#isEveryClientAddressable = true
  }

  /** Lets a node reply to this client even after the client has timed out. Does nothing if there is no such client. */
  acceptLateReply(name: Message.NodeId): void {
    const client = this.#clients.get(name)
    if (client !== undefined) client.acceptsLateReply = true
  }

  /** Opens a client for setup requests to one node. They do not time out, and are not recorded as operations. */
  open(node: Message.NodeId) {
    const client = this.#createClient(node)
    return {
      name: client.name,
      ask: (body: Message.WireBody, done: (reply: Wire.RawBody | undefined) => void): void =>
        this.#ask(client, body, done, Infinity)
    }
  }

  /** Performs one operation with a temporary client, outside the slots. */
  performOnce(
    node: Message.NodeId,
    id: Cause,
    asked: AskedWithin<Op>,
    done: (operation: Op) => void = constVoid
  ): void {
    const client = this.#createClient(node)
    client.cause = id
    this.#perform(client, asked, false, (operation) => {
      if (!client.isRetired) this.#clients.delete(client.name)
      done(operation)
    })
  }

  /**
   * Issues the session's requests at their arrival times until `until`, in ms since the start. If all clients are busy,
   * the request waits for the first idle one. The next arrival counts from then, so missed requests are not made up.
   */
  work(
    { arrive }: Pick<Session<Op>, "arrive">,
    until: number,
    pickSlot = SlotPicker.roundRobin(this.#slots.length)
  ): void {
    const isIdle = (slot: number) => this.#clientAt(slot).pending === undefined
    let count = 0
    const scheduleNext = (last: number) => {
      const { after, ask } = arrive()
      const issue = (due: number) => {
        if (this.#time.now >= until) return
        const slot = pickSlot(isIdle)
        if (slot === undefined) {
          this.#onIdle = () => issue(this.#time.now)
          return
        }
        this.#onIdle = constVoid
        this.#issue({ id: ++count, at: due, slot, ask })
        scheduleNext(Math.max(due, this.#time.now - timerSlackMs))
      }
      const at = last + after
      if (at < until) this.#time.at(at, () => issue(at))
    }
    scheduleNext(this.#time.now)
  }

  /**
   * Sends scripted requests, which must be sorted by time. A request waits while its client is busy. Calls `onIssue` as
   * each request is sent.
   */
  replay(requests: ReadonlyArray<SlotRequest<Op>>, onIssue: () => void): void {
    const scheduleFrom = (index: number): void => {
      const request = requests[index]
      if (request === undefined) return
      const ask = (turn: Turn) => {
        onIssue()
        return request.ask(turn)
      }
      this.#time.at(request.at, () => {
        const { slot } = request
        if (this.#clientAt(slot).pending === undefined) this.#issue({ ...request, ask })
        else MutableList.append(this.#backlogOf(slot), { ...request, ask })
        scheduleFrom(index + 1)
      })
    }
    scheduleFrom(0)
  }

  /**
   * Has every client of these nodes send its final requests, as soon as that client is idle. Calls `done` when all
   * requests have completed.
   */
  finish({ last }: Pick<Session<Op>, "last">, done: () => void, nodes = this.#nodes): void {
    const isAsked = new Set(nodes)
    const waiting = new Set([...this.#slots.keys()].filter((slot) => isAsked.has(this.#nodeAt(slot))))
    let remaining = waiting.size
    if (remaining === 0) return done()
    // Requests without an interval take almost no virtual time. `skipsLeft` keeps a node from being asked for ever.
    const askFinal = (slot: number, skipsLeft = this.issued.length) => {
      const startedAt = this.#time.now
      const asked = last({ ...this.#turnOf(slot), survivors: nodes })
      if (asked === undefined) {
        if (--remaining === 0) done()
        return
      }
      this.#performAt(slot, "final", asked, (operation) => {
        const skips = skipsLeft > 0 && asked.skipsInterval?.(operation) === true
        // Virtual time still advances, because the tester treats many steps at one instant as a livelock.
        const intervalMs = skips ? finalStaggerMs : (asked.intervalMs ?? finalIntervalMs)
        this.#time.at(startedAt + intervalMs, () => askFinal(slot, skipsLeft - Number(skips)))
      })
    }
    const begin = (slot: number) => {
      if (waiting.delete(slot)) this.#time.after(slot * finalStaggerMs, () => askFinal(slot))
    }
    this.#onIdle = begin
    for (const [slot, { pending }] of this.#slots.entries()) if (pending === undefined) begin(slot)
  }

  /**
   * Handles a message to a client, ignoring it unless it replies to the outstanding request. As in Maelstrom, the reply
   * may come from another node, to which the request was forwarded.
   */
  receive({ dest, src, text, type }: Frame): void {
    const client = this.#clients.get(dest)
    if (client?.pending === undefined) return
    const reply = this.#replies.read(`${src} ${type}`, text)
    if (Result.isFailure(reply) || reply.success.body["in_reply_to"] !== client.pending.id) return
    client.pending.settle(reply.success.body)
  }

  #nodeAt(slot: number): Message.NodeId {
    return this.#nodes[slot % this.#nodes.length] ?? ""
  }

  #turnOf(slot: number): Turn {
    return { client: this.#clientAt(slot).name, place: slot, now: this.#time.now }
  }

  #clientAt(slot: number): Client {
    return (this.#slots[slot] ??= this.#createClient(this.#nodeAt(slot)))
  }

  #createClient(node: Message.NodeId): Client {
    const client: Client = {
      name: `c${this.#clientCount++}`,
      node,
      pending: undefined,
      isRetired: false,
      acceptsLateReply: false,
      lastId: 0,
      cause: "init"
    }
    this.#clients.set(client.name, client)
    return client
  }

  #retire(client: Client): void {
    client.isRetired = true
    if (!this.#acceptsLateReplies && !client.acceptsLateReply) this.#clients.delete(client.name)
  }

  #backlogOf(slot: number): MutableList.MutableList<SlotRequest<Op>> {
    return this.#backlogs.getOrInsertComputed(slot, MutableList.make<SlotRequest<Op>>)
  }

  #issue({ ask, id, slot }: SlotRequest<Op>): void {
    const asked = ask(this.#turnOf(slot))
    this.issued.push({ id, at: this.#time.now, slot, request: asked.body })
    this.#performAt(slot, id, asked)
  }

  /**
   * Performs an operation with the client in `slot`. Passing `onFinalEnd` marks it as one of the run's final requests.
   */
  #performAt(slot: number, cause: Cause, asked: Asked<Op>, onFinalEnd?: (operation: Op) => void): void {
    const client = this.#clientAt(slot)
    client.cause = cause
    this.#perform(client, asked, onFinalEnd !== undefined, (operation) => {
      if (operation.ending === "info" || client.isRetired) {
        this.#retire(client)
        this.#slots[slot] = this.#createClient(client.node)
      }
      onFinalEnd?.(operation)
      const waiting = MutableList.take(this.#backlogOf(slot))
      if (waiting === MutableList.Empty) this.#onIdle(slot)
      else this.#issue(waiting)
    })
  }

  /** Performs an operation, which may take several requests, and records its outcome. */
  #perform(client: Client, first: AskedWithin<Op>, final: boolean, done: (operation: Op) => void): void {
    const invoked = this.#time.now
    const { name, node } = client
    client.acceptsLateReply = first.acceptsLateReply ?? false
    const open: Open<Op> = { asked: first, client: name, node, final, invoked }
    this.#open.add(open)
    const end = (asked: Asked<Op>, reply: Wire.RawBody | undefined) => {
      this.#open.delete(open)
      const operation = Conclusion.conclude(
        asked,
        { client: name, node, final, invoked, completed: this.#time.now },
        reply
      )
      if (reply === undefined) this.#retire(client)
      if (operation.reply !== undefined) this.#replies.keep(operation.reply)
      this.operations.push(operation)
      this.#learn(operation)
      done(operation)
    }
    const sendNext = (asked: Asked<Op>): void => {
      if (asked.leaves === true) return end(asked, undefined)
      const onReply = (reply: Wire.RawBody | undefined) => {
        const more = asked.more?.(reply)
        if (more === undefined) end(asked, reply)
        else sendNext(more)
      }
      this.#ask(client, asked.body, onReply, first.timeoutMs)
    }
    sendNext(first)
  }

  /** Sends a request; `done` gets the body of the reply, or undefined on a timeout. */
  #ask(
    client: Client,
    body: Message.WireBody,
    done: (reply: Wire.RawBody | undefined) => void,
    timeoutMs = this.#timeoutMs
  ): void {
    const settle = (reply: Wire.RawBody | undefined) => {
      client.pending = undefined
      done(reply)
    }
    const id = client.lastId + 1
    client.pending = { id, settle }
    if (timeoutMs < Infinity) this.#time.after(timeoutMs, expire(client, id))
    this.#sendBody(client, body)
  }

  #sendBody(client: Client, body: Message.WireBody): void {
    const { name: src, node: dest } = client
    const text = Wire.printer()({ src, dest, body, in_reply_to: undefined, msg_id: ++client.lastId })
    this.#send({ src, dest, type: body.type, text })
  }
}
