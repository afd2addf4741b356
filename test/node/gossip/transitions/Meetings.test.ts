/**
 * The rules of meetings, by pure steps on small clusters. Unless a test says otherwise, messages take 10 ms, a meeting
 * begins every second, and the fanout is 0.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { horizonMs } from "../../../../src/node/gossip/data/MeetingClock.ts"
import { Peers } from "../../../../src/node/gossip/Peers.ts"
import type { SettingsShape } from "../../../../src/node/gossip/Settings.ts"
import { digestAsOf } from "../../../../src/node/gossip/State.ts"
import * as Unlisted from "../../../../src/node/gossip/data/Unlisted.ts"
import { type SentMessage, makeCluster, type StepCluster, hostOf, start } from "../StepCluster.ts"

const second = 1000
const minute = 60_000

const five = ["n1", "n2", "n3", "n4", "n5"]

/** The start of the first meeting that this node hosts, at least `after` seconds into the test. */
const meetingAt = (host: string, after = 1, nodes = five): number => {
  for (let begin = start + after * second; ; begin += second) if (hostOf(nodes, begin) === host) return begin
}

const others = (nodes: ReadonlyArray<string>, ...but: ReadonlyArray<string>) =>
  nodes.filter((node) => !but.includes(node))

const ofKind = (messages: ReadonlyArray<SentMessage>, kind: string) =>
  messages.filter((sentMessage) => sentMessage.kind === kind)

/** The messages that carry values. */
const withValues = (messages: ReadonlyArray<SentMessage>) => messages.filter(({ values }) => values.length > 0)

const texts = (...values: ReadonlyArray<string>) => values.map((value) => JSON.stringify(value)).toSorted()

const sortedValues = ({ values }: SentMessage) => values.map(String).toSorted()

const assertKnown = (cluster: StepCluster, nodes: ReadonlyArray<string>, ...values: ReadonlyArray<string>) => {
  for (const node of nodes) assert.deepStrictEqual(cluster.known(node), texts(...values), node)
}

/** Asserts that no node has unlisted values, and that the digest as of now is the same everywhere. */
const assertListed = (cluster: StepCluster, nodes: ReadonlyArray<string>) => {
  const digests = nodes.map((node) => {
    const state = cluster.state(node)
    assert.deepStrictEqual(state.gossip.unlisted, Unlisted.none, node)
    return digestAsOf(state.gossip, cluster.now())
  })
  for (const digest of digests) assert.deepStrictEqual(digest, digests[0])
}

describe("a meeting", () => {
  it.effect("a node brings what it got from a client to the host of the next meeting, and not before", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster()
      const begin = meetingAt("n3")
      cluster.advanceTo(begin - 700)
      cluster.broadcast("n1", "v", "w")
      cluster.advanceTo(begin - 1)
      assert.deepStrictEqual(cluster.sent, [])
      cluster.advanceTo(begin)
      assert.deepStrictEqual(
        cluster.sent.map(({ bytes: _bytes, ...sentMessage }) => sentMessage),
        [
          {
            at: begin,
            from: "n1",
            to: "n3",
            kind: "arrival",
            values: ["v", "w"],
            meeting: begin,
            body: { type: "gossip", messages: ["v", "w"], meeting: begin }
          }
        ]
      )
    })
  )

  it.effect("the host waits, and then sends all other nodes one list with the guests' values and its own", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster()
      const begin = meetingAt("n3")
      cluster.advanceTo(begin - 100)
      cluster.broadcast("n1", "a")
      cluster.broadcast("n2", "b")
      cluster.broadcast("n3", "c")
      cluster.advanceTo(begin + 10)
      assert.deepStrictEqual(
        cluster.sent.map(({ from, kind, to }) => [kind, from, to]),
        [
          ["arrival", "n1", "n3"],
          ["arrival", "n2", "n3"]
        ]
      )
      cluster.advanceTo(begin + second)
      const lists = cluster.since(begin + 11)
      assert.deepStrictEqual(lists.map(({ to }) => to).toSorted(), others(five, "n3"))
      for (const list of lists) {
        assert.deepInclude(list, { kind: "list", from: "n3", meeting: begin })
        assert.deepStrictEqual(sortedValues(list), ["a", "b", "c"])
      }
      assertKnown(cluster, five, "a", "b", "c")
      // Nothing is sent again later.
      cluster.advance(minute)
      assert.deepStrictEqual(withValues(cluster.since(begin + second)), [])
    })
  )

  it.effect("the values in a list are confirmed at all nodes, and never sent again", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster()
      for (const [index, name] of five.entries()) {
        cluster.broadcast(name, `v${index}`)
        cluster.advance(30)
      }
      cluster.advance(2 * second)
      assertListed(cluster, five)
      const before = cluster.now()
      for (const name of five) cluster.broadcast(name, "v0", "v1", "v2", "v3", "v4")
      cluster.advance(minute)
      assert.deepStrictEqual(withValues(cluster.since(before)), [])
    })
  )

  it.effect("2(n − 1) messages spread the values of all nodes, and n − 1 those that only the host has", () =>
    Effect.gen(function* () {
      for (const count of [2, 3, 5, 9]) {
        const cluster = yield* makeCluster({ count, settings: { repair_interval_ms: 0 } })
        for (const name of cluster.names) cluster.broadcast(name, name)
        cluster.advance(minute)
        assert.lengthOf(cluster.sent, 2 * (count - 1))
        assertKnown(cluster, cluster.names, ...cluster.names)
        const begin = cluster.now() + second
        cluster.broadcast(hostOf(cluster.names, begin), "more")
        cluster.advance(minute)
        assert.lengthOf(cluster.since(begin - second), count - 1)
        assertKnown(cluster, cluster.names, ...cluster.names, "more")
      }
    })
  )

  it.effect("a single node holds no meetings, and counts its values as confirmed", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({ count: 1 })
      cluster.broadcast("n1", "v")
      cluster.advance(minute)
      assert.deepStrictEqual(cluster.sent, [])
      assertListed(cluster, ["n1"])
    })
  )

  it.effect("a value that comes in just as a meeting begins goes to the next one", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster()
      const begin = meetingAt("n3", 2)
      cluster.advanceTo(begin - second)
      cluster.broadcast("n1", "v")
      cluster.advance(second)
      assert.deepStrictEqual(
        cluster.sent.map(({ at, to }) => [at, to]),
        [[begin, "n3"]]
      )
    })
  )

  it.effect("with several hosts per meeting, arrivals go to the hosts and each host sends a list", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({ settings: { hosts: 2, repair_interval_ms: 0 } })
      cluster.broadcast("n1", "v")
      cluster.advance(minute)
      const hosts = new Set(ofKind(cluster.sent, "list").map(({ from }) => from))
      assert.lengthOf([...hosts], 2)
      for (const { to } of ofKind(cluster.sent, "arrival")) assert.isTrue(hosts.has(to))
      assert.lengthOf(ofKind(cluster.sent, "list"), 2 * 4)
    })
  )
})

