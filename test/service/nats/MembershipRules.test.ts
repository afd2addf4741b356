/**
 * The rules of the membership at one node: what it sends when, whom it believes, and what it tells its parts.
 *
 * The ring is g, f, c, b, e, a, d. So g is the beacon, and e watches b, c and f.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Members from "../../../src/service/nats/membership/Members.ts"
import * as Membership from "../../../src/service/nats/membership/Membership.ts"
import { among, described, gone, ScriptedMember, starting, timesOf } from "./ScriptedMember.ts"

const others = ["a", "b", "c", "d", "f", "g"]
const except = (...dead: ReadonlyArray<string>) => others.filter((name) => !dead.includes(name))
const connect = (member: ScriptedMember) => member.apply(Membership.onConnect(member.state, member.nowMs))
const redescribe = (member: ScriptedMember) =>
  member.apply([Membership.describe(member.state, { max_bytes: 1 }, member.nowMs), []])

describe("the ring", () => {
  it("the order of the ring and its digest stay the same, because nodes of different versions compare them", () => {
    const alone = Members.alone("a", { ...described, process: "p" })
    const members = [..."bcdefg"].reduce(
      (all, name) => Members.set(all, name, { ...described, process: "p", seq: 1 }),
      alone
    )
    assert.deepStrictEqual([members.ring.join(""), members.digest], ["gfcbead", 1_870_665_655])
  })

  it("names with the same hash stand in the same order at every node", () => {
    const ringAt = (self: string, peer: string) => among(self, [peer]).state.members.ring
    assert.deepStrictEqual(
      [ringAt("liquid", "costarring"), ringAt("costarring", "liquid")],
      [
        ["costarring", "liquid"],
        ["costarring", "liquid"]
      ]
    )
  })

  it("a peer counts in the size of the view, and leaves no state behind when it goes", () => {
    const member = among("e", ["b"])
    const { digest } = member.state.members
    member.meet("a", { ask: 1 })
    assert.deepNestedInclude(member.lastSent, { "view[0]": 3 })
    member.receive("a", gone)
    assert.deepInclude(member.state.members, { ring: ["b", "e"], silent: [], digest })
  })
})

describe("heartbeats", () => {
  it("each second, a node sends a heartbeat to its three ring successors, and the ring's first node to all", () => {
    assert.deepStrictEqual(
      among("e", others).wait(1999, others),
      ["a", "d", "g"].map((to) => `1000 heartbeat to ${to}`)
    )
    assert.deepStrictEqual(among("g", ["e"]).wait(2000, ["e"]), ["1000 heartbeat to all", "2000 heartbeat to all"])
  })

  it("a status change is sent to all at once, at most every 50 ms, and does not shift regular heartbeats", () => {
    const member = among("e", ["b"])
    member.wait(100)
    redescribe(member)
    assert.deepStrictEqual(member.wait(10), ["0 heartbeat to all"])
    redescribe(member)
    redescribe(member)
    assert.deepStrictEqual(member.wait(890), ["40 heartbeat to all", "890 heartbeat to b"])
    assert.deepInclude(member.lastSent, { seq: 111, age: 1000, max_bytes: 1 })
  })

  it("a node answers a challenge to its sender, `suspect` to all, and no starting node's `who`", () => {
    const member = among("e", ["b"])
    assert.deepStrictEqual(member.hear("b", { ask: 1 }), ["response to b"])
    assert.deepStrictEqual(member.receive("b", { type: "suspect", node: "e" }), ["heartbeat to all"])
    assert.isEmpty([...member.receive("b", { type: "who" }), ...member.wait(100)])
  })
})

describe("failure detection", () => {
  it("a node probes an unresponsive peer every 250 ms, reports it twice, and declares it dead after 4.5 s", () => {
    const member = among("e", others)
    const timeline = member.wait(6000, except("b"))
    assert.deepStrictEqual(
      timesOf("challenge to b", timeline),
      Array.from({ length: 13 }, (_, round) => 1250 + 250 * round)
    )
    assert.deepStrictEqual([timesOf("suspect b", timeline), timesOf("b lost", timeline)], [[2000, 2500], [4500]])
    assert.isEmpty(timesOf("roll_call to all", timeline))
  })

  it("a node that receives `suspect` probes that peer from the next round on, and sends no `suspect` itself", () => {
    const member = among("e", others)
    member.wait(100, others)
    for (const node of ["a", "stranger"]) member.receive("b", { type: "suspect", node })
    const timeline = member.wait(600, except("a"))
    member.receive("b", { type: "suspect", node: "a" })
    assert.deepStrictEqual(timeline, ["250 challenge to a", "500 challenge to a"])
    const rest = member.wait(3000, except("a")).filter((entry) => !/heartbeat|challenge/.test(entry))
    assert.deepStrictEqual(rest, ["1900 a lost"])
  })

  it("an unresponsive peer with a long timeout is taken off the ring after 4.5 s, and probed until it returns", () => {
    const member = among("e", ["c"])
    member.meet("b", { timeout_ms: 30_000 })
    member.wait(4499, ["c"])
    assert.include(member.state.members.ring, "b")
    const timeline = member.wait(1, ["c"])
    assert.deepStrictEqual(
      [member.state.members.ring, member.summary.nodes],
      [
        ["c", "e"],
        ["b", "c", "e"]
      ]
    )
    assert.deepStrictEqual(timesOf("challenge to b", [...timeline, ...member.wait(2500, ["c"])]), [500, 1500, 2500])
    assert.deepStrictEqual([member.hear("b"), member.state.members.ring], [[], ["c", "b", "e"]])
  })

  it.each([
    { peers: ["b", "c", "f", "g"], calls: [2000, 2500] },
    { peers: ["b", "c", "f"], calls: [] }
  ])(
    "a node with the peers $peers, whose monitored peers all stop responding, sends roll_call at $calls ms",
    ({ calls, peers }) => {
      const timeline = among("e", peers).wait(4000, peers.slice(3))
      assert.deepStrictEqual(
        [timesOf("roll_call to all", timeline), timesOf("heartbeat to all", timeline)],
        [calls, calls.slice(0, 1)]
      )
    }
  )

  it("a node answers roll_call at most every 2.5 s, and declares peers dead that do not answer it", () => {
    const member = among("e", others)
    const call = (waitMs: number) => {
      member.receive("b", { type: "roll_call" })
      return member.wait(waitMs, except("a")).filter((entry) => /to all|lost/.test(entry))
    }
    assert.deepStrictEqual([2499, 1, 1].map(call), [["0 heartbeat to all"], ["1 a lost"], ["0 heartbeat to all"]])
  })

  /** The node has just heard that a is a suspect. Returns its members after each of these round trips to the server. */
  const afterPings = (...roundTripsMs: ReadonlyArray<number>) => {
    const member = among("e", others)
    member.receive("b", { type: "suspect", node: "a" })
    return roundTripsMs.map((roundTripMs) => {
      const beganMs = member.nowMs
      member.nowMs += roundTripMs
      for (const peer of except("a")) member.hear(peer)
      member.apply(Membership.onRound(member.state, beganMs, member.nowMs))
      return member.summary.nodes.includes("a")
    })
  }

  it("on a slow link, the round trips of NATS pings count towards a suspected peer's failure timeout", () => {
    assert.deepStrictEqual(afterPings(1000, 1000, 1000, 1000), [true, true, true, false])
    assert.deepStrictEqual(afterPings(9000, 9000, 9000), [true, true, false])
  })

  it("a single long hang of the NATS server counts as only one missed probe round for a suspected peer", () => {
    assert.deepStrictEqual(afterPings(250, 250, 9000, 250, 250), [true, true, true, true, true])
  })

  it.each([4500, 60_000])(
    "the membership is marked stale once a suspected peer has outlasted its timeout of %i ms by a second",
    (timeout_ms) => {
      const member = among("e", others)
      const isStaleAfter = (waitMs: number) => {
        member.nowMs += waitMs
        member.receive("b", { type: "suspect", node: "a" })
        return member.summary.isViewStale
      }
      member.hear("a", { timeout_ms, seq: 1 })
      assert.deepStrictEqual([90_000, timeout_ms + 1000, 1].map(isStaleAfter), [false, false, true])
      member.hear("a", { timeout_ms, seq: 1 })
      assert.isFalse(member.summary.isViewStale)
    }
  )

  it("ping round trips count in full towards a failure timeout, and are not rounded down to probe rounds", () => {
    assert.strictEqual(afterPings(...Array.from({ length: 12 }, () => 490)).indexOf(false), 5)
  })

  it("a node is isolated after 3.25 s without any peer's message, and restarts discovery when a peer returns", () => {
    const member = among("e", ["b", "c"])
    const { epoch } = member.summary
    member.wait(3249)
    assert.deepInclude(member.summary, { isIsolated: false, epoch })
    member.wait(1)
    assert.deepInclude(member.summary, { isIsolated: true, epoch: epoch + 1 })
    assert.deepStrictEqual(member.hear("b"), ["who to all"])
    assert.deepInclude(member.summary, { isIsolated: false, isDiscovered: false, epoch: epoch + 2 })
  })

  it("a peer with a long failure timeout is marked unresponsive after 4.5 s, and its return changes the epoch", () => {
    const member = among("e", ["c"])
    member.meet("b", { timeout_ms: 600_000 })
    const { epoch } = member.summary
    const seen = () => [
      member.summary.peers.get("b")?.isSilent,
      [...member.summary.currentPeers],
      member.summary.epoch - epoch
    ]
    member.wait(4500, ["c"])
    assert.deepStrictEqual(seen(), [true, ["c"], 1])
    member.hear("c", { seq: 1, stale: true })
    member.hear("b", { timeout_ms: 600_000 })
    assert.deepStrictEqual(seen(), [undefined, ["b"], 2])
  })

  it("a live process replaces an unresponsive member of the same name, even if the live process seems older", () => {
    const member = among("e", ["c"])
    member.meet("b", { timeout_ms: 600_000 })
    const successor = () => member.meet("b", { process: "next", age: 10_000 })
    assert.deepStrictEqual([successor(), (member.wait(4500, ["c"]), successor())], [[], ["b restarted"]])
  })

  it("after a connect, a peer gets 1.5 s more to answer, and only its monitors probe it until it is suspected", () => {
    const member = among("e", others)
    member.wait(100, others)
    assert.deepStrictEqual(connect(member), ["who to all"])
    const timeline = member.wait(6000, except("a", "b"))
    const firstProbes = ["b", "a"].map((name) => timesOf(`challenge to ${name}`, timeline)[0])
    assert.deepStrictEqual(
      [firstProbes, timesOf("lost", timeline)],
      [
        [250, 2750],
        [5000, 5000]
      ]
    )
  })

  it("hasLostPeers is cleared, with a new epoch, by a heartbeat that arrives a minute after a peer's death", () => {
    const member = among("e", ["b", "c"])
    const { epoch } = member.summary
    member.wait(64_999, ["c"])
    assert.deepInclude(member.summary, { hasLostPeers: true, epoch: epoch + 1 })
    member.wait(1, ["c"])
    assert.deepInclude(member.summary, { hasLostPeers: false, epoch: epoch + 2 })
  })

  it("while another peer is dead, only the leave message of the last live peer clears hasLostPeers", () => {
    const member = among("e", ["b", "c", "f", "g"])
    member.wait(5000, ["f", "g"])
    const after = (peer: string) => [...member.receive(peer, gone), member.summary.hasLostPeers]
    assert.deepStrictEqual(["g", "b", "f"].map(after), [
      ["g left", true],
      ["b left", true],
      ["f left", false]
    ])
  })
})

