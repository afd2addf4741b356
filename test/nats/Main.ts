/**
 * `npm run bench -- trials`: the long versions of the recovery trials, with timings. `npm run bench -- trials killed`
 * runs those whose description contains that word.
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as NodeServices from "@effect/platform-node/NodeServices"
import * as Effect from "effect/Effect"
import type * as Scope from "effect/Scope"
import * as Stdio from "effect/Stdio"
import { printTable } from "../tools/Results.ts"
import * as Trials from "./Trials.ts"

type Services = NodeServices.NodeServices | Scope.Scope

interface Trial {
  readonly what: string
  /** Returns the measurement, formatted. */
  readonly run: Effect.Effect<string, Error, Services>
}

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`
const converged = (ms: number): string => `converged ${seconds(ms)} later`
const times = (factor: number): string => `${factor.toFixed(2)} ×`

const kills = 1000

const trials: ReadonlyArray<Trial> = [
  {
    what: "a node joins a quiet cluster of 20,000 values",
    run: Effect.map(Trials.joining(20_000), (ms) => `has all after ${seconds(ms)}`)
  },
  {
    what: "three servers with TLS are away for 5 s while applications add",
    run: Effect.map(Trials.serversAway(5000, 1), converged)
  },
  {
    what: "a node is stopped for 12 s while others add",
    run: Effect.map(Trials.stopped(12_000), converged)
  },
  {
    what: "two of three servers are killed",
    run: Effect.map(
      Trials.serversKilled,
      ({ answeringMs, convergedMs }) => `every node answers after ${seconds(answeringMs)}; ${converged(convergedMs)}`
    )
  },
  {
    what: "two servers are cut off from each other for 10 s",
    run: Effect.map(Trials.partitioned(10_000), converged)
  },
  {
    what: "a node is killed and restarted 20 times in a row",
    run: Effect.map(Trials.restarted(20), (longest) => `${converged(longest)} at most`)
  },
  {
    what: "acknowledged broadcasts a second, beside a bare echo",
    run: Effect.map(
      Trials.compared(20_000, 5),
      ({ p99Ratio, rateRatio }) => `${times(rateRatio)}; 99th percentile ${times(p99Ratio)}`
    )
  },
  {
    what: "a node starts with a million values on disk",
    run: Effect.map(Trials.recovering(1_000_000), seconds)
  },
  {
    what: `nodes are killed ${kills} times under load, all three at once, with --data`,
    run: Effect.map(Trials.killed(Math.ceil(kills / 3)), (count) => `none of ${count} values lost`)
  }
]

const main = Effect.gen(function* () {
  const [word = ""] = yield* (yield* Stdio.Stdio).args
  const rows = trials
    .filter(({ what }) => what.includes(word))
    .map(({ run, what }) =>
      Effect.scoped(run).pipe(
        Effect.catchCause((cause) => Effect.as(Effect.logError(cause), "failed")),
        Effect.map((measured) => [what, measured])
      )
    )
  yield* printTable(["trial", "measured"], rows)
})

main.pipe(Effect.provide(NodeServices.layer), NodeRuntime.runMain)
