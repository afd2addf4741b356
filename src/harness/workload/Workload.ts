/**
 * A workload: what clients ask of a cluster, what the replies mean, and by which rules the run is judged.
 *
 * A workload is a value. It knows nothing of time and does no I/O, so the same workload runs in the simulator and on real
 * processes. Whoever runs it decides which client makes a request, and drives the clients by a {@link Session}. When requests
 * are made is the same everywhere: at intervals uniform in 0..2/rate.
 *
 * @module
 * @since 0.1.0
 */
import { constFalse, constTrue, constVoid } from "effect/Function"
import * as Predicate from "effect/Predicate"
import type * as Random from "effect/Random"
import * as Result from "effect/Result"
import { type Ending, type History, type Invocation, left, type Operation, type Outcome } from "../history/History.ts"
import type { Asked, Circumstances, Conversation, Session, Turn } from "../world/Session.ts"
import type { Checker, Judgement } from "../checker/Verdict.ts"
import * as Compiled from "../../protocol/Compiled.ts"
import * as Issue from "../../protocol/Issue.ts"
import * as Message from "../../protocol/Message.ts"
import type { RawBody } from "../../protocol/Wire.ts"
import { timedOut } from "../history/Unanswered.ts"

export type { Asked, Circumstances, Conversation, Session, Turn } from "../world/Session.ts"

/**
 * A kind of request that clients make, with its reply. {@link update} and {@link query} make one.
 *
 * @category models
 * @since 0.1.0
 */
export interface Call<Op extends Operation> {
  /** The request with this body; undefined if the body is of another type. */
  readonly ask: (body: Op["request"] | Message.Tagged) => Asked<Op> | undefined
  /** An operation that was saved, or what is wrong with it; undefined if its request is of another type. */
  readonly restore?: (saved: Saved) => Result.Result<Op, string> | undefined
}

/**
 * An operation as it was written to a file.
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
}

/**
 * A workload. {@link make} makes one.
 *
 * @category models
 * @since 0.1.0
 */
export interface Workload<Op extends Operation = Operation, Judged extends Judgement = Judgement> extends Checker<
  Op,
  Judged
> {
  /** The requests of a run, without end, by chance alone. Where they depend on replies: those of a client that gets none. */
  readonly requests: (random: Random.Random) => Iterator<Asked<Op>, never>
  /** What every client asks after everything else; undefined if nothing, or if that depends on replies. */
  readonly final: Asked<Op> | undefined
  /** Whether clients suggest neighbours to every node, by the message `topology`, before they begin. */
  readonly topology: boolean
  /** Asks this request, whenever somebody wants to. {@link make} brings it. It throws if the request is none of the workload's. */
  readonly ask?: (request: Op["request"]) => Asked<Op>
  /** What clients ask where it depends on replies. Then it takes the place of `requests` and `final`. */
  readonly converse?: (run: Run, random: Random.Random) => Conversation<Op>
  /** Whether clients ask something after everything else. {@link make} brings it. */
  readonly asksLast?: boolean
  /** Whether a node may still answer clients that have given up. Left out: no, and nothing more is read of a node that does. */
  readonly takesLateAnswers?: boolean
  /** How long clients wait for a reply at this mean latency, both in ms. Left out: 5,000. A scenario may say otherwise. */
  readonly timeout?: (latency: number) => number
  /**
   * The size of Jepsen's client pools, which decides whose turn it is in runs of executables. Default: all clients are one pool.
   *
   * @since 0.3.0
   */
  readonly poolSize?: (run: Run) => number
  /** An operation that was saved, or what is wrong with it. */
  readonly restore?: (saved: Saved) => Result.Result<Op, string>
}

/**
 * The size of a run.
 *
 * @category models
 * @since 0.2.0
 */
export interface Run {
  readonly nodes: number
  /** How many clients ask at the same time. */
  readonly clients: number
}

