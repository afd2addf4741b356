/** What happens once, before a node's loop: the node builds its layers, finds its services, and checks them. */
import * as Effect from "effect/Effect"
import type * as Layer from "effect/Layer"
import * as LogToStderr from "../diagnostics/LogToStderr.ts"
import { Transport } from "../transport/Transport.ts"
import { adopt } from "./Adoption.ts"
import * as EffectCopies from "./EffectCopies.ts"
import * as EngineCheck from "./EngineCheck.ts"
import * as Lifecycle from "./Lifecycle.ts"
import * as Placement from "./Placement.ts"

/** A transport that wraps `StdioTransport` hides the services with which that layer redirects the log. */
const keepLogOffProtocol = <A, E, R>(node: Effect.Effect<A, E, R>): Effect.Effect<A, E, R | Transport> =>
  Transport.use(({ usesStdout }) => (usesStdout === true ? Effect.provide(node, LogToStderr.layer) : node))

/** Sets a node up from its layers, and then runs its loop. Dies before the loop begins if the setup is invalid. */
export const run = <E, R, ROut, E2, RIn>(
  layers: Layer.Layer<ROut, E2, RIn>,
  loop: Effect.Effect<void, E, R>
): Effect.Effect<void, E | E2, Transport | RIn | Exclude<R, ROut>> => {
  const checkedLoop = Effect.flatMap(Placement.settle(adopt), (services) => Effect.provideContext(loop, services))
  const checks = Effect.andThen(EngineCheck.check, EffectCopies.checkRuntime)
  return keepLogOffProtocol(Effect.andThen(checks, Lifecycle.provide(checkedLoop, layers)))
}
