/** `list` and `import` as a backup of the map. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../../Mentions.ts"
import { live } from "../../process/Executable.ts"
import { standalone } from "../../service/http/Sidecar.ts"
import { ask, jsonLines, outputOf } from "./Ask.ts"

it.live("import refuses ttl_ms 0, but skips such an entry of a listing, and leaves its key alone", () =>
  live(
    Effect.gen(function* () {
      const { url } = yield* standalone()
      yield* outputOf(url, ["put", "late", "1"])
      const withLate = (fields: object) => ({
        input: jsonLines({ key: "other", value: 1, ttl_ms: 60_000 }, { key: "late", value: 2, ttl_ms: 0, ...fields })
      })
      const { exitCode, stderr } = yield* ask(url, ["import", "-"], withLate({}))
      assert.strictEqual(exitCode, 2)
      assertMentions(stderr, "line 2", "ttl_ms", "leave it out")
      assert.strictEqual(yield* outputOf(url, ["list", "--keys"]), "late\n")
      assertMentions(yield* outputOf(url, ["import", "-"], withLate({ version: "v" })), "1 key")
      assert.strictEqual(yield* outputOf(url, ["get", "late"]), "1\n")
    })
  )
)

it.live("a listing restores a stored key that an announcement hides, and counts that key once", () =>
  live(
    Effect.gen(function* () {
      const source = yield* standalone()
      const target = yield* standalone()
      yield* outputOf(source.url, ["put", "pay", '"fallback"', "--ttl", "1h"])
      yield* outputOf(source.url, ["put", "zone", "1"])
      for (const key of ["pay", "web"]) yield* (yield* source.announce(key, '"live"')).next
      const listing = yield* outputOf(source.url, ["list"])
      const summaryOf = (lines: string) =>
        lines
          .trimEnd()
          .split("\n")
          .map((line) => JSON.parse(line))
          .map(({ key, node, ttl_ms, value }) =>
            [key, value, node && "announced", ttl_ms && "expires"].filter(Boolean).join()
          )
      assert.deepStrictEqual(summaryOf(listing), [
        "pay,live,announced",
        "pay,fallback,expires",
        "web,live,announced",
        "zone,1"
      ])
      assert.strictEqual(yield* outputOf(source.url, ["list", "--keys"]), "pay\nweb\nzone\n")
      assert.strictEqual(yield* outputOf(source.url, ["list", "--count"]), "3\n")
      yield* outputOf(target.url, ["import", "-"], { input: listing })
      assert.deepStrictEqual(summaryOf(yield* outputOf(target.url, ["list"])), ["pay,fallback,expires", "zone,1"])
    })
  )
)
