/**
 * The clients. Each has a place beside one node, asks that node one thing at a time, and waits for the reply.
 *
 * A client that waits in vain gives up, and so does one that cannot tell what became of its request. Another with a new name takes
 * its place. In some workloads a client that has given up still takes answers, which change nothing any more.
 */
import { constVoid } from "effect/Function"
import * as Result from "effect/Result"
import type * as Message from "../../protocol/Message.ts"
import * as Wire from "../../protocol/Wire.ts"
import type { Operation } from "../history/History.ts"
import type { Frame } from "./Network.ts"
import { Replies } from "../history/Replies.ts"
import type { Asked, Session, Turn } from "./Session.ts"
import type { Time } from "./Time.ts"
import * as Turns from "./Turns.ts"

/** A client, and the request that it waits for. */
interface Client {
  readonly name: Message.NodeId
  readonly node: Message.NodeId
  pending: { readonly id: Message.MessageId; readonly settle: (reply: Wire.RawBody | undefined) => void } | undefined
  hasGivenUp: boolean
  /** The id of its last request. As in Maelstrom, each client counts its own from 1, so a node meets one id many times. */
  lastId: number
}

/** Ends a request unless it has ended. This waits long after most answers, so it must not keep the request in memory. */
const giveUp = (client: Client, id: Message.MessageId) => (): void => {
  if (client.pending?.id === id) client.pending.settle(undefined)
}

// The last requests start a little apart, in ms, because the verdict may depend on which of two was later.
const betweenPlaces = 0.001

/** How long after the beginning of a last request the next one begins at the earliest, in ms. */
const betweenLast = 200

/** A real timer may be so many ms late without putting the next request off. Otherwise a high rate would never be reached. */
const timerSlack = 2

/** All clients of a run. */
export class Clients<Op extends Operation> {
  /** What they asked and how it ended, in the order in which it ended. */
  readonly operations: Array<Op> = []
  readonly #nodes: ReadonlyArray<Message.NodeId>
  readonly #timeout: number
  #isPatient: boolean
  readonly #time: Time
  readonly #send: (frame: Frame) => void
  readonly #learn: Session<Op>["learn"]
  /** Those that are there now. */
  readonly #clients = new Map<Message.NodeId, Client>()
  /** The client in each place. */
  readonly #places: Array<Client>
  /** Is told of every place whose client is free again. */
  #whenFree: (place: number) => void = constVoid
  readonly #replies = new Replies()
  #clientCount = 0

  constructor(options: {
    readonly nodes: ReadonlyArray<Message.NodeId>
    /** How many clients ask at the same time. */
    readonly count: number
    /** How long a client waits for a reply, in ms. */
    readonly timeout: number
    /** Whether clients that have given up are still there. Left out: no. */
    readonly isPatient?: boolean
    readonly time: Time
    readonly send: (frame: Frame) => void
    /** Is told how each request has ended. */
    readonly learn: Session<Op>["learn"]
  }) {
    this.#nodes = options.nodes
    this.#timeout = options.timeout
    this.#isPatient = options.isPatient ?? false
    this.#time = options.time
    this.#send = options.send
    this.#learn = options.learn
    this.#places = Array.from({ length: options.count }, (_, place) => this.#come(this.#nodeAt(place)))
  }

  /** Whether a client of this name is there now. */
  readonly has = (name: Message.NodeId): boolean => this.#clients.has(name)

  /**
   * Asks every node at once. `answered` is told of every reply, or undefined if none came in time; `done` is called after the last
   * one. This is not recorded. Clients that were answered stay, because some nodes answer twice.
   */
  askAll(
    bodyOf: (node: Message.NodeId) => Message.WireBody,
    timeout: number,
    answered: (node: Message.NodeId, body: Message.WireBody, reply: Wire.RawBody | undefined) => void,
    done: () => void
  ): void {
    let open = this.#nodes.length
    for (const node of this.#nodes) {
      const client = this.#come(node)
      const body = bodyOf(node)
      const end = (reply: Wire.RawBody | undefined) => {
        if (reply === undefined) this.#clients.delete(client.name)
        answered(node, body, reply)
        if (--open === 0) done()
      }
      this.#ask(client, body, end, timeout)
    }
  }

  /** From now on clients that give up are still there. */
  stay(): void {
    this.#isPatient = true
  }

  /** Sends a message to which nobody expects a reply. */
  tell(node: Message.NodeId, body: Message.WireBody): void {
    this.#post(this.#come(node), body)
  }

