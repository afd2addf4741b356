/** The flag of a fault is refused if no run has that fault. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../../Mentions.ts"
import { emptyFolder, file, live } from "../../process/Executable.ts"
import { brief, run } from "../CommandLine.ts"

const test = "test -w echo -n a --time-limit 0.1 --rate 100 --bin test/harness/drivers/process/nodes/echo.cjs"

it.live.each([
  { command: "simulate --loss-rate 0.9", flag: "--loss-rate", fault: "loss" },
  { command: "simulate --loss-rate 0.3", flag: "--loss-rate", fault: "loss" },
  { command: "simulate --nemesis loss --duplicate-rate 0.5", flag: "--duplicate-rate", fault: "duplicate" },
  { command: "simulate --clock-offset 100 --vary nemesis=loss,pause", flag: "--clock-offset", fault: "clock" },
  { command: "simulate --vary loss-rate=0,0.5", flag: "--loss-rate", fault: "loss" },
  { command: `${test} --loss-rate 0.9`, flag: "--loss-rate", fault: "loss" },
  { command: "search --nemesis partition --duplicate-rate 0.9", flag: "--duplicate-rate", fault: "duplicate" }
])("$command is refused, and the error names the fault", ({ command, fault, flag }) =>
  live(
    Effect.gen(function* () {
      const { exitCode, stderr, stdout } = yield* run(command.split(" "))
      assert.deepStrictEqual([exitCode, stdout], [2, ""])
      assertMentions(stderr, flag, `--nemesis ${fault}`)
    })
  )
)

it.live.each([`simulate ${brief}`, test])(
  "%s accepts --loss-rate if one variant has loss, and leaves it out of the other variant's command",
  (command) =>
    live(
      Effect.gen(function* () {
        const out = yield* emptyFolder
        const { stderr } = yield* run(`${command} --vary nemesis=none,loss --loss-rate 0.5 --out ${out}`.split(" "))
        assert.notInclude(stderr, "no effect without")
        const commandOf = (variant: string) =>
          Effect.map(
            file(out, `${variant}/index.html`),
            (page) => /runs it again:<\/p>\n<pre>(.*)<\/pre>/.exec(page)?.[1]
          )
        assert.notInclude((yield* commandOf("variant-1")) ?? assert.fail("no command"), "--loss-rate")
        assertMentions(yield* commandOf("variant-2"), "--loss-rate 0.5")
      })
    )
)
