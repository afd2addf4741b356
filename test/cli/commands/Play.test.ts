/**
 * The `play` command: when it opens the playground in a browser, and when it only prints the URL.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, layer } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as PlatformError from "effect/PlatformError"
import * as Stdio from "effect/Stdio"
import type * as ChildProcess from "effect/process/ChildProcess"
import * as ChildProcessSpawner from "effect/process/ChildProcessSpawner"
import { run } from "../CommandLine.ts"

/** Runs `play` with a spawner that always fails. Returns, for each attempted command, whether it was given the URL. */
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
    "with a display in %s, the playground is opened and its URL is printed",
    (name) =>
      Effect.gen(function* () {
        assert.deepStrictEqual(yield* play(true, { [name]: ":0" }), [true])
      })
  )

  it.effect.skipIf(process.platform !== "linux")("without a display, no browser is started", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* play(true, {}), [])
      assert.deepStrictEqual(yield* play(true, { DISPLAY: "" }), [])
    })
  )

  it.effect("if stdout is not a terminal, no browser is started", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* play(false, { DISPLAY: ":0" }), [])
    })
  )
})