describe("a host that does not answer", () => {
  it.effect("a value is brought to the hosts of further meetings until one of them lists it", () =>
    Effect.gen(function* () {
      const dead = new Set(["n3", "n5"])
      const cluster = yield* makeCluster({ delaysMs: ({ from, to }) => (dead.has(from) || dead.has(to) ? [] : [10]) })
      const living = others(five, ...dead)
      const begin = meetingAt("n3")
      cluster.advanceTo(begin - 10)
      cluster.broadcast("n1", "v")
      cluster.advance(minute)
      const arrivals = ofKind(cluster.sent, "arrival")
      for (const { at, meeting, to } of arrivals) {
        assert.strictEqual(meeting, at)
        assert.strictEqual(to, hostOf(five, at))
      }
      assert.strictEqual(arrivals[0]?.to, "n3")
      assert.isFalse(arrivals.slice(0, -1).some(({ to }) => living.includes(to)))
      assertKnown(cluster, living, "v")
      assertListed(cluster, living)
    })
  )

  it.effect("a value is brought to R meetings and then left to anti-entropy, which spreads it later", () =>
    Effect.gen(function* () {
      for (const rounds of [1, 3]) {
        let isCut = true
        const cluster = yield* makeCluster({
          settings: { rounds },
          delaysMs: ({ from, to }) => (isCut && [from, to].includes("n1") ? [] : [10])
        })
        cluster.broadcast("n1", "v")
        cluster.advance(minute)
        assert.isAtMost(ofKind(cluster.sent, "arrival").length, rounds)
        assert.deepStrictEqual(withValues(cluster.since(start + 20 * second)), [])
        isCut = false
        cluster.advance(2 * minute)
        assertKnown(cluster, five, "v")
        assertListed(cluster, five)
      }
    })
  )

  it.effect("each value's number of meetings is counted separately from that of other values", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({ settings: { rounds: 2, repair_interval_ms: 0 }, delaysMs: () => [] })
      const brought = new Map<string, number>()
      for (let turn = 0; turn < 20; turn++) {
        cluster.broadcast("n1", `v${turn}`)
        cluster.advance(second)
      }
      cluster.advance(minute)
      for (const { values } of ofKind(cluster.sent, "arrival"))
        for (const value of values) brought.set(String(value), (brought.get(String(value)) ?? 0) + 1)
      assert.isAtLeast(brought.size, 10)
      for (const [value, meetings] of brought) assert.isAtMost(meetings, 2, value)
      assert.isTrue([...brought.values()].includes(2))
    })
  )
})

describe("the log of a node", () => {
  it.effect(
    "the log names the hosts that do not answer, and what becomes of the values that were brought to them",
    () =>
      Effect.gen(function* () {
        const cluster = yield* makeCluster({ settings: { rounds: 2, repair_interval_ms: 0 }, delaysMs: () => [] })
        let begin = start + second
        // n1 is the host of none of these meetings.
        while ([0, 1, 2].some((later) => hostOf(five, begin + later * second) === "n1")) begin += second
        cluster.advanceTo(begin - 10)
        cluster.broadcast("n1", "a", "b")
        cluster.advanceTo(begin + 100)
        cluster.broadcast("n1", "c")
        assert.deepStrictEqual(cluster.notes, [])
        cluster.advanceTo(begin + 2 * second)
        assert.lengthOf(cluster.notes, 2)
        assert.match(cluster.notes[0] ?? "", new RegExp(`^n1: .*${hostOf(five, begin)}: 2 values.*again$`))
        assert.match(
          cluster.notes[1] ?? "",
          new RegExp(`^n1: .*${hostOf(five, begin + second)}: 1 value.*again, 2 values`)
        )
      })
  )

  it.effect("the log names the settings that were changed, and the client that changed them", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster()
      cluster.deliver("c1", "n1", { type: "configure", fanout: 3 })
      cluster.deliver("c2", "n1", { type: "configure", hosts: 2, fanout: 3, meeting_ms: 200 })
      cluster.deliver("c2", "n1", { type: "configure", fanout: 3 })
      assert.lengthOf(cluster.notes, 2)
      assert.match(cluster.notes[0] ?? "", /^n1: .*c1: fanout 3$/)
      assert.match(cluster.notes[1] ?? "", /^n1: .*c2: meeting_ms 200, hosts 2$/)
    })
  )
})

