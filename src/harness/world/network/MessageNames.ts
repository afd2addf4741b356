/**
 * Names the messages between servers, and derives their randomness from their names.
 */
import type * as Random from "effect/Random"
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { Cause } from "../../history/Inputs.ts"
import type { Frame } from "./Network.ts"
import { KeyedRng } from "../Rng.ts"
import type { Time } from "../time/Time.ts"

/** The settings that randomness is derived from. */
export interface Seeds {
  readonly seed: number
  /** For each node, the number that its randomness is derived from. Default: its index. */
  readonly node_seeds?: ReadonlyArray<number>
}

/** The number that the randomness of the node at this index is derived from. */
export const nodeSeed = ({ node_seeds }: Pick<Seeds, "node_seeds">, index: number): number =>
  node_seeds?.[index] ?? index

/** The names of the messages of one run. */
export class MessageNames {
  readonly #time: Time
  readonly #seed: number
  /** A node's name plays no part in its randomness, so that renaming nodes does not change a run. */
  readonly #nodeSeeds: ReadonlyMap<NodeId, number>
  readonly #lastReceived = new Map<NodeId, { readonly at: number; readonly cause: Cause }>()
  /** How many messages were sent, by cause, and then by link and type. */
  readonly #counts = new Map<Cause, Map<string, number>>()

  constructor(time: Time, nodes: ReadonlyArray<NodeId>, seeds: Seeds) {
    this.#time = time
    this.#seed = seeds.seed
    this.#nodeSeeds = new Map(nodes.map((node, index) => [node, nodeSeed(seeds, index)]))
  }

  /** Notes that a server receives a message with this cause now. */
  onReceive(server: NodeId, cause: Cause): void {
    this.#lastReceived.set(server, { at: this.#time.now, cause })
  }

  /** Names a message that `sender` sends now. */
  readonly name = (frame: Frame, sender: NodeId): Frame => {
    const received = this.#lastReceived.get(sender)
    const { now, reactionMs } = this.#time
    const cause = received !== undefined && now - received.at <= reactionMs ? received.cause : "timer"
    const counts = this.#counts.get(cause) ?? new Map<string, number>()
    const key = `${frame.src} ${frame.dest} ${frame.type}`
    const nth = (counts.get(key) ?? 0) + 1
    this.#counts.set(cause, counts.set(key, nth))
    // Not `{ ...frame, cause, nth }`: Node 20 takes microseconds to add fields to a spread copy.
    return Object.assign({}, frame, { cause, nth })
  }

  /** Makes a function that gives the RNG of a message for one purpose. That is valid until the next call. */
  rng(purpose: string): (message: Frame) => Random.Random {
    const rng = new KeyedRng(this.#seed, purpose)
    const seedOf = (server: NodeId) => this.#nodeSeeds.get(server) ?? server
    return ({ cause = "", dest, nth = 1, src, type }) => rng.seek(cause, seedOf(src), seedOf(dest), type, nth)
  }
}
