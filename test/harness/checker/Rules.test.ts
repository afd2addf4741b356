/**
 * The first two rules of `complete`, each at its boundary: operations that touch at one instant have no order. A
 * violation leaves the history valid.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Kinds from "../../../src/harness/checker/Kinds.ts"
import type { History } from "../../../src/harness/history/History.ts"
import * as Workloads from "../../../src/harness/workload/Workloads.ts"

type Period = readonly [invoked: number, completed: number]

/** An operation. `outcome` is the fields of its reply, the code of a definite error, or undefined for a timeout. */
const op = (
  f: string,
  fields: object,
  outcome: object | number | undefined,
  [invoked, completed]: Period,
  node = "n0"
) => ({
  client: `c${invoked}`,
  node,
  f,
  request: { type: f, ...fields },
  isQuery: f === "read",
  final: invoked >= 900,
  invoked,
  completed,
  ...(typeof outcome === "object"
    ? { ending: "ok", reply: { type: `${f}_ok`, ...outcome } }
    : { ending: outcome === undefined ? "info" : "fail", reason: "no", errorCode: outcome })
})

type Operations = ReadonlyArray<ReturnType<typeof op>>

/** Kinds that make a history not valid under the stronger consistency models, and are declared with that effect. */
const dependOnModel = new Set(["internal", "no-writer-of-value"])

/**
 * The kinds of the findings that fail a history. The history must be valid, and each kind must be declared with that
 * effect. `finalReads` are the final reads of transactions.
 */
const failuresOf = (
  name: Workloads.Name,
  operations: Operations,
  options: Workloads.Options = {},
  finalReads?: Operations
) => {
  const sorted = operations.toSorted((a, b) => a.invoked - b.invoked)
  const history = {
    nodes: ["n0"],
    services: [],
    operations: sorted,
    transmissions: [],
    faults: [],
    defects: [],
    lastRequestsAt: 900,
    ...(finalReads && { epilogue: { reads: finalReads } })
  }
  const {
    complete,
    findings = [],
    valid
  } = Workloads.workloads[name]((make) => make(options).check(history as unknown as History<never>))
  const kinds = [...new Set(findings.filter(({ fails }) => fails).map(({ kind }) => kind))]
  assert.deepStrictEqual([valid, complete], [true, kinds.length === 0])
  for (const kind of kinds) {
    assert.strictEqual(Kinds.kinds.get(kind)?.[0], dependOnModel.has(kind) ? "not valid" : "not complete", kind)
  }
  return kinds
}

describe("a set", () => {
  const withRead = (value: ReadonlyArray<unknown>, completed: number) =>
    failuresOf("g-set", [
      op("read", {}, { value }, [10, completed]),
      op("add", { element: 1 }, {}, [50, 60]),
      op("read", {}, { value: [1] }, [900, 901])
    ])

  it.each([
    { value: [1], completed: 49, kinds: ["read-before-add"] },
    { value: [1], completed: 50, kinds: [] },
    { value: [2], completed: 50, kinds: ["unexpected"] },
    { value: [null], completed: 50, kinds: ["unexpected"] },
    { value: ["own"], completed: 50, kinds: [] }
  ])("if 1 is added from 50 ms on, a read of $value until $completed ms has $kinds", ({ completed, kinds, value }) => {
    assert.deepStrictEqual(withRead(value, completed), kinds)
  })
})

describe("a counter", () => {
  it.each([
    { value: 5, completed: 50, isPossible: true },
    { value: 5, completed: 49, isPossible: false },
    { value: 6, completed: 70, isPossible: false },
    { value: -2, completed: 70, isPossible: true },
    { value: -2, completed: 69, isPossible: false },
    { value: -3, completed: 70, isPossible: false }
  ])("with 5 added at 50 ms and -2 at 70 ms, it is $isPossible that a read until $completed ms shows $value", (row) => {
    const kinds = failuresOf("pn-counter", [
      op("read", {}, { value: row.value }, [10, row.completed]),
      op("add", { delta: 5 }, {}, [50, 60]),
      op("add", { delta: -2 }, undefined, [70, 80]),
      op("read", {}, { value: 5 }, [900, 901])
    ])
    assert.deepStrictEqual(kinds, row.isPossible ? [] : ["impossible-sum"])
  })
})

