/**
 * Nodes made of layers in this process. Each is the same program as the executable, but its transport is the network of this
 * world, and its randomness is seeded by its place in the cluster.
 */
import * as Arr from "effect/Array"
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as FiberSet from "effect/FiberSet"
import type * as Layer from "effect/Layer"
import * as Metric from "effect/Metric"
import * as Random from "effect/Random"
import * as Ref from "effect/Ref"
import * as Stream from "effect/Stream"
import * as Node from "../../node/Node.ts"
import { Observer } from "../../node/Observer.ts"
import { ReaderFactory } from "../../node/ReaderFactory.ts"
import * as State from "../../node/State.ts"
import { Transport } from "../../node/Transport.ts"
import type { NodeId } from "../../protocol/Message.ts"
import { printer } from "../../protocol/Wire.ts"
import { deriveRng } from "./Rng.ts"
import * as Broker from "./Broker.ts"
import type { AttachedDisk, Disks } from "./Disks.ts"
import type { Transmission } from "../history/History.ts"
import * as NodeListCache from "./NodeListCache.ts"
import type { Start } from "./Process.ts"
import type { Gate, Time } from "./Time.ts"

/** The messages that a process has not read yet, or the process that waits for messages. */
class Input {
  readonly #time: Time
  /** Is told what the process reads. */
  readonly #watch: (messages: ReadonlyArray<Transmission>) => void
  #messages: Array<Transmission> = []
  #reader: ((lines: Effect.Effect<Arr.NonEmptyReadonlyArray<string>>) => void) | undefined

  constructor(time: Time, watch: (messages: ReadonlyArray<Transmission>) => void = constVoid) {
    this.#time = time
    this.#watch = watch
  }

  /**
   * Waits until there are lines, and takes all of them. A `Queue` would do this too, but not as fast, and a run spends much
   * of its time here.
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

  /** Loses what the process has not read, because it has ended. */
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
    this.#watch(messages)
    reader(Effect.succeed(Arr.map(messages, ({ text }) => text)))
  }
}

/**
 * Makes what is told of every step of a node. `hasHeardFrom` says whether somebody has ever written to the node.
 */
export type Observe = (node: NodeId, hasHeardFrom: (name: NodeId) => boolean) => Observer

/** What nodes of layers are made of. */
export interface Options<A, E, R> {
  readonly nodes: ReadonlyArray<NodeId>
  readonly parts: Layer.Layer<A, E, R>
  readonly seed: string | number
  readonly time: Time
  readonly observe: Observe
  /** Whether nodes are connected as by a broker. Default: as under Maelstrom. */
  readonly hasBroker?: boolean
  /** The clock of a node. Left out or undefined: that of the fiber that makes this. */
  readonly clock?: (node: NodeId, gate: Gate) => Clock.Clock | undefined
  /** The disks of the nodes. Left out or undefined: they have none, and know after a crash whatever they knew before. */
  readonly disks?: Disks | undefined
}

/** Nodes that can be started. */
export interface Programs<E> {
  readonly start: Start
  /** Fails when a node fails, which a node does only at its start. */
  readonly failure: Effect.Effect<never, E>
  /** What a metric shows at a node. Each process counts from the beginning. */
  readonly metric: <Value, Shown>(node: NodeId, metric: Metric.Metric<Value, Shown>) => Effect.Effect<Shown>
}

/** What is left of the processes of a node. */
interface Remains {
  /** The state of the last one; undefined before the first. */
  state: Ref.Ref<State.State> | undefined
  metrics: typeof Metric.MetricRegistry.Service
  /** Who has ever written to the node. */
  readonly writers: Set<NodeId>
  /** How many processes it has had. */
  starts: number
  /** Its place among the nodes. Chance goes by that, so nodes with other names do the same. */
  readonly place: number
}

/** Makes nodes of these parts. They end with the scope. */
export const make = Effect.fnUntraced(function* <A, E, R>(options: Options<A, E, R>) {
  const { clock, disks, nodes, observe, parts, seed, time } = options
  const all = new Map<NodeId, Remains>(
    nodes.map((node, place) => [node, { state: undefined, metrics: new Map(), writers: new Set(), starts: 0, place }])
  )

  const makeReader = NodeListCache.reader(nodes)

  const run = Effect.fnUntraced(function* (
    node: NodeId,
    remains: Remains,
    input: Input,
    { gate, remembers, send }: Parameters<Start>[1],
    keeping: AttachedDisk | undefined
  ) {
    const direct = Transport.of({
      incoming: Stream.fromPull(Effect.succeed(input.read)),
      send: (messages) =>
        Effect.sync(() => {
          const print = printer()
          for (const message of messages) {
            const { body, dest, src } = message
            send({ src, dest, type: body.type, text: print(message) })
          }
        })
    })
    const transport = options.hasBroker === true ? Broker.connect(direct, node, nodes) : direct
    const last = remembers && remains.state !== undefined ? yield* Ref.get(remains.state) : undefined
    const state = yield* Ref.make(last === undefined ? State.initial : State.recover(last))
    remains.state = state
    remains.metrics = new Map()
    const random = yield* deriveRng(seed, `node/${remains.place}/${remains.starts++}`)
    const process = Node.runIn(state, parts).pipe(
      Effect.provideService(Transport, transport),
      Effect.provideService(ReaderFactory, makeReader),
      Effect.provideService(Random.Random, random),
      Effect.provideService(Metric.MetricRegistry, remains.metrics),
      Effect.provideService(
        Observer,
        observe(node, (name) => remains.writers.has(name))
      )
    )
    const own = clock?.(node, gate)
    const timed = own === undefined ? process : Effect.provideService(process, Clock.Clock, own)
    yield* keeping === undefined ? timed : keeping.keep(timed)
  })
  const fibers = yield* FiberSet.make<void, Effect.Error<ReturnType<typeof run>>>()
  const fork = yield* FiberSet.runtime(fibers)<Effect.Services<ReturnType<typeof run>>>()
  const get = (node: NodeId): Remains => {
    const remains = all.get(node)
    if (remains === undefined) throw new Error(`${node} is not a node of this cluster`)
    return remains
  }

  return {
    failure: Effect.andThen(FiberSet.join(fibers), Effect.never),
    metric: (node, metric) =>
      Effect.suspend(() => Effect.provideService(Metric.value(metric), Metric.MetricRegistry, get(node).metrics)),
    start: (node, life) => {
      const remains = get(node)
      const keeping = disks?.(node, life)
      const input = new Input(time, keeping?.read)
      const fiber = fork(run(node, remains, input, life, keeping))
      return {
        write: (message) => {
          remains.writers.add(message.src)
          input.write(message)
        },
        kill: () => {
          keeping?.cutPower()
          input.end()
          fiber.interruptUnsafe()
        }
      }
    }
  } satisfies Programs<Effect.Error<ReturnType<typeof run>>>
})
