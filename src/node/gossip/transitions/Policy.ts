/**
 * Applies a program's forwarding policy (../Forwarding.ts), in place of the fixed K of ../Fanout.ts.
 *
 * {@link decide} asks the policy about each new value, and holds the value back with the answer. At the end of the
 * input chunk, {@link takeBatches} groups the values that have the same sender and the same answer, and chooses the
 * peers once for each group.
 */
import * as Chunk from "effect/Chunk"
import type { NodeId } from "../../protocol/Message.ts"
import { key, type Value } from "../../protocol/Value.ts"
import * as Output from "../../runtime/contract/Output.ts"
import type { Env } from "../../runtime/parts/Component.ts"
import * as Admission from "../Admission.ts"
import * as Batches from "../data/Batches.ts"
import * as NodeIndex from "../data/NodeIndex.ts"
import { unpack } from "../data/Packed.ts"
import type { Item } from "../data/Replica.ts"
import type { Decision, WirePolicy } from "../Forwarding.ts"
import { type Decided, maxSharedBytes, type State, type Unforwarded, update } from "../State.ts"
import type { Step } from "../Step.ts"

/** What the values of one message have in common. */
interface Origin extends Pick<Decided, "sender" | "untilMs"> {
  readonly header?: unknown
}

/** A whole number of peers, or a list of distinct peers other than the sender. Throws if `peers` is invalid. */
export const normalizePeers = (
  peers: Decision<unknown>["peers"],
  sender: NodeId | undefined,
  env: Env
): Decided["peers"] => {
  if (typeof peers === "number" && peers >= 0) return Math.min(Math.ceil(peers), env.nodes.length)
  if (!Array.isArray(peers)) {
    const found = typeof peers === "number" || peers === undefined ? peers : `of the type ${typeof peers}`
    throw new TypeError(`peers is ${found}: return a number that is at least 0, or an array of nodes`)
  }
  const members = NodeIndex.of(env.nodes)
  return [...new Set(peers)].filter((node) => members.has(node) && node !== env.self && node !== sender)
}

/** Whether one message can carry both the value and the header. */
const fitsWith = (state: State, { packed }: Item, header: Value): boolean => {
  const roomBytes = Batches.roomBytes({ message_bytes: maxSharedBytes(state) }) - Batches.headerBytes(header)
  return Admission.checkSize(state, packed, roomBytes) === undefined
}

/** Asks the policy about one value. Undefined if the value goes nowhere. Throws on a defect of the policy. */
const ask = (state: State, policy: WirePolicy, item: Item, origin: Origin, env: Env): Decided | undefined => {
  const { sender, untilMs } = origin
  const fanout = state.selection.hosts === undefined ? env.nodes.length : state.settings.fanout
  const decision = policy.forward({ value: unpack(item.packed), sender, header: origin.header, fanout }, env)
  const peers = normalizePeers(decision.peers, sender, env)
  if ((typeof peers === "number" ? peers : peers.length) === 0) return undefined
  // The value was admitted without a header. If the transport cannot carry both, the value travels alone.
  const header = decision.header !== undefined && fitsWith(state, item, decision.header) ? decision.header : undefined
  return { item, sender, peers, header, untilMs }
}

/**
 * Asks the policy about the new values of one message, which are stored already. The first defect is reported as an
 * output, because an exception would undo the step, and lose the values.
 */
export const decide = (
  state: State,
  policy: WirePolicy,
  items: ReadonlyArray<Item>,
  origin: Origin,
  env: Env
): Step => {
  const decided: Array<Decided> = []
  let defect: Output.Note | undefined
  for (const item of items) {
    try {
      const one = ask(state, policy, item, origin, env)
      if (one !== undefined) decided.push(one)
    } catch (thrown) {
      defect ??= Output.defect("the policy of Forwarding", thrown)
    }
  }
  const next = update(state, { decided: Chunk.appendAll(state.decided, Chunk.fromArrayUnsafe(decided)) })
  return [next, defect === undefined ? [] : [defect]]
}

/** The same text for values that can share their messages. */
const groupKeyOf = ({ header, peers, sender }: Decided): string =>
  key([sender ?? null, typeof peers === "number" ? peers : peers.toSorted(), header === undefined ? [] : [header]])

/** Takes the values that were held back, as batches with their peers, in the order of each batch's first value. */
export const takeBatches = (state: State, env: Env): readonly [State, ReadonlyArray<Unforwarded>] => {
  const groups = new Map<string, { readonly first: Decided; readonly items: Array<Item>; untilMs: number }>()
  for (const one of state.decided) {
    const group = groups.getOrInsert(groupKeyOf(one), { first: one, items: [], untilMs: -Infinity })
    group.items.push(one.item)
    group.untilMs = Math.max(group.untilMs, one.untilMs)
  }
  let { selection } = state
  const batches = Array.from(groups.values(), ({ first: { header, peers, sender }, items, untilMs }): Unforwarded => {
    const [sendTo, next] = typeof peers === "number" ? selection.take(peers, sender, env) : [peers, selection]
    selection = next
    return { items: Chunk.fromArrayUnsafe(items), sender, sendTo, untilMs, header }
  })
  return [update(state, { selection, decided: Chunk.empty() }), batches]
}
