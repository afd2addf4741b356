/** After transactions under a weak model, all nodes must come to show the same value for each written key. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type * as Report from "../../../src/harness/checker/Report.ts"
import { txnRwRegister } from "../../../src/harness/workload/TxnRwRegister.ts"
import * as Stubs from "./Stubs.ts"

type Step = [f: string, key: number, value: number | null]

interface Traits {
  /** How long a node holds a write back from its peers. */
  readonly lagMs?: number
  /** How much longer a node holds back each write than its previous write. */
  readonly lagGrowthMs?: number
  /** How long n0 takes for its first reply. */
  readonly firstReplyMs?: number
  /** How long a node takes for each reply after the workload. */
  readonly laterReplyMs?: number
  /** A transaction with more reads gets error 0 (timeout). Default: no limit. */
  readonly maxReads?: number
  /** What a node does in place of a transaction after the workload; `count` counts those. Default: it executes it. */
  readonly later?: (node: string, count: number, txn: Array<Step>) => object | "drop" | undefined
}

const timeLimitMs = 2000

/** Registers in which the largest value wins. The workload writes growing values. */
const store =
  ({
    firstReplyMs = 0,
    lagGrowthMs = 0,
    lagMs = 0,
    later,
    laterReplyMs = 0,
    maxReads = Infinity
  }: Traits): Stubs.Stub =>
  ({ after, node, peers, reply, send }) => {
    const values = new Map<number, number>()
    const write = (key: number, value: number) => values.set(key, Math.max(value, values.get(key) ?? value))
    let count = -1
    let holdMs = lagMs
    let replyMs = node === "n0" ? firstReplyMs : 0
    after(timeLimitMs + 500, () => (count = 0))
    return (request) => {
      const { key, msg_id, type, value } = request.body
      if (type === "init") return reply(request)
      if (type === "copy") return void write(Number(key), Number(value))
      const asked = request.body["txn"] as Array<Step>
      const readCount = asked.filter(([f]) => f === "r").length
      if (readCount > maxReads) return send(request.src, { ...error(0), in_reply_to: msg_id })
      const other = count < 0 ? undefined : later?.(node, count++, asked)
      if (other === "drop") return
      if (other !== undefined) return send(request.src, { ...other, in_reply_to: msg_id })
      const own = new Map<number, number>()
      const txn = asked.map(([f, name, written]) => {
        if (written === null) return [f, name, own.get(name) ?? values.get(name) ?? null]
        own.set(name, written)
        return [f, name, written]
      })
      for (const [name, written] of own) {
        write(name, written)
        for (const peer of peers) after(holdMs, () => send(peer, { type: "copy", key: name, value: written }))
        holdMs += lagGrowthMs
      }
      after(count < 0 ? replyMs : laterReplyMs, () => reply(request, { txn }))
      replyMs = 0
    }
  }

const weak = txnRwRegister({ consistencyModels: ["read-uncommitted"] })
const run = (traits: Traits, workload = weak, rate = 50) =>
  Stubs.run(workload, store(traits), { time_limit: timeLimitMs, quiet: 1000, rate })
const error = (code: number) => ({ type: "error", code })
const showing = (value: unknown) => (_node: string, _count: number, txn: Array<Step>) => ({
  type: "txn_ok",
  txn: txn.map(([f, key]) => [f, key, value])
})

