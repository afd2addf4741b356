/**
 * The rules of announced keys: at their owner, and at its peers with and without a membership.
 */
import { assert, describe, it } from "@effect/vitest"
import type { Announced } from "../../../src/service/map/Messages.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"
import { linked, type Message, ScriptedMap, times, withPeer } from "./ScriptedMap.ts"

const announce = (map: ScriptedMap, key: string, value: string | number = 0) =>
  map.ask({ type: "map_announce", key, value })
const keysIn = ({ entries }: Message) => entries?.map((entry: ReadonlyArray<unknown>) => entry[2])
const asked = (map: ScriptedMap) => map.receive("n2", { type: "gossip_announced_ask" })
const asks = (messages: ReadonlyArray<Message>) => times("gossip_announced_ask", messages)

describe("the owner of announcements", () => {
  it("announcements within 5 ms share one message, whose revision is then reported to the membership", () => {
    const map = linked(withPeer("p", 0))
    const process = map.state.process?.id
    assert.deepStrictEqual([asked(map), map.health.revisions], [[], { map: `${process} 0` }])
    announce(map, "a")
    announce(map, "b")
    map.wait(4)
    announce(map, "a", 1)
    const [sent, ...others] = map.wait(10_000)
    const revision = 1_500_004
    assert.deepInclude(sent, {
      at: 1,
      to: "all",
      process,
      revision,
      entries: [
        [1_500_001, 1_500_000, "b", 0],
        [revision, revision, "a", 1]
      ]
    })
    assert.notProperty(sent, "omitted")
    assert.deepStrictEqual([others, map.health.revisions, map.records], [[], { map: `${process} ${revision}` }, []])
  })

  it("map_withdraw ends only the announcement of its key, and does nothing if it names an outdated version", () => {
    const map = linked()
    const [old, , latest] = ["a", "b", "a"].map((key) => announce(map, key)["version"])
    map.wait(5)
    for (const request of [{ key: "a", version: old }, { key: "c" }]) map.ask({ type: "map_withdraw", ...request })
    assert.isEmpty(map.wait(5))
    map.ask({ type: "map_withdraw", key: "a", version: latest })
    assert.deepStrictEqual([map.wait(5).map(keysIn), map.shown], [[["b"]], { b: 0 }])
  })

  it("if the membership carries no revisions, a node sends a heartbeat every second while it announces a key", () => {
    const map = linked(withPeer("p", 0))
    announce(map, "a")
    map.wait(100)
    map.update(withPeer("leased"))
    const sent = map.wait(1500)
    map.update()
    assert.deepStrictEqual(
      [times("gossip_announced", sent), sent.map(keysIn)],
      [
        ["0 all", "1000 all"],
        [undefined, undefined]
      ]
    )
    assert.isEmpty(map.wait(499))
    map.ask({ type: "map_withdraw", key: "a" })
    map.wait(5)
    map.update()
    assert.isEmpty(map.wait(5000))
  })

  it("a membership update does not make a node resend its announcements if no peer needs a lease", () => {
    const map = linked(withPeer("p", 0))
    announce(map, "a")
    map.wait(5)
    assert.isEmpty([...map.update({ maxBytes: 2 << 20 }), ...map.wait(100)])
  })

  it("if the transport cannot publish to all, an announcement is sent to each peer separately", () => {
    const map = new ScriptedMap()
    map.nodes = ["n1", "n2", "n3"]
    announce(map, "a")
    assert.deepStrictEqual(times("gossip_announced", map.wait(5)), ["5 n2", "5 n3"])
  })

  it.each([
    { state: "has announced nothing", keys: [], isWithdrawn: false, sent: [] },
    { state: "has announced a key", keys: ["a"], isWithdrawn: false, sent: [[]] },
    { state: "has just withdrawn its last key", keys: ["a"], isWithdrawn: true, sent: [[]] }
  ])("at shutdown, a node that $state at once sends the announcement lists $sent", ({ isWithdrawn, keys, sent }) => {
    const map = linked()
    for (const key of keys) announce(map, key)
    map.wait(5)
    if (isWithdrawn) map.ask({ type: "map_withdraw", key: "a" })
    assert.deepStrictEqual(map.drain().map(keysIn), sent)
    assert.deepInclude(announce(map, "late"), { kind: "shutting-down" })
  })

  it.each([
    { maxBytes: 1 << 20, limit: 65_536, lengths: [60_000, 5484, 5485] },
    { maxBytes: 10_000, limit: 9600, lengths: [5000, 4548, 4549] }
  ])(
    "with a message limit of $maxBytes bytes, a node's announcements may total $limit bytes",
    ({ lengths, limit, maxBytes }) => {
      const map = linked({ maxBytes })
      const replies = lengths.map((length, index) => announce(map, index === 0 ? "a" : "b", "x".repeat(length)))
      assert.deepStrictEqual(
        replies.map(({ kind }) => kind),
        [undefined, undefined, "no-room"]
      )
      assertMentions(replies[2]?.["text"], `${limit} bytes`)
    }
  )

  it("an announcement is refused like a put if it exceeds the message size or the memory limit", () => {
    const maps = [linked({ maxBytes: 10_000 }), linked({}, { maxHeapBytes: 5000 })]
    assert.deepStrictEqual(
      maps.map((map) => announce(map, "a", "x".repeat(9000))["kind"]),
      ["too-large", "no-room"]
    )
  })

  it("announcements that exceed a lowered max_payload are omitted and logged, and are sent again when it rises", () => {
    const map = linked(withPeer("p", 0, { maxBytes: 1 << 20 }))
    for (const key of ["a", "b"]) announce(map, key, "x".repeat(2400))
    map.wait(5)
    assert.isEmpty([...map.update({ sharedMaxBytes: 5270 }), ...map.wait(5), ...map.update(), ...map.wait(5)])
    announce(map, "c")
    assert.deepStrictEqual(
      map.wait(5).map((sent) => [keysIn(sent), sent["omitted"]]),
      [[["a", "c"], [1_500_001]]]
    )
    assert.deepStrictEqual(asked(map).map(keysIn), [["a", "b", "c"]])
    // The node drops the first note, which ends no warning.
    assertEachMentions(map.notes.splice(0), ["fit"], ['"b"', "max_payload"])
    map.update({ sharedMaxBytes: 1 << 20 })
    assert.deepStrictEqual(map.wait(5).map(keysIn), [["a", "b", "c"]])
    assertEachMentions(map.notes, ["fit"])
  })
})

