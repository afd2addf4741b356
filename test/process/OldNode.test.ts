import { it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertRefused, live, run } from "./Executable.ts"

const asNode24 = 'data:text/javascript,Object.defineProperty(process.versions, "node", { value: "24.20.0" })'

it.live.each([{ args: [] }, { args: ["serve", "--standalone"] }, { args: ["simulate"] }])(
  "on an older Node.js, the executable with the arguments $args names both versions and does not start",
  ({ args }) =>
    live(Effect.map(run("", { args, execArgv: ["--import", asNode24] }), (one) => assertRefused(one, "26", "24.20.0")))
)