describe("late arrivals", () => {
  /** A cluster in which the arrivals of the `late` nodes at one meeting are delayed. */
  const withLate = (late: ReadonlyArray<string>, delay: number, attendance = 1) => {
    const begin = meetingAt("n3", 2)
    const delaysMs = ({ at, from, kind }: SentMessage) =>
      kind === "arrival" && at === begin && late.includes(from) ? [delay + late.indexOf(from)] : [10]
    return Effect.map(makeCluster({ delaysMs, settings: { attendance, repair_interval_ms: 0 } }), (cluster) => ({
      begin,
      cluster
    }))
  }

  it.effect("with attendance 1, the values of a guest that misses the list go out at once in a second list", () =>
    Effect.gen(function* () {
      const { begin, cluster } = yield* withLate(["n1"], 350)
      cluster.advanceTo(begin - 100)
      for (const name of ["n1", "n2", "n4", "n5"]) cluster.broadcast(name, name)
      cluster.advanceTo(begin + 349)
      assert.lengthOf(ofKind(cluster.sent, "list"), 4)
      cluster.advanceTo(begin + 380)
      const lists = ofKind(cluster.since(begin + 349), "list")
      assert.deepStrictEqual(lists.map(sortedValues), [["n1"], ["n1"], ["n1"], ["n1"]])
      assertKnown(cluster, five, "n1", "n2", "n4", "n5")
      assertListed(cluster, five)
    })
  )

  it.effect("the values of a guest that misses the second list go to the next meeting", () =>
    Effect.gen(function* () {
      const { begin, cluster } = yield* withLate(["n1", "n2"], 350)
      for (const name of ["n4", "n5"]) cluster.broadcast(name, name)
      cluster.advanceTo(begin - 100)
      for (const name of ["n1", "n4", "n5"]) cluster.broadcast(name, `${name} again`)
      cluster.advanceTo(begin + 400)
      assert.lengthOf(ofKind(cluster.since(begin), "list"), 8)
      cluster.deliver("n2", "n3", { type: "gossip", messages: ["later"], meeting: begin })
      cluster.advanceTo(begin + second - 1)
      assert.lengthOf(ofKind(cluster.since(begin), "list"), 8)
      cluster.advance(2 * second)
      for (const name of five) assert.include(cluster.known(name), '"later"')
    })
  )

  it.effect("with attendance below 1, the values of a guest that misses the list go to the next meeting", () =>
    Effect.gen(function* () {
      const { begin, cluster } = yield* withLate(["n1"], 700, 0.9)
      cluster.advanceTo(begin - 100)
      for (const name of ["n1", "n2", "n4", "n5"]) cluster.broadcast(name, name)
      cluster.advanceTo(begin + second - 1)
      const lists = ofKind(cluster.sent, "list")
      assert.lengthOf(lists, 4)
      for (const list of lists) assert.deepStrictEqual(sortedValues(list), ["n2", "n4", "n5"])
      assertKnown(cluster, ["n3"], "n1", "n2", "n4", "n5")
      cluster.advanceTo(begin + second)
      const again = ofKind(cluster.since(begin + second), "arrival")
      assert.isTrue(again.every(({ values }) => values.length === 1 && values[0] === "n1"))
      // If n3 hosts the next meeting as well, it sends no arrival.
      assert.strictEqual(
        again.some(({ from }) => from === "n3"),
        hostOf(five, begin + second) !== "n3"
      )
      cluster.advance(2 * second)
      assertKnown(cluster, five, "n1", "n2", "n4", "n5")
      assertListed(cluster, five)
    })
  )

  it.effect("if more guests are late than in time, the host sends a second list in the same meeting", () =>
    Effect.gen(function* () {
      const { begin, cluster } = yield* withLate(["n2", "n4", "n5"], 400)
      cluster.advanceTo(begin - 100)
      for (const name of ["n1", "n2", "n4", "n5"]) cluster.broadcast(name, name)
      cluster.advanceTo(begin + 399)
      assert.deepStrictEqual(
        ofKind(cluster.sent, "list").map(({ values }) => values),
        [["n1"], ["n1"], ["n1"], ["n1"]]
      )
      cluster.advanceTo(begin + second - 1)
      const lists = ofKind(cluster.since(begin + 399), "list")
      assert.lengthOf(lists, 4)
      for (const { from, meeting } of lists) assert.deepStrictEqual([from, meeting], ["n3", begin])
      cluster.advance(3 * second)
      assertKnown(cluster, five, "n1", "n2", "n4", "n5")
      assertListed(cluster, five)
    })
  )

  it.effect("hosts learn how late guests come, and wait for them from then on", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({ delaysMs: () => [180], settings: { repair_interval_ms: 0 } })
      for (let turn = 0; turn < 30; turn++) {
        for (const name of five) cluster.broadcast(name, `${name} ${turn}`)
        cluster.advance(second)
      }
      cluster.advance(2 * second)
      const settled = cluster.since(start + 15 * second)
      for (const name of five) {
        const { waitMs: wait } = cluster.state(name).gossip.meetings
        assert.isDefined(wait)
        assert.isAtLeast(wait, 180)
        assert.isAtMost(wait, 260)
      }
      // No guest is late any more, so a meeting takes at most 2(n − 1) messages.
      assert.isAtMost(withValues(settled).length, 16 * 8)
      for (const name of five)
        assertKnown(
          cluster,
          [name],
          ...five.flatMap((other) => Array.from({ length: 30 }, (_, turn) => `${other} ${turn}`))
        )
    })
  )

  it.effect("a host that has not received the previous list yet triggers no repair", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({
        delaysMs: ({ kind }) => [kind === "list" ? 170 : 140],
        settings: { meeting_ms: 150 }
      })
      for (let turn = 0; turn < 6; turn++) {
        for (const name of five) cluster.broadcast(name, `${name} ${turn}`)
        cluster.advance(150)
      }
      assert.deepStrictEqual(new Set(cluster.sent.map(({ kind }) => kind)), new Set(["arrival", "list"]))
    })
  )

  it.effect("a host that waits for a share of the guests spreads the others' values later, and loses none", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({
        settings: { attendance: 0.5, repair_interval_ms: 0 },
        delaysMs: ({ from }) => [from === "n1" ? 600 : 20]
      })
      for (let turn = 0; turn < 20; turn++) {
        for (const name of five) cluster.broadcast(name, `${name} ${turn}`)
        cluster.advance(second)
      }
      cluster.advance(5 * second)
      for (const name of others(five, "n1")) assert.isBelow(cluster.state(name).gossip.meetings.waitMs ?? Infinity, 300)
      for (const name of five) assert.lengthOf(cluster.known(name), 100)
      assertListed(cluster, five)
    })
  )

  it.effect("a host whose guest missed the list reports the needed wait to the next host, once", () =>
    Effect.gen(function* () {
      let begin = meetingAt("n3")
      while (hostOf(five, begin) !== "n3" || hostOf(five, begin + second) === "n3") begin += second
      const cluster = yield* makeCluster({
        delaysMs: ({ from, kind }) => [kind === "arrival" && from === "n1" ? 45 : 10],
        settings: { attendance: 0.9, repair_interval_ms: 0 }
      })
      cluster.advanceTo(begin - 100)
      for (const name of ["n1", "n2", "n4", "n5"]) cluster.broadcast(name, name)
      cluster.advanceTo(begin + second)
      const [arrival, ...more] = cluster.since(begin + second).filter(({ from }) => from === "n3")
      assert.deepStrictEqual(more, [])
      assert.deepInclude(arrival, { kind: "arrival", values: ["n1"] })
      assert.strictEqual(arrival?.body["needed"], 45)
      cluster.advance(second)
      cluster.broadcast("n3", "more")
      cluster.advance(10 * second)
      const later = ofKind(cluster.since(begin + second + 1), "arrival").filter(({ from }) => from === "n3")
      for (const { body } of later) assert.notProperty(body, "needed")
      // That host's list carries the report, so that all nodes wait longer from then on.
      for (const name of five) assert.isAtLeast(cluster.state(name).gossip.meetings.waitMs ?? 0, 20, name)
    })
  )
})

