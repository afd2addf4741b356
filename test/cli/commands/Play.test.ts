/**
 * `play`: when it opens the playground in a browser, and when it only prints where it is.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as PlatformError from "effect/PlatformError"
import * as Stdio from "effect/Stdio"
import type * as ChildProcess from "effect/process/ChildProcess"
import * as ChildProcessSpawner from "effect/process/ChildProcessSpawner"
import { run } from "../CommandLine.ts"

/** What `play` prints, and what it starts, on a machine on which no command can be started. */
const play = Effect.fnUntraced(function* (isTerminal: boolean, variables: Readonly<Record<string, string>>) {
  const started: Array<ChildProcess.Command> = []
  const spawner = ChildProcessSpawner.make((command) => {
    started.push(command)
    return PlatformError.systemError({ _tag: "NotFound", module: "ChildProcess", method: "spawn" })
  })
  const written = yield* run(["play"], variables).pipe(
    Effect.provide(Stdio.layerTest({ stdoutIsTerminal: Effect.succeed(isTerminal) })),
    Effect.provideService(ChildProcessSpawner.ChildProcessSpawner, spawner)
  )
  assert.include(written, { exitCode: 0, stderr: "" })
  assert.lengthOf(written.lines, 1)
  const [address = ""] = written.lines
  assert.match(address, /^file:\/\/\/.*\/playground\.html$/)
  return started.map((command) => (command._tag === "StandardCommand" ? command.args.at(-1) === address : false))
})

layer(NodeServices.layer)("the command play", (it) => {
  it.effect.each(["DISPLAY", "WAYLAND_DISPLAY"])(
    "with a display, by %s, the playground is opened, and printed",
    (name) =>
      Effect.gen(function* () {
        assert.deepStrictEqual(yield* play(true, { [name]: ":0" }), [true])
      })
  )

  it.effect.skipIf(process.platform !== "linux")("without a display, nothing is started", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* play(true, {}), [])
      assert.deepStrictEqual(yield* play(true, { DISPLAY: "" }), [])
    })
  )

  it.effect("where a program reads the address, nothing is started", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* play(false, { DISPLAY: ":0" }), [])
    })
  )
})
