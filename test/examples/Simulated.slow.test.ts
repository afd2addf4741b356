/**
 * The examples under simulation: each survives the faults that it claims to survive.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import * as Broadcast from "../../docs/examples/broadcast.ts"
import * as Echo from "../../docs/examples/echo.ts"
import * as GCounter from "../../docs/examples/g-counter.ts"
import * as GSet from "../../docs/examples/g-set.ts"
import * as HopLimit from "../../docs/examples/hop-limit.ts"
import * as Kafka from "../../docs/examples/kafka.ts"
import * as KvCounter from "../../docs/examples/kv-counter.ts"
import * as LinKv from "../../docs/examples/lin-kv.ts"
import * as Membership from "../../docs/examples/membership.ts"
import * as Peers from "../../docs/examples/peers.ts"
import * as Retries from "../../docs/examples/retries.ts"
import * as Rounds from "../../docs/examples/rounds.ts"
import * as TxnListAppend from "../../docs/examples/txn-list-append.ts"
import * as TxnRwRegister from "../../docs/examples/txn-rw-register.ts"
import * as UniqueIds from "../../docs/examples/unique-ids.ts"
import * as Challenge from "../../src/harness/challenge/Challenge.ts"
import type { Operation } from "../../src/harness/history/History.ts"
import type { Judgement } from "../../src/harness/checker/Verdict.ts"
import type { Provided } from "../../src/node/runtime/loop/Node.ts"
import * as Message from "../../src/node/protocol/Message.ts"
import * as Scenario from "../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../src/harness/drivers/simulation/Simulation.ts"
import { broadcast } from "../../src/harness/workload/Broadcast.ts"
import { gCounter } from "../../src/harness/workload/Counter.ts"
import { echo } from "../../src/harness/workload/Echo.ts"
import { gSet } from "../../src/harness/workload/GSet.ts"
import { kafka } from "../../src/harness/workload/Kafka.ts"
import { linKv } from "../../src/harness/workload/LinKv.ts"
import { txnListAppend } from "../../src/harness/workload/TxnListAppend.ts"
import { txnRwRegister } from "../../src/harness/workload/TxnRwRegister.ts"
import { uniqueIds } from "../../src/harness/workload/UniqueIds.ts"
import * as Workload from "../../src/harness/workload/Workload.ts"

const Members = Message.body("members", {})
const MembersOk = Message.body("members_ok", { up: Schema.Array(Schema.String) })

/** Clients ask which nodes are up. In the end, all must be. */
const membership = Workload.make({
  name: "membership",
  calls: [Workload.query(Members, MembersOk)],
  requests: function* () {
    for (;;) yield { type: "members" }
  },
  final: { type: "members" },
  check: ({ nodes, operations }): Judgement => {
    const wrong = operations.filter(
      (operation) => operation.final && (operation.ending !== "ok" || operation.reply.up.length < nodes.length)
    )
    return {
      valid: wrong.length === 0,
      complete: true,
      problems: wrong.map(({ node }) => `${node} considers some nodes down`),
      figures: {}
    }
  }
})

const readCommitted = txnRwRegister({ consistencyModels: ["read-committed"] })

const network: ReadonlyArray<Scenario.FaultKind> = ["partition", "loss", "duplicate", "reorder"]
const oneWay: ReadonlyArray<Scenario.FaultKind> = [...network, "one-way", "pause"]

const simulate = <A, E, Op extends Operation>(
  parts: Layer.Layer<A, E, Provided>,
  workload: Workload.Workload<Op>,
  nemesis: ReadonlyArray<Scenario.FaultKind>,
  seed: number
) =>
  Simulation.simulate({
    scenario: {
      ...Scenario.defaults,
      seed,
      rate: 20,
      latency: 20,
      latency_dist: "exponential",
      nemesis,
      nemesis_interval: 1000
    },
    parts,
    workload
  })

