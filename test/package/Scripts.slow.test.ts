/**
 * `npm run soak` builds and starts the soak test that it is given.
 */
import { assert, it } from "@effect/vitest"
import { runTool } from "./RunTool.ts"

it.each([
  [[], "--profile"],
  [["map"], "map workload"]
])("npm run soak with the name %j passes flags on to that soak test", (name, expected) => {
  assert.include(runTool("soak", ...name, "--help").stdout, expected)
})
