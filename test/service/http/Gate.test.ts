/** What a node in its initial sync answers over HTTP. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Ref from "effect/Ref"
import { Self } from "../../../src/node/runtime/loop/Self.ts"
import * as Availability from "../../../src/node/runtime/cluster/Availability.ts"
import * as State from "../../../src/node/runtime/step/State.ts"
import * as Readiness from "../../../src/node/runtime/cluster/Readiness.ts"
import * as Gate from "../../../src/service/http/Gate.ts"
import type { Response } from "../../../src/service/http/Responses.ts"
import type { Route } from "../../../src/service/http/Router.ts"

it.effect.each([
  { name: "list", status: 200, isRefused: true },
  { name: "removePrefix", status: 200, isRefused: true },
  { name: "put", status: 200, isRefused: false },
  { name: "read", status: 200, isRefused: true },
  { name: "get", status: 404, isRefused: true },
  { name: "get", status: 200, isRefused: false }
])(
  "during the initial sync, a $name request that would get status $status is refused: $isRefused",
  ({ isRefused, name, status }) =>
    Effect.gen(function* () {
      for (const isInitialSyncDone of [false, true]) {
        const assessed = Readiness.catchingUp("behind")
        const availability = Availability.decide({ ...Availability.current, assessed, isInitialSyncDone })
        const health = { notCurrent: assessed.reason, undelivered: 0, isDraining: false }
        const state = yield* Ref.make<State.State>({ ...State.initial, availability, health })
        const { pass } = yield* Effect.provideService(Gate.make, State.NodeState, state)
        const answer = pass({ method: "GET", name } as Route, () => Effect.succeed({ status } as Response))
        const outcome = yield* Effect.match(answer, { onFailure: ({ _tag }) => _tag, onSuccess: (sent) => sent.status })
        assert.strictEqual(outcome, isRefused && !isInitialSyncDone ? "Unavailable" : status)
      }
    }).pipe(Effect.provide(Self.layer))
)
