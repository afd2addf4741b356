/**
 * Convergence: after message loss, duplication, clock skew, crashes and differing memberships, all nodes learn all
 * values once the network works again, and then send only comparisons.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { type SentMessage, makeCluster } from "./StepCluster.ts"
import { names } from "../runtime/Cluster.ts"
import { seeded } from "./Seeded.ts"

const minuteMs = 60_000

/** A random cluster, after some seconds of random faults. */
const afterFaults = Effect.fnUntraced(function* (seed: number) {
  const random = yield* seeded(`troubled ${seed}`)
  const next = () => random.nextDoubleUnsafe()
  const below = (limit: number) => Math.floor(next() * limit)
  const pick = <A>(choices: readonly [A, ...ReadonlyArray<A>]): A => choices[below(choices.length)] ?? choices[0]

  const count = 2 + below(6)
  const everybody = names(count)
  // Every node knows its successor, so that the membership graph is connected.
  const memberships = new Map(
    everybody.map((name, index) => [
      name,
      everybody.filter((other) => other === name || other === everybody[(index + 1) % count] || next() < 0.8)
    ])
  )
  const sameMembership = next() < 0.5
  const maxDelayMs = pick([5, 60, 300])
  const odds = { loss: pick([0, 0.1, 0.4]), copies: pick([0, 0.2]) }
  let hasFaults = true
  const delay = () => 1 + next() * maxDelayMs
  const delaysMs = (): ReadonlyArray<number> => {
    if (!hasFaults) return [delay()]
    if (next() < odds.loss) return []
    return next() < odds.copies ? [delay(), delay()] : [delay()]
  }
  const settings = {
    fanout: pick([0, 0, 1, 2]),
    meeting_ms: pick([100, 460, 1000]),
    hosts: pick([1, 1, 2]),
    attendance: pick([1, 1, 0.5]),
    rounds: 1 + below(5),
    repair_interval_ms: pick([200, 1000]),
    message_values: pick([3, 10_000])
  }
  const cluster = yield* makeCluster({
    count,
    seed,
    delaysMs,
    settings,
    nodes: (name) => (sameMembership ? everybody : (memberships.get(name) ?? []))
  })
  const skew = pick([0, 20, 3000])
  const setClock = (name: string) => cluster.setClock(name, (next() - 0.5) * 2 * skew)
  for (const name of everybody) setClock(name)
  const written = new Set<string>()
  for (let turn = 0; turn < 60; turn++) {
    const value = `v${below(50)}`
    written.add(JSON.stringify(value))
    cluster.broadcast(pick(["n1", ...everybody]), value)
    cluster.advance(next() * 200)
    if (next() < 0.1) setClock(pick(["n1", ...everybody]))
    if (next() < 0.03) cluster.crash(pick(["n1", ...everybody]))
  }
  hasFaults = false
  return { cluster, told: [...written].toSorted() }
})

/** Asserts that the cluster of this seed converges, and is quiet afterwards. */
export const assertConverges = Effect.fnUntraced(function* (seed: number) {
  const { cluster, told: written } = yield* afterFaults(seed)
  // A node may have just crashed, and a restarted node is silent until it gets a message.
  for (const name of cluster.names) cluster.broadcast(name, JSON.parse(written[0] ?? "0"))
  cluster.advance(minuteMs)
  for (const name of cluster.names) assert.deepStrictEqual(cluster.known(name), written, `${name}, seed ${seed}`)
  const quiet = cluster.now()
  cluster.advance(minuteMs)
  const kinds = new Set(cluster.since(quiet).map(({ kind }: SentMessage) => kind))
  assert.deepStrictEqual([...kinds], ["compare"], `seed ${seed}`)
})