describe("a node that was paused", () => {
  /** A cluster that has learned to wait 12 ms, and the beginning of a meeting of n3 to which n1 brings a value. */
  const settled = Effect.gen(function* () {
    const cluster = yield* makeCluster({ settings: { repair_interval_ms: 0 } })
    for (let turn = 0; turn < 5; turn++) {
      for (const name of five) cluster.broadcast(name, `${name} ${turn}`)
      cluster.advance(second)
    }
    const begin = meetingAt("n3", 10)
    cluster.advanceTo(begin - 100)
    cluster.broadcast("n1", "v")
    for (const name of five) assert.strictEqual(cluster.state(name).gossip.meetings.waitMs, 12, name)
    return { begin, cluster }
  })

  it.effect("a guest that was paused when a meeting began skips it, and attends the next one", () =>
    Effect.gen(function* () {
      const { begin, cluster } = yield* settled
      // Simulates a pause: n1's clock advances by half a second without a step.
      cluster.setClock("n1", 500)
      cluster.advance(5 * second)
      const [arrival] = ofKind(cluster.since(begin - 100), "arrival")
      assert.deepInclude(arrival, { from: "n1", at: begin + 500, meeting: begin + second })
    })
  )

  it.effect("a guest that is too late for two meetings in a row attends the second anyway", () =>
    Effect.gen(function* () {
      const { begin, cluster } = yield* settled
      cluster.setClock("n1", 500)
      cluster.advanceTo(begin + 450)
      assert.deepStrictEqual(ofKind(cluster.since(begin - 100), "arrival"), [])
      cluster.setClock("n1", 1000)
      cluster.advance(5 * second)
      const [arrival] = ofKind(cluster.since(begin - 100), "arrival")
      assert.deepInclude(arrival, { from: "n1", at: begin + 500, meeting: begin + second })
      for (const name of five) assert.include(cluster.known(name), '"v"')
    })
  )

  it.effect(
    "a host that was paused still sends its list, and does not mistake its own delay for that of its guests",
    () =>
      Effect.gen(function* () {
        const { begin, cluster } = yield* settled
        cluster.advanceTo(begin + 1)
        cluster.setClock("n3", 28)
        cluster.advanceTo(begin + 500)
        const lists = ofKind(cluster.since(begin), "list")
        assert.lengthOf(lists, 4)
        for (const { body } of lists) assert.notProperty(body, "needed")
        for (const name of five) assert.strictEqual(cluster.state(name).gossip.meetings.waitMs, 12, name)
        assertKnown(cluster, five, "v", ...five.flatMap((name) => [0, 1, 2, 3, 4].map((turn) => `${name} ${turn}`)))
      })
  )
})

describe("a host whose guests bring confirmed values", () => {
  it.effect("a host whose guests' values are all confirmed answers those guests alone", () =>
    Effect.gen(function* () {
      const begin = meetingAt("n3", 2)
      const cluster = yield* makeCluster({
        settings: { repair_interval_ms: 0 },
        delaysMs: ({ kind, meeting, to }) => (kind === "list" && meeting === begin && to === "n1" ? [] : [10])
      })
      cluster.advanceTo(begin - 100)
      cluster.broadcast("n1", "v")
      cluster.advanceTo(begin + 900)
      assertListed(cluster, others(five, "n1"))
      cluster.advance(minute)
      const later = withValues(cluster.since(begin + 900))
      const arrivals = ofKind(later, "arrival")
      const lists = ofKind(later, "list")
      // If n1 hosts that meeting itself, it sends its list to all nodes.
      if (arrivals.length > 0) {
        assert.lengthOf(arrivals, 1)
        assert.deepStrictEqual(
          lists.map(({ from, to }) => [from, to]),
          [[arrivals[0]?.to, "n1"]]
        )
      } else assert.lengthOf(lists, 4)
      assertListed(cluster, five)
    })
  )

  it.effect("a list with a new value goes to all nodes, even if other guests bring only confirmed values", () =>
    Effect.gen(function* () {
      const begin = meetingAt("n3", 2)
      const next = begin + second
      const cluster = yield* makeCluster({
        settings: { repair_interval_ms: 0 },
        delaysMs: ({ kind, meeting, to }) => (kind === "list" && meeting === begin && to === "n1" ? [] : [10])
      })
      cluster.advanceTo(begin - 100)
      cluster.broadcast("n1", "old")
      cluster.advanceTo(next - 100)
      cluster.broadcast("n2", "new")
      cluster.advanceTo(next + 999)
      const host = hostOf(five, next)
      assert.deepStrictEqual(
        ofKind(cluster.since(next), "list")
          .map(({ to }) => to)
          .toSorted(),
        others(five, host)
      )
      cluster.advance(minute)
      assertKnown(cluster, five, "new", "old")
      assertListed(cluster, five)
    })
  )
})

