import { assert, it } from "@effect/vitest"
import { isAllowHeading } from "../../../src/cli/client/import/Actions.ts"

it("Privoxy's -block opens a section of exceptions, and a hyphen in the name of a blocklist does not", () => {
  assert.deepStrictEqual(["{ -block", "[ipv4-blocklist]", "ipv6-block:"].map(isAllowHeading), [true, false, false])
})
