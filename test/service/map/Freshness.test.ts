/**
 * When a map with a link says that it is current, and that it finds its way back.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Availability from "../../../src/node/runtime/cluster/Availability.ts"
import * as NodeState from "../../../src/node/runtime/step/State.ts"
import { MapCluster, type Transit } from "./MapCluster.ts"
import { assertStayCurrent, formed, putMany, stateAt } from "./FormedCluster.ts"

/** A write of `from` that the others miss, with all that `from` sends for the next seconds. */
const missedPut = (cluster: MapCluster, from: string, ...missing: ReadonlyArray<string>) => {
  cluster.filter = ({ to }) => !missing.includes(to)
  cluster.put(from, "missed", 1)
  cluster.advance(100)
}

describe("the lease", () => {
  it("nodes stay current while the first one and half of the others die", () => {
    const cluster = formed(..."abcdef")
    cluster.filter = ({ from, to }) => from > "c" && to > "c"
    assertStayCurrent(cluster, 4500, ..."def")
  })

  it("a node that can receive but not send stops being up to date within 5 s of a missed write", () => {
    const cluster = formed(..."abc")
    missedPut(cluster, "a", "b")
    cluster.filter = ({ from }) => from !== "b"
    putMany(cluster, "b", 10)
    assertStayCurrent(cluster, 4900, "a", "c")
    cluster.advance(20_000, () => assert.notStrictEqual(stateAt(cluster, "b"), "current"))
    cluster.filter = () => true
    cluster.advance(9000)
    assert.deepStrictEqual([stateAt(cluster, "b"), cluster.shown("b")], ["current", cluster.shown("a")])
  })

  it("two nodes that agree with each other are ready but not current while they cannot get what a third has", () => {
    const cluster = formed(..."abcd")
    missedPut(cluster, "a", "c", "d")
    cluster.filter = ({ from, request, to }) => (from < "c" ? !JSON.stringify(request).includes("missed") : to >= "c")
    cluster.advance(9900)
    cluster.advance(20_000, () =>
      assert.deepStrictEqual([stateAt(cluster, "c"), stateAt(cluster, "d")], ["isolated", "isolated"])
    )
  })

  it("two nodes that agree with each other are not current while the writes of a third reach them late", () => {
    const cluster = formed(..."abc")
    const route: Array<readonly [atMs: number, Transit]> = []
    cluster.filter = (transit) => {
      if (transit.from === "a" && JSON.stringify(transit.request).includes("late/"))
        route.push([cluster.nowMs + 8000, transit])
      return transit.from !== "a" && transit.to !== "a"
    }
    for (let second = 0; second < 30; second++) {
      cluster.put("a", `late/${second}`, 1)
      cluster.advance(1000, () => {
        while ((route[0]?.[0] ?? Infinity) <= cluster.nowMs) {
          const [, { request, to }] = route.shift() ?? assert.fail()
          cluster.ask(to, request, "a")
        }
      })
      if (second >= 9) assert.notInclude([stateAt(cluster, "b"), stateAt(cluster, "c")], "current")
    }
  })

  it("a node that receives all messages 8 s late is neither up to date nor ready, though all digests match", () => {
    const cluster = formed(..."abc")
    const backlog: Array<readonly [atMs: number, Transit]> = []
    cluster.filter = (transit) => transit.to !== "c" || backlog.push([cluster.nowMs + 8000, transit]) === 0
    cluster.advance(30_000, () => {
      while ((backlog[0]?.[0] ?? Infinity) <= cluster.nowMs) {
        const [, { from, request }] = backlog.shift() ?? assert.fail()
        cluster.ask("c", request, from)
      }
    })
    assert.deepStrictEqual(
      [..."abc"].map((name) => stateAt(cluster, name)),
      ["current", "current", "catching-up"]
    )
  })

  it("a node that wakes from a long pause is not current in its first reply", () => {
    const cluster = formed("a", "b")
    assert.isAtMost(cluster.health("b").currentUntilMs ?? Infinity, cluster.nowMs + 5000)
    cluster.nowMs += 5000
    assert.include(cluster.ask("b", { type: "map_get", key: "k" }), { current: false })
  })

  it("a node whose machine resumes from suspension is not up to date, even before its first step", () => {
    const cluster = formed("a", "b")
    const { nowMs } = cluster
    assert.strictEqual(cluster.health("b").readiness?.state, "current")
    const node = { ...NodeState.initial, time: nowMs, availability: Availability.current, health: cluster.health("b") }
    assert.deepStrictEqual(
      [0, 20_000].map((sleptMs) => NodeState.readiness(node, nowMs, nowMs + sleptMs).state),
      ["current", "isolated"]
    )
    cluster.node("b").wallLeadMs += 20_000
    assert.include(cluster.ask("b", { type: "map_get", key: "k" }), { current: false })
  })

  it("a node stays up to date while its only peer catches up, and after that peer has become ready", () => {
    const cluster = formed("a")
    cluster.add("b")
    cluster.filter = () => false
    cluster.tell("b", ["a", "b"])
    cluster.connect()
    assertStayCurrent(cluster, 20_000, "a")
    cluster.filter = () => true
    assertStayCurrent(cluster, 9000, "a")
    cluster.tell("a", ["a", "b"])
    assertStayCurrent(cluster, 20_000, "a", "b")
  })

  it("a node that cannot get a peer's announcement for four seconds is ready but not current", () => {
    const cluster = formed("a", "b")
    cluster.filter = ({ type }) => type !== "gossip_announced"
    cluster.ask("a", { type: "map_announce", key: "web/a", value: 1 })
    cluster.advance(10)
    cluster.tell("b", ["a", "b"])
    assertStayCurrent(cluster, 3900, "b")
    cluster.advance(200)
    assert.strictEqual(stateAt(cluster, "b"), "isolated")
  })
})

