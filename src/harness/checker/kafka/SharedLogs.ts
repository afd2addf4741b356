/**
 * Finds nodes that poll each other's messages without having been sent anything. See ../SharedState.ts.
 */
import { key as canonical, type Value } from "../../../node/protocol/Value.ts"
import type { History } from "../../history/History.ts"
import type { Finding } from "../Finding.ts"
import * as SharedState from "../SharedState.ts"
import type { LogOperation } from "./LogOrder.ts"

const nameOf = (key: string, msg: Value): string => `message ${canonical(msg)} of key ${canonical(key)}`

const findLeaks = SharedState.byName<LogOperation>(
  (one) => (one.f === "send" ? [nameOf(one.request.key, one.request.msg)] : []),
  (one) =>
    Object.entries(one.f === "poll" ? (one.reply?.msgs ?? {}) : {}).flatMap(([key, messages]) =>
      messages.map(([, msg]) => nameOf(key, msg))
    )
)

/** Reports the first such node. */
export const find = (history: History<LogOperation>): ReadonlyArray<Finding> => SharedState.find(history, findLeaks)
