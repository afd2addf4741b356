/**
 * The driver in virtual time, on a backend that is not made of layers.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import type * as Driver from "../../../src/harness/drivers/Driver.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as VirtualRun from "../../../src/harness/drivers/VirtualRun.ts"
import { echo } from "../../../src/harness/workload/Echo.ts"

const nodes = ["n0", "n1", "n2"]

/** Nodes that echo every request, except for the mute ones. A node that fails setup aborts the run. */
const backend =
  (mute: ReadonlyArray<string>, unready: Array<string>) =>
  ({ abort }: Driver.Control) =>
    Effect.succeed<Driver.Backend<never>>({
      start: (node, { send }) => ({
        kill: constVoid,
        write: ({ src, text }) => {
          if (mute.includes(node)) return
          const { body } = JSON.parse(text)
          const reply = { type: `${body.type}_ok`, echo: body.echo, in_reply_to: body.msg_id }
          send({ src: node, dest: src, type: reply.type, text: JSON.stringify({ src: node, dest: src, body: reply }) })
        }
      }),
      diagnostics: () => ({ logs: { n0: ["started"] } }),
      onUnready: (all) => {
        unready.push(...all.map(({ node }) => node))
        abort()
      },
      failure: Effect.never
    })

const run = Effect.fnUntraced(function* (mute: ReadonlyArray<string>) {
  const unready: Array<string> = []
  const scenario = { ...Scenario.defaults, node_count: nodes.length }
  const options = { clients: nodes.length, nodes, scenario, clientScheduling: "jepsen", workload: echo } as const
  const { finish } = yield* VirtualRun.start(options, backend(mute, unready), () => Effect.void)
  return { history: yield* finish, unready }
})

describe("a backend in virtual time", () => {
  it.effect("any backend runs the workload in virtual time, and adds its diagnostics to the history", () =>
    Effect.gen(function* () {
      const { history, unready } = yield* run([])
      assert.isEmpty(unready)
      assert.isTrue(echo.check(history).valid)
      assert.sameMembers([...new Set(history.operations.map(({ node }) => node))], nodes)
      assert.deepStrictEqual(history.logs, { n0: ["started"] })
    })
  )

  it.effect("a backend that aborts because a node failed setup ends the run before the workload begins", () =>
    Effect.gen(function* () {
      const { history, unready } = yield* run(["n1"])
      assert.deepStrictEqual(unready, ["n1"])
      assert.isEmpty(history.operations)
    })
  )
})
