/**
 * A workload: the requests that clients generate, the meaning of the replies, and the checker for the history.
 *
 * A workload is a value. It reads no clock and does no I/O, so the same workload runs in the simulator and on real
 * processes. The driver, which executes the run, decides which client sends each request, and drives the clients
 * through a {@link Session}. Every driver spaces requests the same way: each interval is uniformly random, from 0 to
 * 2/rate seconds.
 *
 * @module
 * @since 0.1.0
 */
import { constFalse, constTrue, constVoid } from "effect/Function"
import * as Predicate from "effect/Predicate"
import type * as Random from "effect/Random"
import * as Result from "effect/Result"
import {
  type Ending,
  type History,
  type Invocation,
  left,
  type Operation,
  type OperationCause,
  type Outcome
} from "../history/History.ts"
import type { Asked, Circumstances, Conversation, Session, Turn } from "../world/clients/Session.ts"
import * as Aborted from "../checker/Aborted.ts"
import type { Checker, Judgement } from "../checker/Verdict.ts"
import * as Compiled from "../../node/protocol/Compiled.ts"
import * as Issue from "../../node/protocol/Issue.ts"
import * as Message from "../../node/protocol/Message.ts"
import type { RawBody } from "../../node/protocol/Wire.ts"
import { recordSchema } from "../history/JsonBodies.ts"
import * as MessageType from "../history/MessageType.ts"
import { codeOfError, isDefiniteCode, reasonOfError, timedOut } from "../history/OperationCause.ts"

export type { Asked, Circumstances, Conversation, Session, Turn } from "../world/clients/Session.ts"

/**
 * An RPC that clients make: a request type with its reply. {@link update} and {@link query} make one.
 *
 * @category models
 * @since 0.1.0
 */
export interface Call<Op extends Operation> {
  /** Prepares the request with this body; undefined if the body is of another type. */
  readonly ask: (body: Op["request"] | Message.Tagged) => Asked<Op> | undefined
  /** Decodes a saved operation, or fails with the reason; undefined if its request is of another type. */
  readonly restore?: (saved: Saved) => Result.Result<Op, string> | undefined
}

/**
 * An operation as stored in a history file.
 *
 * @category models
 * @since 0.2.0
 */
export interface Saved extends Circumstances {
  readonly request: RawBody
  readonly ending: Ending
  /** The body of the reply, perhaps without its type. */
  readonly reply: RawBody | undefined
  /** Why there is no reply. */
  readonly reason: string | undefined
  /**
   * The same as a typed value. Default: it is inferred from `reason`.
   *
   * @since 0.8.0
   */
  readonly cause?: OperationCause | undefined
}

/**
 * A read that every node gets after the run, again and again until the replies are right.
 *
 * @category models
 * @since 0.14.0
 */
export interface ReplicaRead<Op extends Operation> {
  readonly request: Op["request"]
  /** How much is wrong with these successful reads, one from each node, such as the number of keys that differ. */
  readonly countWrong: (reads: ReadonlyArray<Op>) => number
}

/**
 * What a workload asks of the nodes after its run has ended as Maelstrom ends it.
 *
 * @category models
 * @since 0.14.0
 */
export interface EpilogueRules<Op extends Operation> {
  /**
   * Whether no request blocks. The nodes are then probed if a node's last request of some type got no answer. Default:
   * false, so they are probed only if the scenario has a `liveness_timeout`.
   *
   * @since 0.14.0
   */
  readonly neverBlocks?: boolean | undefined
  /**
   * Whether a run without faults must answer every request. Such a run waits for late replies, and `check` gets them
   * as the history's `lateOutcomes`. Default: false.
   *
   * @since 0.14.0
   */
  readonly answersAll?: boolean | undefined
  /**
   * Chooses reads on which all nodes must agree after the run. They are not among the history's `operations`: `check`
   * gets them as `epilogue.reads`. Default: none.
   *
   * @since 0.14.0
   */
  readonly replicaReads?: ((operations: ReadonlyArray<Op>) => ReadonlyArray<ReplicaRead<Op>>) | undefined
}

/**
 * A workload. {@link make} makes one.
 *
 * @category models
 * @since 0.1.0
 */
