/**
 * Attributes messages to the client operations that caused them.
 *
 * Nodes are black boxes, so this is inferred. Replies and copies are matched exactly, by `msg_id`. For any other
 * message, each node is modelled as an event loop: a request is a task that is ready when it arrives, blocks when it
 * calls another server, and is ready again when the reply arrives. A new message belongs to the task whose turn it is.
 * Background traffic that coincides with a request may be attributed to it. So the result only selects the messages
 * to show: no note may assign a message between servers to a request.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import { type Calls, replay } from "../../history/Calls.ts"
import type { History, Operation, Transmission } from "../../history/History.ts"
import { bodyOf } from "../../history/Transmissions.ts"
import { isCopy } from "./Messages.ts"

/** The messages of each operation, and the reverse. */
export interface Attribution {
  /** In the order in which they were sent. */
  readonly messagesOf: (operation: Operation) => ReadonlyArray<Transmission>
  readonly operationOf: (message: Transmission) => Operation | undefined
}

/** Events of one node this close together count as one burst: a real process takes a moment to respond. */
const burstMs = 5

/** The limit on a node's pending tasks. In a message storm every message is a task, and matching would be quadratic. */
const maxPending = 100

/** The handling of one incoming message. */
interface Task {
  readonly operation: Operation
  /** When it last received or sent a message. */
  activeAt: number
  /**
   * The calls that the task made since it last received a message: the first for each destination and type, and the
   * latest call. The task is ready if this list is empty.
   */
  calls: Array<Transmission>
  /** The `key` of its latest call, or else of its request. */
  key: unknown
}

const keyOf = ({ request }: Operation): unknown => ("key" in request ? request.key : undefined)

/** The model of one node. */
class EventLoop {
  /** The tasks that owe a reply, in the order in which they became ready. */
  readonly #pending = new Set<Task>()
  /** The task that was active last; undefined if the node has received unrelated input since. */
  #current: Task | undefined
  /** The task that made the latest call. */
  #caller: Task | undefined

  /** Records that a task has received its request, or the reply to a call. */
  resume(task: Task | undefined, now: number, isNewRequest: boolean): void {
    this.#current = task
    if (task === undefined) return
    task.activeAt = now
    task.calls = []
    if (this.#pending.delete(task) || isNewRequest) this.#pending.add(task)
    const [oldest] = this.#pending
    if (oldest !== undefined && this.#pending.size > maxPending) this.#pending.delete(oldest)
  }

  /** Records that a task has sent its reply. */
  finish(task: Task, now: number): void {
    this.#pending.delete(task)
    this.#current = task
    task.activeAt = now
  }

  /** Finds the task that has sent a message other than a reply, and blocks it. */
  call(message: Transmission, key: unknown, isToService: boolean): Task | undefined {
    for (const task of this.#pending) if (task.operation.completed < message.sent) this.#pending.delete(task)
    const task =
      this.#fanningOut(message) ??
      this.#nextReady(key) ??
      this.#followingUp(message) ??
      this.#retrying(message, isToService)
    this.#caller = task
    if (task === undefined) return undefined
    task.activeAt = message.sent
    const [last, ...others] = task.calls.toReversed()
    if (others.some(({ dest, type }) => dest === last?.dest && type === last.type)) task.calls.pop()
    task.calls.push(message)
    task.key = key ?? task.key
    return task
  }

  /** The latest caller, if it is sending the same type of message to one peer after another. */
  #fanningOut({ dest, sent, type }: Transmission): Task | undefined {
    const task = this.#caller
    if (task === undefined || sent - task.activeAt > burstMs) return undefined
    const first = task.calls[0]
    const last = task.calls.at(-1)
    return last?.type === type && last.dest !== dest && first?.dest !== dest ? task : undefined
  }

  /**
   * The first ready task of the latest burst, preferring those that work on this key. Tasks that were ready before the
   * burst wait for a lock or a timer.
   */
  #nextReady(key: unknown): Task | undefined {
    const all = [...this.#pending].filter(({ calls }) => calls.length === 0)
    const sameKey = all.filter((task) => key !== undefined && task.key === key)
    const ready = sameKey.length > 0 ? sameKey : all
    const latest = ready.at(-1)?.activeAt ?? 0
    return ready.find(({ activeAt }) => latest - activeAt <= burstMs)
  }

  /** An update that has just been active: many nodes reply first and replicate afterwards. */
  #followingUp({ sent }: Transmission): Task | undefined {
    const task = this.#current
    return task !== undefined && !task.operation.isQuery && sent - task.activeAt <= burstMs ? task : undefined
  }

  /** A blocked task that has given up waiting for this server, and tries again. */
  #retrying({ dest, type }: Transmission, isToService: boolean): Task | undefined {
    return [...this.#pending].find(({ calls }) =>
      calls.some((call) => call.dest === dest && (isToService || call.type === type))
    )
  }
}

