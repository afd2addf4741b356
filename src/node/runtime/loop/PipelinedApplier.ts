/**
 * Applies the steps on input lines while a node with a disk shuts down.
 *
 * A running node reads on only after the fsync for which a step's messages wait. A backlog of 100 chunks then takes 100
 * commits, which a slow disk cannot finish before the process is killed. So a leaving node reads on at once, and each
 * commit stores all that the node has read during the previous commit. The steps stay short, so heartbeats and
 * acknowledgements keep flowing, and the peers keep waiting.
 */
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as HeapSize from "../../protocol/HeapSize.ts"
import type { Line } from "../../protocol/Lines.ts"
import { ErrorCode } from "../../protocol/Message.ts"
import type { Outgoing } from "../../protocol/Wire.ts"
import * as Journal from "../persistence/Journal.ts"
import { errorType } from "../step/Turn.ts"
import * as PlainData from "../transport/PlainData.ts"
import { Transport } from "../transport/Transport.ts"
import type { Apply } from "./Applier.ts"
import type { Stepper, Taken } from "./Stepper.ts"
import type { Tasks } from "./Tasks.ts"

/** Backpressure: the node stops reading while the lines and messages that wait for the disk take more than this. */
const maxWaitingBytes = 16 * 1024 * 1024

/** About what a waiting step takes besides its lines and messages. */
const overheadBytes = 4096

/** Applies the step that was taken on these lines. Returns when the node may read on. */
export type ApplyPipelined = (taken: Taken, lines: ReadonlyArray<Line>) => Effect.Effect<void>

const isRefusal = ({ body }: Outgoing): boolean =>
  body.type === errorType && body["code"] === ErrorCode.temporarilyUnavailable

/** Makes the function that applies the steps of a leaving node, in their order. */
export const make = Effect.fnUntraced(function* (
  apply: Apply,
  { supervise }: Stepper,
  { fork }: Tasks
): Effect.fn.Return<ApplyPipelined, never, Transport> {
  const journal = yield* Journal.Journal
  const transport = yield* Transport
  let latest: Fiber.Fiber<void> | undefined
  let waitingBytes = 0

  const afterCommit = Effect.fnUntraced(function* (effects: Effect.Effect<void>, previous: typeof latest) {
    // Wait first for the commit, and then for the previous step. `synced` covers all records so far, so a later call
    // would also wait for the records of later steps.
    yield* journal.synced
    if (previous !== undefined) yield* Fiber.await(previous)
    yield* effects
  })

  return Effect.fnUntraced(function* (taken, lines) {
    const { turn } = taken
    const refusals = turn.messages.filter(isRefusal)
    const messages = turn.messages.filter((message) => !isRefusal(message))
    const awaitsJournal = false
    const effects = apply(taken, awaitsJournal, messages)
    latest = yield* fork(supervise(afterCommit(effects, latest)))
    // A refusal promises nothing, so it need not wait for a disk that may hang. Its client can then ask another node.
    if (refusals.length > 0) yield* supervise(PlainData.send(transport, refusals))
    waitingBytes += overheadBytes + HeapSize.of(lines) + HeapSize.of(messages)
    if (waitingBytes <= maxWaitingBytes) return
    waitingBytes = 0
    yield* Fiber.await(latest)
  })
})