describe("the handshake", () => {
  it("an unknown node's heartbeat gets a handshake challenge, and a member's gets a response only on request", () => {
    const member = among("e", ["b"])
    assert.deepStrictEqual([member.hear("a"), member.hear("b")], [["challenge to a"], []])
    assert.deepStrictEqual(member.hear("b", { ask: 7 }), ["response to b"])
    assert.deepNestedInclude(member.lastSent, { echo: 7, "view[0]": 2 })
    assert.deepStrictEqual(member.receive("a", { type: "who", from: member.heartbeatOf({ ask: 7 }) }), [
      "challenge and response to a"
    ])
    assert.deepNestedInclude(member.lastSent, { ask: member.nowMs, "view[0]": 3 })
  })

  it.each([
    { agoMs: -1, outputs: [] },
    { agoMs: 4500, outputs: ["a joined"] },
    { agoMs: 4501, outputs: [] }
  ])(
    "a handshake response admits a peer only within 4.5 s of the challenge (after $agoMs ms: $outputs)",
    ({ agoMs, outputs }) => {
      const member = among("e", [])
      assert.deepStrictEqual(member.hear("a", { echo: member.nowMs - agoMs }), outputs)
    }
  )

  it.each([
    { fields: { age: 1000, seq: 5 }, isBelieved: true },
    { fields: { age: 999, seq: 5 }, isBelieved: false },
    { fields: { age: 1000, seq: 4 }, isBelieved: false },
    { fields: { age: 0, seq: 0, echo: 101_000 }, isBelieved: true },
    { fields: { age: 0, seq: 0, echo: 100_999 }, isBelieved: false }
  ])(
    "an out-of-order heartbeat is ignored unless it answers a fresh challenge ($fields, accepted: $isBelieved)",
    (given) => {
      const member = among("e", ["b"])
      member.wait(1000)
      member.hear("b", { seq: 5 })
      member.hear("b", { ...given.fields, current: false })
      assert.strictEqual(member.summary.hasReadyPeer, !given.isBelieved)
    }
  )

  it.each([
    { age: 999, outputs: ["b restarted"] },
    { age: 1000, outputs: [] }
  ])("only a younger process replaces a peer that started 1,000 ms ago (age $age: $outputs)", ({ age, outputs }) => {
    const member = among("e", ["b"])
    member.wait(1000)
    // This heartbeat was delayed, which must not make its process look younger.
    member.hear("b", { age: 500 })
    assert.deepStrictEqual(member.meet("b", { process: "second", age }), outputs)
    assert.strictEqual(member.summary.peers.get("b")?.process, outputs.length > 0 ? "second" : "first")
  })

  it("a peer's third process is not displaced by a late message of its second process", () => {
    const member = among("e", ["b"])
    member.wait(1000)
    member.meet("b", { process: "third", age: 0 })
    assert.isEmpty(member.meet("b", { process: "second", age: 500 }))
  })

  it("the membership epoch changes when a peer restarts or its readiness changes, but not with its max_bytes", () => {
    const member = among("e", ["b"])
    member.wait(100)
    const changes = [
      { seq: 1, max_bytes: 7 },
      { seq: 2, current: false },
      { process: "second", age: 0, current: false }
    ]
    const { epoch } = member.summary
    const seen = changes.map(
      (fields) => (member.meet("b", fields), [member.summary.epoch - epoch, member.summary.sharedMaxBytes])
    )
    assert.deepStrictEqual(seen, [
      [0, 7],
      [1, Infinity],
      [2, Infinity]
    ])
  })
})