/**
 * Requests that depend on earlier replies. What all clients know together is one value, and these functions are pure, but for
 * what they draw from `random`: a state and a turn give a request, a state and an operation that has ended give the next state.
 *
 * @category models
 * @since 0.2.0
 */
export interface Learning<State, Op extends Operation> {
  readonly initial: (run: Run) => State
  /** What a client asks next. */
  readonly next: (state: State, turn: Turn, random: Random.Random) => readonly [request: Op["request"], state: State]
  /** What a client asks after everything else, again and again until that is undefined. Left out: nothing. */
  readonly last?: (
    state: State,
    turn: Turn,
    random: Random.Random
  ) => readonly [request: Op["request"] | undefined, state: State]
  readonly learn: (state: State, operation: Op) => State
  /**
   * What a client learns when it goes on to ask this within the same operation, however that ends; see {@link update}. Left out:
   * nothing.
   */
  readonly goOn?: (state: State, turn: Turn, more: Message.WireBody) => State
}

const definite: ReadonlySet<unknown> = new Set(
  Object.values(Message.ErrorCode).filter((code) => Message.isDefinite[code])
)

/** What makes a kind of request: {@link update}, {@link attempt} or {@link query}. */
interface Kind {
  readonly isQuery: boolean
  /** Whether nothing was changed if the reply is an error with this code; undefined if there is no such reply. */
  readonly isUndone: (code: unknown) => boolean
}
const updating: Kind = { isQuery: false, isUndone: (code) => definite.has(code) }
const attempting: Kind = { isQuery: false, isUndone: constFalse }
const querying: Kind = { isQuery: true, isUndone: constTrue }

/**
 * An operation without its ending. Add that by `Object.assign`: a spread would give every operation a hidden class of its own, and
 * make every look at one slow.
 */
const invocation = <Request extends Message.Tagged>(
  request: Request,
  isQuery: boolean,
  { client, completed, final, invoked, node }: Circumstances
): Invocation<Request> => ({ client, node, f: request.type, request, isQuery, final, invoked, completed })

/** Restores operations with requests of this schema; `end` says how they ended. */
const restoring = <Request extends Message.Tagged, Reply extends Message.Tagged>(
  schema: Message.MessageSchema<Request>,
  isQuery: boolean,
  end: (saved: Saved) => Result.Result<Outcome<Reply>, string>
) => {
  const type = Message.typeOf(schema)
  const decode = Compiled.decode(schema)
  return (saved: Saved): Result.Result<Operation<Request, Reply>, string> | undefined => {
    if (saved.request["type"] !== type) return undefined
    const request = decode(saved.request)
    if (request instanceof Compiled.Misfit) return Result.fail(Issue.format(request.issue, ["request"]))
    return Result.map(end(saved), (ended) => Object.assign(invocation(request, isQuery, saved), ended))
  }
}

