/** A final read asks no more of a node than a transaction of the run has got from the cluster. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { txnRwRegister } from "../../../src/harness/workload/TxnRwRegister.ts"
import * as Stubs from "./Stubs.ts"

type Step = [f: string, key: number, value: number | null]

/** Registers in which the largest value wins. A transaction with more than `maxReads` reads gets error 0 (timeout). */
const store =
  (maxReads: number): Stubs.Stub =>
  ({ peers, reply, send }) => {
    const values = new Map<number, number>()
    const write = (key: number, value: number) => values.set(key, Math.max(value, values.get(key) ?? value))
    return (request) => {
      const { key, msg_id, type, value } = request.body
      if (type === "init") return reply(request)
      if (type === "copy") return void write(Number(key), Number(value))
      const asked = request.body["txn"] as Array<Step>
      const readCount = asked.filter(([f]) => f === "r").length
      if (readCount > maxReads) return send(request.src, { type: "error", code: 0, in_reply_to: msg_id })
      const txn = asked.map(([f, name, written]) => {
        if (written === null) return [f, name, values.get(name) ?? null]
        write(name, written)
        for (const peer of peers) send(peer, { type: "copy", key: name, value: written })
        return [f, name, written]
      })
      reply(request, { txn })
    }
  }

const weak = txnRwRegister({ consistencyModels: ["read-uncommitted"] })

it.effect.each([1, 3])("nodes that time out beyond %i reads get final reads of that length, and pass", (maxReads) =>
  Effect.gen(function* () {
    const { history, verdict } = yield* Stubs.run(weak, store(maxReads), { time_limit: 2000, quiet: 1000, rate: 200 })
    assert.deepInclude(verdict, { valid: true, complete: true })
    const lengths = history.epilogue?.reads.map(({ request }) => (request as { txn?: Array<Step> }).txn?.length ?? 0)
    assert.strictEqual(Math.max(...(lengths ?? [])), maxReads)
  })
)