describe("a node that receives an arrival", () => {
  it.effect("a host lists what is confirmed once, however many guests bring it, and however often", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({ settings: { repair_interval_ms: 0 } })
      cluster.broadcast("n1", "v", { a: 1 })
      cluster.advance(5 * second)
      const begin = meetingAt("n3", 10)
      cluster.advanceTo(begin)
      const before = cluster.sent.length
      cluster.deliver("n1", "n3", { type: "gossip", messages: ["v", { a: 1 }, "v"], meeting: begin })
      cluster.deliver("n2", "n3", { type: "gossip", messages: [{ a: 1 }, "v"], meeting: begin })
      cluster.advanceTo(begin + second)
      assert.deepStrictEqual(
        cluster.sent.slice(before).map(({ kind, to, values }) => [kind, to, values]),
        [
          ["list", "n1", ["v", { a: 1 }]],
          ["list", "n2", ["v", { a: 1 }]]
        ]
      )
    })
  )

  it.effect("a node that receives an arrival acts as the host, even if all nodes would choose another one", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster()
      const begin = meetingAt("n3")
      cluster.advanceTo(begin + 10)
      cluster.deliver("n1", "n5", { type: "gossip", messages: ["v"], meeting: begin })
      cluster.advanceTo(begin + second)
      assert.deepStrictEqual(
        ofKind(cluster.sent, "list").map(({ from, to }) => [from, to]),
        others(five, "n5").map((to) => ["n5", to])
      )
      assertKnown(cluster, five, "v")
      assertListed(cluster, five)
    })
  )

  it.effect("a host of two meetings in a row sends a list for each", () =>
    Effect.gen(function* () {
      let begin = start + second
      while (hostOf(five, begin) !== hostOf(five, begin + second)) begin += second
      const host = hostOf(five, begin)
      const [guest = ""] = others(five, host)
      const cluster = yield* makeCluster({ settings: { repair_interval_ms: 0 } })
      cluster.advanceTo(begin - 100)
      cluster.broadcast(guest, "a")
      cluster.advance(second)
      cluster.broadcast(guest, "b")
      cluster.advance(minute)
      const lists = ofKind(cluster.sent, "list")
      assert.deepStrictEqual(
        lists.map(({ from, meeting, values }) => [from, meeting, values]),
        [
          ...Array.from({ length: 4 }, () => [host, begin, ["a"]]),
          ...Array.from({ length: 4 }, () => [host, begin + second, ["b"]])
        ]
      )
      assertKnown(cluster, five, "a", "b")
    })
  )

  it.effect("an arrival to a meeting long ago is not lost: the host brings it to the next one", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({ settings: { repair_interval_ms: 0 } })
      const begin = meetingAt("n3", 2)
      cluster.advanceTo(begin - 100)
      cluster.broadcast("n1", "new")
      cluster.advanceTo(begin + 900)
      cluster.deliver("n2", "n3", { type: "gossip", messages: ["old"], meeting: begin - second })
      cluster.advance(minute)
      assertKnown(cluster, five, "new", "old")
      assertListed(cluster, five)
    })
  )

  it.effect("an arrival to a meeting a little ahead of the host's clock advances that clock, and is hosted", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({ settings: { repair_interval_ms: 0 } })
      const begin = meetingAt("n3", 8)
      cluster.advanceTo(begin - 5 * second)
      cluster.deliver("n1", "n3", { type: "gossip", messages: ["v"], meeting: begin })
      cluster.advance(500)
      assert.lengthOf(ofKind(cluster.sent, "list"), 4)
      assertKnown(cluster, five, "v")
      for (const name of five) assert.isAtLeast(cluster.state(name).gossip.clock.leadMs, 4900, name)
      cluster.advance(2 * second)
      assertListed(cluster, five)
    })
  )

  it.effect(
    "an arrival to a meeting more than a day ahead is not lost: the host brings it to the next one of its own",
    () =>
      Effect.gen(function* () {
        const cluster = yield* makeCluster({ settings: { repair_interval_ms: 0 } })
        cluster.advance(500)
        cluster.deliver("n1", "n3", { type: "gossip", messages: ["v"], meeting: start + 30 * 60 * minute })
        cluster.advance(5 * second)
        assertKnown(cluster, others(five, "n3"), "v")
        for (const name of five) assert.strictEqual(cluster.state(name).gossip.clock.leadMs, 0, name)
      })
  )

  it.effect("a guest that brings no value to a meeting changes nothing", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({ settings: { repair_interval_ms: 0 } })
      cluster.deliver("n1", "n3", { type: "gossip", messages: [], meeting: start })
      cluster.advance(minute)
      assert.deepStrictEqual(withValues(cluster.sent), [])
      assert.isAtMost(cluster.sent.length, 1)
      assertListed(cluster, five)
    })
  )
})

describe("the largest numbers that messages may have", () => {
  const span = 2 * horizonMs

  it.effect("however large a wait guests report, the host sends its list, and its wait grows only a little", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({ settings: { repair_interval_ms: 0 } })
      const begin = meetingAt("n3")
      cluster.advanceTo(begin)
      for (const guest of ["n1", "n2"])
        cluster.deliver(guest, "n3", { type: "gossip", messages: [guest], meeting: begin, needed: span })
      cluster.advanceTo(begin + second - 1)
      assertKnown(cluster, five, "n1", "n2")
      for (const name of five) assert.isAtMost(cluster.state(name).gossip.meetings.waitMs ?? Infinity, 250, name)
    })
  )

  it.effect("a list at either end of the time range is accepted, and its digest is compared if it is in the past", () =>
    Effect.gen(function* () {
      for (const meeting of [-horizonMs, horizonMs])
        for (const ago of [-span, 0, span]) {
          const cluster = yield* makeCluster()
          const list = { type: "gossip", messages: ["v"], meeting, wait: span, needed: span, ago, count: 3, sum: 5 }
          cluster.deliver("n3", "n1", list)
          assertKnown(cluster, ["n1"], "v")
          assert.strictEqual(cluster.state("n1").gossip.clock.leadMs, 0)
          assert.lengthOf(ofKind(cluster.sent, "gossip_sketch"), meeting - ago < cluster.now() ? 1 : 0)
          cluster.advance(minute)
        }
    })
  )

  it.effect("a repair spreads its values even if the peer's digest has the smallest or largest allowed timestamp", () =>
    Effect.gen(function* () {
      for (const up_to of [-horizonMs, horizonMs]) {
        const cluster = yield* makeCluster()
        const confirmed = { up_to, count: 0, sum: 0 }
        cluster.deliver("n2", "n1", { type: "gossip_sketch", part: 0, parts: 1, hashes: [], confirmed })
        cluster.deliver("n2", "n1", { type: "gossip_repair", messages: ["v"], want: [] })
        assert.deepStrictEqual(
          ofKind(cluster.sent, "list").map(({ meeting, to }) => [meeting, to]),
          others(five, "n1", "n2").map((to) => [up_to, to])
        )
        cluster.advance(minute)
        assertKnown(cluster, others(five, "n2"), "v")
      }
    })
  )
})

describe("an idle cluster", () => {
  it.effect("while nothing is unlisted, no meeting is held, and comparisons are all that is sent", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster()
      for (const name of five) cluster.broadcast(name, name)
      cluster.advance(5 * second)
      const quiet = cluster.now()
      cluster.advance(10 * minute)
      assert.deepStrictEqual([...new Set(cluster.since(quiet).map(({ kind }) => kind))], ["compare"])
      // At the longest interval, every node starts one comparison per 32 base intervals of 1.25 s.
      const slow = cluster.now() - 5 * minute
      for (const name of five) assert.isAtMost(cluster.since(slow).filter(({ from }) => from === name).length, 9, name)
    })
  )

  for (const count of [2, 3, 10]) {
    it.effect(`all ${count} nodes back off their comparisons, whichever learned a value last`, () =>
      Effect.gen(function* () {
        const cluster = yield* makeCluster({ count })
        cluster.broadcast("n1", "v")
        cluster.advance(10 * minute)
        const slow = cluster.now()
        cluster.advance(60 * minute)
        // 90 at the longest interval, and 2,880 at the base interval.
        for (const name of cluster.names)
          assert.isAtMost(cluster.since(slow).filter(({ from }) => from === name).length, 200, name)
      })
    )
  }

  it.effect("a node whose repair is off is silent altogether once everything is confirmed", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({ settings: { repair_interval_ms: 0 } })
      for (const name of five) cluster.broadcast(name, name)
      cluster.advance(5 * second)
      const quiet = cluster.now()
      cluster.advance(60 * minute)
      assert.deepStrictEqual(cluster.since(quiet), [])
    })
  )
})