const call = <Request extends Message.Tagged, Reply extends Message.Tagged>(
  requestSchema: Message.MessageSchema<Request>,
  replySchema: Message.MessageSchema<Reply>,
  { isQuery, isUndone }: Kind,
  follow?: (reply: Reply) => Asked<Operation> | undefined
): Call<Operation<Request, Reply>> => {
  const type = Message.typeOf(requestSchema)
  const replyType = Message.typeOf(replySchema)
  const decode = Compiled.decode(replySchema, { onExcessProperty: "error" })
  const failed = (reason: string, code?: unknown): Outcome<Reply> => ({
    ending: isUndone(code) ? "fail" : "info",
    reply: undefined,
    reason
  })
  const outcome = (raw: RawBody | undefined): Outcome<Reply> => {
    if (raw === undefined) return failed(timedOut)
    if (raw["type"] === "error") {
      return failed(Predicate.isString(raw["text"]) ? raw["text"] : "error", raw["code"])
    }
    if (raw["type"] !== replyType) return failed(`answered with ${String(raw["type"])} instead of ${replyType}`)
    const { in_reply_to: _, msg_id = 0, ...fields } = raw
    if (!Number.isInteger(msg_id)) return failed(`${replyType}: msg_id: must be an integer`)
    const reply = decode(fields)
    return reply instanceof Compiled.Misfit
      ? failed(`${replyType}: ${Issue.format(reply.issue)}`)
      : { ending: "ok", reply, reason: undefined }
  }
  const isRequest = (body: Message.Tagged): body is Request => body.type === type
  const ask = (request: Request): Asked<Operation<Request, Reply>> => {
    const asked = (
      body: Message.WireBody,
      end: (reply: RawBody | undefined, circumstances: Circumstances) => Outcome<Reply>
    ): Asked<Operation<Request, Reply>> => ({
      body,
      conclude: (circumstances, reply) =>
        Object.assign(invocation(request, isQuery, circumstances), end(reply, circumstances))
    })
    const first = asked(Compiled.encode(requestSchema)(request), outcome)
    if (follow === undefined) return first
    return {
      ...first,
      more: (reply) => {
        const begun = outcome(reply)
        const second = begun.ending === "ok" ? follow(begun.reply) : undefined
        if (second === undefined) return undefined
        return asked(second.body, (answer, circumstances) => {
          const { ending, reason } = second.conclude(circumstances, answer)
          return ending === "ok" ? begun : { ending, reply: undefined, reason }
        })
      }
    }
  }
  return {
    ask: (request) => (isRequest(request) ? ask(request) : undefined),
    restore: restoring<Request, Reply>(requestSchema, isQuery, ({ ending, reason = "no answer", reply }) => {
      if (ending !== "ok") return Result.succeed({ ending, reply: undefined, reason })
      const decoded = decode({ ...reply, type: replyType })
      return decoded instanceof Compiled.Misfit
        ? Result.fail(Issue.format(decoded.issue, ["reply"]))
        : Result.succeed({ ending, reply: decoded, reason: undefined })
    })
  }
}

/**
 * A request that changes something. Without an answer nobody can tell whether it did.
 *
 * Like Maelstrom's clients, those of a workload reject a reply that has other fields than `reply` says, besides `in_reply_to`
 * and `msg_id`.
 *
 * `follow` may say what the client asks at once after a reply, as another call's `ask` makes it. That is part of the same
 * operation, which ends as it does.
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
 * An {@link update} after which nobody can tell what an error means, whatever its code: the request may have been carried out.
 *
 * @category constructors
 * @since 0.2.0
 */
export const attempt = <Request extends Message.Tagged, Reply extends Message.Tagged>(
  request: Message.MessageSchema<Request>,
  reply: Message.MessageSchema<Reply>
): Call<Operation<Request, Reply>> => call(request, reply, attempting)

/**
 * A request that only asks. Without an answer it has failed.
 *
 * @category constructors
 * @since 0.1.0
 */
export const query = <Request extends Message.Tagged, Reply extends Message.Tagged>(
  request: Message.MessageSchema<Request>,
  reply: Message.MessageSchema<Reply>
): Call<Operation<Request, Reply>> => call(request, reply, querying)

