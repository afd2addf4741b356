/** The command `search` draws the runs that only some workloads have, as the library's search does. */
import { it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../../Mentions.ts"
import { live } from "../../process/Executable.ts"
import { run } from "../CommandLine.ts"

it.live("the command search tries twelve nodes in run 17 of unique-ids", () =>
  live(
    Effect.gen(function* () {
      const { stdout } = yield* run("search -w unique-ids --runs 17 --jobs 1".split(" "))
      assertMentions(stdout.split("\n").find((line) => line.includes("nodes:")) ?? "", "12")
    })
  )
)