type Fields = Partial<typeof Announced.Type>

/** The entry of a key, whose value is its number. */
const entry = (seq: number, key: string) => [seq, seq, key, seq] as const

const tell = (map: ScriptedMap, revision: number, fields: Fields = {}, owner = "n2") =>
  map.receive(owner, { type: "gossip_announced", process: "p", revision, ...fields })

describe("announcements whose revision is in the membership", () => {
  it("a node that cannot tell whether its members live is ready, but not current", () => {
    const map = linked()
    map.update({ isViewStale: true })
    assert.strictEqual(map.readiness, "isolated")
    map.update({ isViewStale: false })
    assert.strictEqual(map.readiness, "current")
  })

  /** A node that has the entry `a` of n2. */
  const following = (options = {}) => {
    const map = linked(withPeer("p", 1), options)
    tell(map, 1, { entries: [entry(1, "a")] })
    return map
  }

  it("after connecting, a node is catching up, and asks every second, until it has a peer's announcements", () => {
    const map = new ScriptedMap()
    assert.deepStrictEqual(asks([...map.update(withPeer("p", 1)), ...map.wait(2000)]), ["0 n2", "1000 n2", "2000 n2"])
    assert.strictEqual(map.readiness, "catching-up")
    assert.isEmpty(tell(map, 1, { entries: [entry(1, "a")] }))
    assert.deepStrictEqual([map.readiness, map.dueMs, map.shown], ["current", Infinity, { a: 1 }])
  })

  it("a catch-up waits 4 s for a member's announcements, but not for a member known to be unresponsive", () => {
    const map = linked(withPeer("p", 1))
    const after = (waitMs: number) => (map.wait(waitMs), map.readiness)
    assert.deepStrictEqual([3999, 1].map(after), ["catching-up", "isolated"])
    assert.strictEqual(linked(withPeer("p", 1, { isSilent: true })).readiness, "isolated")
  })

  it("a node reports that it holds an unresponsive member's announcements, unless its membership is stale", () => {
    const map = following()
    const silentOf = (link: object) => (map.update(link), map.health.revisions?.["map"]?.split(" ").slice(2))
    const links = [
      withPeer("p", 1, { isSilent: true }),
      { isViewStale: true },
      { isViewStale: false },
      withPeer("p", 1)
    ]
    assert.deepStrictEqual(links.map(silentOf), [["p"], [], ["p"], []])
    tell(map, 2, { entries: [] })
    assert.isEmpty(silentOf(withPeer("p", 2, { isSilent: true })))
  })

  /** A link whose only peer shows the keys of a silent process. */
  const showing = (silent: string, more = {}) =>
    withPeer("q", undefined, { revisions: { map: `q 0 ${silent}` }, ...more })

  it("a joining node is not up to date while a peer holds announcements of an unknown, unresponsive member", () => {
    const map = linked({ ...showing("p"), isDiscovered: false })
    map.update({ isDiscovered: true })
    assert.deepStrictEqual([map.readiness, map.wait(5000), map.readiness], ["isolated", [], "isolated"])
    map.update(withPeer("q", 0))
    assert.strictEqual(map.readiness, "current")
  })

  it("a node ignores reports that it or a departed peer is unresponsive, and reports by unresponsive peers", () => {
    const own = linked()
    const departed = following()
    const outdated = linked()
    own.update(showing(own.state.process?.id ?? ""))
    departed.update(showing("p"))
    outdated.update(showing("p", { isSilent: true }))
    for (const map of [own, departed, outdated])
      assert.strictEqual((map.wait(5000), map.update(), map.readiness), "current")
  })

  it("a node that lacks a peer's latest announcements counts as up to date for four more seconds", () => {
    const map = following()
    map.update(withPeer("p", 2))
    map.wait(3999)
    map.update()
    assert.strictEqual(map.readiness, "current")
    map.wait(1)
    map.update()
    assert.strictEqual(map.readiness, "isolated")
  })

  it("a disconnected node requests no announcements, and after a reconnect is catching up until discovery ends", () => {
    const map = following()
    assert.isEmpty([...map.update({ isConnected: false, ...withPeer("p", 2) }), ...map.wait(2000)])
    map.update({ isConnected: true, connects: 2, isDiscovered: false })
    tell(map, 2, { entries: [] })
    assert.strictEqual(map.readiness, "catching-up")
    map.update({ isDiscovered: true })
    assert.strictEqual(map.readiness, "current")
  })

  it("a node that discovers its peers again after an isolation is not current meanwhile", () => {
    const map = following()
    map.update({ isDiscovered: false })
    assert.strictEqual(map.readiness, "isolated")
  })

  it.each([
    { what: "an earlier revision", revision: 0, owner: "n2", process: "p" },
    { what: "another owner's name", revision: 2, owner: "n3", process: "p" },
    { what: "a process that the membership does not know", revision: 2, owner: "n2", process: "q" },
    { what: "an owner that is no member", revision: 2, owner: "n9", process: "q" }
  ])("a peer's announcements with $what are ignored", ({ owner, process, revision }) => {
    const map = following()
    map.update({ peers: new Map([...(map.link?.peers ?? []), ["n3", { process: "old" }]]) })
    assert.deepStrictEqual(
      [tell(map, revision, { process, entries: [entry(2, "b")] }, owner), map.shown],
      [[], { a: 1 }]
    )
  })

  it("if a peer's message omits an announcement, a node keeps its copy, or requests it once if it has none", () => {
    const map = following()
    assert.isEmpty(tell(map, 2, { entries: [entry(2, "b")], omitted: [1] }))
    const again = () => asks(tell(map, 3, { entries: [], omitted: [1, 3] }))
    assert.deepStrictEqual([map.shown, again(), again(), map.shown], [{ a: 1, b: 2 }, ["0 n2"], [], { a: 1 }])
  })

  it("an announcement that is received again causes no watch event, unless its key differs", () => {
    const map = following()
    tell(map, 2, { entries: [entry(1, "a")] })
    assert.strictEqual(map.table.keys.changes.next, 1)
    tell(map, 3, { entries: [entry(1, "b")] })
    assert.deepStrictEqual(map.shown, { b: 1 })
  })

  it("a node that cannot fit a peer's announcements is out of memory until a later revision of them fits", () => {
    const map = following({ maxHeapBytes: 1000 })
    map.update(withPeer("p", 2))
    tell(map, 2, { entries: [[2, 2, "b", "x".repeat(2000)]] })
    map.wait(1000)
    assert.deepStrictEqual([map.readiness, map.shown], ["out-of-memory", { a: 1 }])
    tell(map, 3, { entries: [entry(3, "b")] })
    assert.deepStrictEqual([map.readiness, map.shown], ["current", { b: 3 }])
  })

  it("a node that cannot fit a peer's announcements is ready again once that peer is unresponsive", () => {
    const map = following({ maxHeapBytes: 1000 })
    map.update(withPeer("p", 2))
    tell(map, 2, { entries: [[2, 2, "b", "x".repeat(2000)]] })
    map.wait(4500)
    map.update(withPeer("p", 2, { isSilent: true }))
    assert.strictEqual(map.readiness, "isolated")
  })

  it.each([
    { event: "stays as it is", link: withPeer("p", 5), shown: { a: 1 }, asked: [] },
    { event: "goes back to revision 4", link: withPeer("p", 4), shown: { a: 1 }, asked: ["0 n2"] },
    { event: "goes back to revision 1", link: withPeer("p", 1), shown: { a: 1 }, asked: ["0 n2"] },
    { event: "goes back to revision 0", link: withPeer("p", 0), shown: {}, asked: [] },
    { event: "restarts", link: withPeer("q", 0), shown: {}, asked: [] },
    { event: "leaves", link: { peers: new Map() }, shown: {}, asked: [] }
  ])("if a peer whose announcements are at revision 5 $event, a node shows the keys $shown", (given) => {
    const map = linked(withPeer("p", 5))
    tell(map, 5, { entries: [entry(1, "a")] })
    assert.deepStrictEqual([asks(map.update(given.link)), map.shown], [given.asked, given.shown])
    assert.strictEqual(map.state.announcements.ofPeers.size, Object.keys(given.shown).length)
  })

  it("a node keeps a peer's announcements that arrive before the membership reports their revision", () => {
    const map = linked(withPeer("p", 0))
    tell(map, 1, { entries: [entry(1, "a")] })
    map.update()
    assert.deepStrictEqual(map.shown, { a: 1 })
  })

  it("no announced key survives a crash, the node's own included", () => {
    const map = following()
    announce(map, "own")
    map.put("stored", 1)
    map.state = map.component.recover?.(map.state) ?? assert.fail()
    assert.deepStrictEqual(map.shown, { stored: 1 })
  })
})

