/**
 * Logs why a port has reset a connection. The client cannot be told, so the log is the only place to find out.
 *
 * The first few resets of a second get a line each. The others are counted, and get one line for each reason.
 */
import * as Effect from "effect/Effect"
import { maxPerSecond } from "../../node/runtime/diagnostics/LogRateLimit.ts"
import type { ListenError } from "../ListenError.ts"
import { limits } from "./Limits.ts"

const stalledFor = (ms: number): string => `the client has read too little or nothing for ${ms / 1000} s`

const explanations = {
  stalled: `${stalledFor(limits.sendTimeoutMs)}; it must read at least 10 kB a second`,
  displaced: `${stalledFor(limits.displaceAfterMs)}, and a new client needs its place, because the node is at its limit of connections, watchers or announcements`,
  behind:
    "the client is too far behind, and the old values that it has yet to read take too much memory; read faster, or raise --max-memory-mb",
  surplus: `the port has ${limits.connections} connections, its limit, and further ones keep arriving`
}

/** Why a connection is reset. */
export type Reason = keyof typeof explanations

/** Logs a reset. `client` describes the connection. */
export type Log = (client: string, reason: Reason) => void

/** Makes the log of one port. The counts of suppressed lines are logged within a second, or when the scope closes. */
export const make = Effect.fnUntraced(function* (port: ListenError["server"]) {
  const run = Effect.runForkWith(yield* Effect.context<never>())
  const warn = (what: string, reason: Reason): void =>
    void run(Effect.logWarning(`the ${port} port has reset ${what}: ${explanations[reason]}`))
  const suppressed = new Map<Reason, number>()
  let loggedCount = 0

  const summarize = Effect.sync(() => {
    for (const [reason, count] of suppressed) warn(`${count} more connection${count === 1 ? "" : "s"}`, reason)
    suppressed.clear()
    loggedCount = 0
  })
  yield* Effect.addFinalizer(() => summarize)
  yield* Effect.forkScoped(Effect.forever(Effect.delay(summarize, "1 second")))

  return ((client, reason) => {
    loggedCount++
    if (loggedCount <= maxPerSecond) warn(`the connection of ${client}`, reason)
    else suppressed.set(reason, (suppressed.get(reason) ?? 0) + 1)
  }) satisfies Log
})
