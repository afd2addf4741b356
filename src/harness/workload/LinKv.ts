/**
 * Maelstrom's `lin-kv`: registers that clients read, write, and compare and set.
 *
 * Clients gather in groups, each of which works on one key. Half of a group only reads; where there are too few clients for that,
 * each one reads half of the time. When many have come and gone, the group goes on to a new key, because requests in doubt make a
 * key hard to judge.
 *
 * @module
 * @since 0.2.0
 */
import * as HashMap from "effect/HashMap"
import * as Option from "effect/Option"
import type * as Random from "effect/Random"
import * as Linearizability from "../checker/linearizable/Linearizability.ts"
import * as Message from "../../protocol/Message.ts"
import { Value } from "../../protocol/Value.ts"
import type { Operation } from "../history/History.ts"
import * as Workload from "./Workload.ts"

/**
 * Asks for the value of a key. A node answers with error 20 if there is none.
 *
 * @category schemas
 * @since 0.2.0
 */
export const Read = Message.body("read", { key: Value })
/**
 * The value.
 *
 * @category schemas
 * @since 0.2.0
 */
export const ReadOk = Message.body("read_ok", { value: Value })

/**
 * Gives a key a value, whatever it had before.
 *
 * @category schemas
 * @since 0.2.0
 */
export const Write = Message.body("write", { key: Value, value: Value })
/**
 * Says that the key has it.
 *
 * @category schemas
 * @since 0.2.0
 */
export const WriteOk = Message.body("write_ok", {})

/**
 * Gives a key a value if it has a certain one. A node answers with error 20 if it has none, and with 22 if it has another.
 *
 * @category schemas
 * @since 0.2.0
 */
export const Cas = Message.body("cas", { key: Value, from: Value, to: Value })
/**
 * Says that the key had the one and has the other.
 *
 * @category schemas
 * @since 0.2.0
 */
export const CasOk = Message.body("cas_ok", {})

/**
 * A request to a register and its outcome.
 *
 * @category models
 * @since 0.2.0
 */
export type LinKvOperation =
  | Operation<typeof Read.Type, typeof ReadOk.Type>
  | Operation<typeof Write.Type, typeof WriteOk.Type>
  | Operation<typeof Cas.Type, typeof CasOk.Type>

/** How many values there are. */
const values = 5

/** A key, and the clients that have asked for it. */
interface Group {
  readonly key: number
  readonly clients: ReadonlyArray<Message.NodeId>
}

interface State extends Workload.Run {
  /** By their places among the groups. */
  readonly groups: HashMap.HashMap<number, Group>
  readonly nextKey: number
}

/** The place of a client's group. Each has two clients a node; those left over belong to the last one. */
const groupOf = ({ clients, nodes }: State, place: number): number =>
  Math.max(0, Math.min(Math.floor(place / (2 * nodes)), Math.floor(clients / (2 * nodes)) - 1))

const next = (
  state: State,
  { client, place }: Workload.Turn,
  random: Random.Random
): readonly [request: LinKvOperation["request"], state: State] => {
  const { clients, nextKey, nodes } = state
  const at = groupOf(state, place)
  const before = Option.getOrElse(HashMap.get(state.groups, at), (): Group => ({ key: nextKey, clients: [] }))
  const isKnown = before.clients.includes(client)
  // With Maelstrom it is 20, whatever the size of the group.
  const isWorn = !isKnown && before.clients.length >= Math.max(20, 4 * nodes)
  const group = isWorn ? { key: nextKey, clients: [] } : before
  const { key } = group
  const after: State = {
    ...state,
    groups: HashMap.set(state.groups, at, isKnown ? group : { key, clients: [...group.clients, client] }),
    nextKey: Math.max(nextKey, key + 1)
  }
  const draw = () => Math.floor(random.nextDoubleUnsafe() * values)
  const isReading = clients < 2 * nodes ? random.nextDoubleUnsafe() < 0.5 : place % (2 * nodes) < nodes
  if (isReading) return [{ type: "read", key }, after]
  if (random.nextDoubleUnsafe() < 1 / 3) return [{ type: "write", key, value: draw() }, after]
  return [{ type: "cas", key, from: draw(), to: draw() }, after]
}

/**
 * Maelstrom's `lin-kv`: valid if every key alone is linearizable, that is, if its requests can have happened one after the other,
 * each at a moment between the request and the reply.
 *
 * @category workloads
 * @since 0.2.0
 */
export const linKv = Workload.make({
  name: "lin-kv",
  calls: [Workload.query(Read, ReadOk), Workload.update(Write, WriteOk), Workload.update(Cas, CasOk)],
  takesLateAnswers: true,
  timeout: (latency) => Math.max(1000, 10 * latency),
  // The readers of a key are one pool, and its writers another.
  poolSize: ({ nodes }) => nodes,
  requests: {
    initial: (run): State => ({ ...run, groups: HashMap.empty(), nextKey: 0 }),
    next,
    learn: (state) => state
  },
  check: ({ operations }) => Linearizability.judge(operations)
})