export interface Workload<Op extends Operation = Operation, Judged extends Judgement = Judgement>
  extends Checker<Op, Judged>, EpilogueRules<Op> {
  /**
   * An infinite generator of requests that depends only on `random`. If requests depend on replies, it yields the
   * requests of a client that never gets a reply.
   */
  readonly requests: (random: Random.Random) => Iterator<Asked<Op>, never>
  /** The final request of every client; undefined if there is none, or if it depends on replies. */
  readonly final: Asked<Op> | undefined
  /** Whether clients send every node a `topology` message before they start. */
  readonly topology: boolean
  /**
   * Prepares a given request, such as a request from a script. {@link make} always sets this field. Throws if the
   * workload has no such request.
   */
  readonly ask?: (request: Op["request"]) => Asked<Op>
  /**
   * Starts a stateful generator, for requests that depend on replies. If present, it replaces `requests` and `final`.
   */
  readonly converse?: (run: Run, random: Random.Random) => Conversation<Op>
  /** Whether clients send final requests. {@link make} always sets this field. */
  readonly asksLast?: boolean
  /**
   * Whether a node may reply to a client that has timed out. Default: false, so after such a reply all further output
   * of the node is ignored, as in Maelstrom.
   */
  readonly takesLateAnswers?: boolean
  /** The request timeout for a given mean latency, both in ms. Default: 5,000. A scenario may override it. */
  readonly timeout?: (latency: number) => number
  /**
   * The number of clients in a pool. In runs of executables, clients are scheduled as in Jepsen: each request goes to a
   * random pool, and then to an idle client of that pool. Default: all clients form one pool.
   *
   * @since 0.3.0
   */
  readonly poolSize?: (run: Run) => number
  /** Decodes a saved operation, or fails with the reason. */
  readonly restore?: (saved: Saved) => Result.Result<Op, string>
  /**
   * Returns simpler requests to try in place of `request` when a failing run is shrunk. Default: none.
   *
   * @since 0.3.0
   */
  readonly simplify?: (request: Op["request"]) => ReadonlyArray<Op["request"]>
}

/**
 * The size of a run.
 *
 * @category models
 * @since 0.2.0
 */
export interface Run {
  readonly nodes: number
  /** The concurrency: how many clients are active at a time. */
  readonly clients: number
}

/**
 * A stateful generator, for requests that depend on earlier replies. All clients share one state. The functions are
 * pure except for their use of `random`: `next` maps a state and a turn (a client and a time) to a request, and `learn`
 * updates the state with a completed operation.
 *
 * @category models
 * @since 0.2.0
 */
export interface Learning<State, Op extends Operation> {
  readonly initial: (run: Run) => State
  /** Generates a client's next request. */
  readonly next: (state: State, turn: Turn, random: Random.Random) => readonly [request: Op["request"], state: State]
  /** Generates a client's final requests; called until it returns undefined. Default: the workload's `final`. */
  readonly last?: (
    state: State,
    turn: Turn,
    random: Random.Random
  ) => readonly [request: Op["request"] | undefined, state: State]
  /**
   * Whether a client sends its next final request at once after this operation, instead of waiting 200 ms. It gets the
   * state in which the request was made. Default: never.
   *
   * @since 0.10.0
   */
  readonly skipsInterval?: (state: State, operation: Op) => boolean
  readonly learn: (state: State, operation: Op) => State
  /**
   * Updates the state when a client sends a follow-up request within the same operation, whatever its outcome; see
   * {@link update}. Default: no change.
   */
  readonly goOn?: (state: State, turn: Turn, more: Message.WireBody) => State
  /**
   * Adapts a recorded request to a replay, in which other requests may be missing and replies may differ. It is called
   * instead of `next`, so `last` must not depend on what `next` adds to the state. Default: a script does not record
   * the bodies of requests, and `next` generates each request again. That is always correct, but failing runs shrink
   * less well.
   *
   * @since 0.3.0
   */
  readonly replay?: (state: State, turn: Turn, request: Op["request"]) => Op["request"]
}

/** How {@link update}, {@link attempt} and {@link query} differ in classifying errors. */
interface Kind {
  readonly isQuery: boolean
  /**
   * Whether an error with this code means that the request had no effect. The code is undefined if there was no error
   * reply.
   */
  readonly isDefiniteFailure: (code: unknown) => boolean
}
const updating: Kind = { isQuery: false, isDefiniteFailure: isDefiniteCode }
const attempting: Kind = { isQuery: false, isDefiniteFailure: constFalse }
const querying: Kind = { isQuery: true, isDefiniteFailure: constTrue }