describe("catching up", () => {
  it("two reconnected nodes that missed many of each other's writes catch up, though a third node has died", () => {
    const cluster = formed(..."abc")
    cluster.filter = () => false
    for (const name of "ab") cluster.tell(name, [..."abc"], { isConnected: false })
    for (const name of "ab") putMany(cluster, name, 200)
    cluster.advance(100)
    cluster.filter = ({ from, to }) => from !== "c" && to !== "c"
    for (const name of "ab") cluster.tell(name, [..."abc"], { isConnected: true, connects: 2 })
    cluster.advance(5000)
    for (const name of "ab") cluster.tell(name, ["a", "b"], { hasLostPeers: true })
    cluster.advance(100)
    assertStayCurrent(cluster, 10_000, "a", "b")
  })

  const withLostSource = () => {
    const cluster = formed("holder")
    putMany(cluster, "holder", 500)
    cluster.advance(100)
    cluster.add("joiner")
    cluster.tell("joiner", ["holder", "joiner"])
    cluster.advance(200)
    cluster.filter = ({ from }) => from !== "holder"
    cluster.put("joiner", "own", 1)
    cluster.tell("joiner", ["joiner"])
    cluster.advance(60_000, () => assert.strictEqual(stateAt(cluster, "joiner"), "catching-up"))
    return cluster
  }

  it("a joiner that has lost the only node with the data names it, and waits for it", () => {
    const cluster = withLostSource()
    assert.include(cluster.health("joiner").notCurrent, "holder")
    cluster.filter = () => true
    cluster.connect()
    assert.deepStrictEqual([stateAt(cluster, "joiner"), Object.keys(cluster.shown("joiner")).length], ["current", 501])
  })

  it("a joining node that lost the only peer with data finishes with its partial copy once another node starts", () => {
    const cluster = withLostSource()
    const held = cluster.shown("joiner")
    cluster.add("other")
    cluster.connect(["joiner", "other"])
    for (const name of ["joiner", "other"])
      assert.deepStrictEqual([stateAt(cluster, name), cluster.shown(name)], ["current", held])
  })

  it("a joiner whose only peer is lost before its first answer is not ready", () => {
    const cluster = formed("holder")
    cluster.add("joiner")
    cluster.filter = () => false
    cluster.tell("joiner", ["holder", "joiner"])
    cluster.tell("joiner", ["joiner"], { isIsolated: true, hasLostPeers: true })
    cluster.advance(10_000, () => assert.strictEqual(stateAt(cluster, "joiner"), "catching-up"))
  })
})

describe("an old announcement", () => {
  const withOldMessage = () => {
    const cluster = formed("a", "b")
    cluster.ask("a", { type: "map_announce", key: "web/a", value: "old" })
    cluster.advance(100)
    const old = cluster.sent.findLast(({ type }) => type === "gossip_announced") ?? assert.fail()
    return { cluster, deliver: () => cluster.ask("b", old.request, "a") }
  }

  it("a delayed announcement does not replace a later revision", () => {
    const { cluster, deliver } = withOldMessage()
    cluster.ask("a", { type: "map_announce", key: "web/a", value: "new" })
    cluster.advance(100)
    deliver()
    assert.deepStrictEqual(cluster.shown("b"), { "web/a": "new" })
  })

  it.each(["has left", "was replaced"])(
    "a delayed announcement does not bring its key back after its process %s",
    (fate) => {
      const { cluster, deliver } = withOldMessage()
      cluster.add("a")
      cluster.tell("a")
      cluster.tell("b", fate === "has left" ? ["b"] : ["a", "b"])
      deliver()
      assert.isEmpty(cluster.shown("b"))
    }
  )
})
