/**
 * A scenario of `npm run bench -- repair`, and the steps that scenarios share.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import { nowMs } from "../Clock.ts"
import type { Client } from "../Nodes.ts"
import { poll, within } from "../Processes.ts"
import { formatNumber } from "../../Results.ts"
import type * as Benchmark from "../Benchmark.ts"
import { untilIdle } from "../Usage.ts"

export interface Options {
  readonly dist: string
  /** The factor for the sizes of sets. */
  readonly scale: number
  readonly seconds: number
  readonly idleSeconds: number
  readonly deadlineSeconds: number
}

export type Scenario = Benchmark.Scenario<Options>

export const scaled = (count: number, { scale }: Options): number => Math.ceil(count * scale)

export const formatScaled = (count: number, options: Options): string => formatNumber(scaled(count, options))

const startDeadlineSeconds = 300

/** Nodes that are idle for 2 s have finished what they were doing. */
const idleWindowMs = ({ idleSeconds }: Options): number => 1000 * Math.min(2, idleSeconds)

/**
 * Waits until nodes have started, and leaves them idle for a while. V8 collects the garbage of the start-up about 8 s later; that is no
 * cost of repair, and no memory that a node holds.
 */
export const settle = Effect.fnUntraced(
  function* (ready: Effect.Effect<unknown, Error>, pids: ReadonlyArray<number>, options: Options) {
    yield* ready
    yield* untilIdle(pids, idleWindowMs(options))
    yield* Effect.sleep(1000 * options.idleSeconds - idleWindowMs(options))
    yield* untilIdle(pids, idleWindowMs(options))
  },
  within(startDeadlineSeconds, "the nodes to start and become idle")
)

/**
 * Waits until a node has `valueCount` values, and then until the processes `pids` are idle, but not beyond the deadline. `seconds` is
 * the time of the first part.
 */
export const untilRepaired = Effect.fnUntraced(function* (
  node: { readonly client: Client; readonly name: string; readonly valueCount: number },
  pids: ReadonlyArray<number>,
  options: Options
) {
  const startMs = nowMs()
  let completeAtMs: number | undefined
  const outcome = yield* Effect.gen(function* () {
    yield* poll(Effect.timeout(node.client.count(node.name), "2 seconds"), (count) => count >= node.valueCount)
    completeAtMs = nowMs()
    yield* untilIdle(pids, idleWindowMs(options))
  }).pipe(Effect.timeoutOption(options.deadlineSeconds * 1000))
  return { seconds: ((completeAtMs ?? nowMs()) - startMs) / 1000, timeouts: Option.isNone(outcome) ? 1 : 0 }
})
