/**
 * Nodes of the service on the simulator's broker, in virtual time, which start from given journals.
 */
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import { constFalse, constVoid } from "effect/Function"
import * as Layer from "effect/Layer"
import * as References from "effect/References"
import * as Scheduler from "effect/Scheduler"
import { healthy } from "../../../src/harness/faults/Injector.ts"
import type { Transmission } from "../../../src/harness/history/History.ts"
import * as LimitedMap from "../../../src/harness/programs/LimitedMap.ts"
import { Broker, type Subscription } from "../../../src/harness/world/broker/Broker.ts"
import type { Frame } from "../../../src/harness/world/network/Network.ts"
import * as LayerNodes from "../../../src/harness/world/nodes/LayerNodes.ts"
import { Nodes } from "../../../src/harness/world/nodes/Nodes.ts"
import type { Start } from "../../../src/harness/world/nodes/Process.ts"
import { VirtualTime } from "../../../src/harness/world/time/VirtualTime.ts"
import * as Parts from "../../../src/node/api/Parts.ts"
import { mapIn } from "../../../src/node/api/Replicas.ts"
import * as Journal from "../../../src/node/runtime/persistence/Journal.ts"
import * as State from "../../../src/node/runtime/step/State.ts"

const latency = 20
export const replayMs = 2500
/** As in the manual's systemd unit. */
export const restartMs = 2000

/** With so few values in a page, a transfer of a few keys has a beginning and an end. */
const options = { profile: "default", settings: { message_values: 2 }, peers: "all", publish: true } as const
const parts = Layer.merge(Parts.parts(options), Layer.provide(LimitedMap.layer, Parts.configuration(options)))

/** What the world knows of one node. */
export class Machine {
  state = State.initial
  memoryBytes = Infinity
  starts = 0
  /** Whether its process has read a record, and so knows that it has data. */
  hasRead = false
  /** The nodes that it has heard while they knew of their data. Without a disk, it forgets them with its process. */
  readonly heard = new Set<string>()
  snapshotSources: ReadonlyArray<Journal.SnapshotSource> = []
  readonly journal: Array<Journal.Entry> | undefined
  readonly isDamaged: boolean

  constructor(journal: ReadonlyArray<Journal.Entry> | undefined, isDamaged = false) {
    this.journal = journal && [...journal]
    this.isDamaged = isDamaged
  }

  get keyCount(): number {
    return mapIn(this.state)?.gossip.store.size ?? 0
  }
}

/** Only a journal with data takes time to replay. */
export const hasData = (journal: ReadonlyArray<Journal.Entry> = []): boolean =>
  journal.some(({ set }) => set !== "initial-sync")

/** No node runs until it is started. `onFrame` sees all that the parts of nodes send. */
export const make = (
  machines: Readonly<Record<string, Machine>>,
  failureTimeoutMs: number,
  seed: number,
  onFrame: (frame: Frame) => void
) => {
  const names = Object.keys(machines)
  const time = new VirtualTime()
  const machineOf = (node: string): Machine => machines[node] ?? new Machine(undefined)
  const defects: Array<string> = []
  const broker = new (class extends Broker {
    override subscribe({ node, onMessage, subject }: Subscription) {
      const overhear: typeof onMessage = (message) => {
        const sender = message.subject.split(".").at(-1) ?? ""
        const { hasRead, keyCount } = machineOf(sender)
        if ((hasRead || keyCount > 0) && machineOf(node).state.identity) machineOf(node).heard.add(sender)
        onMessage(message)
      }
      return super.subscribe({ node, subject, onMessage: overhear })
    }
  })({ nodes: names, time, settings: { seed, latency }, conditions: healthy() })
  const queue = broker.carry(
    { time, dropIfCut: constFalse, deliver: (sent) => void nodes.receive(sent) },
    (router) => ({
      put: (sent) => time.after(latency, () => router.deliver(sent))
    })
  )
  const send = (frame: Frame): void => {
    onFrame(frame)
    if (frame.dest in machines) queue.put({ ...frame, bytes: frame.text.length } as Transmission, 0)
  }
  let startProcess: Start
  const nodes: Nodes = new Nodes(names, time, (node, life) => startProcess(node, { ...life, broker }), send)
  const start = (node: string): void => void (nodes.start(node, false) && machineOf(node).starts++)
  const forget = (node: string): void => {
    time.soon(() => Object.assign(machineOf(node), { state: State.initial, hasRead: false }))
    if (machineOf(node).journal === undefined) machineOf(node).heard.clear()
  }
  const kill = (node: string): void => {
    nodes.crash(node)
    forget(node)
  }
  const leave = (node: string): void => {
    const awaitExit = (): void => void (nodes.isUp(node) ? time.after(latency, awaitExit) : forget(node))
    nodes.leave(node)
    awaitExit()
  }
  const restart = (node: string): void => {
    kill(node)
    time.after(restartMs, () => start(node))
  }
  const keeperOf = (machine: Machine, records: Array<Journal.Entry>): Journal.Keeper => ({
    note: (entries) => void records.push(...entries),
    synced: Effect.void,
    enableCompaction: (sources) => void (machine.snapshotSources = sources),
    open: Effect.fnUntraced(function* (node, initial, restore) {
      const replayed = records.reduce((state, record) => restore(state, record), initial)
      machine.hasRead = hasData(records)
      yield* Effect.sleep(machine.hasRead ? replayMs : 1)
      if (!machine.isDamaged) return replayed
      // A journal that fails interrupts its node.
      time.after(0, () => leave(node))
      time.after(restartMs, () => start(node))
      return yield* Effect.never
    })
  })
  const fiber = LayerNodes.make({
    nodes: names,
    parts,
    seed,
    time,
    failureTimeoutMs,
    memoryLimitBytes: (node) => machineOf(node).memoryBytes,
    clock: (_, gate) => time.clock(gate),
    observe: (node) => (_, turn, after) => {
      machineOf(node).state = after
      for (const action of turn.actions) if (action._tag === "Defect") defects.push(`${node}: ${action.thrown}`)
    },
    disks: (node) => {
      const machine = machineOf(node)
      const keeper = machine.journal === undefined ? Journal.none : keeperOf(machine, machine.journal)
      return { withJournal: Effect.provideService(Journal.Journal, keeper), onRead: constVoid, cutPower: constVoid }
    }
  }).pipe(
    Effect.flatMap((made) => ((startProcess = made.start), made.failure)),
    Effect.scoped,
    Effect.provideService(Clock.Clock, time.clock()),
    Effect.provideService(Scheduler.Scheduler, time.scheduler),
    Effect.provideService(References.MinimumLogLevel, "None"),
    Effect.runFork
  )
  time.settle()
  return {
    broker,
    defects,
    kill,
    leave,
    nodes,
    restart,
    start,
    time,
    advance: (toMs: number): void => void time.advance(toMs, Infinity, constFalse),
    ask: (dest: string, body: { readonly type: string; readonly [field: string]: unknown }): void =>
      send({
        src: "c1",
        dest,
        type: body.type,
        text: JSON.stringify({ src: "c1", dest, body: { ...body, msg_id: 1 } })
      }),
    end: (): void => {
      names.forEach(kill)
      fiber.interruptUnsafe()
      time.settle()
    }
  }
}

export type Cluster = ReturnType<typeof make>
