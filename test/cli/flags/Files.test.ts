import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import * as Redacted from "effect/Redacted"
import * as NodeNameFlags from "../../../src/cli/flags/NodeNameFlags.ts"
import * as Sidecar from "../../../src/cli/flags/Sidecar.ts"

const withUtf16File = (text: string) =>
  Effect.provide(FileSystem.layerNoop({ readFile: () => Effect.succeed(Buffer.from(`\uFEFF${text}`, "utf16le")) }))

describe("a file that PowerShell has written in UTF-16", () => {
  it.effect("--http-token-file reads a token in UTF-16", () =>
    Sidecar.readToken("token").pipe(
      Effect.map((token) => assert.strictEqual(Redacted.value(token), "secret")),
      withUtf16File("secret\r\n")
    )
  )

  it.effect("--nodes-file reads names in UTF-16", () =>
    NodeNameFlags.resolve({
      node: [],
      node_count: Option.none(),
      nodes: Option.none(),
      nodes_file: Option.some("nodes")
    }).pipe(
      Effect.map(({ names }) => assert.deepStrictEqual(names, ["a", "b"])),
      withUtf16File("a\r\nb\r\n")
    )
  )
})
