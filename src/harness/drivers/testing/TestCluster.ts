/**
 * A cluster under test: several nodes and the network between them.
 *
 * The nodes are real, on an in-memory transport. Time is the test's `TestClock`, and the same seed always gives the
 * same run. A test can drop, delay and hold messages, partition the network, and crash nodes. The test itself acts as a
 * client, whose requests and replies have no latency. The rules that drop or delay messages apply only to messages
 * among nodes and services.
 *
 * Messages are delivered one at a time, each after the previous one has been fully handled. The cluster is
 * **quiescent** when nothing more can happen until time advances.
 *
 * Maelstrom's services `seq-kv`, `lin-kv`, `lww-kv` and `lin-tso` are available, shared by all nodes as in a
 * simulation.
 *
 * If one request starts a message storm, in which nodes forward the same message without end, the cluster logs a
 * warning. If the storm floods the network, the cluster stops delivering messages, and fails the test.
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
import * as HashMap from "effect/HashMap"
import * as Layer from "effect/Layer"
import type * as Metric from "effect/Metric"
import * as Option from "effect/Option"
import type { Predicate } from "effect/Predicate"
import * as Queue from "effect/Queue"
import * as Result from "effect/Result"
import * as Scheduler from "effect/Scheduler"
import * as Schema from "effect/Schema"
import type * as Scope from "effect/Scope"
import * as Semaphore from "effect/Semaphore"
import * as TestClock from "effect/testing/TestClock"
import * as JsonCodec from "../../../node/protocol/JsonCodec.ts"
import { print } from "../../../node/protocol/JsonText.ts"
import * as SetupLog from "../../../node/runtime/diagnostics/SetupLog.ts"
import { type BodySchema, type NodeId, type Tagged } from "../../../node/protocol/Message.ts"
import { type Envelope, envelope, type RawBody } from "../../../node/protocol/Wire.ts"
import { all as services } from "../../../node/kv/Services.ts"
import { InvalidOptions, NoReply, NotInFlight, routeOf, WrongReply } from "../../world/ClusterError.ts"
import { deriveRng } from "../../world/Rng.ts"
import { ClockTime } from "../../world/time/ClockTime.ts"
import { Ideal } from "../../world/network/Ideal.ts"
import { type Frame, Network } from "../../world/network/Network.ts"
import * as Partition from "../../faults/Partition.ts"
import type { Transmission } from "../../history/History.ts"
import * as NodeNames from "../../world/nodes/NodeNames.ts"
import { Nodes } from "../../world/nodes/Nodes.ts"
import * as LayerNodes from "../../world/nodes/LayerNodes.ts"
import type { NodeError, Requirements } from "../Signatures.ts"
import { floodCopies } from "../../checker/storm/Copies.ts"
import * as Defects from "./Defects.ts"
import * as JsonRequest from "./JsonRequest.ts"
import * as LostPersistence from "./LostPersistence.ts"
import { OnHandler } from "../../../node/runtime/step/Observer.ts"
import type { State } from "../../../node/runtime/step/State.ts"
import type { Resolved } from "../../../node/runtime/contract/Registry.ts"
import * as Quiescence from "./Quiescence.ts"
import type { RequestError } from "../../../node/runtime/contract/RequestError.ts"
import { type ActiveRule, between, Rules } from "./Rules.ts"
import * as Storms from "./Storms.ts"
import { replyTo } from "./TestNode.ts"

/** The client name of the test. */
const client = "c0"

/**
 * A request that has been sent, whose reply can be awaited later.
 *
 * @category models
 * @since 0.1.0
 */
export interface Pending {
  /** Waits until the cluster is quiescent, and returns the reply; fails if there is none by then. */
  readonly reply: Effect.Effect<RawBody, NoReply>
}

/**
 * An installed rule that drops or delays messages.
 *
 * @category models
 * @since 0.1.0
 */
export interface Rule {
  /** The messages that the rule has dropped or delayed so far, in order. */
  readonly met: Effect.Effect<ReadonlyArray<Envelope>>
  /** Removes the rule. Messages that it has already delayed stay delayed. */
  readonly end: Effect.Effect<void>
}

