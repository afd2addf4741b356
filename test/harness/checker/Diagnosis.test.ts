/**
 * The findings and the signature of a verdict.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Verdict from "../../../src/harness/checker/Verdict.ts"
import type { Defect, History, Operation } from "../../../src/harness/history/History.ts"
import { gCounter } from "../../../src/harness/workload/Counter.ts"
import { echo } from "../../../src/harness/workload/Echo.ts"
import { linKv } from "../../../src/harness/workload/LinKv.ts"
import { uniqueIds } from "../../../src/harness/workload/UniqueIds.ts"
import { assertMentions } from "../../Mentions.ts"
import { answered, happened } from "../workload/Operations.ts"
import { broadcast, history, judge, read } from "./Histories.ts"

const nodes = ["n0", "n1"]
const healthy = [broadcast(1, [0, 10]), read([1], 20), read([1], 900, { final: true })]

const failing = <Op extends Operation>(operation: Op, reason: string): Op => ({
  ...operation,
  ending: "fail",
  reply: undefined,
  reason
})

/** The invocation times of the operations that prove the first finding of a kind. */
const proofOf = ({ findings = [] }: Verdict.Verdict, kind: string) =>
  findings.find((finding) => finding.kind === kind)?.operations.map(({ invoked }) => invoked)

/** The verdict of a checker that returns this result. */
const judgeOwn = (result: Partial<Verdict.Judgement>, run: History = happened([], ["alpha", "beta"])) =>
  Verdict.judge(
    { name: "own", check: () => ({ valid: false, complete: true, problems: [], figures: {}, ...result }) },
    run,
    0
  )

describe("the findings of a checker", () => {
  it("a run that passes has no findings and an empty signature", () => {
    assert.deepInclude(judge(history(healthy)), { findings: [], signature: [] })
  })

  it("a lost value is proved by its addition, the last read with it, and the last read without it", () => {
    const verdict = judge(
      history([broadcast(7, [1, 2]), read([7], 10), read([7], 20), read([], 30), read([], 900, { final: true })])
    )
    assert.deepStrictEqual(verdict.signature, ["lost", "missing"])
    assert.deepStrictEqual(proofOf(verdict, "lost"), [1, 20, 900])
    assert.strictEqual(verdict.findings?.[0]?.value, 7)
  })

  it("a valid but incomplete run has a signature, and names the final read that misses the value", () => {
    const finals = [read([], 900, { final: true, node: "n1" }), read([7], 901, { final: true })]
    const verdict = judge(history([broadcast(7, [1, 2]), ...finals], { nodes }))
    assert.deepInclude(verdict, { valid: true, signature: ["missing"] })
    assert.deepStrictEqual(proofOf(verdict, "missing"), [1, 900])
  })

  it("a duplicated value fails a run if it is in a final read, and is only a warning in an earlier read", () => {
    const last = judge(history([broadcast(1, [0, 10]), read([1, 1], 900, { final: true })]))
    assert.deepStrictEqual(last.signature, ["duplicated"])
    const earlier = judge(history([...healthy, read([1, 1], 30)]))
    assert.deepStrictEqual([earlier.signature, proofOf(earlier, "duplicated")], [[], [0, 30]])
  })

  it("a value is not missing at a node whose final read failed", () => {
    const verdict = judge(history([...healthy, read([], 901, { ending: "fail", final: true, node: "n1" })], { nodes }))
    assert.deepStrictEqual(verdict.signature, ["final-read-failed: timeout"])
  })

  it("only the first three of many failures of one kind are reported, with the count of all", () => {
    const added = Array.from({ length: 50 }, (_, value) => broadcast(value, [value, value + 1]))
    const { findings = [] } = judge(history([...added, read([], 900, { final: true })]))
    assert.deepStrictEqual(
      findings.filter(({ kind }) => kind === "lost").map(({ count, value }) => [value, count]),
      [0, 1, 2].map((value) => [value, 50])
    )
  })

  it("a counter reports the read with a wrong sum, and two reads that differ", () => {
    const finalRead = (value: number, node: string, at: number) =>
      answered({ type: "read" }, { type: "read_ok", value }, { node, at, final: true })
    const add = answered({ type: "add", delta: 3 }, { type: "add_ok" })
    const verdict = Verdict.judge(gCounter, happened([add, finalRead(3, "n0", 90), finalRead(0, "n1", 91)], nodes), 0)
    assert.deepStrictEqual(verdict.signature, ["diverged", "wrong-sum"])
    assert.deepStrictEqual([proofOf(verdict, "wrong-sum"), proofOf(verdict, "diverged")], [[91], [90, 91]])
  })

  it("a duplicate id is proved by two requests that got it", () => {
    const ids = ["a", "b", "a"].map((id, at) => answered({ type: "generate" }, { type: "generate_ok", id }, { at }))
    assert.deepStrictEqual(proofOf(Verdict.judge(uniqueIds, happened(ids), 0), "duplicate-id"), [0, 2])
  })

  it("a wrong echo is proved by its request", () => {
    const wrong = answered({ type: "echo", echo: "a" }, { type: "echo_ok", echo: "b" }, { at: 5 })
    assert.deepStrictEqual(proofOf(Verdict.judge(echo, happened([wrong]), 0), "wrong-echo"), [5])
  })

  it("an anomaly is a finding of the kind that Jepsen names", () => {
    const phantom = answered({ type: "read", key: 0 }, { type: "read_ok", value: 4 }, { at: 5 })
    assert.deepStrictEqual(proofOf(Verdict.judge(linKv, happened([phantom]), 0), "nonlinearizable"), [5])
  })
})

