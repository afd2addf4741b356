/**
 * The membership list: the members of a cluster, as one node knows them. Immutable.
 *
 * The members form a ring, in the order of the hashes of their names, so that nodes of one machine or rack are not
 * neighbours. Each node sends its heartbeats to the next few nodes on the ring, which watch it for failure.
 */
import * as HashMap from "effect/HashMap"
import * as Option from "effect/Option"
import { firstIndexWhere } from "../../../node/collections/Sorted.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { Description } from "./Messages.ts"

/** A node and its peers. */
export interface Members {
  readonly self: NodeId
  /** What each member says about itself, including this node. */
  readonly descriptions: HashMap.HashMap<NodeId, Description>
  /** The nodes on the ring, this one included. */
  readonly ring: ReadonlyArray<NodeId>
  /**
   * The unresponsive peers: those that would have been declared dead by now, had they not asked for a longer failure
   * timeout. A joining node cannot learn of them, and they watch nobody, so they are neither on the ring nor in the
   * digest.
   */
  readonly silent: ReadonlyArray<NodeId>
  /** The membership digest. Two nodes have the same digest if they know the same descriptions of the same members. */
  readonly digest: number
}

/** How many nodes watch each node. */
export const watcherCount = 3

/** FNV-1a with a final mix. It is written out here, because all versions of the package must compute the same hash. */
const hashOf = (text: string): number => {
  let hash = 0x811c9dc5
  for (let index = 0; index < text.length; index++) hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193)
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  return hash ^ (hash >>> 13)
}

const digestOf = (name: NodeId, { process, seq }: Description): number => hashOf(`${name} ${process} ${seq}`)

/** The index of a name on the ring, or the index at which it would be inserted. */
const indexOn = (ring: ReadonlyArray<NodeId>, name: NodeId): number => {
  const hash = hashOf(name)
  return firstIndexWhere(ring, (other) => {
    const otherHash = hashOf(other)
    return otherHash > hash || (otherHash === hash && other >= name)
  })
}

/** A node that knows only itself. */
export const alone = (self: NodeId, description: Description): Members =>
  set({ self, descriptions: HashMap.empty(), ring: [], silent: [], digest: 0 }, self, description)

/** The description of a member. */
export const get = ({ descriptions }: Members, name: NodeId): Description | undefined =>
  Option.getOrUndefined(HashMap.get(descriptions, name))

/** How many members there are. */
export const size = ({ descriptions }: Members): number => HashMap.size(descriptions)

/** Marks a member as unresponsive: takes it off the ring and out of the digest, until `set` is called for it again. */
export const markSilent = (before: Members, name: NodeId): Members => {
  const { digest, ring, silent } = before
  const description = get(before, name)
  if (description === undefined || silent.includes(name)) return before
  return {
    ...before,
    ring: ring.toSpliced(indexOn(ring, name), 1),
    silent: [...silent, name],
    digest: digest ^ digestOf(name, description)
  }
}

/** Removes a member. */
export const remove = (before: Members, name: NodeId): Members => ({
  ...markSilent(before, name),
  descriptions: HashMap.remove(before.descriptions, name),
  silent: before.silent.filter((other) => other !== name)
})

/** Adds a member, or replaces its description. */
export const set = (before: Members, name: NodeId, description: Description): Members => {
  const { descriptions, digest, ring, self, silent } = remove(before, name)
  return {
    self,
    descriptions: HashMap.set(descriptions, name, description),
    ring: ring.toSpliced(indexOn(ring, name), 0, name),
    silent,
    digest: digest ^ digestOf(name, description)
  }
}

const neighbours = ({ ring, self }: Members, direction: 1 | -1): ReadonlyArray<NodeId> => {
  const index = indexOn(ring, self)
  const found: Array<NodeId> = []
  for (let distance = 1; distance <= Math.min(watcherCount, ring.length - 1); distance++) {
    found.push(ring.at((index + direction * distance) % ring.length) ?? self)
  }
  return found
}

/** The nodes that watch this one. */
export const successors = (members: Members): ReadonlyArray<NodeId> => neighbours(members, 1)

/** The nodes that this one watches on the ring. */
export const predecessors = (members: Members): ReadonlyArray<NodeId> => neighbours(members, -1)

/** The other members with their descriptions. */
export const peers = ({ descriptions, self }: Members): ReadonlyArray<readonly [NodeId, Description]> =>
  HashMap.toEntries(descriptions).filter(([name]) => name !== self)
