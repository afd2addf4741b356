/**
 * In-memory stores that reply at once, and correctly unless a fault is injected.
 */
import type { TxnStep } from "../../../src/harness/checker/txn/Steps.ts"
import type * as Random from "effect/Random"
import { key as identity, type Value } from "../../../src/node/protocol/Value.ts"
import type { RawBody } from "../../../src/node/protocol/Wire.ts"
import type { Answer } from "./Drive.ts"

/** The messages that a poll shows of a key, each with its offset. */
export type Shown = ReadonlyArray<readonly [offset: number, msg: unknown]>

const entries = (fields: unknown): ReadonlyArray<[string, unknown]> => Object.entries(Object(fields))

/** Logs for `kafka`. Polls show five messages of a key at a time; `show` may change them. */
export const logs = (show = (messages: Shown): Shown => messages): Answer => {
  const all = new Map<unknown, Array<unknown>>()
  const committed = new Map<string, unknown>()
  return (body): RawBody => {
    switch (body["type"]) {
      case "send": {
        const log = all.get(body["key"]) ?? []
        all.set(body["key"], log)
        return { type: "send_ok", offset: log.push(body["msg"]) - 1 }
      }
      case "poll": {
        const polled = entries(body["offsets"]).flatMap(([key, from]) => {
          const messages = (all.get(key) ?? []).map((msg, offset) => [offset, msg] as const)
          const next = messages.slice(Number(from), Number(from) + 5)
          return next.length === 0 ? [] : [[key, show(next)]]
        })
        return { type: "poll_ok", msgs: Object.fromEntries(polled) }
      }
      case "commit_offsets":
        for (const [key, offset] of entries(body["offsets"])) committed.set(key, offset)
        return { type: "commit_offsets_ok" }
      default:
        return { type: "list_committed_offsets_ok", offsets: Object.fromEntries(committed) }
    }
  }
}

const refuse = (code: number, text: string): RawBody => ({ type: "error", code, text })

/** Registers for `lin-kv`. */
export const registers = (): Answer => {
  const all = new Map<unknown, unknown>()
  return ({ from, key, to, type, value }): RawBody => {
    if (type === "write") {
      all.set(key, value)
      return { type: "write_ok" }
    }
    if (!all.has(key)) return refuse(20, "missing")
    if (type === "read") return { type: "read_ok", value: all.get(key) }
    if (all.get(key) !== from) return refuse(22, "another value")
    all.set(key, to)
    return { type: "cas_ok" }
  }
}

/** Registers and lists for transactions, which run serially. */
export const transactions = (): Answer => {
  const all = new Map<string, Value>()
  const perform = ([f, key, value]: TxnStep): TxnStep => {
    const name = identity(key)
    const before = all.get(name) ?? null
    if (f === "r") return [f, key, before]
    all.set(name, f === "w" ? value : [...(Array.isArray(before) ? before : []), value])
    return [f, key, value]
  }
  return ({ txn }): RawBody => ({ type: "txn_ok", txn: (txn as ReadonlyArray<TxnStep>).map(perform) })
}

/** Wraps a store so that `share` of the requests get no reply. Every second one of those still takes effect. */
export const silent = (answer: Answer, share: number, random: Random.Random): Answer => {
  let count = 0
  return (body) => {
    if (random.nextDoubleUnsafe() >= share) return answer(body)
    if (++count % 2 === 0) answer(body)
    return undefined
  }
}