  /** A further client comes to a node, asks this, and leaves when it has ended. */
  visit(node: Message.NodeId, asked: Asked<Op>, done: (operation: Op) => void = constVoid): void {
    const client = this.#come(node)
    this.#perform(client, asked, false, (operation) => {
      this.#clients.delete(client.name)
      done(operation)
    })
  }

  /**
   * Makes the requests of a session, each when it is due, until `until`, in ms since the start. One that finds all clients busy is
   * made as soon as one is free. The next is due after that, so what was missed is not made up for.
   */
  work({ arrive }: Pick<Session<Op>, "arrive">, until: number, turns = Turns.even(this.#places.length)): void {
    const isFree = (place: number) => this.#clientAt(place).pending === undefined
    const next = (last: number) => {
      const { after, ask } = arrive()
      const make = (due: number) => {
        if (this.#time.now >= until) return
        const place = turns(isFree)
        if (place === undefined) {
          this.#whenFree = () => make(this.#time.now)
          return
        }
        this.#whenFree = constVoid
        this.#performAt(place, ask, false, constVoid)
        next(Math.max(due, this.#time.now - timerSlack))
      }
      const at = last + after
      if (at < until) this.#time.at(at, () => make(at))
    }
    next(this.#time.now)
  }

  /**
   * Makes the last requests of a session at every place, as soon as its client is free. Calls `done` when there are none left and
   * every client is free.
   */
  finish({ last }: Pick<Session<Op>, "last">, done: () => void): void {
    const waiting = new Set(this.#places.keys())
    let open = this.#places.length
    const askLast = (place: number) => {
      const begun = this.#time.now
      const asked = last(this.#turnOf(place))
      if (asked === undefined) {
        if (--open === 0) done()
        return
      }
      this.#performAt(
        place,
        () => asked,
        true,
        () => this.#time.at(begun + betweenLast, () => askLast(place))
      )
    }
    const begin = (place: number) => {
      if (waiting.delete(place)) this.#time.after(place * betweenPlaces, () => askLast(place))
    }
    this.#whenFree = begin
    for (const [place, { pending }] of this.#places.entries()) if (pending === undefined) begin(place)
  }

  /**
   * Takes a message addressed to a client. Ignores it unless it is the reply to the request under way. As in Maelstrom, the reply may
   * come from another node, to which the first one has passed the request on.
   */
  receive({ dest, src, text, type }: Frame): void {
    const client = this.#clients.get(dest)
    if (client?.pending === undefined) return
    const reply = this.#replies.read(`${src} ${type}`, text)
    if (Result.isFailure(reply) || reply.success.body["in_reply_to"] !== client.pending.id) return
    client.pending.settle(reply.success.body)
  }

  #nodeAt(place: number): Message.NodeId {
    return this.#nodes[place % this.#nodes.length] ?? ""
  }

  #turnOf(place: number): Turn {
    return { client: this.#clientAt(place).name, place, now: this.#time.now }
  }

  #clientAt(place: number): Client {
    return (this.#places[place] ??= this.#come(this.#nodeAt(place)))
  }

  #come(node: Message.NodeId): Client {
    const client: Client = { name: `c${this.#clientCount++}`, node, pending: undefined, hasGivenUp: false, lastId: 0 }
    this.#clients.set(client.name, client)
    return client
  }

  #leave(client: Client): void {
    client.hasGivenUp = true
    if (!this.#isPatient) this.#clients.delete(client.name)
  }

  #performAt(place: number, ask: (turn: Turn) => Asked<Op>, final: boolean, done: () => void): void {
    const client = this.#clientAt(place)
    this.#perform(client, ask(this.#turnOf(place)), final, ({ ending }) => {
      if (ending === "info" || client.hasGivenUp) {
        this.#leave(client)
        this.#places[place] = this.#come(client.node)
      }
      done()
      this.#whenFree(place)
    })
  }

  /** Asks something and records how it ended. */
  #perform(client: Client, first: Asked<Op>, final: boolean, done: (operation: Op) => void): void {
    const invoked = this.#time.now
    const { name, node } = client
    const end = (asked: Asked<Op>, reply: Wire.RawBody | undefined) => {
      const operation = asked.conclude({ client: name, node, final, invoked, completed: this.#time.now }, reply)
      if (reply === undefined) this.#leave(client)
      if (operation.reply !== undefined) this.#replies.keep(operation.reply)
      this.operations.push(operation)
      this.#learn(operation)
      done(operation)
    }
    const go = (asked: Asked<Op>): void => {
      if (asked.leaves === true) return end(asked, undefined)
      this.#ask(client, asked.body, (reply) => {
        const more = asked.more?.(reply)
        if (more === undefined) end(asked, reply)
        else go(more)
      })
    }
    go(first)
  }

  /** Sends a request; `done` gets the body of the reply, or undefined if none comes in time. */
  #ask(
    client: Client,
    body: Message.WireBody,
    done: (reply: Wire.RawBody | undefined) => void,
    timeout = this.#timeout
  ): void {
    const settle = (reply: Wire.RawBody | undefined) => {
      client.pending = undefined
      done(reply)
    }
    const id = client.lastId + 1
    client.pending = { id, settle }
    this.#time.after(timeout, giveUp(client, id))
    this.#post(client, body)
  }

  #post(client: Client, body: Message.WireBody): void {
    const { name: src, node: dest } = client
    const text = Wire.printer()({ src, dest, body, in_reply_to: undefined, msg_id: ++client.lastId })
    this.#send({ src, dest, type: body.type, text })
  }
}
