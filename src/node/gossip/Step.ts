/**
 * What a transition of gossip returns: the next state, and a list of outputs. Besides replies and messages, that list
 * has two kinds of output for gossip's caller:
 * - A {@link Fact} says what has happened. The caller may react to it, or ignore it.
 * - A {@link Hook} is an action that the caller carries out. Hooks.ts has the default for each.
 *
 * The caller is the component that runs the transitions. Component.ts is such a caller, and ignores all facts. So no
 * transition depends on a fact: facts serve a caller that builds on gossip, such as ../replication.
 */
import type { NodeId } from "../protocol/Message.ts"
import type { Output as ComponentOutput } from "../runtime/contract/Output.ts"
import * as Steps from "../runtime/parts/Steps.ts"
import type { Item } from "./data/Replica.ts"
import type { Arrival, Forward, List, Page, Sent } from "./Messages.ts"
import type { Pull, PullTarget, State } from "./State.ts"

/** Something that has happened in a transition. `upToMs` is the time as of which two digests were compared. */
export type Fact =
  /** A client's write has added these items. */
  | { readonly _tag: "WriteStored"; readonly items: ReadonlyArray<Item> }
  /** A peer's digest equals this node's, so each node has all that the other had listed. */
  | { readonly _tag: "DigestEqual"; readonly peer: NodeId; readonly upToMs: number; readonly via: DigestSource }
  /** A peer's digest differs and has at least as many items, so this node lacks some of the peer's items. */
  | { readonly _tag: "PeerAhead"; readonly peer: NodeId; readonly upToMs: number }
  | PageStored
  /** This node has served a page with content to a peer that can store it. */
  | { readonly _tag: "PageServed" }
  /** A request for a page has timed out. If it `isFinal`, the node gives up on the peer. */
  | { readonly _tag: "PageTimedOut"; readonly peer: NodeId; readonly isFinal: boolean }
  /** This node has all that the peer had when the pull began, except for items that are too large for a message. */
  | { readonly _tag: "PullCompleted"; readonly pull: Pull }
  /** A pull has ended, complete or not, so another may begin. `isOutOfMemory` says that it ended for lack of memory. */
  | { readonly _tag: "PullEnded"; readonly pull: Pull; readonly isOutOfMemory: boolean }

/** A page of a pull has been stored. */
export interface PageStored {
  readonly _tag: "PageStored"
  /** The pull as it was before the page. */
  readonly pull: Pull
  readonly page: Page
  /** Whether the page had an item that was new to this node. */
  readonly hasNews: boolean
  /** Whether this node asks for a further page. */
  readonly hasMore: boolean
}

/** The kind of message that has brought a peer's digest. */
export type DigestSource = "list" | "compare" | "page"

/** Send `body`, which carries these items, to each receiver. */
export interface SendBatch {
  readonly _tag: "SendBatch"
  readonly body: Forward | Arrival | List
  readonly items: ReadonlyArray<Item>
  readonly receivers: ReadonlyArray<NodeId>
}

/** Pull from a peer, which may have items that this node lacks. Another pull may be under way. */
export interface StartPull {
  readonly _tag: "StartPull"
  readonly target: PullTarget
}

/** An action that gossip leaves to its caller. */
export type Hook = SendBatch | StartPull

/** One output of a transition. */
export type Output = ComponentOutput<Sent> | Fact | Hook

/** The next state, and the outputs in the order in which they arose. */
export type Step = readonly [state: State, outputs: ReadonlyArray<Output>]

/** `Steps.andThen` for the steps of gossip. */
export const andThen = Steps.andThen<State, Output>
