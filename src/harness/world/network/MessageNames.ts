/**
 * Gives each message between servers a stable id, its name: the request that caused it, its sender, receiver and type,
 * and a counter. Random choices about a message are seeded by its name, so they stay the same when unrelated requests
 * are removed from the run.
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
  /**
   * The seed of each node. RNGs are keyed by it instead of the node's name, so renaming nodes does not change a run.
   */
  readonly #nodeSeeds: ReadonlyMap<NodeId, number>
  readonly #lastReceived = new Map<NodeId, { readonly at: number; readonly cause: Cause }>()
  /** How many messages were sent, by cause, and then by link and type. */
  readonly #counts = new Map<Cause, Map<string, number>>()

  constructor(time: Time, nodes: ReadonlyArray<NodeId>, seeds: Seeds) {
    this.#time = time
    this.#seed = seeds.seed
    this.#nodeSeeds = new Map(nodes.map((node, index) => [node, nodeSeed(seeds, index)]))
  }

  /** Records that a server receives a message now. The messages that it sends in reaction inherit this `cause`. */
  onReceive(server: NodeId, cause: Cause): void {
    this.#lastReceived.set(server, { at: this.#time.now, cause })
  }

  /** Adds `cause` and the counter `nth` to a message that `sender` sends now. */
  readonly name = (frame: Frame, sender: NodeId): Frame => {
    const received = this.#lastReceived.get(sender)
    const { now, reactionMs } = this.#time
    const cause = received !== undefined && now - received.at <= reactionMs ? received.cause : "timer"
    const counts = this.#counts.getOrInsertComputed(cause, () => new Map())
    const key = `${frame.src} ${frame.dest} ${frame.type}`
    const nth = (counts.get(key) ?? 0) + 1
    counts.set(key, nth)
    return { ...frame, cause, nth }
  }

  /**
   * Makes a function that returns an RNG seeded by `purpose` and a message's name. Each call reseeds the same RNG
   * object, so use the result before the next call.
   */
  rng(purpose: string): (message: Frame) => Random.Random {
    const rng = new KeyedRng(this.#seed, purpose)
    const seedOf = (server: NodeId) => this.#nodeSeeds.get(server) ?? server
    return ({ cause = "", dest, nth = 1, src, type }) => rng.seek(cause, seedOf(src), seedOf(dest), type, nth)
  }
}