/**
 * Options for a rule.
 *
 * @category models
 * @since 0.1.0
 */
export interface RuleOptions {
  /** The maximum number of messages that the rule matches. Default: no limit. */
  readonly times?: number
}

/**
 * Options for a test cluster.
 *
 * @category models
 * @since 0.1.0
 */
export interface Options<R = never> {
  /** The number of nodes, which are then named n0, n1, …; or their names. */
  readonly nodes: number | ReadonlyArray<NodeId>
  /** The seed from which each node's random number generator is derived. */
  readonly seed: string | number
  /** The latency between nodes, measured on the `Clock`. Default: 0. */
  readonly latency?: Duration.Input
  /**
   * Stub services by name, in addition to Maelstrom's or replacing them. The function returns the body of the reply; a
   * failure becomes an `error` reply.
   */
  readonly others?: { readonly [name: string]: (message: Envelope) => Effect.Effect<RawBody, RequestError, R> }
}

/**
 * A running cluster, and the operations of a test on it. An operation dies with a defect if it is given the name of a
 * node that is not in the cluster.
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
     * Sends a request, waits until the cluster is quiescent, and returns the body of the reply. Fails if there is no
     * reply by then. It does not wait for work outside the test's clock, such as a slow promise. With a schema, the
     * reply is decoded; without one, it is returned as is, even an `error`. A request may have values such as a Set, or
     * be in its JSON form.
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
     * Like `ask`, but advances time by up to `limit` until the reply arrives. Use it for handlers that sleep, or that
     * call services over a network with latency.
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
    /** Sends a request, and waits until the cluster is quiescent. The reply can be awaited later, or ignored. */
    readonly request: (node: NodeId, request: RawBody) => Effect.Effect<Pending>
    /**
     * Takes the messages that nodes and services (see the option `others`) have sent since the last call, in order,
     * including replies to the test.
     */
    readonly sent: Effect.Effect<ReadonlyArray<Envelope>>
    /** Reads a metric of a node. Each node has its own metrics, which are reset on restart. */
    readonly metric: <Value, Shown>(node: NodeId, metric: Metric.Metric<Value, Shown>) => Effect.Effect<Shown>
    /**
     * Takes the exceptions that nodes have thrown since the last call. Each error names the location, and has the
     * thrown value as its `cause`. A mutated `initial` is such a defect too. An exception that the test has not taken
     * fails the test when the cluster closes, and so does an exception in a finalizer.
     */
    readonly defects: Effect.Effect<ReadonlyArray<Error>>
    /** The messages that have been neither delivered nor lost, in send order. */
    readonly inFlight: Effect.Effect<ReadonlyArray<Envelope>>
    /** Holds all messages from now on: each stays in flight until it is delivered manually. */
    readonly hold: Effect.Effect<void>
    /** Ends the hold, and delivers the held messages in arrival order. */
    readonly release: Effect.Effect<void>
    /** Delivers and returns the first message in flight, or the first that matches, even if it is not due yet. */
    readonly deliver: (matches?: Predicate<Envelope>) => Effect.Effect<Envelope, NotInFlight>
    /** Delivers messages until none is in flight, including those sent meanwhile. Returns the delivered messages. */
    readonly deliverAll: Effect.Effect<ReadonlyArray<Envelope>>
    /** Drops matching messages: those in flight, and those sent until the rule is ended. */
    readonly drop: (matches: Predicate<Envelope>, options?: RuleOptions) => Effect.Effect<Rule>
    /** Delays matching messages that are sent until the rule is ended. The delay is added to the latency. */
    readonly delay: (matches: Predicate<Envelope>, by: Duration.Input, options?: RuleOptions) => Effect.Effect<Rule>
    /**
     * Partitions the network, replacing any previous partition. Messages between groups are dropped, including those in
     * flight; the returned rule lists them in `met`. The nodes that are in no group form one more group. No node may be
     * in two groups. A group may include services; a service in no group stays reachable for all.
     */
    readonly partition: (groups: ReadonlyArray<ReadonlyArray<NodeId>>) => Effect.Effect<Rule>
    /** Heals the partition. */
    readonly heal: Effect.Effect<void>
    /**
     * Kills a node. Its components get no `Ended` input, but the finalizers of its layers and handlers do run. Messages
     * to the node are lost while it is down.
     */
    readonly crash: (node: NodeId) => Effect.Effect<void>
    /**
     * Restarts a node with the state that its components recover, and sends `init`. A running node is crashed first.
     * The nodes have no disks, so `persistence` restores nothing. A component without `recover` restarts from
     * `initial`, unless it has `persistence`: then it keeps its state.
     */
    readonly restart: (node: NodeId) => Effect.Effect<void>
  }