/**
 * A client that leaves, with whatever it knew, instead of asking something. Another client takes its place.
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
            body: Compiled.encode(schema)(request),
            conclude: (circumstances) =>
              Object.assign(invocation(request, true, circumstances), {
                ending: "info",
                reply: undefined,
                reason: left
              } as const),
            leaves: true
          }
        : undefined,
    restore: restoring<Request, never>(schema, true, () =>
      Result.succeed({ ending: "info", reply: undefined, reason: left })
    )
  }
}

/**
 * Makes a workload. Its requests are members of the union of the requests in `calls`; a history has each with its reply.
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
export const make = <const Ops extends ReadonlyArray<Operation>, Judged extends Judgement, State = never>(options: {
  /** Names the workload in reports. */
  readonly name: string
  /** Every kind of request that clients make. */
  readonly calls: { readonly [Index in keyof Ops]: Call<Ops[Index]> }
  /**
   * The requests of a run, without end. Draw from `random` alone: then one seed gives the same requests every time. Where
   * requests depend on replies, this says how.
   */
  readonly requests: ((random: Random.Random) => Iterator<Ops[number]["request"], never>) | Learning<State, Ops[number]>
  /** What every client asks after everything else. Left out: nothing. */
  readonly final?: Ops[number]["request"]
  /** Whether clients suggest neighbours to every node, by the message `topology`, before they begin. Left out: no. */
  readonly topology?: boolean
  /** Whether a node may still answer clients that have given up. Left out: no, and nothing more is read of a node that does. */
  readonly takesLateAnswers?: boolean
  /** How long clients wait for a reply at this mean latency, both in ms. Left out: 5,000. A scenario may say otherwise. */
  readonly timeout?: (latency: number) => number
  /**
   * The size of Jepsen's client pools, which decides whose turn it is in runs of executables. Default: all clients are one pool.
   *
   * @since 0.3.0
   */
  readonly poolSize?: (run: Run) => number
  /** Judges what happened. */
  readonly check: (history: History<Ops[number]>) => Judged
}): Workload<Ops[number], Judged> => {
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
  const common = {
    name,
    ask,
    restore,
    final: final === undefined ? undefined : ask(final),
    asksLast: final !== undefined,
    takesLateAnswers,
    ...(timeout === undefined ? {} : { timeout }),
    ...(poolSize === undefined ? {} : { poolSize }),
    topology,
    check
  }
  if (Predicate.isFunction(requests)) {
    return {
      ...common,
      requests: function* (random) {
        const source: Iterator<Ops[number]["request"], unknown> = requests(random)
        for (let next = source.next(); next.done !== true; next = source.next()) yield ask(next.value)
        // The type forbids this, but not everybody checks types.
        throw new Error(`the workload ${name} ran out of requests: its generator must go on for ever, as for (;;) does`)
      }
    }
  }
  const converse = (run: Run, random: Random.Random): Conversation<Ops[number]> => {
    let state = requests.initial(run)
    const asking = (request: Ops[number]["request"], turn: Turn): Asked<Ops[number]> => {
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
    return {
      next: (turn) => {
        const [request, after] = requests.next(state, turn, random)
        state = after
        return asking(request, turn)
      },
      last: (turn) => {
        const [request, after] = requests.last?.(state, turn, random) ?? [undefined, state]
        state = after
        return request === undefined ? undefined : asking(request, turn)
      },
      learn: (operation) => {
        state = requests.learn(state, operation)
      }
    }
  }
  return {
    ...common,
    asksLast: requests.last !== undefined,
    converse,
    requests: function* (random) {
      const { next } = converse({ nodes: 1, clients: 1 }, random)
      for (;;) yield next({ client: "c0", place: 0, now: 0 })
    }
  }
}

/** The time from a request to the next one, in ms. */
const interval = (random: Random.Random, rate: number): number => random.nextDoubleUnsafe() * 2 * (1000 / rate)

/**
 * A request, due so many ms after the one before.
 *
 * @category models
 * @since 0.1.0
 */
export interface Arrival<Op extends Operation> {
  readonly after: number
  readonly asked: Asked<Op>
}

/**
 * The requests of a run, without end, at intervals uniform in 0..2/rate, `rate` being requests a second.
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
    const after = interval(random, rate)
    yield { after, asked: source.next().value }
  }
}

/**
 * Begins a run of a workload, `rate` being requests a second. Requests are due at intervals uniform in 0..2/rate.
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
    return { arrive: () => ({ after: interval(random, rate), ask: next }), last, learn }
  }
  const source = arrivals(workload, random, rate)
  const finished = new Set<number>()
  return {
    arrive: () => {
      const { after, asked } = source.next().value
      return { after, ask: () => asked }
    },
    last: ({ place }) => {
      if (finished.has(place)) return undefined
      finished.add(place)
      return final
    },
    learn: constVoid
  }
}