/** An operation without its outcome. */
const invocation = <Request extends Message.Tagged>(
  request: Request,
  isQuery: boolean,
  { client, completed, final, invoked, node }: Circumstances
): Invocation<Request> => ({ client, node, f: request.type, request, isQuery, final, invoked, completed })

/** Builds the decoder of saved operations with this request schema; `end` decodes their outcome. */
const makeRestore = <Request extends Message.Tagged, Reply extends Message.Tagged>(
  schema: Message.MessageSchema<Request>,
  isQuery: boolean,
  end: (saved: Saved) => Result.Result<Outcome<Reply>, string>
) => {
  const type = Message.typeOf(schema)
  const decode = Compiled.decode(schema)
  return (saved: Saved): Result.Result<Operation<Request, Reply>, string> | undefined => {
    if (saved.request["type"] !== type) return undefined
    const request = decode(saved.request)
    if (request instanceof Compiled.DecodeFailure) return Result.fail(Issue.format(request.issue, ["request"]))
    return Result.map(end(saved), (ended) => ({ ...invocation(request, isQuery, saved), ...ended }))
  }
}

const call = <Request extends Message.Tagged, Reply extends Message.Tagged>(
  requestSchema: Message.MessageSchema<Request>,
  replySchema: Message.MessageSchema<Reply>,
  { isQuery, isDefiniteFailure }: Kind,
  follow?: (reply: Reply) => Asked<Operation> | undefined
): Call<Operation<Request, Reply>> => {
  const type = Message.typeOf(requestSchema)
  const replyType = Message.typeOf(replySchema)
  const decode = Compiled.decode(replySchema, { onExcessProperty: "error" })
  const failed = (cause: OperationCause, reason: string, code?: unknown): Outcome<Reply> => ({
    ending: isDefiniteFailure(code) ? "fail" : "info",
    reply: undefined,
    reason,
    cause
  })
  const malformed = (reason: string): Outcome<Reply> => failed("malformed-reply", reason)
  const outcome = (raw: RawBody | undefined): Outcome<Reply> => {
    if (raw === undefined) return failed("timeout", timedOut)
    if (raw["type"] === "error") {
      return { ...failed("error", reasonOfError(raw), raw["code"]), errorCode: codeOfError(raw) }
    }
    if (raw["type"] !== replyType) {
      return malformed(`answered with ${MessageType.describe(String(raw["type"] ?? ""))} instead of ${replyType}`)
    }
    const { in_reply_to: _, msg_id = 0, ...fields } = raw
    if (!Number.isInteger(msg_id)) return malformed(`${replyType}: msg_id: must be an integer`)
    const reply = decode(fields)
    return reply instanceof Compiled.DecodeFailure
      ? malformed(`${replyType}: ${Issue.format(reply.issue)}`)
      : { ending: "ok", reply: recordSchema(reply, replySchema), reason: undefined }
  }
  const isRequest = (body: Message.Tagged): body is Request => body.type === type
  const ask = (request: Request): Asked<Operation<Request, Reply>> => {
    const asked = (
      body: Message.WireBody,
      end: (reply: RawBody | undefined, context: Circumstances) => Outcome<Reply>
    ): Asked<Operation<Request, Reply>> => ({
      body,
      conclude: (context, reply) => ({ ...invocation(request, isQuery, context), ...end(reply, context) })
    })
    const first = asked(Compiled.encode(requestSchema)(recordSchema(request, requestSchema)), outcome)
    if (follow === undefined) return first
    return {
      ...first,
      more: (reply) => {
        const begun = outcome(reply)
        const second = begun.ending === "ok" ? follow(begun.reply) : undefined
        if (second === undefined) return undefined
        return asked(second.body, (answer, context) => {
          const { cause, ending, errorCode, reason } = second.conclude(context, answer)
          if (ending === "ok") return begun
          return { ending, reply: undefined, reason, cause, ...(errorCode !== undefined && { errorCode }) }
        })
      }
    }
  }
  return {
    ask: (request) => (isRequest(request) ? ask(request) : undefined),
    restore: makeRestore<Request, Reply>(requestSchema, isQuery, ({ cause, ending, reason = "no answer", reply }) => {
      if (ending !== "ok") return Result.succeed({ ending, reply: undefined, reason, ...(cause && { cause }) })
      const decoded = decode({ ...reply, type: replyType })
      return decoded instanceof Compiled.DecodeFailure
        ? Result.fail(Issue.format(decoded.issue, ["reply"]))
        : Result.succeed({ ending, reply: decoded, reason: undefined })
    })
  }
}

