/**
 * Nodes made of Effect layers, running in this process. Each runs the same program as the executable, but its transport
 * is the world's network, and its RNG is seeded by its index in the cluster.
 */
import * as Arr from "effect/Array"
import * as Clock from "effect/Clock"
import * as Context from "effect/Context"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import { constFalse, constVoid } from "effect/Function"
import * as FiberSet from "effect/FiberSet"
import type * as Layer from "effect/Layer"
import * as Metric from "effect/Metric"
import * as Random from "effect/Random"
import * as Ref from "effect/Ref"
import * as Stream from "effect/Stream"
import * as Node from "../../../node/runtime/loop/Node.ts"
import { Observer, OnRegister } from "../../../node/runtime/step/Observer.ts"
import { ReaderFactory } from "../../../node/runtime/contract/ReaderFactory.ts"
import * as Slices from "../../../node/runtime/contract/Slices.ts"
import type { Defect } from "../../../node/runtime/diagnostics/Defect.ts"
import { Entropy } from "../../../node/runtime/environment/Entropy.ts"
import * as State from "../../../node/runtime/step/State.ts"
import { OutputClosed, Transport } from "../../../node/runtime/transport/Transport.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { printer } from "../../../node/protocol/Wire.ts"
import { deriveRng } from "../Rng.ts"
import { BrokerClient } from "../broker/BrokerClient.ts"
import * as BrokerTransport from "../broker/BrokerTransport.ts"
import type { AttachedDisk, Disks } from "./Disks.ts"
import type { Transmission } from "../../history/History.ts"
import { BrokerSetup } from "../broker/BrokerSetup.ts"
import { MemoryLimit } from "./MemoryLimit.ts"
import * as NodeListCache from "./NodeListCache.ts"
import type { Start } from "./Process.ts"
import * as SharedInitial from "./SharedInitial.ts"
import { rethrowDefect } from "./Teardown.ts"
import type { Gate, Time } from "../time/Time.ts"
import { acceptPrinted } from "../../../node/runtime/transport/PlainData.ts"

/** The input of a process: either unread messages, or a reader that waits for them. */
class Input {
  readonly #time: Time
  /** Called with each batch of messages that the process reads. */
  readonly #onRead: (messages: ReadonlyArray<Transmission>) => void
  #messages: Array<Transmission> = []
  #reader: ((lines: Effect.Effect<Arr.NonEmptyReadonlyArray<string>>) => void) | undefined

  constructor(time: Time, onRead: (messages: ReadonlyArray<Transmission>) => void = constVoid) {
    this.#time = time
    this.#onRead = onRead
  }

  /**
   * Waits for lines, and takes all of them. A `Queue` would work too, but is slower, and this is a hot path of every
   * run.
   */
  readonly read = Effect.callback<Arr.NonEmptyReadonlyArray<string>>((resume) => {
    this.#reader = resume
    this.#handOver()
  })

  write(message: Transmission): void {
    if (this.#messages.length > 0) {
      this.#messages.push(message)
    } else {
      this.#messages = [message]
      this.#time.soon(this.#handOver)
    }
  }

  /** Marks the unread messages as dropped, because the process has crashed. */
  end(): void {
    for (const message of this.#messages) message.fate = { _tag: "Dropped", at: this.#time.now, why: "crash" }
    this.#messages = []
  }

  readonly #handOver = (): void => {
    const messages = this.#messages
    const reader = this.#reader
    if (reader === undefined || !Arr.isArrayNonEmpty(messages)) return
    this.#messages = []
    this.#reader = undefined
    this.#onRead(messages)
    reader(Effect.succeed(Arr.map(messages, ({ text }) => text)))
  }
}

/**
 * Makes the observer of a process's steps. `hasHeardFrom` says whether the node has ever received a message from
 * `name`. `isKilled` says whether the process has been killed; its finalizers may still take steps.
 */
export type Observe = (node: NodeId, hasHeardFrom: (name: NodeId) => boolean, isKilled: () => boolean) => Observer

