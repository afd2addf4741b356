/**
 * Maelstrom's `lin-kv` workload: registers with read, write and compare-and-set.
 *
 * Clients form groups, each of which works on one key. Half of the clients of a group only read. If there are fewer
 * than two clients per node, every client instead reads half of the time. A client whose operation is indeterminate is
 * replaced by a new client. After many such replacements, the group moves to a new key, because indeterminate
 * operations make the linearizability search expensive.
 *
 * @module
 * @since 0.2.0
 */
import * as HashMap from "effect/HashMap"
import * as Option from "effect/Option"
import type * as Random from "effect/Random"
import * as Registers from "../checker/linearizable/Registers.ts"
import * as Message from "../../node/protocol/Message.ts"
import { Value } from "../../node/protocol/Value.ts"
import type { Operation } from "../history/History.ts"
import * as Workload from "./Workload.ts"

/**
 * Reads a key. A node replies with error 20 if it does not exist.
 *
 * @category schemas
 * @since 0.2.0
 */
export const Read = Message.body("read", { key: Value })
/**
 * The reply to a `read`: the value.
 *
 * @category schemas
 * @since 0.2.0
 */
export const ReadOk = Message.body("read_ok", { value: Value })

/**
 * Writes a key unconditionally.
 *
 * @category schemas
 * @since 0.2.0
 */
export const Write = Message.body("write", { key: Value, value: Value })
/**
 * Acknowledges a `write`.
 *
 * @category schemas
 * @since 0.2.0
 */
export const WriteOk = Message.body("write_ok", {})

/**
 * Compare-and-set: writes `to` if the key has the value `from`. A node replies with error 20 if the key does not exist,
 * and with 22 if it has another value.
 *
 * @category schemas
 * @since 0.2.0
 */
export const Cas = Message.body("cas", { key: Value, from: Value, to: Value })
/**
 * Acknowledges a successful `cas`.
 *
 * @category schemas
 * @since 0.2.0
 */
export const CasOk = Message.body("cas_ok", {})

/**
 * An operation of the lin-kv workload.
 *
 * @category models
 * @since 0.2.0
 */
export type LinKvOperation =
  | Operation<typeof Read.Type, typeof ReadOk.Type>
  | Operation<typeof Write.Type, typeof WriteOk.Type>
  | Operation<typeof Cas.Type, typeof CasOk.Type>

/** How many distinct values clients write. */
const valueCount = 5

/** A key, and the clients that have used it. */
interface Group {
  readonly key: number
  readonly clients: ReadonlyArray<Message.NodeId>
}

interface State extends Workload.Run {
  /** By group index. */
  readonly groups: HashMap.HashMap<number, Group>
  readonly nextKey: number
}

/**
 * The index of the group of the client in this slot. A group has two clients per node; leftover clients join the last
 * group.
 */
const groupOf = ({ clients, nodes }: State, slot: number): number =>
  Math.max(0, Math.min(Math.floor(slot / (2 * nodes)), Math.floor(clients / (2 * nodes)) - 1))

const next = (
  state: State,
  { client, place: slot }: Workload.Turn,
  random: Random.Random
): readonly [request: LinKvOperation["request"], state: State] => {
  const { clients, nextKey, nodes } = state
  const groupIndex = groupOf(state, slot)
  const before = Option.getOrElse(HashMap.get(state.groups, groupIndex), (): Group => ({ key: nextKey, clients: [] }))
  const isKnown = before.clients.includes(client)
  // Maelstrom moves to a new key after 20 clients. A large group would reach that without any replacement, so allow at
  // least twice the size of a group.
  const isExhausted = !isKnown && before.clients.length >= Math.max(20, 4 * nodes)
  const group = isExhausted ? { key: nextKey, clients: [] } : before
  const { key } = group
  const after: State = {
    ...state,
    groups: HashMap.set(state.groups, groupIndex, isKnown ? group : { key, clients: [...group.clients, client] }),
    nextKey: Math.max(nextKey, key + 1)
  }
  const draw = () => Math.floor(random.nextDoubleUnsafe() * valueCount)
  const isReading = clients < 2 * nodes ? random.nextDoubleUnsafe() < 0.5 : slot % (2 * nodes) < nodes
  if (isReading) return [{ type: "read", key }, after]
  if (random.nextDoubleUnsafe() < 1 / 3) return [{ type: "write", key, value: draw() }, after]
  return [{ type: "cas", key, from: draw(), to: draw() }, after]
}

/**
 * Maelstrom's `lin-kv`: valid if every key is linearizable, that is, if each of its operations can have taken effect at
 * one instant between its request and its reply. Complete if that also explains the errors 20 and 22.
 *
 * @category workloads
 * @since 0.2.0
 */
export const linKv = Workload.make({
  name: "lin-kv",
  calls: [Workload.query(Read, ReadOk), Workload.update(Write, WriteOk), Workload.update(Cas, CasOk)],
  takesLateAnswers: true,
  timeout: (latency) => Math.max(1000, 10 * latency),
  // With one client per node in each pool, the readers of a key form one scheduling pool, and its writers another.
  poolSize: ({ nodes }) => nodes,
  requests: {
    initial: (run): State => ({ ...run, groups: HashMap.empty(), nextKey: 0 }),
    next,
    learn: (state) => state,
    replay: (_state, _turn, request) => request
  },
  // When shrinking, try a write in place of a `cas`. A write succeeds even if the earlier requests are removed.
  simplify: (request) => (request.type === "cas" ? [{ type: "write", key: request.key, value: request.to }] : []),
  neverBlocks: true,
  check: Registers.check
})