it.effect.each<{ readonly what: string; readonly traits: Traits; readonly signature: ReadonlyArray<string> }>([
  { what: "replicate at once", traits: {}, signature: [] },
  { what: "replicate 15 s late", traits: { lagMs: 15_000 }, signature: [] },
  { what: "replicate 35 s late", traits: { lagMs: 35_000 }, signature: ["divergent-key"] },
  {
    what: "replicate 35 s late, and work off a backlog meanwhile",
    traits: { lagMs: 35_000, firstReplyMs: 22_000 },
    signature: []
  },
  { what: "take 3 s for each read", traits: { laterReplyMs: 3000 }, signature: [] },
  { what: "never replicate", traits: { lagMs: 1e9 }, signature: ["divergent-key"] },
  { what: "forget all keys", traits: { later: showing(null) }, signature: ["lost-key"] },
  { what: "make up a value", traits: { later: showing(-1) }, signature: ["no-writer-of-value"] },
  {
    what: "abort their first reads",
    traits: { later: (_, count) => (count < 9 ? error(30) : undefined) },
    signature: []
  },
  { what: "drop every other read", traits: { later: (_, count) => (count % 2 ? "drop" : undefined) }, signature: [] },
  {
    what: "drop seven of eight reads",
    traits: { later: (_, count) => (count % 8 < 7 ? "drop" : undefined) },
    signature: []
  },
  {
    what: "all refuse reads with error 11",
    traits: { later: () => error(11) },
    signature: ["final-read-failed: error"]
  },
  {
    what: "all refuse reads with error 1000",
    traits: { later: () => error(1000) },
    signature: ["final-read-failed: error"]
  },
  {
    what: "refuse reads with error 1000 at one node of three",
    traits: { later: (node) => (node === "n0" ? error(1000) : undefined) },
    signature: []
  },
  {
    what: "refuse reads with error 999 at two nodes of three",
    traits: { later: (node) => (node === "n0" ? undefined : error(999)) },
    signature: ["final-read-failed: error"]
  },
  { what: "abort every read", traits: { later: () => error(30) }, signature: ["final-read-failed: error"] },
  {
    what: "leave reads to one leader",
    traits: { later: (node) => (node === "n0" ? undefined : error(11)) },
    signature: []
  },
  {
    what: "refuse reads at one node of three",
    traits: { later: (node) => (node === "n0" ? error(11) : undefined) },
    signature: ["final-read-failed: error"]
  }
])("nodes that $what are valid, with the findings $signature", ({ signature, traits }) =>
  Effect.map(run(traits), ({ verdict }) =>
    assert.deepInclude(verdict, { valid: true, complete: signature.length === 0, signature })
  )
)

it.effect.each<{ readonly what: string; readonly traits: Traits }>([
  { what: "further reads succeed", traits: { laterReplyMs: 900 } },
  { what: "the nodes agree on further keys", traits: { lagGrowthMs: 1500 } }
])("final reads go on for more than 20 s while $what", ({ traits }) =>
  Effect.gen(function* () {
    const manyKeys = txnRwRegister({ consistencyModels: ["read-uncommitted"], maxWritesPerKey: 1, maxTxnLength: 2 })
    const { history, verdict } = yield* run(traits, manyKeys)
    assert.deepInclude(verdict, { valid: true, complete: true })
    assert.isAbove(Math.max(...(history.epilogue?.reads ?? []).map(({ completed }) => completed)), 25_000)
  })
)

const keysOf = (operations: Report.Report["history"]["operations"], f: string) =>
  new Set(
    operations
      .flatMap(({ request }) => (request as { txn?: Array<Step> }).txn ?? [])
      .flatMap((step) => (step[0] === f ? [step[1]] : []))
  )

it.effect("each node reads 200 keys from all parts of a long run, in transactions of the usual length", () =>
  Effect.gen(function* () {
    const workload = txnRwRegister({ consistencyModels: ["read-uncommitted"], maxWritesPerKey: 1, maxTxnLength: 3 })
    const { history } = yield* run({}, workload, 500)
    const written = [...keysOf(history.operations, "w")]
    const reads = (history.epilogue?.reads ?? []).filter(({ node }) => node === "n1")
    const read = keysOf(reads, "r")
    assert.isAbove(written.length, 400)
    assert.deepStrictEqual([read.size, reads.length], [200, 67])
    assert.includeMembers([...read], [written[0], written.at(-1)])
  })
)

it.effect.each([1, 3])("nodes that time out beyond %i reads get final reads of that length, and pass", (maxReads) =>
  Effect.gen(function* () {
    const { history, verdict } = yield* run({ maxReads }, weak, 200)
    assert.deepInclude(verdict, { valid: true, complete: true })
    const lengths = history.epilogue?.reads.map(({ request }) => (request as { txn?: Array<Step> }).txn?.length ?? 0)
    assert.strictEqual(Math.max(...(lengths ?? [])), maxReads)
  })
)

it.effect("under strict serializability there are no final reads", () =>
  Effect.map(run({}, txnRwRegister()), ({ history }) => assert.isUndefined(history.epilogue))
)
