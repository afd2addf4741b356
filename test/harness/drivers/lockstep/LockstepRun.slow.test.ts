/**
 * Node.js programs in virtual time. Those in other languages have a suite of their own.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../../../Mentions.ts"
import { conformance, nodeFolder, observations, runEcho, waysOfWaiting } from "./Conformance.ts"

describe("a run in lock-step", () => {
  conformance("CommonJS", () => `${nodeFolder}/probe.cjs`)
  conformance("an ES module", () => `${nodeFolder}/probe.mjs`)

  waysOfWaiting(
    `${nodeFolder}/waits.cjs`,
    "gzip brotli streams webStreams digest pbkdf2 files lookup import wasm ports signal server notify childSync " +
      "wait100 waitAsync100 abort100 context100",
    {
      child: "child process",
      worker: "worker",
      connection: "TCP",
      datagram: "UDP",
      watch: "files",
      stdinHandle: "standard input"
    }
  )

  it.live("an import waits for the thread of the module hooks", () =>
    Effect.gen(function* () {
      const hooks = `data:text/javascript,import { register } from "node:module"; register("data:text/javascript,")`
      const args = ["--import", hooks, `${nodeFolder}/waits.cjs`, "import"]
      const history = yield* runEcho(process.execPath, { args, time_limit: 2000 })
      for (const { tookMs } of observations(history)) assert.strictEqual(tookMs.import, 0)
    })
  )

  it.live("a program that ends without loading the shim is not blamed", () =>
    Effect.gen(function* () {
      const { unsupported } = yield* runEcho(process.execPath, { args: ["--no-such-option", "node.js"] })
      assertMentions(unsupported?.reason, "code 9", "shim")
    })
  )

  it.live("a node that computes without end is named after the limit on real time, although it reads the clock", () =>
    Effect.gen(function* () {
      const { failures = [] } = yield* runEcho(`${nodeFolder}/probe.cjs`, { args: ["hashes"], stepTimeoutMs: 2000 })
      assertMentions(failures[0]?.text, "never waits", "of real time")
    })
  )

  it.live("a program that speaks the protocol needs no shim", () =>
    Effect.gen(function* () {
      const all = observations(yield* runEcho(`${nodeFolder}/speaks.sh`, { speaksLockstep: true, rate: 1 }))
      assert.isAbove(all.length, 1)
      for (const { now_ns, sent } of all) assert.closeTo((now_ns - all[0].now_ns) / 1e6, sent - all[0].sent, 0.001)
    })
  )
})
