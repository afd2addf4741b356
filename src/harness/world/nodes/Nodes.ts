/**
 * The lifecycle of nodes (start, pause, crash, leave, restart), independent of how their processes are implemented.
 *
 * A paused node does nothing until it resumes. A crashed node restarts as a new process, with or without its state. If
 * a node crashes while paused, its queued messages are lost, and the new process stays paused until the pause ends.
 * A node that leaves runs on until it has shut down, or until it is due to restart.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { NodeControl } from "../../faults/Injector.ts"
import type { Transmission } from "../../history/History.ts"
import type { Frame } from "../network/Network.ts"
import type { Process, Start } from "./Process.ts"
import type { Gate, Time } from "../time/Time.ts"

/** The lifecycle state of a node, which outlives its processes. */
interface Lifecycle {
  process: Process | undefined
  /** How many calls of `start` it needs before it runs: one initially, and one per active crash. */
  pendingStarts: number
  /** Whether any of the active crashes wipes its state. */
  isWiped: boolean
  /** If active `restore` faults roll the node back: the time of the oldest of their backups. */
  backupMs: number | undefined
  /** Whether its process was told to shut down. */
  isLeaving: boolean
  /** The callbacks to run on resume; undefined unless the node is paused. */
  held: Array<() => void> | undefined
}

const gateOf =
  (lifecycle: Lifecycle): Gate =>
  (run) =>
    lifecycle.held === undefined ? run() : void lifecycle.held.push(run)

const kill = (lifecycle: Lifecycle): void => {
  const { process } = lifecycle
  lifecycle.process = undefined
  lifecycle.isLeaving = false
  process?.kill()
}

/** The nodes of a world. They are down until they are started. */
export class Nodes implements Omit<NodeControl, "setClock" | "setMemoryLimit" | "restart"> {
  readonly #time: Time
  readonly #start: Start
  readonly #send: (frame: Frame, by: NodeId) => void
  readonly #lifecycles: ReadonlyMap<NodeId, Lifecycle>

  /** `send` gets each outgoing frame together with its actual sender, whatever the frame's `src` claims. */
  constructor(nodes: ReadonlyArray<NodeId>, time: Time, start: Start, send: (frame: Frame, by: NodeId) => void) {
    this.#time = time
    this.#start = start
    this.#send = send
    this.#lifecycles = new Map(
      nodes.map((node) => [
        node,
        { process: undefined, pendingStarts: 1, isWiped: false, backupMs: undefined, isLeaving: false, held: undefined }
      ])
    )
  }

  /** Whether the node has a running or paused process. */
  isUp(node: NodeId): boolean {
    return this.#get(node).process !== undefined
  }

  /**
   * Starts a process for the node, with or without its previous state. Returns whether it did: after two overlapping
   * crashes, only the second call starts it.
   */
  start(node: NodeId, remembers: boolean): boolean {
    const lifecycle = this.#get(node)
    if (lifecycle.isLeaving) kill(lifecycle)
    lifecycle.isWiped ||= !remembers
    if (--lifecycle.pendingStarts > 0) return false
    const { isWiped } = lifecycle
    const backupMs = isWiped ? undefined : lifecycle.backupMs
    const send = (frame: Frame) => this.#send(frame, node)
    lifecycle.process = this.#start(node, {
      remembers: !isWiped && backupMs === undefined,
      backupMs,
      send,
      gate: gateOf(lifecycle)
    })
    lifecycle.isWiped = false
    lifecycle.backupMs = undefined
    if (lifecycle.held !== undefined) lifecycle.process.pause?.()
    return true
  }

  /** Hands a message to a node. Returns false if the node is down. */
  receive(transmission: Transmission): boolean {
    const lifecycle = this.#get(transmission.dest)
    const { held, process } = lifecycle
    if (process === undefined) return false
    if (held === undefined) process.write(transmission)
    else {
      const at = this.#time.now
      held.push(() => {
        const { now } = this.#time
        // The process may have crashed while the message was queued.
        const isRead = lifecycle.process === process
        transmission.fate = isRead ? { _tag: "Delivered", at, read: now } : { _tag: "Dropped", at: now, why: "crash" }
        if (isRead) process.write(transmission)
      })
    }
    return true
  }

  readonly crash = (node: NodeId): void => {
    const lifecycle = this.#get(node)
    lifecycle.pendingStarts++
    kill(lifecycle)
  }

  readonly leave = (node: NodeId): void => {
    const lifecycle = this.#get(node)
    const { isLeaving, process } = lifecycle
    lifecycle.pendingStarts++
    if (isLeaving) return
    if (process?.stop === undefined) return kill(lifecycle)
    lifecycle.isLeaving = true
    // By the time of either callback, the process may have been killed, and another one started.
    const ifCurrent = (run: () => void) => () => (lifecycle.process === process ? run() : undefined)
    gateOf(lifecycle)(ifCurrent(() => process.stop?.(ifCurrent(() => kill(lifecycle)))))
  }

  readonly rollBack = (node: NodeId, ageMs: number): void => {
    const lifecycle = this.#get(node)
    lifecycle.backupMs = Math.min(lifecycle.backupMs ?? Infinity, this.#time.now - ageMs)
  }

  readonly pause = (node: NodeId): void => {
    const lifecycle = this.#get(node)
    lifecycle.held ??= []
    lifecycle.process?.pause?.()
  }

  readonly resume = (node: NodeId): void => {
    const lifecycle = this.#get(node)
    const held = lifecycle.held ?? []
    lifecycle.held = undefined
    lifecycle.process?.resume?.()
    for (const run of held) run()
  }

  #get(node: NodeId): Lifecycle {
    const lifecycle = this.#lifecycles.get(node)
    if (lifecycle === undefined) throw new Error(`${node} is not a node of this cluster`)
    return lifecycle
  }
}