describe("a view that differs", () => {
  /** When the node asks all, while a peer sends a heartbeat with a view every 100 ms. */
  const resyncTimes = (
    peer: string,
    viewAt: (atMs: number, digest: number) => readonly [number, number] | undefined
  ) => {
    const member = among("e", others)
    const times = Array.from({ length: 70 }, (_, index) => 100 * index)
    return times.filter((atMs) => {
      const outputs = member.hear(peer, { view: viewAt(atMs, member.state.members.digest) })
      member.wait(100, except(peer))
      return outputs.includes("who to all")
    })
  }

  it.each([
    { peer: "b", role: "a watched peer", times: [900, 5900] },
    { peer: "g", role: "the beacon", times: [1900, 6900] },
    { peer: "a", role: "any other peer", times: [] }
  ])("a node that keeps receiving a different membership digest from $role resyncs at $times ms", ({ peer, times }) => {
    assert.deepStrictEqual(
      resyncTimes(peer, () => [7, 1]),
      times
    )
  })

  it("a heartbeat with an equal membership digest, or without a digest, causes no resync", () => {
    assert.isEmpty([...resyncTimes("b", (_, digest) => [7, digest]), ...resyncTimes("g", () => undefined)])
  })

  it.each([
    { peer: "g", size: 8, times: [1900, 6900] },
    { peer: "g", size: 7, times: [] },
    { peer: "b", size: 8, times: [] }
  ])(
    "if the peer $peer keeps sending new membership digests of $size members, a node resyncs at $times ms",
    ({ peer, size, times }) => {
      assert.deepStrictEqual(
        resyncTimes(peer, (atMs) => [size, atMs]),
        times
      )
    }
  )

  it("a membership resync sends no heartbeat to all besides its `who`", () => {
    const member = among("e", ["b"])
    assert.deepStrictEqual([...connect(member), ...member.wait(10)], ["who to all"])
  })
})

