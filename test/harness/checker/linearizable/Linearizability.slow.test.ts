/**
 * The linearizability checker agrees with a brute-force search of all orders, and gives up when its budget is spent.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type * as Random from "effect/Random"
import { linKv, type LinKvOperation } from "../../../../src/harness/workload/LinKv.ts"
import { seeded } from "../../../node/gossip/Seeded.ts"
import { assertEachMentions } from "../../../Mentions.ts"
import { answered, happened, unanswered } from "../../workload/Operations.ts"

const values = [0, 1, 2]

/**
 * Random operations of three clients on one key. Some replies are those of a correct register, and others are random.
 */
const randomHistory = (random: Random.Random): ReadonlyArray<LinKvOperation> => {
  const draw = (count: number) => Math.floor(random.nextDoubleUnsafe() * count)
  const free = [0, 0, 0]
  let value: number | null = null
  return Array.from({ length: 8 }, (): LinKvOperation => {
    const client = draw(free.length)
    const invoked = (free[client] ?? 0) + draw(4) + client / 10
    const completed = invoked + 0.5 + draw(6)
    free[client] = completed
    const from = draw(8) > 0 ? value : draw(values.length)
    const to = draw(values.length)
    if (draw(2) === 0) {
      return { ...answered({ type: "read", key: 0 }, { type: "read_ok", value: from }), invoked, completed }
    }
    value = to
    const inDoubt = draw(4) === 0
    if (draw(2) === 0) {
      const write = { type: "write", key: 0, value: to } as const
      return { ...(inDoubt ? unanswered(write, "info") : answered(write, { type: "write_ok" })), invoked, completed }
    }
    const cas = { type: "cas", key: 0, from, to } as const
    return { ...(inDoubt ? unanswered(cas, "info") : answered(cas, { type: "cas_ok" })), invoked, completed }
  }).toSorted((a, b) => a.invoked - b.invoked)
}

const none: ReadonlySet<LinKvOperation> = new Set()

/** Whether the operations are linearizable, by brute force. Those in `free` are optional. */
const isLinearizable = (left: ReadonlyArray<LinKvOperation>, free = none, value: unknown = null): boolean => {
  const ends = left.map(({ completed, ending }) => (ending === "ok" ? completed : Infinity))
  const soonest = Math.min(...ends)
  if (soonest === Infinity) return true
  return left.some((one, index) => {
    if (one.invoked > soonest) return false
    const rest = left.toSpliced(index, 1)
    if (free.has(one) && isLinearizable(rest, free, value)) return true
    if (one.f === "write") return isLinearizable(rest, free, one.request.value)
    if (one.f === "cas") return one.request.from === value && isLinearizable(rest, free, one.request.to)
    return [null, value].includes(one.reply?.value ?? null) && isLinearizable(rest, free, value)
  })
}

describe("the linearizability checker", () => {
  it.effect("the linearizability checker agrees with brute force, and its counterexamples are not linearizable", () =>
    Effect.gen(function* () {
      const random = yield* seeded("registers")
      const count = { valid: 0, invalid: 0 }
      for (let round = 0; round < 3000; round++) {
        const operations = randomHistory(random)
        const { anomalies: [anomaly] = [], valid } = linKv.check(happened(operations))
        assert.strictEqual(valid, isLinearizable(operations), `round ${round}`)
        count[valid === true ? "valid" : "invalid"]++
        if (anomaly === undefined) continue
        const shown = new Set<unknown>(anomaly.requests)
        const free = new Set(operations.filter((one) => !shown.has(one)))
        const since = Math.min(...anomaly.requests.map(({ invoked }) => invoked))
        const recent = operations.filter(({ completed, ending }) => ending === "info" || completed > since)
        assert.isTrue(
          !isLinearizable(operations, free) || [null, ...values].every((value) => !isLinearizable(recent, free, value)),
          `round ${round}`
        )
      }
      assert.isAbove(Math.min(count.valid, count.invalid), 500)
    })
  )

  it("a key is unknown, and the verdict says why, if indeterminate operations exhaust the search budget", () => {
    const registerValues = Array.from({ length: 10 }, (_, index) => index)
    const change = (from: number, to: number) => unanswered({ type: "cas", key: 0, from, to } as const, "info")
    const { problems, valid } = linKv.check(
      happened<LinKvOperation>([
        answered({ type: "write", key: 0, value: 0 }, { type: "write_ok" }),
        ...registerValues.flatMap((from) => registerValues.flatMap((to) => (from === to ? [] : [change(from, to)]))),
        // The register can never hold 10 or 11, but the search finds that out only after trying everything else.
        change(10, 11),
        change(11, 10),
        answered({ type: "read", key: 0 }, { type: "read_ok", value: 11 }, { at: 20 })
      ])
    )
    assert.strictEqual(valid, "unknown")
    assertEachMentions(problems, ["key 0", "too many"])
  })

  it.each([
    { valueCount: 3, kinds: ["lost-key"] },
    { valueCount: 10, kinds: [] }
  ])("a wrong error 20 is a finding unless its search gives up: $valueCount values in doubt give $kinds", (row) => {
    const inDoubt = Array.from({ length: row.valueCount }, (_, index) => index)
    const change = (from: number, to: number) => unanswered({ type: "cas", key: 0, from, to } as const, "info")
    const {
      complete,
      findings = [],
      valid
    } = linKv.check(
      happened<LinKvOperation>([
        // No write is acknowledged, so only a search can show that the key exists.
        unanswered({ type: "write", key: 0, value: 0 }, "info"),
        ...inDoubt.flatMap((from) => inDoubt.flatMap((to) => (from === to ? [] : [change(from, to)]))),
        answered({ type: "read", key: 0 }, { type: "read_ok", value: 0 }, { at: 20 }),
        { ...unanswered({ type: "read", key: 0 }, "fail", { at: 40 }), errorCode: 20 }
      ])
    )
    assert.deepStrictEqual(
      [valid, complete, findings.map(({ kind }) => kind)],
      [true, row.kinds.length === 0, row.kinds]
    )
  })
})