/** Makes a function that finds the operation of each client request. It must get them in the order of sending. */
const requestMatcher = (operations: ReadonlyArray<Operation>) => {
  const queues = Map.groupBy(operations, ({ client }) => client)
  const positions = new Map<NodeId, number>()
  return ({ sent, src, type }: Transmission): Operation | undefined => {
    const queue = queues.get(src) ?? []
    const hasBegun = (next: Operation | undefined) =>
      next !== undefined && (next.invoked < sent || (next.invoked === sent && next.f === type))
    let position = positions.get(src) ?? -1
    while (hasBegun(queue[position + 1])) position++
    positions.set(src, position)
    return queue[position]
  }
}

/** A message among servers that expects a reply. */
interface Call {
  readonly message: Transmission
  readonly caller: Task | undefined
  /** The task that handles it, once it has been read. */
  callee?: Task | undefined
}

/** Attributes the messages of a history, in one pass. */
export const attribute = (
  { nodes, operations, services, transmissions }: History,
  { idOf, requestOf }: Calls
): Attribution => {
  const loops = new Map([...nodes, ...services].map((name) => [name, new EventLoop()]))
  const isService = new Set(services)
  const matchRequest = requestMatcher(operations)
  const owners = new Map<Transmission, Operation>()
  const messages = new Map<Operation, Array<Transmission>>()
  const clientTasks = new Map<NodeId, Task>()
  const calls = new Map<Transmission, Call>()
  /** The latest call with each link and id. */
  const byId = new Map<string, Call>()
  /** What the receiver of a message in flight does when it reads it. */
  const handlers = new Map<Transmission, (loop: EventLoop, at: number) => void>()
  let previous: { readonly message: Transmission; readonly caller: Task | undefined } | undefined

  const newTask = (operation: Operation | undefined): Task | undefined =>
    operation && { operation, activeAt: 0, calls: [], key: keyOf(operation) }

  const fromClient = (message: Transmission): Task | undefined => {
    const task = newTask(matchRequest(message))
    if (task !== undefined) clientTasks.set(message.src, task)
    handlers.set(message, (loop, at) => loop.resume(task, at, true))
    return task
  }

  const fromServer = (message: Transmission, sender: EventLoop): Task | undefined => {
    const { dest, sent, src } = message
    if (!loops.has(dest)) {
      const task = clientTasks.get(dest)
      if (task !== undefined) sender.finish(task, sent)
      return task
    }
    const request = requestOf(message)
    if (request !== undefined) {
      const { callee, caller } = calls.get(request) ?? {}
      if (callee !== undefined) sender.finish(callee, sent)
      if (caller !== undefined) handlers.set(message, (loop, at) => loop.resume(caller, at, false))
      return caller
    }
    const id = idOf(message)
    const earlier = id === undefined ? previous : byId.get(`${src} ${dest} ${id}`)
    const isRepeat = earlier !== undefined && isCopy(earlier.message, message)
    const caller = isRepeat
      ? earlier.caller
      : sender.call(message, bodyOf(message)["key"] ?? undefined, isService.has(dest))
    const call: Call = { message, caller }
    previous = call
    if (id !== undefined) byId.set(`${src} ${dest} ${id}`, call)
    if (caller === undefined) return undefined
    calls.set(message, call)
    handlers.set(message, (loop, at) => {
      call.callee = newTask(caller.operation)
      loop.resume(call.callee, at, id !== undefined)
    })
    return caller
  }

  replay(
    transmissions,
    (message) => {
      const sender = loops.get(message.by ?? message.src)
      const operation = (sender === undefined ? fromClient(message) : fromServer(message, sender))?.operation
      if (operation === undefined) return
      owners.set(message, operation)
      messages.getOrInsert(operation, []).push(message)
    },
    (message, at) => {
      const loop = loops.get(message.dest)
      const handle = handlers.get(message)
      handlers.delete(message)
      if (loop === undefined) return
      if (handle === undefined) loop.resume(undefined, at, false)
      else handle(loop, at)
    }
  )
  return { messagesOf: (operation) => messages.get(operation) ?? [], operationOf: (message) => owners.get(message) }
}