describe("discovery", () => {
  const joiner = () => {
    const member = new ScriptedMember("e")
    connect(member)
    return member
  }

  /** How long discovery still takes. */
  const remainingMs = (member: ScriptedMember, live: ReadonlyArray<string> = []) => {
    const beganMs = member.nowMs
    while (!member.summary.isDiscovered && member.nowMs < beganMs + 10_000) member.wait(250, live)
    return member.nowMs - beganMs
  }

  it("a starting node without answers sends `who` every 250 ms for 5 s, without a membership digest", () => {
    const member = joiner()
    assert.deepStrictEqual(timesOf("who to all", member.wait(750)), [250, 500, 750])
    assert.notNestedProperty(member.lastSent, "from.view")
    assert.deepStrictEqual([remainingMs(member), timesOf("who to all", member.wait(1000))], [4250, []])
  })

  it.each([
    { fields: { view: [2, 0] }, expectedMs: 0 },
    { fields: { view: [3, 0] }, expectedMs: 1500 },
    { fields: { view: [2, 0], current: false }, expectedMs: 1500 }
  ] as const)("after one answer with $fields, discovery takes $expectedMs ms", ({ expectedMs, fields }) => {
    const member = joiner()
    member.meet("b", fields)
    assert.strictEqual(remainingMs(member, ["b"]), expectedMs)
    assert.isEmpty(member.outputs.slice(1).filter((output) => output._tag === "Send" && output.message.type === "who"))
  })

  it("discovery takes the cluster's size only from a peer that has completed the handshake", () => {
    const member = joiner()
    member.hear("a", { view: [1, 0] })
    member.meet("b", { view: [3, 0] })
    assert.isFalse(member.summary.isDiscovered)
    member.meet("c", { current: false })
    assert.isTrue(member.summary.isDiscovered)
  })

  it.each([500, 750])(
    "a no-responders reply from NATS ends discovery only from the third round on (after %i ms)",
    (waitMs) => {
      const member = joiner()
      member.wait(waitMs)
      member.apply(Membership.onNoResponders(member.state, member.nowMs))
      assert.strictEqual(member.summary.isDiscovered, waitMs === 750)
    }
  )

  it("discovery keeps asking and waiting for a starting peer until 5 s after that peer's last message", () => {
    const member = joiner()
    member.wait(500)
    member.receive("a", starting)
    member.meet("b", { current: false })
    const asked = timesOf("who to all", member.wait(250))
    while (!member.summary.isDiscovered) {
      member.hear("b", { current: false })
      member.wait(250)
    }
    assert.deepStrictEqual([asked, member.nowMs - ScriptedMember.startMs], [[250], 5500])
  })

  it("a joiner does not wait for a node that is starting once a current peer has answered", () => {
    const member = joiner()
    member.receive("a", starting)
    member.meet("c", { view: [2, 0], stale: true })
    assert.isFalse(member.summary.isDiscovered)
    member.meet("b", { view: [3, 0] })
    assert.isTrue(member.summary.isDiscovered)
  })

  it("after a reconnect, a node that has been ready does not wait for one that is starting", () => {
    const member = among("e", ["b"])
    for (const current of [true, false]) member.state = Membership.describe(member.state, { current }, member.nowMs)
    connect(member)
    member.receive("a", starting)
    member.meet("b", { current: false })
    member.wait(1500)
    assert.deepInclude(member.summary, { isDiscovered: true, awaited: [] })
  })

  it("after a reconnect, a node takes the size of the cluster from a peer that is ready but stale", () => {
    const member = among("e", ["b"])
    connect(member)
    member.meet("b", { view: [2, 0], stale: true })
    assert.isTrue(member.summary.isDiscovered)
  })

  it.each([true, false])(
    "a `starting` message prolongs discovery only if the peer has not restarted (same process: %s)",
    (isSame) => {
      const member = joiner()
      for (let start = 0; start < 4; start++) {
        member.receive("a", { ...starting, process: isSame ? "first" : `${start}` })
        member.wait(2000)
      }
      assert.deepInclude(member.summary, { isDiscovered: !isSame, awaited: isSame ? ["a"] : [] })
    }
  )

  it.each([1250, 1500])(
    "a new node ignores no-responders replies for 1.5 s, while NATS may still be connecting its routes (%i ms)",
    (waitMs) => {
      const member = new ScriptedMember("e", { initial_sync_done: false })
      connect(member)
      member.wait(waitMs)
      member.apply(Membership.onNoResponders(member.state, member.nowMs))
      assert.strictEqual(member.summary.isDiscovered, waitMs === 1500)
    }
  )

  it.each([
    { outageMs: 60_000, isMember: false },
    { outageMs: 30_000, isMember: true }
  ])(
    "a NATS outage of $outageMs ms counts towards the failure timeout of a member that was already unresponsive",
    (given) => {
      const member = among("e", ["b"])
      member.meet("w", { timeout_ms: 60_000 })
      member.wait(6000, ["b"])
      member.nowMs += given.outageMs
      connect(member)
      const isMemberAfter = (ms: number) => (member.wait(ms, ["b"]), member.summary.nodes.includes("w"))
      assert.deepStrictEqual([4500, 1500, 19_000].map(isMemberAfter), [true, given.isMember, false])
    }
  )

  it("after a reconnect, discovery waits for a new answer from each known member", () => {
    const member = among("e", ["b", "c"])
    connect(member)
    member.meet("b", { view: [3, 0] })
    assert.isFalse(member.summary.isDiscovered)
    member.meet("c")
    assert.isTrue(member.summary.isDiscovered)
  })
})