>()("maelstrom-gossip/testing/TestCluster") {
  /**
   * A cluster of initialized nodes made of these parts. Fails if the parts conflict, as `Node.run` does, or if an
   * option is invalid.
   */
  static readonly layer = <A, E, R, R2 = never>(
    parts: Layer.Layer<A, E, R>,
    options: Options<R2>
  ): Layer.Layer<TestCluster, NodeError<E> | InvalidOptions, Requirements<R> | Exclude<R2, Scope.Scope>> =>
    Layer.effect(
      TestCluster,
      Effect.flatMap(Quiescence.make, (quiescence) =>
        Effect.provideService(make(parts, options, quiescence), Scheduler.Scheduler, quiescence.scheduler)
      )
    )
}

/** Advances the test clock by 1 ms, or sleeps that long on a real clock. */
const advanceOneMs = Effect.flatMap(Clock.Clock, (clock) => ("adjust" in clock ? TestClock.adjust(1) : Effect.sleep(1)))

const messageOf = ({ text }: Pick<Frame, "text">): Envelope => Result.getOrThrow(envelope(text))

const make = Effect.fnUntraced(function* <A, E, R, R2>(
  parts: Layer.Layer<A, E, R>,
  options: Options<R2>,
  quiescence: Quiescence.Quiescence
) {
  const defects = yield* Defects.make
  const { nodes: nodesOption } = options
  if (typeof nodesOption === "number" && !(Number.isInteger(nodesOption) && nodesOption > 0)) {
    return yield* new InvalidOptions({
      message: `nodes: ${nodesOption} is not a valid node count; give 1 or more, or a list of names`
    })
  }
  const names = typeof nodesOption === "number" ? NodeNames.numbered(nodesOption) : nodesOption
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
    onDue: () => Queue.offerUnsafe(arrivals, undefined)
  })

  let sent: Array<Envelope> = []
  const unknown = new Set<NodeId>()
  const requests: Array<Deferred.Deferred<RawBody>> = []
  const rules = new Rules()
  let currentPartition: ActiveRule | undefined

  /** Sends a message from a node or a service. */
  const send = (frame: Frame): void => {
    const message = messageOf(frame)
    const { body, dest } = message
    sent.push(message)
    if (dest === client) {
      const reply = requests[Number(body["in_reply_to"])]
      if (reply !== undefined) Deferred.doneUnsafe(reply, Effect.succeed(body))
    } else if (isNode.has(dest) || others.has(dest)) network.send(frame)
    else if (!unknown.has(dest)) {
      unknown.add(dest)
      const text = `${routeOf(message)} is lost: the destination is unknown; add a stub for it to \`others\``
      inBackground(SetupLog.warn(text))
    }
  }

  /** The parts of each node, and its state after its latest step. */
  const latest = new Map<NodeId, { readonly parts: Resolved; readonly state: State }>()
  let runningHandlers = 0
  const programs = yield* LayerNodes.make({
    nodes: names,
    parts,
    seed: options.seed,
    time,
    onDefect: defects.record,
    observe: (node) => (before, turn, after, resolved) => {
      const last = latest.get(node)
      // Only the first step after a restart has new parts.
      if (last !== undefined && last.parts !== resolved) {
        inBackground(LostPersistence.warn(resolved, last.state.slices, before.slices))
      }
      latest.set(node, { parts: resolved, state: after })
      defects.observe(before, turn, after, resolved)
    }
  }).pipe(
    Effect.provideService(OnHandler, (handler) => {
      runningHandlers++
      handler.addObserver(() => runningHandlers--)
    })
  )
  const checkInitial = Effect.sync(programs.checkInitial)
  yield* Effect.addFinalizer(() => checkInitial)
  const nodes = new Nodes(names, time, programs.start, send)
  const storms = yield* Storms.make(names.length, (name) => name !== client)
  const network = new Network<Ideal>({
    time,
    servers: new Map([...names, ...others.keys()].map((name) => [name, name])),
    queue: (router) => new Ideal(router),
    tap: storms.tap,
    transits: (frame) => [{ latencyMs: latency + rules.delayOf(messageOf(frame)) }],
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
  const { queue } = network

  const assertKnown = (name: NodeId): Effect.Effect<void> =>
    isNode.has(name) || others.has(name)
      ? Effect.void
      : Effect.die(
          new Error(
            `${name} is not in this cluster; the nodes are ${names.join(", ")}, and the services ${[...others.keys()].join(", ")}`
          )
        )

  /** Runs due events one at a time, until the cluster is quiescent. A message storm stops the network for good. */
  const runEvents = Effect.fnUntraced(function* (maxEvents: number) {
    for (let count = 0; count < maxEvents; count++) {
      yield* quiescence.await
      storms.onIdle()
      const event = storms.hasFlooded() ? undefined : time.take()
      if (event === undefined) return
      event.run()
    }
  })
  const settle = runEvents(Infinity)
  // `TestClock.adjust` stops waiting for busy fibers after a while, so a test may end while a storm without latency is
  // still growing. Let that storm reach its flood. The limit is for a token, which never does.
  yield* Effect.addFinalizer(() => (storms.hasWarned() ? runEvents(3 * floodCopies(names.length)) : Effect.void))
  yield* Queue.take(arrivals).pipe(Effect.andThen(lock.withPermits(1)(settle)), Effect.forever, Effect.forkScoped)

  /** Dies when a node or a stub service dies. */
  const failure = Effect.raceFirst(programs.failure, Effect.andThen(FiberSet.join(background), Effect.never)).pipe(
    Effect.orDie
  )

  /** Runs an action, and waits until the cluster is quiescent. */
  const act = <B, E2>(action: Effect.Effect<B, E2>): Effect.Effect<B, E2> =>
    Effect.tap(action, settle).pipe(
      Effect.tap(storms.assertNone),
      lock.withPermits(1),
      Effect.raceFirst(failure),
      Effect.provideService(Scheduler.Scheduler, quiescence.scheduler)
    )

  /** Hands a request to a node, and returns the `Deferred` that the reply will complete. */
  const sendRequest = Effect.fnUntraced(function* (node: NodeId, request: RawBody) {
    yield* assertKnown(node)
    const reply = yield* Deferred.make<RawBody>()
    const body = { ...JsonRequest.toJson(request, latest.get(node)?.parts), msg_id: requests.push(reply) - 1 }
    const frame = {
      src: client,
      dest: node,
      type: String(request["type"]),
      text: print({ src: client, dest: node, body })
    }
    const { now } = time
    const transmission: Transmission = { ...frame, id: -1, bytes: 0, sent: now, fate: { _tag: "Delivered", at: now } }
    storms.tap.onDeliver(transmission)
    nodes.receive(transmission)
    return reply
  })

  const start = Effect.fnUntraced(function* (node: NodeId) {
    nodes.start(node, true)
    const reply = yield* sendRequest(node, { type: "init", node_id: node, node_ids: names })
    const body = yield* Effect.raceFirst(Deferred.await(reply), programs.failure)
    if (body["type"] !== "init_ok")
      return yield* Effect.die(new Error(`${node} has answered its init with ${print(body)}`))
  })

  const inFlight = Effect.sync(() => queue.inFlight.map(messageOf))

  /** Whether a component handles this request, and some running node, such as a leader, waits for a tick or a call. */
  const isComponentWaiting = (node: NodeId, type: string): boolean => {
    if (!nodes.isUp(node) || latest.get(node)?.parts.byType.get(type)?.hooks === undefined) return false
    return [...latest].some(
      ([name, { state }]) => nodes.isUp(name) && (state.alarm < Infinity || !HashMap.isEmpty(state.calls))
    )
  }

  const outcome = Effect.fnUntraced(function* (node: NodeId, body: RawBody, reply: Deferred.Deferred<RawBody>) {
    yield* act(Effect.void)
    if (yield* Deferred.isDone(reply)) return yield* Deferred.await(reply)
    return yield* new NoReply({
      node,
      request: body,
      inFlight: yield* inFlight,
      down: names.filter((name) => !nodes.isUp(name)),
      unknown: [...unknown],
      services: [...others.keys()],
      mayAnswerLater: runningHandlers > 0 || isComponentWaiting(node, String(body["type"]))
    })
  })
  const request = (node: NodeId, body: RawBody) =>
    Effect.map(act(sendRequest(node, body)), (reply): Pending => ({ reply: outcome(node, body, reply) }))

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
      const pending = yield* act(sendRequest(node, body))
      for (
        let remainingMs = Duration.toMillis(limit);
        remainingMs > 0 && !(yield* Deferred.isDone(pending));
        remainingMs--
      ) {
        yield* act(advanceOneMs)
      }
      return yield* outcome(node, body, pending)
    })
    if (reply === undefined) return answer
    const decode = Schema.decodeUnknownEffect(JsonCodec.derive(reply))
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

  const deliver = (matches: Predicate<Envelope> = () => true) =>
    Effect.gen(function* () {
      const transmission = queue.inFlight.find((one) => matches(messageOf(one)))
      if (transmission === undefined) return yield* new NotInFlight({ inFlight: yield* inFlight })
      queue.deliver(transmission)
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

  /** Adds a rule for messages sent from now on. A rule that drops messages also applies to those in flight. */
  const addRule = (matches: Predicate<Envelope>, delayMs: number, { times = Infinity }: RuleOptions) =>
    Effect.sync(() => {
      const active = rules.add({ matches, delayMs, times })
      if (delayMs === Infinity) {
        for (const transmission of queue.inFlight.filter((one) => active.apply(messageOf(one)))) {
          queue.lose(transmission)
          transmission.fate = { _tag: "Dropped", at: time.now, why: "loss" }
        }
      }
      return active
    })
  const toRule = ({ end, matched }: ActiveRule): Rule => ({ met: Effect.sync(matched), end: Effect.sync(end) })

  const heal = Effect.sync(() => currentPartition?.end())
  const partition = Effect.fnUntraced(function* (groups: ReadonlyArray<ReadonlyArray<NodeId>>) {
    yield* Effect.forEach(groups.flat(), assertKnown, { discard: true })
    const overlap = Partition.findOverlap(groups)
    if (overlap !== undefined) return yield* Effect.die(new Error(`partition: ${overlap}`))
    yield* heal
    currentPartition = yield* addRule(between(Partition.completeGroups(groups, names)), Infinity, {})
    return toRule(currentPartition)
  })

  const crash = (node: NodeId) =>
    Effect.map(assertKnown(node), () => {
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
    metric: (node, metric) => Effect.andThen(assertKnown(node), programs.metric(node, metric)),
    defects: Effect.andThen(checkInitial, defects.take),
    inFlight,
    hold: Effect.sync(() => queue.hold()),
    release: act(Effect.sync(() => queue.release())),
    deliver,
    deliverAll,
    drop: (matches, limits = {}) => Effect.map(addRule(matches, Infinity, limits), toRule),
    delay: (matches, by, limits = {}) => Effect.map(addRule(matches, Duration.toMillis(by), limits), toRule),
    partition,
    heal,
    crash: (node) => act(crash(node)),
    restart: (node) => act(Effect.orDie(Effect.andThen(crash(node), start(node))))
  })
})
