import { assert, it } from "@effect/vitest"
import { findExcess } from "../../../src/service/http/SlowClients.ts"

const pins = (maxBytes: number, ...times: ReadonlyArray<number>) =>
  times.map((sinceBytes) => ({ sinceBytes, maxBytes }))

it("no slow client is reset while the overwritten values fit into the memory budget", () => {
  assert.isEmpty(findExcess(pins(100, 0, 0, 1, 2), 10, 10))
})

it("slow clients with small responses are not reset, however much of the map has been overwritten", () => {
  assert.isEmpty(findExcess(pins(5, 0, 1), 1000, 10))
})

it("above the memory budget, the slow clients that are furthest behind are reset, and no more than necessary", () => {
  assert.deepStrictEqual(findExcess(pins(4, 30, 10, 40, 20), 100, 10), pins(4, 20, 10))
  assert.deepStrictEqual(findExcess(pins(50, 95, 10, 99), 100, 10), pins(50, 10))
})