describe("with forwarding at once", () => {
  const both = { fanout: 2, repair_interval_ms: 0 }

  it.effect("a client's value is forwarded at once and brought to the next meeting as well", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({ settings: both, delaysMs: () => [] })
      const begin = meetingAt("n3", 2)
      cluster.advanceTo(begin - 500)
      cluster.broadcast("n1", "v")
      assert.deepStrictEqual(
        cluster.sent.map(({ at, kind }) => [at, kind]),
        [
          [begin - 500, "forward"],
          [begin - 500, "forward"]
        ]
      )
      cluster.advanceTo(begin)
      assert.deepStrictEqual(
        ofKind(cluster.sent, "arrival").map(({ at, from, to }) => [at, from, to]),
        [[begin, "n1", "n3"]]
      )
    })
  )

  it.effect("a forwarded value is brought to a meeting only by the node that got it from the client", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({ settings: both })
      cluster.advance(500)
      for (const name of five) {
        cluster.broadcast(name, name)
        cluster.advance(2 * second)
      }
      cluster.advance(minute)
      // A host sends no arrival for its own values.
      for (const { from, values } of ofKind(cluster.sent, "arrival")) assert.deepStrictEqual(values, [from])
      assertListed(cluster, five)
    })
  )

  it.effect("a forwarded value is brought to a later meeting if the node that got it from the client has died", () =>
    Effect.gen(function* () {
      const everybody = ["n1", "n2", "n3", "n4", "n5", "n6", "n7", "n8", "n9"]
      let isDead = false
      const cluster = yield* makeCluster({
        count: 9,
        settings: { ...both, fanout: 1 },
        // Of all forwards only those to n2 arrive.
        delaysMs: ({ from, kind, to }) =>
          (isDead && from === "n1") || (kind === "forward" && to !== "n2") || to === "n1" ? [] : [10]
      })
      cluster.advance(500)
      while (cluster.known("n2").length === 0) {
        cluster.broadcast("n1", `v${cluster.sent.length}`)
        cluster.advance(20)
      }
      isDead = true
      cluster.advance(5 * second)
      const known = cluster.known("n2")
      assert.isNotEmpty(known)
      for (const name of others(everybody, "n1")) assert.deepStrictEqual(cluster.known(name), known)
    })
  )
})

describe("without meetings", () => {
  it.effect("a node that does not meet forwards to one peer at least, and compares", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({ settings: { meeting_ms: 0 } })
      cluster.broadcast("n1", "v")
      assert.deepStrictEqual(
        cluster.sent.map(({ kind }) => kind),
        ["forward"]
      )
      cluster.advance(5 * minute)
      assertKnown(cluster, five, "v")
      assertListed(cluster, five)
      const kinds = new Set(cluster.sent.map(({ kind }) => kind))
      assert.isFalse(kinds.has("arrival") || kinds.has("list"))
    })
  )

  it.effect("without meetings a node forwards to K peers, and to all of its neighbours if there is a topology", () =>
    Effect.gen(function* () {
      for (const [peers, settings, count] of [
        [Peers.layer, { meeting_ms: 0, fanout: 3 }, 3],
        [Peers.layerTopology, { fanout: 1 }, 4]
      ] as const) {
        const cluster = yield* makeCluster({ peers, settings })
        cluster.broadcast("n1", "v")
        assert.lengthOf(ofKind(cluster.sent, "forward"), count)
      }
    })
  )

  it.effect("nodes whose peers are bound by a topology forward and compare along its edges, and hold no meetings", () =>
    Effect.gen(function* () {
      const line: Readonly<Record<string, ReadonlyArray<string>>> = {
        n1: ["n2"],
        n2: ["n1", "n3"],
        n3: ["n2", "n4"],
        n4: ["n3", "n5"],
        n5: ["n4"]
      }
      let loses = false
      const cluster = yield* makeCluster({ peers: Peers.layerTopology, delaysMs: () => (loses ? [] : [10]) })
      for (const name of five) cluster.deliver("c1", name, { type: "topology", topology: line })
      cluster.broadcast("n1", "a")
      cluster.broadcast("n3", "b")
      cluster.advance(second)
      loses = true
      cluster.broadcast("n5", "lost")
      loses = false
      cluster.advance(10 * minute)
      assertKnown(cluster, five, "a", "b", "lost")
      for (const { from, kind, to } of cluster.sent) {
        assert.include(line[from] ?? [], to)
        assert.include(["forward", "compare", "gossip_sketch", "gossip_repair"], kind)
      }
    })
  )

  it.effect(
    "a node that does not meet stores and forwards what others bring to it as a host, and what hosts list",
    () =>
      Effect.gen(function* () {
        const cluster = yield* makeCluster({ settings: { meeting_ms: 0, fanout: 4 } })
        cluster.deliver("n2", "n1", { type: "gossip", messages: ["v"], meeting: start })
        assert.deepStrictEqual(cluster.sent.map(({ kind, to }) => `${kind} ${to}`).toSorted(), [
          "forward n3",
          "forward n4",
          "forward n5"
        ])
        cluster.deliver("n2", "n1", { type: "gossip", messages: ["w"], meeting: start, wait: 10 })
        assertKnown(cluster, ["n1"], "v", "w")
      })
  )
})

