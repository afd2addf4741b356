/** A map stays current over long idle times, and is current after a long transfer. */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import { assertStayCurrent, formed, putMany, stateAt } from "./FormedCluster.ts"

describe("the lease", () => {
  it.each([2, 12])("%i idle nodes stay current, on about one message for each in two seconds", (count) => {
    const names = Arr.makeBy(count, (index) => `n${index}`)
    const cluster = formed(...names)
    cluster.sent.length = 0
    assertStayCurrent(cluster, 60_000, ...names)
    assert.isBelow(cluster.sent.length / count / 60, 0.5 + 1 / count)
  })

  it("a joiner is current as soon as it is ready, however long its transfer took", () => {
    const cluster = formed("a")
    putMany(cluster, "a", 600)
    cluster.advance(100)
    cluster.add("b")
    const beganMs = cluster.nowMs
    for (const name of "ab") cluster.tell(name, ["a", "b"])
    // Each page takes a fifth of a second.
    while (stateAt(cluster, "b") === "catching-up") cluster.advance(10, () => (cluster.nowMs += 90))
    assert.isAbove(cluster.nowMs - beganMs, 5000)
    assertStayCurrent(cluster, 6000, "b")
  })
})
