/**
 * Recovers requests and replies from the `:value`s that Maelstrom's clients record in a Jepsen history.
 *
 * It only moves values into fields. The workload's schemas check them afterwards.
 */
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import type { RawBody } from "../../node/protocol/Wire.ts"
import type * as Workloads from "../workload/Workloads.ts"
import { keyName } from "./Edn.ts"

/** The values of an operation. */
export interface Values {
  readonly f: string
  /** The value of its invocation. */
  readonly value: unknown
  /** The value of its completion; undefined unless that is `:ok`. */
  readonly result: unknown
}

/** The bodies of an operation's request and reply, without their types. */
export interface Bodies {
  readonly request: RawBody
  readonly reply: RawBody
}

const bodies = (request: RawBody, reply: RawBody = {}): Result.Result<Bodies, string> =>
  Result.succeed({ request, reply })

const expected = (shape: string): Result.Result<Bodies, string> => Result.fail(`value: expected ${shape}`)

const isList = (value: unknown): value is ReadonlyArray<unknown> => Array.isArray(value)

const isPair = (value: unknown): value is readonly [unknown, unknown] => isList(value) && value.length === 2

/** Whether the values of a register's operation have the form `[key value]`. Knossos's histories have no keys. */
export const hasKey = ({ f, value }: Values): boolean => isPair(value) && (f !== "cas" || isPair(value[1]))

const register = (key: unknown, { f, result, value }: Values): Result.Result<Bodies, string> => {
  if (f === "read") return bodies({ key }, { value: result })
  if (f !== "cas") return bodies({ key, value })
  return isPair(value) ? bodies({ key, from: value[0], to: value[1] }) : expected("[from to] for a cas")
}

const keyedRegister = ({ f, result = [null, null], value }: Values): Result.Result<Bodies, string> =>
  isPair(value) && isPair(result)
    ? register(value[0], { f, value: value[1], result: result[1] })
    : expected("[key value], as in the first operation")

/** The arguments of the only micro-operation in a value such as `[[:send "k" 7]]`. */
const argumentsOf = (f: string, value: unknown): ReadonlyArray<unknown> | undefined => {
  const [only] = isList(value) && value.length === 1 ? value : []
  return isList(only) && only[0] === f ? only.slice(1) : undefined
}

const kafka = ({ f, result, value }: Values): Result.Result<Bodies, string> => {
  switch (f) {
    case "send": {
      const [key, msg] = argumentsOf(f, value) ?? []
      if (msg === undefined) return expected("[[:send key message]]")
      if (result === undefined) return bodies({ key: keyName(key), msg })
      const [, sent] = argumentsOf(f, result) ?? []
      return isPair(sent)
        ? bodies({ key: keyName(key), msg }, { offset: sent[0] })
        : expected("[[:send key [offset message]]]")
    }
    case "poll": {
      const polled = result === undefined ? [] : argumentsOf(f, result)
      const msgs = polled?.[0] ?? {}
      if (polled === undefined || !Predicate.isObject(msgs)) return expected("[[:poll {key [[offset message] …]}]]")
      return bodies({}, { msgs: Object.fromEntries(Object.entries(msgs).map(([key, pairs]) => [key, pairs ?? []])) })
    }
    case "assign":
      return isList(value) ? bodies({ keys: value.map(keyName) }) : expected("a list of keys")
    default:
      return bodies({})
  }
}

/**
 * Builds the request and reply bodies of an operation for this workload. `isKeyed` is the result of {@link hasKey} for
 * the history's first operation. As in Clojure, `nil` counts as an empty list.
 */
export const toBodies = (workload: Workloads.Name, values: Values, isKeyed: boolean): Result.Result<Bodies, string> => {
  const { f, result, value } = values
  switch (workload) {
    case "broadcast":
      return f === "read" ? bodies({}, { messages: result ?? [] }) : bodies({ message: value })
    case "g-set":
      return f === "read" ? bodies({}, { value: result ?? [] }) : bodies({ element: value })
    case "g-counter":
    case "pn-counter":
      return f === "read" ? bodies({}, { value: result }) : bodies({ delta: value })
    case "echo":
      // The completion holds the whole body of the reply.
      return bodies({ echo: value }, { echo: Predicate.hasProperty(result, "echo") ? result.echo : result })
    case "unique-ids":
      return bodies({}, { id: result })
    case "lin-kv":
      return isKeyed ? keyedRegister(values) : register("register", values)
    case "kafka":
      return kafka(values)
    case "txn-rw-register":
    case "txn-list-append":
      return bodies({ txn: value }, { txn: result ?? [] })
  }
}