/**
 * An update: a request that changes state. Without a reply its outcome is indeterminate.
 *
 * Like Maelstrom's clients, a workload's clients reject a reply with fields that the `reply` schema lacks, other than
 * `in_reply_to` and `msg_id`.
 *
 * `follow` may return a follow-up request, made with another call's `ask`, which the client sends right after the
 * reply. The follow-up belongs to the same operation, which succeeds only if the follow-up does.
 *
 * @category constructors
 * @since 0.1.0
 */
export const update = <Request extends Message.Tagged, Reply extends Message.Tagged>(
  request: Message.MessageSchema<Request>,
  reply: Message.MessageSchema<Reply>,
  follow?: (reply: Reply) => Asked<Operation> | undefined
): Call<Operation<Request, Reply>> => call(request, reply, updating, follow)

/**
 * An {@link update} for which every error is indeterminate, whatever its code: the request may have taken effect.
 *
 * @category constructors
 * @since 0.2.0
 */
export const attempt = <Request extends Message.Tagged, Reply extends Message.Tagged>(
  request: Message.MessageSchema<Request>,
  reply: Message.MessageSchema<Reply>
): Call<Operation<Request, Reply>> => call(request, reply, attempting)

/**
 * A query: a read-only request. Without a reply it counts as failed.
 *
 * @category constructors
 * @since 0.1.0
 */
export const query = <Request extends Message.Tagged, Reply extends Message.Tagged>(
  request: Message.MessageSchema<Request>,
  reply: Message.MessageSchema<Reply>
): Call<Operation<Request, Reply>> => call(request, reply, querying)

const clientCrash = { ending: "info", reply: undefined, reason: left, cause: "client-crash" } as const

/**
 * A client crash: the client sends nothing and loses its state, and a new client replaces it.
 *
 * @category constructors
 * @since 0.2.0
 */
export const leave = <Request extends Message.Tagged>(
  schema: Message.MessageSchema<Request>
): Call<Operation<Request, never>> => {
  const type = Message.typeOf(schema)
  const isRequest = (body: Message.Tagged): body is Request => body.type === type
  return {
    ask: (request) =>
      isRequest(request)
        ? {
            body: Compiled.encode(schema)(recordSchema(request, schema)),
            conclude: (context) => ({ ...invocation(request, true, context), ...clientCrash }),
            leaves: true
          }
        : undefined,
    restore: makeRestore<Request, never>(schema, true, () => Result.succeed(clientCrash))
  }
}

/** Makes the function that tells whether a turn is the first of its client's slot. */
const trackFirstTurns = (): ((turn: Turn) => boolean) => {
  const seen = new Set<number>()
  return ({ place }) => {
    const isFirst = !seen.has(place)
    seen.add(place)
    return isFirst
  }
}

/**
 * Makes a workload. Its requests are members of the union of the requests in `calls`; its history pairs each with its
 * reply.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import * as Schema from "effect/Schema"
 * import { Handler, Message, Scenario, Simulation, Workload } from "maelstrom-gossip"
 *
 * const Double = Message.body("double", { n: Schema.Int })
 * const DoubleOk = Message.body("double_ok", { result: Schema.Int })
 *
 * const doubling = Workload.make({
 *   name: "doubling",
 *   calls: [Workload.query(Double, DoubleOk)],
 *   requests: function* (random) {
 *     for (;;) yield { type: "double", n: Math.floor(random.nextDoubleUnsafe() * 100) }
 *   },
 *   check: ({ operations }) => {
 *     const problems = operations.flatMap((operation) => {
 *       if (operation.ending !== "ok" || operation.reply.result === 2 * operation.request.n) return []
 *       return [`${operation.node} doubled ${operation.request.n} to ${operation.reply.result}`]
 *     })
 *     return { valid: problems.length === 0, complete: true, problems, figures: { doubled: operations.length } }
 *   }
 * })
 *
 * const parts = Handler.layer({
 *   request: Double,
 *   sends: [DoubleOk],
 *   handle: ({ n }, { reply }) => Effect.succeed([reply({ type: "double_ok", result: n + n })])
 * })
 *
 * const program = Effect.gen(function* () {
 *   const { verdict } = yield* Simulation.simulate({ scenario: Scenario.defaults, parts, workload: doubling })
 *   assert.deepEqual([verdict.valid, verdict.problems], [true, []])
 * })
 *
 * await Effect.runPromise(program)
 * ```
 *
 * @category constructors
 * @since 0.1.0
 */
