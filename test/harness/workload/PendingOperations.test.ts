/** A program calls a workload's `check` itself, with the history of an aborted run. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import type { History } from "../../../src/harness/history/History.ts"
import * as Pending from "../../../src/harness/history/Pending.ts"
import * as Programs from "../../../src/harness/programs/Programs.ts"
import * as Counter from "../../../src/harness/workload/Counter.ts"
import { txnListAppend } from "../../../src/harness/workload/TxnListAppend.ts"
import * as Workload from "../../../src/harness/workload/Workload.ts"
import * as Proxy from "../checker/Proxy.ts"

/** Returns the history that its `check` was given. */
const spy = Workload.make({
  name: "spy",
  calls: [Workload.update(Counter.Add, Counter.AddOk), Workload.query(Counter.Read, Counter.ReadOk)],
  requests: function* () {
    for (;;) yield { type: "read" }
  },
  check(seen) {
    return { valid: true, complete: true, problems: [], figures: {}, seen, workloadName: this.name }
  }
})

const counterHistory = (options: Proxy.Options) =>
  Effect.map(Proxy.run("g-counter", options), ({ report }) => report.history as History<Counter.CounterOperation>)
const aborted = counterHistory({ fails: ({ count }) => count === 20 })

it.effect("check finds no anomaly of a correct node if a read shows the append of an open transaction", () =>
  Effect.gen(function* () {
    const workload = txnListAppend()
    const scenario = { ...Scenario.defaults, rate: 30, latency: 20, latency_dist: "exponential" as const }
    let neededCount = 0
    for (let max_messages = 100; max_messages < 130; max_messages++) {
      const report = yield* Programs.simulate(
        "txn-list-append",
        { ...scenario, max_messages },
        { profile: "default", settings: {}, peers: "all" }
      )
      const history = report.history as Parameters<typeof workload.check>[0]
      assert.isTrue(workload.check(history).valid, `${max_messages}`)
      if (workload.check({ ...history, pending: [] }).valid !== true) neededCount++
    }
    assert.isAbove(neededCount, 0)
  })
)

it.effect("a user's check gets the open requests among the operations, in order of invocation", () =>
  Effect.map(aborted, (history) => {
    const { operations, pending = [] } = history
    const { seen } = spy.check(history)
    assert.isNotEmpty(pending)
    assert.sameMembers<unknown>([...seen.operations], [...operations, ...pending])
    assert.isTrue(seen.operations.every(({ invoked }, index, all) => invoked >= (all[index - 1]?.invoked ?? 0)))
    assert.isEmpty(seen.pending)
  })
)

it.effect("check gets no open request twice if the caller has already added them to the operations", () =>
  Effect.map(aborted, (history) => {
    const { operations } = spy.check(history).seen
    assert.deepInclude(spy.check({ ...history, operations }).seen, { operations, pending: [] })
  })
)

it.effect("check gets the history of a whole run as it is, and the workload as this", () =>
  Effect.map(counterHistory({}), (history) =>
    assert.include(spy.check(history), { seen: history, workloadName: "spy" })
  )
)

it.effect("the counters' exported check accepts a sum that includes an open add", () =>
  Effect.map(counterHistory({}), (whole) => {
    const add = whole.operations.find(({ request }) => request.type === "add" && request.delta > 0)
    assert.exists(add)
    const history = { ...whole, operations: whole.operations.filter((one) => one !== add) }
    assert.isFalse(Counter.check(history).valid)
    assert.isTrue(Counter.check({ ...history, pending: [{ ...add, ...Pending.outcome }] }).valid)
  })
)