describe("two processes with one name", () => {
  /** A node that has run among peers for this long. */
  const aged = (ageMs: number, description = {}) => {
    const member = among("e", ["b"], description)
    member.wait(ageMs, ["b"])
    return member
  }

  it.each([
    { own: 3000, rival: { age: 999, process: "a" }, leaves: false },
    { own: 3000, rival: { age: 1000, process: "a" }, leaves: true },
    { own: 1000, rival: { age: 3000, process: "z" }, leaves: false },
    { own: 1000, rival: { age: 3001, process: "z" }, leaves: true },
    { own: 1000, rival: { age: 3001, away: true }, leaves: false },
    { own: 9000, rival: { age: 4500 }, leaves: false },
    { own: 9000, rival: { age: 4501 }, leaves: true },
    { own: 9000, rival: { age: 4501, timeout_ms: 30_000 }, leaves: true }
  ])(
    "a process that is $own ms old, and meets a process of the same name with $rival, exits: $leaves",
    ({ leaves, own, rival }) => {
      assert.strictEqual(
        aged(own)
          .meet("e", { away: false, ...rival })
          .includes("name taken"),
        leaves
      )
    }
  )

  it("a process reports `away` after 3.5 s without a message from any peer, until 4.5 s after the next message", () => {
    const member = aged(0)
    const isAwayAfter = (waitMs: number, live: ReadonlyArray<string>) => {
      member.nowMs += waitMs
      member.receive("e", { type: "who", ask: 7 })
      for (const peer of live) member.hear(peer)
      assert.deepInclude(member.lastSent, { echo: 7 })
      return "away" in member.lastSent && member.lastSent.away
    }
    const claims = [
      isAwayAfter(3500, []),
      isAwayAfter(1, ["b"]),
      isAwayAfter(3000, ["b"]),
      isAwayAfter(1499, []),
      isAwayAfter(1, [])
    ]
    assert.deepStrictEqual(claims, [false, true, true, true, false])
  })

  it("a node challenges another process that claims its name, and ignores its own heartbeats", () => {
    const member = aged(1000)
    const older = member.heartbeatOf({ age: 9000 })
    const answers = [older, { type: "who", from: older }, { ...older, process: "own" }] as const
    assert.deepStrictEqual(
      answers.map((message) => member.receive("e", message)),
      [["challenge to e"], ["challenge to e"], []]
    )
  })

  it.each([
    { message: gone, timeline: ["0 heartbeat to all"] },
    { message: starting, timeline: [] }
  ])("a node that receives $message.type under its own name sends $timeline", ({ message, timeline }) => {
    const member = aged(100)
    assert.deepStrictEqual([...member.receive("e", message), ...member.wait(100)], timeline)
  })
})

it("the summary says which peers are ready, which lack a component, and how large a message to all may be", () => {
  const member = among("e", [], { components: ["gossip", "map"], max_bytes: 900 })
  member.meet("b", { components: ["gossip", "map"], max_bytes: 1000, current: false })
  assert.deepInclude(member.summary, { peersWithout: new Map(), sharedMaxBytes: 900, hasReadyPeer: false })
  member.meet("c", { components: ["gossip"], max_bytes: 800 })
  assert.deepInclude(member.summary, {
    nodes: ["b", "c", "e"],
    peersWithout: new Map([["map", new Set(["c"])]]),
    sharedMaxBytes: 800,
    hasReadyPeer: true
  })
})
