/**
 * Several nodes under test, and the network between them.
 *
 * The nodes are the real ones, on a transport in memory. Time is the test's own (`TestClock`), and one seed gives one
 * run. A test loses, delays or keeps back messages, splits the network, and crashes nodes. The test itself is a client.
 * Its requests and their replies have no latency, and no rule applies to them: rules are for messages between nodes,
 * and for those to and from services.
 *
 * Messages are delivered one at a time, the next one when nothing more follows from the last. A cluster is **at rest** when
 * nothing more can happen before time passes.
 *
 * Maelstrom's services `seq-kv`, `lin-kv`, `lww-kv` and `lin-tso` are there, each one for all nodes, as in a simulation.
 *
 * @module
 * @since 0.1.0
 */
import * as Clock from "effect/Clock"
import * as Context from "effect/Context"
import * as Deferred from "effect/Deferred"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as FiberSet from "effect/FiberSet"
import * as Layer from "effect/Layer"
import type * as Metric from "effect/Metric"
import * as Option from "effect/Option"
import type { Predicate } from "effect/Predicate"
import * as Queue from "effect/Queue"
import * as Result from "effect/Result"
import * as Scheduler from "effect/Scheduler"
import * as Schema from "effect/Schema"
import * as Semaphore from "effect/Semaphore"
import * as TestClock from "effect/testing/TestClock"
import { print } from "../../../protocol/JsonText.ts"
import { type BodySchema, type NodeId, type Tagged } from "../../../protocol/Message.ts"
import { type Envelope, envelope, type RawBody } from "../../../protocol/Wire.ts"
import { all as services } from "../../../services/Services.ts"
import { InvalidOptions, NoReply, NotInFlight, routeOf, WrongReply } from "../../world/ClusterError.ts"
import { deriveRng } from "../../world/Rng.ts"
import { ClockTime } from "../../world/ClockTime.ts"
import { Ideal } from "../../world/Ideal.ts"
import { type Frame, Network } from "../../world/Network.ts"
import * as Partition from "../../faults/Partition.ts"
import * as NodeNames from "../../world/NodeNames.ts"
import { Nodes } from "../../world/Nodes.ts"
import * as Programs from "../../world/Programs.ts"
import * as Defects from "./Defects.ts"
import * as Quiet from "./Quiet.ts"
import type { RequestError } from "../../../node/RequestError.ts"
import { type Active, between, Rules } from "./Rules.ts"
import { replyTo } from "./TestNode.ts"

/** The client that a test is. */
const client = "c0"

/**
 * A request that was sent.
 *
 * @category models
 * @since 0.1.0
 */
export interface Pending {
  /** Waits until the cluster is at rest, and returns the reply; fails if there is none by then. */
  readonly reply: Effect.Effect<RawBody, NoReply>
}

/**
 * A rule about messages that is in force.
 *
 * @category models
 * @since 0.1.0
 */
export interface Rule {
  /** The messages that the rule has dropped or delayed so far, in order. */
  readonly met: Effect.Effect<ReadonlyArray<Envelope>>
  /** Ends the rule. What it has delayed stays delayed. */
  readonly end: Effect.Effect<void>
}

/**
 * How many messages a rule is for.
 *
 * @category models
 * @since 0.1.0
 */
export interface RuleOptions {
  /** The rule is for so many messages. Left out: for all, until it is ended. */
  readonly times?: number
}

/**
 * What a test cluster is made of.
 *
 * @category models
 * @since 0.1.0
 */
export interface Options<R = never> {
  /** How many nodes, then called n0, n1, …; or their names. */
  readonly nodes: number | ReadonlyArray<NodeId>
  /** Gives every node a source of randomness of its own. */
  readonly seed: string | number
  /** How long a message takes from node to node, in time of the `Clock`. Left out: it arrives at once. */
  readonly latency?: Duration.Input
  /**
   * Services besides Maelstrom's, or in place of them, by name. What the function returns is the body of the reply; a failure
   * becomes an `error`.
   */
  readonly others?: { readonly [name: string]: (message: Envelope) => Effect.Effect<RawBody, RequestError, R> }
}