describe("third-party peers", () => {
  for (const [what, thirdParty] of [
    ["one of five", ["n3"]],
    ["two of five", ["n1", "n5"]]
  ] as const) {
    for (const settings of [{}, { fanout: 2, meeting_ms: 150 }])
      it.effect(
        `third-party peers (${what}) learn all values, and all nodes learn theirs: ${JSON.stringify(settings)}`,
        () =>
          Effect.gen(function* () {
            const cluster = yield* makeCluster({ thirdParty, settings })
            for (const [turn, name] of [...five, ...five].entries()) {
              cluster.broadcast(name, `${name} ${turn}`)
              cluster.advance(130)
            }
            cluster.advance(minute)
            const all = [...five, ...five].map((name, turn) => `${name} ${turn}`)
            assertKnown(cluster, five, ...all)
            const quiet = cluster.now()
            cluster.advance(10 * minute)
            assert.deepStrictEqual(withValues(cluster.since(quiet)), [])
            assert.deepStrictEqual(ofKind(cluster.since(quiet), "error"), [])
          })
      )
  }

  it.effect("a node among third-party peers sends them everything at the next meeting that it hosts itself", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({ thirdParty: others(five, "n2"), settings: { rounds: 100 } })
      for (const name of five) cluster.broadcast(name, name)
      cluster.advanceTo(meetingAt("n2") + second)
      assertKnown(cluster, five, ...five)
    })
  )

  it.effect("a node and a single third-party peer converge", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({ count: 2, thirdParty: ["n2"] })
      cluster.broadcast("n1", "a")
      cluster.broadcast("n2", "b")
      cluster.advance(minute)
      assertKnown(cluster, ["n1", "n2"], "a", "b")
      assert.isAtMost(withValues(cluster.sent).length, 7)
    })
  )
})

describe("messages of a meeting", () => {
  it.effect(
    "no arrival and no list has more values than its bound, and only the last list of a meeting has a digest",
    () =>
      Effect.gen(function* () {
        const cluster = yield* makeCluster({ settings: { message_values: 3 } })
        const begin = meetingAt("n3", 30)
        cluster.advanceTo(begin - 100)
        cluster.broadcast("n1", ...Array.from({ length: 10 }, (_, index) => `a${index}`))
        cluster.broadcast("n2", ...Array.from({ length: 4 }, (_, index) => `b${index}`))
        cluster.advanceTo(begin + second)
        const arrivals = ofKind(cluster.sent, "arrival")
        const lists = ofKind(cluster.sent, "list")
        assert.deepStrictEqual(
          arrivals.map(({ from, values }) => [from, values.length]),
          [
            ["n1", 3],
            ["n1", 3],
            ["n1", 3],
            ["n1", 1],
            ["n2", 3],
            ["n2", 1]
          ]
        )
        for (const name of others(five, "n3")) {
          const received = lists.filter(({ to }) => to === name)
          assert.deepStrictEqual(
            received.map(({ values }) => values.length),
            [3, 3, 3, 3, 2]
          )
          assert.deepStrictEqual(
            received.map(({ body }) => body["ago"] !== undefined),
            [false, false, false, false, true]
          )
        }
        assertListed(cluster, five)
      })
  )

  it.effect("no message has more bytes than its bound", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({ settings: { message_bytes: 4000, fanout: 2 } })
      for (const name of five)
        cluster.broadcast(name, ...Array.from({ length: 20 }, (_, index) => `${name} ${index} ${"é".repeat(200)}`))
      cluster.advance(minute)
      assert.isAbove(ofKind(cluster.sent, "list").length, 40)
      for (const { bytes, kind } of cluster.sent) assert.isAtMost(bytes, 4000, kind)
      for (const name of five) assert.lengthOf(cluster.known(name), 100)
    })
  )
})

describe("the end of input", () => {
  it.effect("at the end of input, a host sends its list at once", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster()
      const begin = meetingAt("n3")
      cluster.advanceTo(begin - 100)
      cluster.broadcast("n1", "v")
      cluster.advanceTo(begin + 15)
      cluster.end("n3")
      const lists = ofKind(cluster.sent, "list")
      assert.deepStrictEqual(lists.map(({ to }) => to).toSorted(), others(five, "n3"))
      for (const { values } of lists) assert.deepStrictEqual(values, ["v"])
    })
  )

  it.effect("at the end of input, a host's early list advances no node's clock", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({ delaysMs: () => [0] })
      const begin = meetingAt("n3")
      cluster.advanceTo(begin - 100)
      cluster.broadcast("n1", "v")
      cluster.advanceTo(begin + 5)
      cluster.end("n3")
      cluster.advanceTo(begin + 5)
      const lists = ofKind(cluster.sent, "list")
      assert.lengthOf(lists, 4)
      for (const { body } of lists) {
        assert.strictEqual(body["wait"], 5)
        // Nor is its digest as of a future time.
        assert.isAtLeast(Number(body["ago"]), -5)
      }
      assertKnown(cluster, five, "v")
      for (const name of others(five, "n3")) assert.strictEqual(cluster.state(name).gossip.clock.leadMs, 0, name)
    })
  )

  it.effect("at the end of input, what was never brought to a meeting is sent to the hosts of the present one", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster()
      const begin = meetingAt("n3")
      cluster.advanceTo(begin + 300)
      cluster.broadcast("n1", "v", "w")
      cluster.end("n1")
      assert.deepStrictEqual(
        cluster.sent.map(({ from, kind, to, values }) => [kind, from, to, values]),
        [["arrival", "n1", "n3", ["v", "w"]]]
      )
      cluster.advance(2 * second)
      assertKnown(cluster, five, "v", "w")
    })
  )

  it.effect("at the end of input, the host of the current meeting sends all nodes its own values", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster()
      const begin = meetingAt("n3")
      cluster.advanceTo(begin + 300)
      cluster.broadcast("n3", "v")
      cluster.end("n3")
      cluster.advance(20)
      assertKnown(cluster, five, "v")
    })
  )

  it.effect("at the end of input, what was brought or forwarded already is not sent again", () =>
    Effect.gen(function* () {
      for (const settings of [{}, { fanout: 2 }]) {
        const cluster = yield* makeCluster({ settings, delaysMs: () => [] })
        const begin = meetingAt("n3")
        cluster.advanceTo(begin - 100)
        cluster.broadcast("n1", "v")
        cluster.advanceTo(settings.fanout === undefined ? begin : begin - 50)
        const before = cluster.sent.length
        assert.isAbove(before, 0)
        cluster.end("n1")
        assert.lengthOf(cluster.sent, before)
      }
    })
  )
})

describe("configure", () => {
  const configure = (cluster: StepCluster, name: string, settings: Partial<SettingsShape>) =>
    cluster.deliver("c1", name, { type: "configure", ...settings })

  it.effect("turning meetings off by configure leaves unlisted values to anti-entropy", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster()
      cluster.broadcast("n1", "v")
      for (const name of five) configure(cluster, name, { meeting_ms: 0 })
      assertListed(cluster, ["n1"])
      cluster.advance(minute)
      assertKnown(cluster, five, "v")
      assert.deepStrictEqual(ofKind(cluster.sent, "arrival"), [])
    })
  )

  it.effect("a new meeting interval from configure applies to values that are already unlisted", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster()
      cluster.advance(50)
      cluster.broadcast("n1", "v")
      for (const name of five) configure(cluster, name, { meeting_ms: 100 })
      cluster.advance(700)
      assertKnown(cluster, five, "v")
    })
  )

  it.effect("nodes with different meeting intervals still converge", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({ settings: { repair_interval_ms: 0 } })
      for (const [index, name] of five.entries()) configure(cluster, name, { meeting_ms: 300 + 170 * index })
      for (const name of five) cluster.broadcast(name, name)
      cluster.advance(minute)
      assertKnown(cluster, five, ...five)
      assertListed(cluster, five)
    })
  )
})

