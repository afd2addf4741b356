/**
 * When V8 optimises the code of a node, or of `test` once that is warm.
 *
 * Node 20 does so early. At the load of an exercise that takes a tenth of a node's processor time, which it never wins back, and all
 * nodes of a machine do it in the same second. Code that is really hot is still optimised if it has to run sixteen times as long first.
 */
import * as Effect from "effect/Effect"

/** How many bytes of bytecode a function runs before it is optimised. V8's own default is 66 KiB. */
const budget = 16 * 66 * 1024

/** Puts optimisation off. Other versions of V8 have other flags, and are left as they are. So is a Node that was given flags. */
export const putOff = Effect.gen(function* () {
  // oxlint-disable-next-line no-restricted-globals -- Effect does not tell
  const { execArgv, versions } = process
  if (!versions.v8.startsWith("11.3.") || execArgv.length > 0) return
  // Only now, because loading it would delay every start.
  const { setFlagsFromString } = yield* Effect.promise(() => import("node:v8"))
  setFlagsFromString(`--interrupt-budget=${budget}`)
})
