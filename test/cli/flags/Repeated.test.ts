import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../../Mentions.ts"
import { live } from "../../process/Executable.ts"
import { ask, outputOf } from "../client/Ask.ts"

it.live.each([
  ["remove", "--prefix"],
  ["rm", "--prefix"],
  ["list", "--prefix"],
  ["watch", "--prefix"],
  ["import - --value 1", "--prefix"],
  ["import - --value 1", "--column"],
  ["put key", "--file"]
] as const)("%s refuses a second, different %s before it asks a node", ([command, flag]) =>
  Effect.map(live(ask("no://node", [...command.split(" "), flag, "a/", `${flag}=b/`])), ({ exitCode, stderr }) => {
    assert.strictEqual(exitCode, 2)
    assertMentions(stderr, flag, '"a/"', '"b/"')
  })
)

it.live("the same --prefix may be given twice, and the last --ttl wins", () =>
  Effect.gen(function* () {
    const args = "import - --dry-run --value 1 --prefix a/ --prefix=a/ --ttl never --ttl 1h".split(" ")
    assert.strictEqual(yield* live(outputOf("no://node", args, { input: "b.example" })), "a/b.example\n")
  })
)
