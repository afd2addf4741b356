/**
 * Runs the client commands against a node's HTTP port.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Sink from "effect/Sink"
import * as Stdio from "effect/Stdio"
import * as Stream from "effect/Stream"
import { run } from "../CommandLine.ts"

/** Runs a command in this process. */
export const ask = Effect.fnUntraced(function* (
  url: string,
  args: ReadonlyArray<string>,
  { input = "", isTerminal = false } = {}
) {
  let printed = ""
  const stdio = Stdio.layerTest({
    stdin: Stream.encodeText(Stream.make(input)),
    stdout: () => Sink.forEach((chunk) => Effect.sync(() => (printed += String(chunk)))),
    stdoutIsTerminal: Effect.succeed(isTerminal)
  })
  const { exitCode, stderr, stdout } = yield* Effect.provide(run(args, { MAELSTROM_GOSSIP_URL: url }), stdio)
  return { exitCode, stderr, stdout: printed + stdout }
})

/** The output of a command that must succeed. */
export const outputOf = (...args: Parameters<typeof ask>) =>
  Effect.map(ask(...args), ({ exitCode, stderr, stdout }) => {
    assert.strictEqual(exitCode, 0, stderr)
    return stdout
  })

export const jsonLines = (...values: ReadonlyArray<unknown>): string =>
  values.map((value) => `${JSON.stringify(value)}\n`).join("")

export const numbered = (count: number) =>
  Array.from({ length: count }, (_, index) => ({ key: `k/${index}`, value: index }))
