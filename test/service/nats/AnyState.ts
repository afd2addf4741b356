/**
 * Puts a cluster into a random state: random names, ring and failure timeouts, a partition, deaths, forgotten members, suspects, and old messages in flight.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { randomInt, shuffle } from "../../../src/harness/faults/Sampling.ts"
import { suspect } from "../../../src/service/nats/membership/FailureDetector.ts"
import * as Members from "../../../src/service/nats/membership/Members.ts"
import type { Message } from "../../../src/service/nats/membership/Messages.ts"
import { drop } from "../../../src/service/nats/membership/State.ts"
import { seeded } from "../../node/gossip/Seeded.ts"
import { running } from "./MembershipCluster.ts"

/** Asserts that the cluster of this seed converges. */
export const assertConverges = Effect.fnUntraced(function* (seed: number) {
  const random = yield* seeded(seed)
  const below = (bound: number) => randomInt(random, bound)
  const cluster = running(2 + below(19), (index) => `n${index}-${below(1e6)}`)
  const { names } = cluster

  for (const name of names) if (below(4) === 0) cluster.describe(name, { timeout_ms: 600_000 })
  cluster.advance(100)

  const sideCount = 1 + below(3)
  const sides = new Map(names.map((name) => [name, below(sideCount)]))
  const inFlight: Array<readonly [string, string, Message]> = []
  cluster.drops = (from, to, { message }) => {
    if (below(10) === 0) inFlight.push([from, to, message])
    return sides.get(from) !== sides.get(to)
  }
  for (const name of names.slice(1)) {
    cluster.advance(below(12_000 / names.length))
    const fate = below(10)
    if (fate < 3) cluster[fate === 0 ? "leave" : "kill"](name)
    if (fate === 2) cluster.join(name)
    if (fate === 3) cluster.describe(name, { max_bytes: below(1e6) })
  }
  cluster.advance(below(6000))
  cluster.drops = () => false

  const share = below(3) * below(50)
  for (const node of cluster.nodes) {
    const some = () => Members.peers(node.state.members).flatMap(([name]) => (below(100) < share ? [name] : []))
    node.state = some().reduce(drop, node.state)
    for (const name of some()) node.state = suspect(node.state, [name], below(20) - 6, cluster.time.now)
    cluster.apply(node, [node.state, []])
  }
  for (const [from, to, message] of shuffle(random, inFlight)) {
    cluster.time.after(below(1000), () => cluster.deliver(cluster.node(to), from, message))
  }

  const live = cluster.names
  cluster.advance(16_000)
  assert.deepStrictEqual(cluster.names, live, `seed ${seed}`)
  // A dead member with a long failure timeout stays, but not on the ring.
  for (const { state } of cluster.nodes) assert.sameMembers([...state.members.ring], [...live], `seed ${seed}`)
  assert.strictEqual(new Set(cluster.nodes.map(({ state }) => state.members.digest)).size, 1, `seed ${seed}`)
  const { messages } = cluster.measure(() => cluster.advance(5000))
  assert.isAtMost(messages, 4 * 5 * live.length, `seed ${seed}`)
})