describe("the findings common to all workloads", () => {
  it("if availability is too low, the findings show the first failed requests, with errors and timeouts apart", () => {
    const run = history([...healthy, failing(read([], 40), "lock is busy"), read([], 50, { ending: "fail" })])
    assert.deepStrictEqual(judge(run).findings, [])
    const verdict = judge(run, 1)
    assert.deepStrictEqual(verdict.signature, ["unavailable: error", "unavailable: timeout"])
    assertMentions(verdict.findings?.[0]?.text, "n0", "40 ms", "lock is busy")
    assert.deepStrictEqual(proofOf(verdict, "unavailable: timeout"), [50])
  })

  it("the finding that a request type never succeeded tells malformed replies from timeouts", () => {
    const kindOf = (operation: (typeof healthy)[number]) => judge(history([operation])).findings?.[0]?.kind
    assert.strictEqual(kindOf(read([], 0, { ending: "fail" })), "never-succeeded: read, timeout")
    assert.strictEqual(
      kindOf(failing(read([], 0), "read_ok: messages: Missing key")),
      "never-succeeded: read, malformed-reply"
    )
  })

  it("a malformed reply among right ones is a warning", () => {
    const verdict = judge(history([...healthy, failing(read([], 40), "read_ok: messages: Missing key")]))
    assert.deepStrictEqual([verdict.signature, proofOf(verdict, "malformed-reply: read")], [[], [40]])
  })

  it("one defect has one signature at any node, time and value, and another defect has another", () => {
    const signatureOf = (defect: Partial<Defect>) =>
      judge(
        history(healthy, {
          defects: [{ node: "n0", at: 1, where: "set, add", from: "c1", text: "", stack: [], ...defect }]
        })
      ).signature
    const first = signatureOf({ text: "Error: no slot 3 in [1, 2]" })
    assert.lengthOf(first ?? [], 1)
    assert.deepStrictEqual(signatureOf({ node: "n1", at: 99, text: "Error: no slot 1,204 in []" }), first)
    assert.notDeepEqual(signatureOf({ text: "Error: disk full" }), first)
  })

  it("nodes that fail in the same way give one entry in the signature, and their missing final reads give none", () => {
    const failures = [
      { node: "n0", at: 9, text: "did not answer init; flush stdout", hasRun: true },
      { node: "n1", at: 10, text: "did not answer init", hasRun: true }
    ]
    assert.deepStrictEqual(judge(history([], { nodes, failures })).signature, ["node-failed: did not answer init"])
  })

  it("the verdict has the latencies of the requests that succeeded, in all and by type", () => {
    const timedOut = read([], 30, { completed: 5030, ending: "fail" })
    const { latencies } = judge(history([broadcast(1, [0, 10]), read([1], 20, { completed: 24 }), timedOut]))
    assert.deepStrictEqual(
      [latencies?.all?.["0"], latencies?.all?.["1"], latencies?.by_type["read"]?.["1"]],
      [4, 10, 4]
    )
  })
})

describe("the signature of a user's workload", () => {
  it("a custom checker's problems count as one kind if they differ only in nodes, numbers, data and lists", () => {
    const { signature } = judgeOwn({
      problems: [
        'alpha doubled 3 to 7 for c1 and c2, in "a" {"x": 1}',
        'beta doubled -1,200 to 0.5 for c10, c11, c12 and 9 more, in "other" [4]',
        "alpha forgot 3"
      ]
    })
    assert.deepStrictEqual(signature, ["problem: … doubled … to … for …, in …", "problem: … forgot …"])
  })

  it("a custom checker's anomaly becomes a finding with its name and the operations that prove it", () => {
    const request = answered({ type: "lock" }, { type: "lock_ok" }, { at: 5 })
    const anomalies = [{ name: "two-holders", text: "#1 got a held lock", requests: [request] }]
    const verdict = judgeOwn({ anomalies }, happened([request]))
    assert.deepStrictEqual([verdict.signature, proofOf(verdict, "two-holders")], [["two-holders"], [5]])
  })

  it.each([
    [{ valid: false }, ["invalid"]],
    [{ valid: "unknown" }, ["unknown"]],
    [{ valid: true, complete: false }, ["incomplete"]],
    [{ valid: true, problems: ["a remark"] }, []]
  ] as const)("the signature of %j is %j", (result, signature) => {
    assert.deepStrictEqual(judgeOwn(result).signature, signature)
  })
})
