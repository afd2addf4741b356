/** The description of a flag names the other flag that it needs, because `--vary` quotes it if nothing has changed. */
import { it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../../Mentions.ts"
import { live } from "../../process/Executable.ts"
import { brief, run } from "../CommandLine.ts"

const simulate = `simulate ${brief} --meeting-ms 0`
const test = "test -w lin-kv -n a --time-limit 0 --bin test/harness/drivers/process/nodes/shell.sh"

it.live.each([
  { command: simulate, vary: "hosts=1,2", needs: "--meeting-ms" },
  { command: simulate, vary: "attendance=0.5,1", needs: "--meeting-ms" },
  { command: simulate, vary: "rounds=1,2", needs: "--meeting-ms" },
  { command: test, vary: "consistency-models=serializable,read-committed", needs: "txn-list-append" },
  { command: test, vary: "max-txn-length=1,2", needs: "txn-list-append" },
  { command: test, vary: "max-writes-per-key=1,2", needs: "kafka" }
])("if --vary $vary has no effect, the warning names $needs", ({ command, needs, vary }) =>
  live(
    Effect.map(run(`${command} --vary ${vary}`.split(" ")), ({ lines }) =>
      assertMentions(lines.join("\n"), "warning", `--${vary.split("=")[0]}`, needs)
    )
  )
)
