/**
 * The nodes of a world and what can be done to them, whatever their processes are made of.
 *
 * A node can be paused: nothing happens at it until it resumes. It can crash: its process ends, and another one starts in
 * its place, with what the first one knew or with nothing. A node that crashes while it is paused never reads what has waited for
 * it, and its next process is paused until the pause is over.
 */
import type { NodeId } from "../../protocol/Message.ts"
import type { NodeControl } from "../faults/Injector.ts"
import type { Transmission } from "../history/History.ts"
import type { Frame } from "./Network.ts"
import type { Process, Start } from "./Process.ts"
import type { Time } from "./Time.ts"

/** A node, whether it has a process at the moment or not. */
interface Place {
  process: Process | undefined
  /** How many starts it waits for until it has a process: the first one, and one for each crash that is not over. */
  downs: number
  /** Whether one of these crashes makes it forget what it knew. */
  forgets: boolean
  /** What is to happen when the node resumes; undefined unless it is paused. */
  held: Array<() => void> | undefined
}

/** The nodes of a world. They have no processes until they are started. */
export class Nodes implements Omit<NodeControl, "setClock" | "restart"> {
  readonly #time: Time
  readonly #start: Start
  readonly #send: (frame: Frame, by: NodeId) => void
  readonly #places: ReadonlyMap<NodeId, Place>

  /** `send` takes what nodes send, each frame with the node that sent it, whatever the frame says. */
  constructor(nodes: ReadonlyArray<NodeId>, time: Time, start: Start, send: (frame: Frame, by: NodeId) => void) {
    this.#time = time
    this.#start = start
    this.#send = send
    this.#places = new Map(
      nodes.map((node) => [node, { process: undefined, downs: 1, forgets: false, held: undefined }])
    )
  }

  /** Whether a node has a process. */
  isUp(node: NodeId): boolean {
    return this.#at(node).process !== undefined
  }

  /**
   * Starts the process of a node, with what the node knew or with nothing. Says whether it did: a node that crashed twice
   * starts only when it was told to start twice.
   */
  start(node: NodeId, remembers: boolean): boolean {
    const place = this.#at(node)
    place.forgets ||= !remembers
    if (--place.downs > 0) return false
    const gate = (run: () => void) => (place.held === undefined ? run() : void place.held.push(run))
    const send = (frame: Frame) => this.#send(frame, node)
    place.process = this.#start(node, { remembers: !place.forgets, send, gate })
    place.forgets = false
    if (place.held !== undefined) place.process.pause?.()
    return true
  }

  /** Hands a message to a node; says whether the node has a process to take it. */
  receive(transmission: Transmission): boolean {
    const place = this.#at(transmission.dest)
    const { held, process } = place
    if (process === undefined) return false
    if (held === undefined) process.write(transmission)
    else {
      const at = this.#time.now
      held.push(() => {
        const { now } = this.#time
        // The process for which the message waited may have ended.
        const isRead = place.process === process
        transmission.fate = isRead ? { _tag: "Delivered", at, read: now } : { _tag: "Dropped", at: now, why: "crash" }
        if (isRead) process.write(transmission)
      })
    }
    return true
  }

  readonly crash = (node: NodeId): void => {
    const place = this.#at(node)
    place.downs++
    place.process?.kill()
    place.process = undefined
  }

  readonly pause = (node: NodeId): void => {
    const place = this.#at(node)
    place.held ??= []
    place.process?.pause?.()
  }

  readonly resume = (node: NodeId): void => {
    const place = this.#at(node)
    const held = place.held ?? []
    place.held = undefined
    place.process?.resume?.()
    for (const run of held) run()
  }

  #at(node: NodeId): Place {
    const place = this.#places.get(node)
    if (place === undefined) throw new Error(`${node} is not a node of this cluster`)
    return place
  }
}
