/**
 * `npm run trials`: the long versions of the recovery trials, with timings. `npm run trials -- killed` runs those whose
 * description contains that word.
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as NodeServices from "@effect/platform-node/NodeServices"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import type * as Scope from "effect/Scope"
import * as Stdio from "effect/Stdio"
import * as Trials from "./Trials.ts"

type Services = NodeServices.NodeServices | Scope.Scope

interface Trial {
  readonly what: string
  readonly goal: string
  /** Returns the measurement, formatted. */
  readonly run: Effect.Effect<string, Error, Services>
}

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`
const times = (factor: number): string => `${factor.toFixed(2)} ×`

const kills = 1000

const trials: ReadonlyArray<Trial> = [
  {
    what: "a node joins a quiet cluster of 20,000 values",
    goal: "has all within 2 s",
    run: Effect.map(Trials.joining(20_000), seconds)
  },
  {
    what: "the server is away for 5 s while applications add",
    goal: "converged within 5 s after",
    run: Effect.map(Trials.serverAway(5000), seconds)
  },
  {
    what: "a node is stopped for 12 s while others add",
    goal: "converged within 5 s after",
    run: Effect.map(Trials.stopped(12_000), seconds)
  },
  {
    what: "two of three servers are killed",
    goal: "every node answers within 1 s, converged within 5 s",
    run: Effect.map(
      Trials.serversKilled,
      ({ answeringMs, convergedMs }) => `${seconds(answeringMs)}, ${seconds(convergedMs)}`
    )
  },
  {
    what: "two servers are cut off from each other for 10 s",
    goal: "converged within 5 s after",
    run: Effect.map(Trials.partitioned(10_000), seconds)
  },
  {
    what: "a node is killed and restarted 20 times in a row",
    goal: "converged within 5 s each time",
    run: Effect.map(Trials.restarted(20), (longest) => `${seconds(longest)} at most`)
  },
  {
    what: "acknowledged broadcasts a second, beside a bare echo",
    goal: "at least 0.5 ×",
    run: Effect.map(
      Trials.compared(20_000, 5),
      ({ p99Ratio, rateRatio }) => `${times(rateRatio)}; 99th percentile ${times(p99Ratio)}`
    )
  },
  {
    what: "a node starts with a million values on disk",
    goal: "within 10 s",
    run: Effect.map(Trials.recovering(1_000_000), seconds)
  },
  {
    what: `nodes are killed ${kills} times under load, all three at once, with --data`,
    goal: "nothing acknowledged is lost, no message id twice",
    run: Effect.map(Trials.killed(Math.ceil(kills / 3)), (count) => `none of ${count} values lost`)
  }
]

const main = Effect.gen(function* () {
  const [word = ""] = yield* (yield* Stdio.Stdio).args
  for (const { goal, run, what } of trials) {
    if (!what.includes(word)) continue
    const measured = yield* Effect.catchCause(Effect.scoped(run), (cause) =>
      Effect.as(Effect.logError(cause), "failed")
    )
    yield* Console.log(`| ${what} | ${goal} | ${measured} |`)
  }
})

main.pipe(Effect.provide(NodeServices.layer), NodeRuntime.runMain)