/** Runs a cluster under these faults with two seeds, and asserts that each run is valid and complete. */
const survives = <A, E, Op extends Operation>(
  parts: Layer.Layer<A, E, Provided>,
  workload: Workload.Workload<Op>,
  nemesis: ReadonlyArray<Scenario.FaultKind>
) =>
  Effect.forEach(
    [1, 2],
    Effect.fnUntraced(function* (seed) {
      const { history, verdict } = yield* simulate(parts, workload, nemesis, seed)
      assert.deepStrictEqual([verdict.defects, verdict.problems], [[], []])
      assert.isTrue(verdict.valid)
      assert.isTrue(verdict.complete)
      // A majorities ring is one of the kinds of partition.
      const kinds = history.faults.map(({ fault }) => (fault._tag === "MajoritiesRing" ? "Partition" : fault._tag))
      assert.strictEqual(new Set(kinds).size, nemesis.length)
    }),
    { discard: true }
  )

describe("the examples survive the faults that they name", () => {
  it.effect("the example echo survives every fault", () => survives(Echo.parts, echo, Scenario.faults))
  it.effect("the example unique-ids survives every fault", () => survives(UniqueIds.parts, uniqueIds, Scenario.faults))
  it.effect("the example broadcast survives faults of the network and pauses", () =>
    survives(Broadcast.parts, broadcast, oneWay)
  )
  it.effect("the example retries survives faults of the network and pauses", () =>
    survives(Retries.parts, broadcast, oneWay)
  )
  it.effect.each(["3a", "3b", "3c"] as const)("the example retries passes the challenge %s", (name) =>
    Effect.map(Challenge.run({ name, parts: Retries.parts }), ({ passed }) => assert.isTrue(passed))
  )
  it.effect("the example g-set survives every fault but amnesia", () =>
    survives(GSet.parts, gSet, [...oneWay, "crash", "clock"])
  )
  it.effect("the example g-counter survives every fault but amnesia", () =>
    survives(GCounter.parts, gCounter, [...oneWay, "crash", "clock"])
  )
  it.effect("the example kv-counter survives faults of the network, pauses, crashes and amnesia", () =>
    survives(KvCounter.parts, gCounter, [...oneWay, "crash", "amnesia"])
  )
  it.effect("the example kafka survives every fault", () => survives(Kafka.parts, kafka(), Scenario.faults))
  it.effect("the example lin-kv survives every fault", () => survives(LinKv.parts, linKv, Scenario.faults))
  it.effect("the example txn-list-append survives every fault", () =>
    survives(TxnListAppend.parts, txnListAppend(), Scenario.faults)
  )
  it.effect("the example txn-rw-register survives every fault but amnesia", () =>
    survives(TxnRwRegister.parts, readCommitted, [...oneWay, "crash", "clock"])
  )
  it.effect("the example hop-limit survives all but amnesia", () =>
    survives(HopLimit.parts, broadcast, [...oneWay, "crash", "clock"])
  )

  it.effect("the example rounds survives faults of the network, pauses and clock faults", () =>
    survives(Rounds.parts, broadcast, [...oneWay, "clock"])
  )
  it.effect("the example peers survives all but amnesia", () =>
    survives(Peers.parts, broadcast, [...oneWay, "crash", "clock"])
  )
  it.effect("the example membership survives faults of the network, pauses and crashes", () =>
    survives(Membership.parts, membership, [...oneWay, "crash"])
  )
})

describe("the examples fail under the faults that they say they do not survive", () => {
  it.effect("broadcast does not survive crashes when messages get lost as well", () =>
    Effect.gen(function* () {
      const { verdict } = yield* simulate(Broadcast.parts, broadcast, ["partition", "loss", "crash"], 1)
      assert.isFalse(verdict.complete)
    })
  )

  it.effect("g-counter does not survive amnesia", () =>
    Effect.gen(function* () {
      const { verdict } = yield* simulate(GCounter.parts, gCounter, ["partition", "amnesia"], 1)
      assert.isFalse(verdict.valid)
    })
  )
})