export const make = <const Ops extends ReadonlyArray<Operation>, Judged extends Judgement, State = never>(
  options: {
    /** Names the workload in reports. */
    readonly name: string
    /** Every RPC that clients make. */
    readonly calls: { readonly [Index in keyof Ops]: Call<Ops[Index]> }
    /**
     * An infinite generator of requests, or a stateful generator if requests depend on replies. Use no source of
     * randomness other than `random`, so that a seed always gives the same requests.
     */
    readonly requests:
      | ((random: Random.Random) => Iterator<Ops[number]["request"], never>)
      | Learning<State, Ops[number]>
    /**
     * The final request of every client. A stateful generator with `last` does not send it. One without `last` sends it
     * once, even if the scenario has a `convergence_timeout`. Default: none.
     */
    readonly final?: Ops[number]["request"]
    /** Whether clients send every node a `topology` message before they start. Default: false. */
    readonly topology?: boolean
    /**
     * Whether a node may reply to a client that has timed out. Default: false, so after such a reply all further output
     * of the node is ignored, as in Maelstrom.
     */
    readonly takesLateAnswers?: boolean
    /** The request timeout for a given mean latency, both in ms. Default: 5,000. A scenario may override it. */
    readonly timeout?: (latency: number) => number
    /**
     * The number of clients in a pool. In runs of executables, clients are scheduled as in Jepsen: each request goes to
     * a random pool, and then to an idle client of that pool. Default: all clients form one pool.
     *
     * @since 0.3.0
     */
    readonly poolSize?: (run: Run) => number
    /**
     * Returns simpler requests to try in place of `request` when a failing run is shrunk. Default: none.
     *
     * @since 0.3.0
     */
    readonly simplify?: (request: Ops[number]["request"]) => ReadonlyArray<Ops[number]["request"]>
    /**
     * Whether every node must serve every request, because no request has a precondition or needs a leader. If false,
     * an error such as "key does not exist" counts as a sign that the node works. If true, no error does. Default:
     * false.
     *
     * @since 0.5.0
     */
    readonly mustSucceed?: boolean
    /**
     * Checks the history. The requests that were open when a run was aborted are among its `operations`. The workload's
     * own `check` drops the findings that more time could have cleared, such as a lost value that was still on its way.
     */
    readonly check: (history: History<Ops[number]>) => Judged
  } & EpilogueRules<Ops[number]>
): Workload<Ops[number], Judged> => {
  const { calls, check, final, name, poolSize, requests, takesLateAnswers = false, timeout, topology = false } = options
  const ask = (request: Ops[number]["request"]): Asked<Ops[number]> => {
    for (const one of calls) {
      const asked = one.ask(request)
      if (asked !== undefined) return asked
    }
    throw new Error(`the workload ${name} makes a request ${request.type}, which is not among its calls`)
  }
  const restore = (saved: Saved): Result.Result<Ops[number], string> => {
    for (const one of calls) {
      const restored = one.restore?.(saved)
      if (restored !== undefined) return restored
    }
    return Result.fail(
      `f: the workload ${name} has no request ${String(saved.request["type"])}, so another one made this`
    )
  }
  const asksLast = final !== undefined || (!Predicate.isFunction(requests) && requests.last !== undefined)
  const common = {
    name,
    ask,
    restore,
    final: final === undefined ? undefined : ask(final),
    asksLast,
    takesLateAnswers,
    mustSucceed: options.mustSucceed,
    ...(timeout === undefined ? {} : { timeout }),
    ...(poolSize === undefined ? {} : { poolSize }),
    ...(options.simplify === undefined ? {} : { simplify: options.simplify }),
    neverBlocks: options.neverBlocks,
    answersAll: options.answersAll,
    replicaReads: options.replicaReads,
    topology,
    check(history: History<Ops[number]>): Judged {
      // A user's `check` may be a method that reads the workload as `this`.
      return Aborted.check({ asksLast, check: check.bind(this) }, history)
    }
  }
  if (Predicate.isFunction(requests)) {
    return {
      ...common,
      requests: function* (random) {
        const source: Iterator<Ops[number]["request"], unknown> = requests(random)
        for (let next = source.next(); next.done !== true; next = source.next()) yield ask(next.value)
        // The type forbids a finite generator, but JavaScript callers are not type-checked.
        throw new Error(`the workload ${name} ran out of requests: its generator must go on for ever, as for (;;) does`)
      }
    }
  }
  const converse = (run: Run, random: Random.Random): Conversation<Ops[number]> => {
    let state = requests.initial(run)
    const withFollowUp = (request: Ops[number]["request"], turn: Turn): Asked<Ops[number]> => {
      const asked = ask(request)
      return {
        ...asked,
        more: (reply) => {
          const more = asked.more?.(reply)
          if (more !== undefined) state = requests.goOn?.(state, turn, more.body) ?? state
          return more
        }
      }
    }
    const replay = requests.replay?.bind(requests)
    const isFirstTurn = trackFirstTurns()
    return {
      ...(replay !== undefined && { replay: (turn, request) => withFollowUp(replay(state, turn, request), turn) }),
      next: (turn) => {
        const [request, after] = requests.next(state, turn, random)
        state = after
        return withFollowUp(request, turn)
      },
      last: (turn) => {
        const [request, after] = requests.last?.(state, turn, random) ?? [isFirstTurn(turn) ? final : undefined, state]
        state = after
        if (request === undefined) return undefined
        const skipsInterval = requests.skipsInterval?.bind(requests, after)
        return { ...withFollowUp(request, turn), ...(skipsInterval !== undefined && { skipsInterval }) }
      },
      learn: (operation) => {
        state = requests.learn(state, operation)
      }
    }
  }
  return {
    ...common,
    converse,
    requests: function* (random) {
      const { next } = converse({ nodes: 1, clients: 1 }, random)
      for (;;) yield next({ client: "c0", place: 0, now: 0 })
    }
  }
}

