/**
 * The log of nodes that share a process.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Logger from "effect/Logger"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { simulateCounting } from "./Counting.ts"

const greeting = Layer.effectDiscard(Effect.logInfo("greeted"))

it.effect.each([
  ["a simulation", Effect.orDie(Effect.asVoid(simulateCounting(greeting, { time_limit: 100 })))],
  ["a TestCluster", Effect.orDie(Effect.provide(Effect.void, TestCluster.layer(greeting, { nodes: 3, seed: 1 })))]
] as const)("each log line of %s names its node", ([, run]) =>
  Effect.gen(function* () {
    const lines: Array<string> = []
    yield* Effect.provide(run, Logger.layer([Logger.map(Logger.formatLogFmt, (line) => lines.push(line))]))
    assert.sameMembers(
      lines.map((line) => /greeted node=(\w+)/.exec(line)?.[1]),
      ["n0", "n1", "n2"]
    )
  })
)