describe("a log whose offset 5 is committed from 30 to 40 ms", () => {
  const pollOfFive = (period: Period) => op("poll", { offsets: { k: 0 } }, { msgs: { k: [[5, 1]] } }, period)
  const pollInDoubt = (period: Period) => op("poll", { offsets: { k: 6 } }, undefined, period)
  const committed = [op("send", { key: "k", msg: 1 }, { offset: 5 }, [1, 2]), pollOfFive([30, 40])]
  const listing = (offsets: object, period: Period, node = "n0") =>
    op("list_committed_offsets", { keys: ["k"] }, { offsets }, period, node)

  it.each([
    { what: "5 until 30 ms", more: [listing({ k: 5 }, [20, 30])], kinds: [] },
    { what: "5 until 29 ms", more: [listing({ k: 5 }, [20, 29])], kinds: ["unexpected-offset"] },
    { what: "0 before any commit", more: [listing({ k: 0 }, [20, 29])], kinds: [] },
    { what: "6", more: [listing({ k: 6 }, [50, 60])], kinds: ["unexpected-offset"] },
    { what: "4 from 40 ms on", more: [listing({ k: 4 }, [40, 60])], kinds: [] },
    { what: "4 from 41 ms on", more: [listing({ k: 4 }, [41, 60])], kinds: ["lost-commit"] },
    { what: "nothing from 41 ms on", more: [listing({}, [41, 60])], kinds: ["lost-commit"] },
    { what: "nothing at another node", more: [listing({}, [41, 60], "n1")], kinds: [] },
    {
      what: "6 after a poll in doubt",
      more: [pollInDoubt([45, 48]), listing({ k: 6 }, [50, 60])],
      kinds: []
    },
    { what: "4 until a poll in doubt begins", more: [listing({ k: 4 }, [50, 60]), pollInDoubt([60, 70])], kinds: [] },
    {
      what: "4 before a poll in doubt",
      more: [listing({ k: 4 }, [50, 60]), pollInDoubt([61, 70])],
      kinds: ["lost-commit"]
    },
    {
      what: "4 during a second commit of 5",
      more: [pollOfFive([45, 70]), listing({ k: 4 }, [50, 60])],
      kinds: ["lost-commit"]
    },
    {
      what: "4 during a slow, earlier commit of 5",
      more: [pollOfFive([25, 70]), listing({ k: 4 }, [50, 60])],
      kinds: ["lost-commit"]
    }
  ])("a listing of $what has $kinds", ({ kinds, more }) => {
    assert.deepStrictEqual(failuresOf("kafka", [...committed, ...more]), kinds)
  })
})

describe("a register to which 1 is written from 10 to 20 ms", () => {
  const write = (value: number, period: Period, outcome: object | undefined) =>
    op("write", { key: 0, value }, outcome, period)
  const cas = (from: number, code: number, period: Period) => op("cas", { key: 0, from, to: 9 }, code, period)
  const miss = (period: Period) => op("read", { key: 0 }, 20, period)
  const readNull = (period: Period) => op("read", { key: 0 }, { value: null }, period)

  it.each([
    { what: "error 20 from 20 ms on", more: [miss([20, 90])], kinds: [] },
    { what: "error 20 from 21 ms on", more: [miss([21, 22])], kinds: ["lost-key"] },
    { what: "null from 20 ms on", more: [readNull([20, 90])], kinds: [] },
    { what: "null from 21 ms on", more: [readNull([21, 22])], kinds: ["lost-key"] },
    {
      what: "null during the write, and again after it",
      more: [readNull([15, 25]), readNull([30, 31])],
      kinds: ["lost-key"]
    },
    {
      what: "error 20 after a read of 1",
      more: [op("read", { key: 0 }, { value: 1 }, [11, 12]), miss([13, 14])],
      kinds: ["lost-key"]
    },
    { what: "error 22 for 1 from 20 ms on", more: [cas(1, 22, [20, 30])], kinds: [] },
    { what: "error 22 for 1 from 21 ms on", more: [cas(1, 22, [21, 30])], kinds: ["wrong-cas-error"] },
    { what: "error 22 for 2", more: [cas(2, 22, [21, 30])], kinds: [] },
    { what: "error 11 for 1", more: [cas(1, 11, [21, 30])], kinds: [] },
    { what: "error 22 for 1 during a write of 2", more: [cas(1, 22, [21, 30]), write(2, [30, 40], {})], kinds: [] },
    {
      what: "error 22 for 1 after a write in doubt",
      more: [write(2, [1, 2], undefined), cas(1, 22, [21, 30])],
      kinds: []
    },
    {
      what: "error 22 for 1, and then a read of 1, after a write in doubt",
      more: [write(2, [1, 2], undefined), cas(1, 22, [21, 30]), op("read", { key: 0 }, { value: 1 }, [31, 32])],
      kinds: ["wrong-cas-error"]
    }
  ])("$what has $kinds", ({ kinds, more }) => {
    assert.deepStrictEqual(failuresOf("lin-kv", [write(1, [10, 20], {}), ...more]), kinds)
  })
})