/** Draws the time until the next request. */
const drawIntervalMs = (random: Random.Random, rate: number): number => random.nextDoubleUnsafe() * 2 * (1000 / rate)

/**
 * An arrival: a request that is due `after` ms after the previous one.
 *
 * @category models
 * @since 0.1.0
 */
export interface Arrival<Op extends Operation> {
  readonly after: number
  readonly asked: Asked<Op>
}

/**
 * An infinite generator of arrivals. `rate` is in requests per second, and each interval is uniformly random, from 0 to
 * 2/rate seconds.
 *
 * @category running
 * @since 0.1.0
 */
export const arrivals = function* <Op extends Operation>(
  { requests }: Pick<Workload<Op>, "requests">,
  random: Random.Random,
  rate: number
): Generator<Arrival<Op>, never> {
  const source = requests(random)
  for (;;) {
    const after = drawIntervalMs(random, rate)
    yield { after, asked: source.next().value }
  }
}

/**
 * Starts a session of a workload. `rate` is in requests per second, and each interval between requests is uniformly
 * random, from 0 to 2/rate seconds.
 *
 * @category running
 * @since 0.2.0
 */
export const begin = <Op extends Operation>(
  workload: Pick<Workload<Op>, "requests" | "final" | "converse">,
  { random, rate, ...run }: Run & { readonly rate: number; readonly random: Random.Random }
): Session<Op> => {
  const { converse, final } = workload
  if (converse !== undefined) {
    const { last, learn, next } = converse(run, random)
    return { arrive: () => ({ after: drawIntervalMs(random, rate), ask: next }), last, learn }
  }
  const source = arrivals(workload, random, rate)
  const isFirstTurn = trackFirstTurns()
  return {
    arrive: () => {
      const { after, asked } = source.next().value
      return { after, ask: () => asked }
    },
    last: (turn) => (isFirstTurn(turn) ? final : undefined),
    learn: constVoid
  }
}
