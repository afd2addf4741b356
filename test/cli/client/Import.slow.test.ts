/**
 * `import` of a file that its heap could not hold.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Stream from "effect/Stream"
import { assertMentions } from "../../Mentions.ts"
import { emptyFolder, live, run } from "../../process/Executable.ts"
import { standalone } from "../../service/http/Sidecar.ts"

const env = { NODE_OPTIONS: "--max-old-space-size=64" }

it.live("import takes an array larger than its heap, and writes nothing if the last entry is wrong", () =>
  live(
    Effect.gen(function* () {
      const [fs, file, { get, url }] = [
        yield* FileSystem.FileSystem,
        `${yield* emptyFolder}/keys.json`,
        yield* standalone()
      ]
      const text = "x".repeat(50_000)
      const entries = Array.from(
        { length: 1600 },
        (_, index) => `{"key":"k${index % 1000}","value":[${index},"${text}"]}`
      )
      const importWith = (last: string) =>
        Effect.andThen(
          fs.writeFileString(file, `[${entries.join()},${last}]`),
          run("", { args: ["import", "--url", url, file], env })
        )
      const refused = yield* importWith('{"key":"last"}')
      assert.strictEqual(refused.exitCode, 2)
      assertMentions(refused.stderr, "entry 1601")
      assert.strictEqual((yield* get("/v1/keys/k0")).status, 404)
      assertMentions((yield* importWith('{"key":"last","value":1}')).stdout, "1001 keys")
      assert.match((yield* get("/v1/keys/k0")).text, /^\[1000,/)
    })
  )
)

it.live("a pipe without an end is refused at its limit", () =>
  live(
    Effect.gen(function* () {
      const { url } = yield* standalone()
      const endless = Stream.forever(Stream.make(Buffer.alloc(1 << 20, "\n")))
      const { exitCode, stderr } = yield* run(endless, { args: ["import", "--url", url, "-"], env })
      assert.strictEqual(exitCode, 2)
      assertMentions(stderr, "256 MiB", "file")
    })
  )
)