/**
 * A running cluster, and what a test does with it. A name that is not in the cluster is a defect of the test.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import * as Layer from "effect/Layer"
 * import * as TestClock from "effect/testing/TestClock"
 * import { Broadcast, Gossip, TestCluster } from "maelstrom-gossip"
 *
 * const cluster = TestCluster.TestCluster.layer(Gossip.Gossip.layer, { nodes: 3, seed: 1 })
 *
 * const program = Effect.gen(function* () {
 *   const { ask, heal, partition } = yield* TestCluster.TestCluster
 *   yield* partition([["n0"], ["n1", "n2"]])
 *   yield* ask("n0", { type: "broadcast", message: "a" })
 *   yield* heal
 *   yield* TestClock.adjust("10 seconds")
 *   const { messages } = yield* ask("n2", { type: "read" }, Broadcast.ReadOk)
 *   assert.deepEqual(messages, ["a"])
 * })
 *
 * await Effect.runPromise(Effect.provide(program, Layer.provideMerge(cluster, TestClock.layer())))
 * ```
 *
 * @category testing
 * @since 0.1.0
 */
export class TestCluster extends Context.Service<
  TestCluster,
  {
    /** The names of the nodes. */
    readonly nodes: ReadonlyArray<NodeId>
    /**
     * Sends a request, waits until the cluster is at rest, and returns the body of the reply. It fails if there is no
     * reply by then. It does not wait for real input, such as a promise that takes a while. With a schema, the reply is
     * decoded; without one it is returned as it is, even an `error`.
     */
    readonly ask: {
      (node: NodeId, request: RawBody): Effect.Effect<RawBody, NoReply>
      <Reply extends Tagged>(
        node: NodeId,
        request: RawBody,
        reply: BodySchema<Reply>
      ): Effect.Effect<Reply, NoReply | WrongReply>
    }
    /**
     * Does the same as `ask`, and lets time pass until the reply is there, for at most so long. So a handler may take time, and it may
     * call services although messages have a latency.
     */
    readonly askWithin: {
      (limit: Duration.Input, node: NodeId, request: RawBody): Effect.Effect<RawBody, NoReply>
      <Reply extends Tagged>(
        limit: Duration.Input,
        node: NodeId,
        request: RawBody,
        reply: BodySchema<Reply>
      ): Effect.Effect<Reply, NoReply | WrongReply>
    }
    /** Sends a request, and waits until the cluster is at rest. The reply can be asked for later, or never. */
    readonly request: (node: NodeId, request: RawBody) => Effect.Effect<Pending>
    /** What the nodes and `others` have sent since this was last asked, replies to the test included, in order. */
    readonly sent: Effect.Effect<ReadonlyArray<Envelope>>
    /** What a metric shows at a node: each node counts for itself, from its start. */
    readonly metric: <Value, Shown>(node: NodeId, metric: Metric.Metric<Value, Shown>) => Effect.Effect<Shown>
    /**
     * What the nodes have thrown since this was last asked: where, and as `cause` what. A defect that the test has not asked for
     * fails the test when the cluster closes.
     */
    readonly defects: Effect.Effect<ReadonlyArray<Error>>
    /** The messages that have been neither delivered nor lost, in the order sent. */
    readonly inFlight: Effect.Effect<ReadonlyArray<Envelope>>
    /** Keeps messages back from now on: each stays in flight until it is delivered by hand. */
    readonly hold: Effect.Effect<void>
    /** Delivers what was kept back, in the order in which it arrived, and keeps nothing back any more. */
    readonly release: Effect.Effect<void>
    /** Delivers the first message in flight, or the first that fits, and returns it. It need not have arrived. */
    readonly deliver: (fits?: Predicate<Envelope>) => Effect.Effect<Envelope, NotInFlight>
    /** Delivers messages until none is in flight, also those sent meanwhile. Returns what it has delivered. */
    readonly deliverAll: Effect.Effect<ReadonlyArray<Envelope>>
    /** Loses messages that fit: those in flight, and those sent until the rule is ended. */
    readonly drop: (fits: Predicate<Envelope>, options?: RuleOptions) => Effect.Effect<Rule>
    /** Delays messages that fit and are sent until the rule is ended. The delay is added to the latency. */
    readonly delay: (fits: Predicate<Envelope>, by: Duration.Input, options?: RuleOptions) => Effect.Effect<Rule>
    /**
     * Splits the network: messages from group to group are lost, those in flight included. Nodes that are in no group
     * are a further group; none can be in two. A group may name services; everybody reaches those that no group names. It ends the partition before it. The rule that it returns has in `met` what was lost.
     */
    readonly partition: (groups: ReadonlyArray<ReadonlyArray<NodeId>>) => Effect.Effect<Rule>
    /** Ends the partition. */
    readonly heal: Effect.Effect<void>
    /** Ends a node like a process that is killed: it finishes nothing, and messages to it are lost. */
    readonly crash: (node: NodeId) => Effect.Effect<void>
    /** Starts a node again, with what its components keep through a crash, and sends its `init`. Crashes it if it is running. */
    readonly restart: (node: NodeId) => Effect.Effect<void>
  }
