/**
 * Small runs in which the map breaks a promise if one rule is taken out of it. `simulate --script FILE` replays one.
 */
import * as Fs from "node:fs"
import * as Effect from "effect/Effect"
import * as Programs from "../../../../src/harness/programs/Programs.ts"
import * as Script from "../../../../src/harness/search/Script.ts"
import { toSimulated } from "../../../../src/harness/search/Validation.ts"
import type * as Settings from "../../../../src/node/gossip/Settings.ts"

/** Replaces a text that occurs once in a file of `src/`. */
export type Edit = readonly [file: string, text: string, replacement: string]

export interface Case {
  readonly name: string
  readonly promise: string
  readonly settings?: Settings.Changes
  /** Takes the rule that keeps the promise out of the source. */
  readonly withoutRule: ReadonlyArray<Edit>
  /** What the checker then finds. */
  readonly kind: string
}

const replication = "node/replication"
const membership = "service/nats/membership"

const alwaysOutdone: Edit = ["node/runtime/cluster/Availability.ts", "!hasBetterPeer", "false"]

export const cases: ReadonlyArray<Case> = [
  {
    name: "broken-catch-up",
    promise: "an overwritten key does not vanish if a pull from a peer breaks off half way",
    settings: { message_values: 2 },
    withoutRule: [["node/gossip/data/Transfer.ts", "baseline.removals?.isRemoval(item) === true", "false"]],
    kind: "vanished-key"
  },
  {
    name: "frozen-broker",
    promise: "announcements stay while the broker is frozen",
    withoutRule: [["service/nats/Presence.ts", "connects\n      yield* connection.flush\n", "connects\n"]],
    kind: "vanished-announcement"
  },
  {
    name: "expired-rival",
    promise: "a put without a TTL is visible after a concurrent put has expired",
    withoutRule: [["service/map/data/Keys.ts", 'cause === "removal" ? removed', "cause !== undefined ? removed"]],
    kind: "vanished-key"
  },
  {
    name: "lost-peers",
    promise: "a node that has lost all its peers does not say that it is current",
    withoutRule: [[`${replication}/Freshness.ts`, "return Readiness.isolated", "return Readiness.current"]],
    kind: "false-current"
  },
  {
    name: "healed-partition",
    promise: "all nodes know each other again after a partition",
    withoutRule: [[`${membership}/Membership.ts`, "!keepsDiffering(state, from)", "true"]],
    kind: "wrong-members"
  },
  {
    name: "survivors",
    promise: "nodes that have finished their initial sync do not wait for a peer that dies during a pull",
    settings: { message_values: 2 },
    withoutRule: [
      [`${replication}/CatchUp.ts`, "isFirst && { initialSync: stored }", "{ initialSync: InitialSync.begun }"]
    ],
    kind: "not-current"
  },
  {
    name: "old-crash",
    promise: "the last node stays current after a peer's graceful shutdown, though another peer was killed earlier",
    withoutRule: [[`${membership}/Membership.ts`, "isLast ? HashMap.empty()", "false ? HashMap.empty()"]],
    kind: "not-current"
  },
  {
    name: "backlog",
    promise: "a node with a backlog does not say that it is current",
    withoutRule: [
      [`${replication}/Freshness.ts`, "if (nowOf(state) >= expiryMs(state))", "if (false)"],
      [`${replication}/Freshness.ts`, "if (ahead === undefined)", "if (true)"]
    ],
    kind: "stale-current"
  },
  {
    name: "stutter",
    promise: "a peer that pauses again and again does not keep a node from dropping a dead one's announcements",
    withoutRule: [[`${membership}/FailureDetector.ts`, "Math.max(rounds, earlier.rounds)", "rounds"]],
    kind: "ghost"
  },
  {
    name: "silent-member",
    promise: "after a reconnect, a node does not wait for a dead peer with a long failure timeout",
    withoutRule: [[`${replication}/Outbound.ts`, "link?.peers?.get(peer)?.isSilent === true", "false"]],
    kind: "not-current"
  },
  {
    name: "outage-after-death",
    promise: "a broker outage does not reset the time for which a peer has been unresponsive",
    withoutRule: [[`${membership}/FailureDetector.ts`, "if (rounds < misses.silent) return rounds", "return rounds"]],
    kind: "not-current"
  },
  {
    name: "slow-replay",
    promise: "after a reconnect, a node does not wait for a peer that replays its journal",
    withoutRule: [[`${membership}/Discovery.ts`, "!isFirst ||", ""], alwaysOutdone],
    kind: "unavailable"
  },
  {
    name: "all-full",
    promise: "nodes stay ready if all of them are at their memory limit",
    withoutRule: [alwaysOutdone],
    kind: "unavailable"
  }
]

/** Replays the text of a script. */
export const replay = (text: string, settings: Settings.Changes = {}) =>
  Effect.gen(function* () {
    const script = yield* Script.parse(text)
    const node = { profile: "default", settings, peers: "all", publish: true } as const
    const { verdict } = yield* Programs.simulate("map", yield* toSimulated(script), node, { nodes: script.nodes })
    return verdict
  })

export const read = (name: string): string => Fs.readFileSync(new URL(`scripts/${name}.json`, import.meta.url), "utf8")