/** Options for nodes made of layers. */
export interface Options<A, E, R> {
  readonly nodes: ReadonlyArray<NodeId>
  readonly parts: Layer.Layer<A, E, R>
  readonly seed: string | number
  /** For each node, the number that its randomness is derived from. Default: its index. */
  readonly nodeSeeds?: ReadonlyArray<number> | undefined
  readonly time: Time
  readonly observe: Observe
  /** Called with a defect that no step shows: a mutated initial state. Default: it is ignored. */
  readonly onDefect?: (node: NodeId, defect: Defect) => void
  /** Called when the process of a node has been killed, or has shut down. Default: nothing. */
  readonly onKill?: (node: NodeId) => void
  /** How many bytes the map of a node may take at present. Default: no limit. */
  readonly memoryLimitBytes?: (node: NodeId) => number
  /** The failure timeout of nodes on a broker. The default is the same as in `serve`. */
  readonly failureTimeoutMs?: number | undefined
  /** The clock of a node. Default: the clock of the calling fiber. */
  readonly clock?: (node: NodeId, gate: Gate) => Clock.Clock | undefined
  /** The disks of the nodes. Default: none, and `recover` alone decides what survives a crash. */
  readonly disks?: Disks | undefined
}

/** The means to start and inspect these nodes. */
export interface LayerNodes<E> {
  readonly start: Start
  /** Fails when a node fails: at startup, or with a defect that it cannot survive. */
  readonly failure: Effect.Effect<never, E>
  /** Looks for a mutated initial state now. Call it before the defects of a run are read. */
  readonly checkInitial: () => void
  /** Reads a metric of a node. Metrics are reset on restart. */
  readonly metric: <Value, Shown>(node: NodeId, metric: Metric.Metric<Value, Shown>) => Effect.Effect<Shown>
}

/** What the harness keeps about a node across restarts. */
interface NodeRecord {
  /** The state of the latest process; undefined before the first start. */
  state: Ref.Ref<State.State> | undefined
  metrics: typeof Metric.MetricRegistry.Service
  /** The senders of all messages that the node has ever received. */
  readonly writers: Set<NodeId>
  /** How many times it was started. */
  starts: number
  /** Its index in the cluster. It seeds the RNG, so renaming nodes does not change their behaviour. */
  readonly index: number
}

/** Whether the process to which a fiber belongs has been killed. Its finalizers may still be running. */
export const IsKilled = Context.Reference<() => boolean>("maelstrom-gossip/world/IsKilled", {
  defaultValue: () => constFalse
})

const killed = new OutputClosed({ cause: "the process was killed" })

/** The state with which a node restarts. If it has kept nothing, it waits for a message as a new process does. */
const afterCrash = (last: State.State): State.State => {
  const slices = Slices.afterCrash(last.slices)
  return State.recover({ ...last, slices, awake: slices === Slices.empty ? undefined : last.awake })
}

/**
 * Makes nodes from these parts. They stop when the scope closes. If a node has died, for example in a finalizer, and
 * `failure` has not reported that, closing the scope dies with its defect.
 */
