import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import { makeSlots } from "../../../src/service/http/EventStreams.ts"
import type { Client } from "../../../src/service/http/Stalls.ts"

const client: Client = { stalledMs: () => 0, reset: constVoid }

it.effect("each event stream that is pipelined on one connection takes its own slot, and frees only that slot", () =>
  Effect.gen(function* () {
    const takeSlot = makeSlots(2, "watchers")
    yield* takeSlot(client)
    yield* Effect.scoped(takeSlot(client))
    yield* takeSlot(client)
    assert.isTrue(yield* Effect.isFailure(takeSlot(client)))
  })
)