describe("clock skew", () => {
  for (const skew of [50, 5000, 3_600_000])
    it.effect(`clock skew of up to ${skew} ms loses no value, and soon costs no extra messages`, () =>
      Effect.gen(function* () {
        const cluster = yield* makeCluster({ settings: { repair_interval_ms: 0 } })
        for (const [index, name] of five.entries()) cluster.setClock(name, (skew * (index - 2)) / 2)
        const turns = 40
        for (let turn = 0; turn < turns; turn++) {
          for (const name of five) cluster.broadcast(name, `${name} ${turn}`)
          cluster.advance(second)
        }
        const settled = withValues(cluster.since(start + 20 * second))
        assert.isAtMost(settled.length, 20 * 2 * 4 * 1.1)
        cluster.advance(5 * second)
        for (const name of five) assert.lengthOf(cluster.known(name), 5 * turns)
        assertListed(cluster, five)
      })
    )

  it.effect("a node whose clock is two days ahead neither moves the others' clocks nor loses what it knows", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster()
      cluster.setClock("n2", 2 * 24 * 60 * minute)
      for (let turn = 0; turn < 20; turn++) {
        for (const name of five) cluster.broadcast(name, `${name} ${turn}`)
        cluster.advance(second)
      }
      cluster.advance(minute)
      for (const name of five) assert.lengthOf(cluster.known(name), 100)
      for (const name of others(five, "n2")) assert.isBelow(cluster.state(name).gossip.clock.leadMs, second)
    })
  )

  it.effect("a guest whose clock shows 1970 does not hold up the meetings of its host", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({ settings: { repair_interval_ms: 0 } })
      let past = second
      while (hostOf(five, past) !== "n3") past += second
      cluster.setClock("n2", past - 100 - start)
      cluster.broadcast("n2", "old")
      const begin = meetingAt("n3", 2)
      cluster.advanceTo(begin - 100)
      assertKnown(cluster, ["n3"], "old")
      cluster.broadcast("n3", "new")
      cluster.advanceTo(begin + second - 1)
      assertKnown(cluster, five, "new", "old")
      assertListed(cluster, five)
    })
  )

  it.effect("the values in a list of a meeting two days ahead count as confirmed at once", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster()
      cluster.deliver("n2", "n1", { type: "gossip", messages: ["v"], meeting: start + 48 * 60 * minute, wait: 10 })
      assert.strictEqual(digestAsOf(cluster.state("n1").gossip, cluster.now())?.count, 1)
    })
  )

  it.effect("a clock that is set back by an hour stops no meetings", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({ settings: { repair_interval_ms: 0 } })
      cluster.broadcast("n1", "a")
      cluster.advance(5 * second)
      cluster.setClock("n1", -60 * minute)
      cluster.broadcast("n1", "b")
      cluster.advance(3 * second)
      assertKnown(cluster, five, "a", "b")
      assertListed(cluster, five)
    })
  )
})

describe("a clock that is wrong for a second, and then right again", () => {
  const hour = 60 * minute
  for (const [what, offset] of [
    ["an hour behind", -hour],
    ["an hour ahead", hour],
    ["in 1970", -start],
    ["50 years ahead", 50 * 365 * 24 * hour]
  ] as const) {
    it.effect(`a clock that was ${what} for a second stops no meetings, and costs no messages later`, () =>
      Effect.gen(function* () {
        const cluster = yield* makeCluster({ settings: { repair_interval_ms: 0 } })
        cluster.broadcast("n1", "before")
        cluster.advance(100)
        cluster.setClock("n1", offset)
        cluster.broadcast("n1", "meanwhile")
        cluster.advance(second)
        cluster.setClock("n1", 0)
        cluster.advance(3 * second)
        assertKnown(cluster, five, "before", "meanwhile")
        for (let turn = 0; turn < 40; turn++) {
          for (const name of five) cluster.broadcast(name, `${name} ${turn}`)
          cluster.advance(second)
        }
        const settled = withValues(cluster.since(cluster.now() - 20 * second))
        assert.isAtMost(settled.length, 20 * 2 * 4 * 1.1)
        cluster.advance(5 * second)
        for (const name of five) assert.lengthOf(cluster.known(name), 202)
        assertListed(cluster, five)
      })
    )
  }
})

describe("memberships that differ", () => {
  it.effect("a host sends its list to a guest that is not in its membership", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({
        settings: { repair_interval_ms: 0 },
        nodes: (name) => (name === "n3" ? others(five, "n1") : five)
      })
      const begin = meetingAt("n3", 2)
      cluster.advanceTo(begin - 100)
      cluster.broadcast("n1", "v")
      cluster.broadcast("n2", "w")
      cluster.advanceTo(begin + second - 1)
      assert.deepStrictEqual(
        ofKind(cluster.sent, "list")
          .map(({ to }) => to)
          .toSorted(),
        others(five, "n3")
      )
      assertKnown(cluster, five, "v", "w")
      assertListed(cluster, five)
    })
  )

  it.effect("nodes with different memberships still spread most values by meetings alone", () =>
    Effect.gen(function* () {
      const cluster = yield* makeCluster({
        count: 7,
        settings: { repair_interval_ms: 0 },
        // Each node's membership lacks a different peer.
        nodes: (name) => others(["n1", "n2", "n3", "n4", "n5", "n6", "n7"], `n${(Number(name.slice(1)) % 7) + 1}`)
      })
      for (let turn = 0; turn < 10; turn++) {
        for (const name of cluster.names) cluster.broadcast(name, `${name} ${turn}`)
        cluster.advance(second)
      }
      cluster.advance(10 * second)
      const most = Math.max(...cluster.names.map((name) => cluster.known(name).length))
      assert.strictEqual(most, 70)
      // A host sends no list to a node that it does not know, and only anti-entropy, which is off here, could repair
      // that.
      for (const name of cluster.names) assert.isAtLeast(cluster.known(name).length, 40, name)
    })
  )
})