export const make = Effect.fnUntraced(function* <A, E, R>(options: Options<A, E, R>) {
  const { clock, disks, nodes, observe, parts, seed, time } = options
  const records = new Map<NodeId, NodeRecord>(
    nodes.map((node, index) => [node, { state: undefined, metrics: new Map(), writers: new Set(), starts: 0, index }])
  )

  const makeReader = NodeListCache.reader(nodes)
  const initials = new SharedInitial.Watch(options.onDefect ?? constVoid)
  let firstDeath: Exit.Exit<void, unknown> | undefined
  let hasReportedFailure = false
  // Finalizers run in reverse order, so the nodes have stopped by then.
  yield* Effect.addFinalizer(() => (hasReportedFailure ? Effect.void : rethrowDefect(firstDeath)))

  const run = Effect.fnUntraced(function* (
    node: NodeId,
    record: NodeRecord,
    input: Input,
    { gate, remembers, send }: Parameters<Start>[1],
    disk: AttachedDisk | undefined,
    connection: Omit<BrokerTransport.Options, "direct"> | undefined
  ) {
    const direct = Transport.of({
      incoming: Stream.fromPull(Effect.succeed(input.read)),
      send: acceptPrinted((messages) =>
        Effect.sync(() => {
          const print = printer()
          for (const message of messages) {
            const { body, dest, src } = message
            send({ src, dest, type: body.type, text: print(message) })
          }
        })
      )
    })
    const transport =
      connection === undefined ? Effect.succeed(direct) : BrokerTransport.make({ ...connection, direct })
    const last = remembers && record.state !== undefined ? yield* Ref.get(record.state) : undefined
    const state = yield* Ref.make(last === undefined ? State.initial : afterCrash(last))
    record.state = state
    record.metrics = new Map()
    const random = yield* deriveRng(
      seed,
      `node/${options.nodeSeeds?.[record.index] ?? record.index}/${record.starts++}`
    )
    const observeStep = observe(node, (name) => record.writers.has(name), yield* IsKilled)
    const process = Node.runIn(state, parts).pipe(
      Effect.onExit((exit) => Effect.sync(() => (firstDeath ??= Exit.hasDies(exit) ? exit : undefined))),
      Effect.provideServiceEffect(Transport, transport),
      Effect.scoped,
      Effect.catchIf(
        (error) => connection !== undefined && error instanceof OutputClosed,
        () => Effect.void
      ),
      Effect.provideService(MemoryLimit, () => options.memoryLimitBytes?.(node) ?? Infinity),
      Effect.provideService(ReaderFactory, makeReader),
      Effect.provideService(OnRegister, initials.trackStart(node)),
      Effect.provideService(Random.Random, random),
      Effect.provideService(Entropy, random),
      Effect.provideService(Metric.MetricRegistry, record.metrics),
      Effect.provideService(Observer, (before, turn, after, resolved) => {
        observeStep(before, turn, after, resolved)
        initials.onStep()
      })
    )
    const own = clock?.(node, gate)
    const timed = own === undefined ? process : Effect.provideService(process, Clock.Clock, own)
    yield* disk === undefined ? timed : disk.withJournal(timed)
  })
  const fibers = yield* FiberSet.make<void, Effect.Error<ReturnType<typeof run>>>()
  const fork = yield* FiberSet.runtime(fibers)<Effect.Services<ReturnType<typeof run>>>()
  /** The function that kills each running process. */
  const running = new Set<() => void>()
  // An interrupt would not end a node that shuts down gracefully or waits for its disk, because time has stopped.
  yield* Effect.addFinalizer(() =>
    Effect.suspend(() => {
      for (const halt of running) halt()
      return FiberSet.awaitEmpty(fibers)
    })
  )
  const get = (node: NodeId): NodeRecord => {
    const record = records.get(node)
    if (record === undefined) throw new Error(`${node} is not a node of this cluster`)
    return record
  }

  return {
    failure: FiberSet.join(fibers).pipe(
      Effect.tapCause(() => Effect.sync(() => (hasReportedFailure = true))),
      Effect.andThen(Effect.never)
    ),
    checkInitial: () => initials.check(),
    metric: (node, metric) =>
      Effect.suspend(() => Effect.provideService(Metric.value(metric), Metric.MetricRegistry, get(node).metrics)),
    start: (node, startOptions) => {
      const record = get(node)
      const disk = disks?.(node, startOptions)
      const input = new Input(time, disk?.onRead)
      const { broker, gate, send } = startOptions
      const connection = broker && {
        self: node,
        client: new BrokerClient(broker, node, gate),
        failureTimeoutMs: options.failureTimeoutMs,
        isNode: (name: NodeId) => records.has(name),
        killed: Deferred.makeUnsafe<never, OutputClosed>(),
        setup: new BrokerSetup(send, record.starts === 0)
      }
      let isKilled = false
      const fiber = run(node, record, input, startOptions, disk, connection).pipe(
        Effect.provideService(IsKilled, () => isKilled),
        Effect.annotateLogs("node", node),
        fork
      )
      const stop = (onExit: () => void) => {
        fiber.addObserver(() => time.soon(onExit))
        fiber.interruptUnsafe()
      }
      const halt = () => {
        running.delete(halt)
        isKilled = true
        connection?.client.close()
        if (connection !== undefined) Deferred.doneUnsafe(connection.killed, Effect.fail(killed))
        disk?.cutPower()
        // A node on a broker would treat an interrupt as a graceful shutdown, so `killed` stops it instead.
        if (connection === undefined) fiber.interruptUnsafe()
      }
      running.add(halt)
      return {
        write: (message) => {
          record.writers.add(message.src)
          if (connection?.setup.take(message) !== true) input.write(message)
        },
        kill: () => {
          input.end()
          halt()
          options.onKill?.(node)
        },
        ...(connection === undefined ? {} : { stop })
      }
    }
  } satisfies LayerNodes<Effect.Error<ReturnType<typeof run>>>
})