>()("maelstrom-gossip/testing/TestCluster") {
  /** A cluster of nodes of these parts. Each has had its `init`. It fails if parts do not fit together, as `Node.run` does, or if an option is impossible. */
  static readonly layer = <A, E, R, R2 = never>(parts: Layer.Layer<A, E, R>, options: Options<R2>) =>
    Layer.effect(
      TestCluster,
      Effect.flatMap(Quiet.make, (quiet) =>
        Effect.provideService(make(parts, options, quiet), Scheduler.Scheduler, quiet.scheduler)
      )
    )
}

/** Lets a ms pass: by the clock of the test, or else by the real one. */
const pass = Effect.flatMap(Clock.Clock, (clock) => ("adjust" in clock ? TestClock.adjust(1) : Effect.sleep(1)))

const messageOf = ({ text }: Pick<Frame, "text">): Envelope => Result.getOrThrow(envelope(text))

const make = Effect.fnUntraced(function* <A, E, R, R2>(
  parts: Layer.Layer<A, E, R>,
  options: Options<R2>,
  quiet: Quiet.Quiet
) {
  const thrown = yield* Defects.make
  const { nodes: wanted } = options
  if (typeof wanted === "number" && !(Number.isInteger(wanted) && wanted > 0)) {
    return yield* new InvalidOptions({ message: `nodes: ${wanted} is no number of nodes; say 1 or more, or name them` })
  }
  const names = typeof wanted === "number" ? NodeNames.numbered(wanted) : wanted
  type Answer = (message: Envelope) => Effect.Effect<RawBody | undefined, RequestError, R2>
  const others = new Map<NodeId, Answer>(
    yield* Effect.forEach(services, ({ name, start }) =>
      Effect.map(deriveRng(options.seed, name), (random) => {
        const answer = start(random)
        return [name, ({ body, src }: Envelope) => Effect.sync(() => answer(src, body))] as const
      })
    )
  )
  for (const [name, answer] of Object.entries(options.others ?? {})) others.set(name, answer)
  yield* NodeNames.validate(names, [...others.keys()])
  const isNode = new Set(names)
  const latency = Duration.toMillis(options.latency ?? 0)

  const arrivals = yield* Queue.sliding<void>(1)
  const lock = yield* Semaphore.make(1)
  const background = yield* FiberSet.make<void, never>()
  const inBackground = yield* FiberSet.runtime(background)<R2>()
  const time = new ClockTime({
    clock: yield* Clock.Clock,
    fork: inBackground,
    isDue: () => Queue.offerUnsafe(arrivals, undefined)
  })

  let sent: Array<Envelope> = []
  const unknown = new Set<NodeId>()
  const requests: Array<Deferred.Deferred<RawBody>> = []
  const rules = new Rules()
  let split: Active | undefined

  /** Sends a message of a node or of one of the others. */
  const send = (frame: Frame): void => {
    const message = messageOf(frame)
    const { body, dest } = message
    sent.push(message)
    if (dest === client) {
      const reply = requests[Number(body["in_reply_to"])]
      if (reply !== undefined) Deferred.doneUnsafe(reply, Effect.succeed(body))
    } else if (isNode.has(dest) || others.has(dest)) network.send(frame)
    else {
      unknown.add(dest)
      const text = `${routeOf(message)} is lost: nobody has this name; name who answers it in \`others\``
      inBackground(Effect.logWarning(text))
    }
  }

  const programs = yield* Programs.make({
    nodes: names,
    parts,
    seed: options.seed,
    time,
    observe: () => thrown.observe
  })
  const nodes = new Nodes(names, time, programs.start, send)
  const network = new Network<Ideal>({
    time,
    servers: new Map([...names, ...others.keys()].map((name) => [name, name])),
    post: (carrier) => new Ideal(carrier),
    copies: (frame) => [latency + rules.delayOf(messageOf(frame))],
    receive: (transmission) => {
      const answer = others.get(transmission.dest)
      if (answer === undefined) return nodes.receive(transmission)
      const message = messageOf(transmission)
      const reply = answer(message).pipe(
        Effect.catch(({ code, text }) => Effect.succeed<RawBody>({ type: "error", code, text })),
        Effect.map((fields) => {
          if (fields === undefined) return
          const { body, dest, src } = replyTo(message, fields)
          send({ src, dest, type: String(body["type"]), text: print({ src, dest, body }) })
        })
      )
      inBackground(reply)
      return true
    }
  })
  const { post } = network

  const known = (name: NodeId): Effect.Effect<void> =>
    isNode.has(name) || others.has(name)
      ? Effect.void
      : Effect.die(
          new Error(
            `${name} is not here; the nodes are ${names.join(", ")}, and the services ${[...others.keys()].join(", ")}`
          )
        )

  /** Lets what is due happen, one thing after the other, until nothing is left. */
  const settle: Effect.Effect<void> = Effect.gen(function* () {
    for (;;) {
      yield* quiet.await
      const event = time.take()
      if (event === undefined) return
      event.run()
    }
  })
  yield* Queue.take(arrivals).pipe(Effect.andThen(lock.withPermits(1)(settle)), Effect.forever, Effect.forkScoped)

  /** Dies when a node dies, or a function of `others`. */
  const failure = Effect.raceFirst(programs.failure, Effect.andThen(FiberSet.join(background), Effect.never)).pipe(
    Effect.orDie
  )

  /** Runs an action, and waits until the cluster is at rest. */
  const act = <B, E2>(action: Effect.Effect<B, E2>): Effect.Effect<B, E2> =>
    Effect.tap(action, settle).pipe(
      lock.withPermits(1),
      Effect.raceFirst(failure),
      Effect.provideService(Scheduler.Scheduler, quiet.scheduler)
    )

  /** Hands a request to a node, and returns the `Deferred` that the reply will complete. */
  const tell = Effect.fnUntraced(function* (node: NodeId, request: RawBody) {
    yield* known(node)
    const reply = yield* Deferred.make<RawBody>()
    const body = { ...request, msg_id: requests.push(reply) - 1 }
    const frame = {
      src: client,
      dest: node,
      type: String(request["type"]),
      text: print({ src: client, dest: node, body })
    }
    nodes.receive({ ...frame, id: -1, bytes: 0, sent: time.now, fate: { _tag: "Delivered", at: time.now } })
    return reply
  })

  const start = Effect.fnUntraced(function* (node: NodeId) {
    nodes.start(node, true)
    const reply = yield* tell(node, { type: "init", node_id: node, node_ids: names })
    const body = yield* Effect.raceFirst(Deferred.await(reply), programs.failure)
    if (body["type"] !== "init_ok")
      return yield* Effect.die(new Error(`${node} has answered its init with ${print(body)}`))
  })

  const inFlight = Effect.sync(() => post.inFlight.map(messageOf))

  const outcome = Effect.fnUntraced(function* (node: NodeId, body: RawBody, reply: Deferred.Deferred<RawBody>) {
    yield* act(Effect.void)
    if (yield* Deferred.isDone(reply)) return yield* Deferred.await(reply)
    return yield* new NoReply({
      node,
      request: body,
      inFlight: yield* inFlight,
      down: names.filter((name) => !nodes.isUp(name)),
      unknown: [...unknown],
      services: [...others.keys()]
    })
  })
  const request = (node: NodeId, body: RawBody) =>
    Effect.map(act(tell(node, body)), (reply): Pending => ({ reply: outcome(node, body, reply) }))

  function askWithin(limit: Duration.Input, node: NodeId, body: RawBody): Effect.Effect<RawBody, NoReply>
  function askWithin<Reply extends Tagged>(
    limit: Duration.Input,
    node: NodeId,
    body: RawBody,
    reply?: BodySchema<Reply>
  ): Effect.Effect<Reply, NoReply | WrongReply>
  function askWithin(
    limit: Duration.Input,
    node: NodeId,
    body: RawBody,
    reply?: BodySchema
  ): Effect.Effect<unknown, NoReply | WrongReply> {
    const answer = Effect.gen(function* () {
      const pending = yield* act(tell(node, body))
      for (let left = Duration.toMillis(limit); left > 0 && !(yield* Deferred.isDone(pending)); left--) {
        yield* act(pass)
      }
      return yield* outcome(node, body, pending)
    })
    if (reply === undefined) return answer
    const decode = Schema.decodeUnknownEffect(reply)
    return Effect.flatMap(answer, (raw) =>
      Effect.mapError(decode(raw), (cause) => new WrongReply({ node, reply: raw, cause }))
    )
  }

  function ask(node: NodeId, body: RawBody): Effect.Effect<RawBody, NoReply>
  function ask<Reply extends Tagged>(
    node: NodeId,
    body: RawBody,
    reply: BodySchema<Reply>
  ): Effect.Effect<Reply, NoReply | WrongReply>
  function ask(node: NodeId, body: RawBody, reply?: BodySchema): Effect.Effect<unknown, NoReply | WrongReply> {
    return askWithin(0, node, body, reply)
  }

  const deliver = (fits: Predicate<Envelope> = () => true) =>
    Effect.gen(function* () {
      const transmission = post.inFlight.find((one) => fits(messageOf(one)))
      if (transmission === undefined) return yield* new NotInFlight({ inFlight: yield* inFlight })
      post.deliver(transmission)
      return messageOf(transmission)
    }).pipe(act)

  const deliverAll = Effect.gen(function* () {
    const delivered: Array<Envelope> = []
    for (;;) {
      const message = yield* Effect.option(deliver())
      if (Option.isNone(message)) return delivered
      delivered.push(message.value)
    }
  })

  /** Adds a rule. It is about messages sent from now on; if it loses messages, about those in flight as well. */
  const rule = (fits: Predicate<Envelope>, delay: number, { times = Infinity }: RuleOptions) =>
    Effect.sync(() => {
      const active = rules.add({ fits, delay, times })
      if (delay === Infinity) {
        for (const transmission of post.inFlight) if (active.meets(messageOf(transmission))) post.lose(transmission)
      }
      return active
    })
  const told = ({ end, met }: Active): Rule => ({ met: Effect.sync(met), end: Effect.sync(end) })

  const heal = Effect.sync(() => split?.end())
  const partition = Effect.fnUntraced(function* (groups: ReadonlyArray<ReadonlyArray<NodeId>>) {
    const named = groups.flat()
    yield* Effect.forEach(named, known, { discard: true })
    const overlap = Partition.overlap(groups)
    if (overlap !== undefined) return yield* Effect.die(new Error(`partition: ${overlap}`))
    yield* heal
    const rest = names.filter((name) => !named.includes(name))
    split = yield* rule(between([...groups, rest]), Infinity, {})
    return told(split)
  })

  const crash = (node: NodeId) =>
    Effect.map(known(node), () => {
      if (nodes.isUp(node)) nodes.crash(node)
    })

  yield* Effect.forEach(names, start, { discard: true })
  return TestCluster.of({
    nodes: names,
    ask,
    askWithin,
    request,
    sent: Effect.sync(() => {
      const taken = sent
      sent = []
      return taken
    }),
    metric: (node, metric) => Effect.andThen(known(node), programs.metric(node, metric)),
    defects: thrown.take,
    inFlight,
    hold: Effect.sync(() => post.hold()),
    release: act(Effect.sync(() => post.release())),
    deliver,
    deliverAll,
    drop: (fits, limits = {}) => Effect.map(rule(fits, Infinity, limits), told),
    delay: (fits, by, limits = {}) => Effect.map(rule(fits, Duration.toMillis(by), limits), told),
    partition,
    heal,
    crash: (node) => act(crash(node)),
    restart: (node) => act(Effect.orDie(Effect.andThen(crash(node), start(node))))
  })
})
