import { assert, it } from "@effect/vitest"
import { findExcess } from "../../../src/service/http/SlowClients.ts"

const pins = (maxBytes: number, ...times: ReadonlyArray<number>) =>
  times.map((sinceBytes) => ({ sinceBytes, maxBytes }))

it("any number of slow clients stay while little has been replaced", () => {
  assert.isEmpty(findExcess(pins(100, 0, 0, 1, 2), 10, 10))
})

it("clients that keep little stay however much has been replaced", () => {
  assert.isEmpty(findExcess(pins(5, 0, 1), 1000, 10))
})

it("otherwise those go that are furthest behind, and no more than need to", () => {
  assert.deepStrictEqual(findExcess(pins(4, 30, 10, 40, 20), 100, 10), pins(4, 20, 10))
  assert.deepStrictEqual(findExcess(pins(50, 95, 10, 99), 100, 10), pins(50, 10))
})
