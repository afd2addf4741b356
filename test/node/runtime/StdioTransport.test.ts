/**
 * How messages are written to standard output.
 */
import { assert, it } from "@effect/vitest"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Logger from "effect/Logger"
import * as PlatformError from "effect/PlatformError"
import * as Sink from "effect/Sink"
import * as Stdio from "effect/Stdio"
import * as Stream from "effect/Stream"
import * as TestConsole from "effect/testing/TestConsole"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import * as Node from "../../../src/node/runtime/loop/Node.ts"
import { Transport } from "../../../src/node/runtime/transport/Transport.ts"
import * as StdioTransport from "../../../src/node/runtime/transport/StdioTransport.ts"
import { print } from "../../../src/node/protocol/JsonText.ts"
import { init, message } from "./Cluster.ts"

it.effect(
  "a burst of reads is written in batches, because all replies together may exceed the maximum string length",
  () =>
    Effect.gen(function* () {
      const value = "v".repeat(100_000)
      const reads = Array.from({ length: 100 }, (_, id) => message({ type: "read", msg_id: id }))
      const input = [init(1), message({ type: "broadcast", message: value }), ...reads].map(print).join("\n")
      const pieces: Array<number> = []
      const stdio = Stdio.layerTest({
        stdin: Stream.encodeText(Stream.succeed(input)),
        stdout: () => Sink.forEach((piece: string | Uint8Array) => Effect.sync(() => pieces.push(piece.length)))
      })
      yield* Node.run(Gossip.layer).pipe(Effect.provide(Layer.provide(StdioTransport.layer, stdio)))
      assert.isAbove(
        pieces.reduce((sum, length) => sum + length, 0),
        reads.length * value.length
      )
      for (const length of pieces) assert.isBelow(length, 2 ** 20 + 2 * value.length)
    })
)

it.effect("a node whose output or input fails ends with OutputClosed or InputFailed, which has the cause", () =>
  Effect.gen(function* () {
    const cause = PlatformError.systemError({ _tag: "Unknown", module: "Stdio", method: "read or write" })
    const end = (stdio: Parameters<typeof Stdio.layerTest>[0]) =>
      Node.run(Gossip.layer).pipe(
        Effect.provide(Layer.provide(StdioTransport.layer, Stdio.layerTest(stdio))),
        Effect.flip,
        Effect.map((error) => [error._tag, "cause" in error && error.cause])
      )
    const stdin = Stream.concat(Stream.encodeText(Stream.succeed(`${print(init(1))}\n`)), Stream.never)
    assert.deepStrictEqual(yield* end({ stdin, stdout: () => Sink.fail(cause) }), ["OutputClosed", cause])
    assert.deepStrictEqual(yield* end({ stdin: Stream.fail(cause) }), ["InputFailed", cause])
  })
)

it.effect("a body that was mutated since it was last sent is printed with its current contents", () =>
  Effect.gen(function* () {
    const counts: Array<unknown> = []
    const stdio = Stdio.layerTest({
      stdout: () =>
        Sink.forEach((line: string | Uint8Array) =>
          Effect.sync(() => counts.push(JSON.parse(Buffer.from(line).toString()).body.count))
        )
    })
    const body = { type: "count", count: 0 }
    yield* Transport.use(({ send }) =>
      Effect.forEach([1, 2, 3], (count) => {
        body.count = count
        return send([{ src: "n1", dest: "c1", body, in_reply_to: undefined, msg_id: count }])
      })
    ).pipe(Effect.provide(Layer.provide(StdioTransport.layer, stdio)))
    assert.deepStrictEqual(counts, [1, 2, 3])
  })
)

it.effect.each([Logger.defaultLogger, Logger.consoleJson, Logger.consolePretty()])(
  "the log and Console.log go to standard error, whichever console logger the program has (%#)",
  (logger) =>
    Effect.gen(function* () {
      yield* Effect.all([Effect.log("logged"), Console.log("printed"), Console.table(["tabled"])]).pipe(
        Effect.provide(Layer.provide(StdioTransport.layer, Stdio.layerTest({}))),
        Effect.provideService(Logger.CurrentLoggers, new Set([logger]))
      )
      assert.isEmpty(yield* TestConsole.logLines)
      assert.match((yield* TestConsole.errorLines).join(), /logged.*printed.*tabled/s)
    })
)

it.effect("the log goes to standard error also if a transport wraps this one", () =>
  Effect.gen(function* () {
    const wrapper = Layer.effect(
      Transport,
      Transport.useSync((stdio) => ({ ...stdio }))
    )
    yield* Node.run(Layer.effectDiscard(Effect.log("logged"))).pipe(
      Effect.provide(wrapper.pipe(Layer.provide(StdioTransport.layer), Layer.provide(Stdio.layerTest({})))),
      Effect.provideService(Logger.CurrentLoggers, new Set([Logger.defaultLogger]))
    )
    assert.isEmpty(yield* TestConsole.logLines)
    assert.include((yield* TestConsole.errorLines).join(), "logged")
  })
)