describe("announcements with a lease", () => {
  const withLease = (map = new ScriptedMap()) => {
    map.nodes = ["n1", "n2"]
    tell(map, 1, { entries: [entry(1, "a")] })
    return map
  }
  const isShownAfter = (map: ScriptedMap, ...waitsMs: ReadonlyArray<number>) =>
    waitsMs.map((waitMs) => (map.wait(waitMs), "a" in map.shown))

  it("an announcement's lease expires 4 s after the last heartbeat, and leaves no timer running", () => {
    const map = withLease()
    map.wait(1100)
    assert.isEmpty(tell(map, 1))
    assert.deepStrictEqual(isShownAfter(map, 4149, 1), [true, false])
    map.wait(250)
    assert.strictEqual(map.dueMs, Infinity)
  })

  it("after a heartbeat with an unknown revision, a node requests the announcements, and keeps the old ones", () => {
    const map = withLease()
    const sent = [tell(map, 2), tell(map, 1, { process: "q" })]
    assert.deepStrictEqual(
      [sent.map(asks), map.shown, map.state.announcements.ofPeers.size],
      [[["0 n2"], ["0 n2"]], { a: 1 }, 1]
    )
  })

  it.each([
    { pauseMs: 1000, leftMs: 2000 },
    { pauseMs: 1250, leftMs: 3000 },
    { pauseMs: 60_000, leftMs: 3000 }
  ])(
    "if a node pauses for $pauseMs ms, one second into an announcement's lease, $leftMs ms of the lease remain",
    ({ leftMs, pauseMs }) => {
      const map = withLease()
      map.wait(1000)
      map.nowMs += pauseMs
      assert.deepStrictEqual(isShownAfter(map, leftMs - 1, 1), [true, false])
    }
  )

  it("a heartbeat just after a node's pause renews an announcement's lease for only the usual 4 s", () => {
    const map = withLease()
    map.nowMs += 60_000
    tell(map, 1)
    assert.deepStrictEqual(isShownAfter(map, 3999, 1), [true, false])
  })

  it("a member without a revision is asked for its announcements only when it joins and after each connect", () => {
    const map = linked()
    const changes = [withPeer("leased"), {}, { isConnected: false }, { isConnected: true, connects: 2 }]
    assert.deepStrictEqual(
      changes.map((link) => asks(map.update(link)).length),
      [1, 0, 0, 1]
    )
  })

  it("the lease on a member's announcements does not run out while the node is disconnected", () => {
    const map = withLease(linked(withPeer("leased")))
    map.update({ isConnected: false })
    assert.isEmpty(asks(map.wait(60_000)))
    map.update({ isConnected: true, connects: 2 })
    assert.deepStrictEqual(isShownAfter(map, 3999, 1), [true, false])
  })

  it.each([
    { process: "p", isShown: true },
    { process: "q", isShown: false }
  ])(
    "the lease on announcements of process p ends when the membership reports process $process (keys stay: $isShown)",
    (given) => {
      const map = withLease(linked(withPeer("leased")))
      map.update(withPeer("leased", 0, { revisions: { map: `${given.process} 0` } }))
      assert.deepStrictEqual([asks(map.wait(10_000)), "a" in map.shown, map.dueMs], [[], given.isShown, Infinity])
    }
  )

  it("announcements that exceed a node's memory limit still renew the lease on those that it already has", () => {
    const map = withLease(linked(withPeer("leased"), { maxHeapBytes: 1000 }))
    map.wait(3000)
    tell(map, 2, { entries: [entry(1, "a"), [2, 2, "b", "x".repeat(2000)]] })
    assert.deepStrictEqual([asks(map.wait(3000)), map.shown], [[], { a: 1 }])
  })

  it("a node stays up to date if announcements that need a lease exceed its memory limit", () => {
    const map = linked(withPeer("leased"), { maxHeapBytes: 100 })
    assert.deepStrictEqual([withLease(map).shown, map.readiness], [{}, "current"])
  })
})