describe("transactions", () => {
  const txn = (period: Period, ...steps: ReadonlyArray<unknown>) => op("txn", { txn: steps }, { txn: steps }, period)
  const inDoubt = (period: Period, ...steps: ReadonlyArray<unknown>) => op("txn", { txn: steps }, undefined, period)
  const weak = { consistencyModels: ["read-uncommitted"] } as const

  it.each([
    { what: "nobody wrote", all: [txn([1, 2], ["r", 0, 0])], kinds: ["no-writer-of-value"] },
    { what: "is written from then on", all: [txn([1, 2], ["r", 0, 1]), txn([2, 3], ["w", 0, 1])], kinds: [] },
    {
      what: "is written later",
      all: [txn([1, 2], ["r", 0, 1]), txn([3, 4], ["w", 0, 1])],
      kinds: ["no-writer-of-value"]
    },
    { what: "is null before its own write", all: [txn([1, 2], ["r", 0, null], ["w", 0, 1])], kinds: [] },
    { what: "is null after its own write", all: [txn([1, 2], ["w", 0, 1], ["r", 0, null])], kinds: ["internal"] }
  ])("under read uncommitted, the read of a value that $what has $kinds", ({ all, kinds }) => {
    assert.deepStrictEqual(failuresOf("txn-rw-register", all, weak), kinds)
  })

  it("under read uncommitted, a list must not be empty after its transaction's own append", () => {
    assert.deepStrictEqual(failuresOf("txn-list-append", [txn([1, 2], ["append", 0, 1], ["r", 0, []])], weak), [
      "internal"
    ])
  })

  it.each([
    { second: 21, read: 31, model: "strict-serializable", kinds: ["stale-read"] },
    { second: 20, read: 31, model: "strict-serializable", kinds: [] },
    { second: 21, read: 30, model: "strict-serializable", kinds: [] },
    { second: 21, read: 31, model: "serializable", kinds: [] }
  ] as const)(
    "with writes from 10 to 20 and $second to 30 ms, a read of the first at $read ms has $kinds under $model",
    (row) => {
      const all = [txn([10, 20], ["w", 0, 1]), txn([row.second, 30], ["w", 0, 2]), txn([row.read, 40], ["r", 0, 1])]
      assert.deepStrictEqual(failuresOf("txn-rw-register", all, { consistencyModels: [row.model] }), [...row.kinds])
    }
  )

  it.each([
    {
      what: "its writer is in doubt",
      writers: [inDoubt([10, 20], ["w", 0, 1]), txn([21, 30], ["w", 0, 2])],
      kinds: []
    },
    {
      what: "its overwriter is in doubt",
      writers: [txn([10, 20], ["w", 0, 1]), inDoubt([21, 30], ["w", 0, 2])],
      kinds: []
    },
    {
      what: "only the first of two overwriters has ended",
      writers: [txn([10, 20], ["w", 0, 1]), txn([21, 30], ["w", 0, 2]), txn([22, 99], ["w", 0, 3])],
      kinds: ["stale-read"]
    },
    {
      what: "only the second of two overwriters has ended",
      writers: [txn([10, 20], ["w", 0, 1]), txn([21, 99], ["w", 0, 2]), txn([22, 30], ["w", 0, 3])],
      kinds: ["stale-read"]
    }
  ])("under strict serializability, the read of a value has $kinds if $what", ({ kinds, writers }) => {
    assert.deepStrictEqual(failuresOf("txn-rw-register", [...writers, txn([31, 40], ["r", 0, 1])]), kinds)
  })

  it.each([
    { what: "only a write in doubt", earlier: [], shown: [null, null], kinds: [] },
    { what: "only a write in doubt", earlier: [], shown: [2, 2], kinds: [] },
    { what: "only a write in doubt", earlier: [], shown: [2, null], kinds: ["divergent-key"] },
    {
      what: "a write in doubt after an acknowledged write",
      earlier: [txn([3, 4], ["w", 0, 1])],
      shown: [null, null],
      kinds: ["lost-key"]
    }
  ])("if a key has $what, final reads of $shown have $kinds", ({ earlier, kinds, shown }) => {
    const all = [txn([1, 2], ["r", 0, null]), ...earlier, inDoubt([10, 20], ["w", 0, 2])]
    const finalReads = shown.map((value, index) =>
      op("txn", { txn: [["r", 0, null]] }, { txn: [["r", 0, value]] }, [900, 901], `n${index}`)
    )
    assert.deepStrictEqual(failuresOf("txn-rw-register", all, weak, finalReads), kinds)
  })
})
