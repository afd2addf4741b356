/**
 * Faults: many random partitions, and the effect of each kind of fault on a complete run.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Wire from "../../../src/node/protocol/Wire.ts"
import { seeded } from "../../node/gossip/Seeded.ts"
import { descriptorOf, draw as drawFault } from "../../../src/harness/faults/Fault.ts"
import { Fault, type FaultPeriod, type History, type Transmission } from "../../../src/harness/history/History.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { flood } from "../drivers/simulation/Programs.ts"
import { assertMutual, cutOf, heard, rings } from "./Cuts.ts"

describe("partitions", () => {
  it.effect.each(Array.from({ length: 22 }, (_, index) => index + 4))(
    "in a majorities ring of %i, every node hears a majority, links are symmetric, and degrees are about equal",
    (size) =>
      Effect.gen(function* () {
        const nodes = Scenario.nodeIds(size)
        const drawn = yield* rings(size)
        assert.isNotEmpty(drawn)
        for (const graph of drawn) {
          const cut = cutOf(Fault.MajoritiesRing({ heard: graph }))
          assertMutual(cut, nodes)
          const majorities = heard(cut, nodes)
          const least = Math.floor(size / 2) + 1
          for (const majority of majorities) {
            assert.isAtLeast(majority.length, least)
            assert.isAtMost(majority.length, size <= 5 ? least : least + 2)
          }
          assert.deepStrictEqual(
            majorities.map((majority) => majority.length - 1),
            nodes.map((node) => graph.find(([one]) => one === node)?.[1].length)
          )
          // An edge is only added for a node that needs it, so all but a few hear no more than a majority.
          const more = majorities.filter((majority) => majority.length > least)
          assert.isAtMost(more.length, 3)
        }
        assert.isAbove(new Set(drawn.map((graph) => JSON.stringify(graph.toSorted()))).size, 1)
      })
  )

  it.effect.each([
    { size: 5, alone: 1, third: 1, half: 2 },
    { size: 9, alone: 1, third: 2, half: 4 },
    { size: 10, alone: 1, third: 3, half: 5 },
    { size: 25, alone: 1, third: 8, half: 12 }
  ])("a partition of $size nodes isolates one node, a minority third or a half, or is a majorities ring", (sizes) =>
    Effect.gen(function* () {
      const random = yield* seeded("partitions")
      const nodes = Scenario.nodeIds(sizes.size)
      const draws = 800
      const counts = new Map<string, number>()
      const count = (kind: string) => counts.set(kind, (counts.get(kind) ?? 0) + 1)
      const isolated = new Set<string>()
      for (let draw = 0; draw < draws; draw++) {
        const fault = drawFault("partition", random, nodes, Scenario.defaults)
        assertMutual(cutOf(fault), nodes.slice(0, 3))
        if (fault._tag === "Partition") {
          assert.lengthOf(fault.groups, 2)
          assert.sameMembers(fault.groups.flat(), [...nodes])
          const smaller = fault.groups.toSorted((a, b) => a.length - b.length)[0] ?? []
          smaller.forEach((node) => isolated.add(node))
          count(String(smaller.length))
        } else if (fault._tag === "MajoritiesRing") {
          assert.sameMembers(
            fault.heard.map(([node]) => node),
            [...nodes]
          )
          count("ring")
        } else assert.fail(fault._tag)
      }
      const kinds = [String(sizes.alone), String(sizes.third), String(sizes.half), "ring"]
      assert.sameMembers([...counts.keys()], [...new Set(kinds)])
      // Each kind is drawn with p = 1/4: three standard errors.
      for (const [kind, drawn] of counts) {
        const share = kinds.filter((other) => other === kind).length / 4
        assert.approximately(drawn / draws, share, 3 * Math.sqrt((share * (1 - share)) / draws))
      }
      assert.strictEqual(isolated.size, sizes.size)
    })
  )
})

const nodeCount = 5
const latency = 20
const isNode = new Set(Scenario.nodeIds(nodeCount))

/** A run under one kind of fault, on the ideal network. */
const run = (kind: Scenario.AnyFaultKind, scenario: Partial<Scenario.Scenario> = {}) =>
  Simulation.run({
    scenario: {
      ...Scenario.defaults,
      node_count: nodeCount,
      rate: 20,
      latency,
      time_limit: 20_000,
      nemesis: [kind],
      nemesis_interval: 1000,
      network: "ideal",
      ...scenario
    },
    parts: flood
  })

const peerMessages = ({ transmissions }: History) =>
  transmissions.filter(({ dest, src }) => isNode.has(src) && isNode.has(dest))

const isDuring = (periods: ReadonlyArray<FaultPeriod>, at: number) =>
  periods.some(({ from, to }) => from <= at && at < to)

/** The messages between nodes that were delivered or dropped during this period. */
const dueDuring = (history: History, { from, to }: FaultPeriod) =>
  peerMessages(history).filter(({ fate }) => fate._tag !== "InFlight" && from <= fate.at && fate.at < to)

const deliveredAt = ({ fate }: Transmission) => (fate._tag === "Delivered" ? fate.at : undefined)

const bodyOf = ({ text }: Transmission) => Result.getOrThrow(Wire.envelope(text)).body

/** The nodes that a fault targets. */
const targetsOf = (fault: Fault) => ("nodes" in fault ? fault.nodes : [])

describe("a run with faults", () => {
  it.live("a partition lets no message through between its groups, and every message once it has ended", () =>
    Effect.gen(function* () {
      const history = yield* run("partition")
      const periods = history.faults.filter(({ fault }) => fault._tag === "Partition")
      assert.isAtLeast(periods.length, 3)
      const ways = { out: 0, in: 0 }
      for (const period of periods) {
        const [small = []] = period.fault._tag === "Partition" ? period.fault.groups : []
        for (const message of dueDuring(history, period)) {
          const isFrom = small.includes(message.src)
          const isTo = small.includes(message.dest)
          if (isFrom === isTo) assert.isDefined(deliveredAt(message))
          else assert.include(message.fate, { _tag: "Dropped", why: "partition" })
          if (isFrom && !isTo) ways.out++
          if (isTo && !isFrom) ways.in++
        }
      }
      assert.isAbove(ways.out, 10)
      assert.isAbove(ways.in, 10)
      const unaffected = peerMessages(history).filter(({ sent }) => !isDuring(history.faults, sent + latency))
      assert.isNotEmpty(unaffected)
      for (const message of unaffected) assert.strictEqual(deliveredAt(message), message.sent + latency)
    })
  )

  it.live("a one-way partition drops every message in one direction, and none in the other", () =>
    Effect.gen(function* () {
      const history = yield* run("one-way")
      assert.isAtLeast(history.faults.length, 3)
      const ways = { cut: 0, opposite: 0 }
      for (const period of history.faults) {
        if (period.fault._tag !== "OneWay") assert.fail(period.fault._tag)
        const { deaf, others } = period.fault
        assert.sameMembers([...deaf, ...others], [...history.nodes])
        for (const message of dueDuring(history, period)) {
          const isCut = deaf.includes(message.dest) && others.includes(message.src)
          if (isCut) assert.include(message.fate, { _tag: "Dropped", why: "partition" })
          else assert.isDefined(deliveredAt(message))
          if (isCut) ways.cut++
          if (others.includes(message.dest) && deaf.includes(message.src)) ways.opposite++
        }
      }
      assert.isAbove(ways.cut, 10)
      assert.isAbove(ways.opposite, 10)
    })
  )

  it.live("loss drops the configured fraction of messages while it is active, and none otherwise", () =>
    Effect.gen(function* () {
      const history = yield* run("loss", { loss_rate: 0.2 })
      const [during, otherwise] = [true, false].map((isOn) =>
        peerMessages(history).filter(({ sent }) => isDuring(history.faults, sent) === isOn)
      )
      const lost = (during ?? []).filter(({ fate }) => fate._tag === "Dropped" && fate.why === "loss").length
      const count = during?.length ?? 0
      assert.approximately(lost / count, 0.2, 3 * Math.sqrt((0.2 * 0.8) / count))
      assert.isNotEmpty(otherwise ?? [])
      for (const message of otherwise ?? []) assert.isDefined(deliveredAt(message))
    })
  )

  it.live("duplication doubles the configured fraction of messages while it is active, and none otherwise", () =>
    Effect.gen(function* () {
      const history = yield* run("duplicate", { duplicate_rate: 0.2 })
      const copies = Arr.groupBy(peerMessages(history), ({ text }) => text)
      const originals = Object.values(copies).map(([first, ...others]) => ({
        sent: first?.sent ?? 0,
        twice: others.length
      }))
      const during = originals.filter(({ sent }) => isDuring(history.faults, sent))
      const twice = during.filter((message) => message.twice === 1).length
      assert.approximately(twice / during.length, 0.2, 3 * Math.sqrt((0.2 * 0.8) / during.length))
      assert.isTrue(during.every((message) => message.twice <= 1))
      const otherwise = originals.filter((message) => !during.includes(message))
      assert.isNotEmpty(otherwise)
      assert.isTrue(otherwise.every((message) => message.twice === 0))
    })
  )

  it.live("messages between two nodes overtake each other while reordering is active, and not otherwise", () =>
    Effect.gen(function* () {
      const history = yield* run("reorder")
      const links = Arr.groupBy(peerMessages(history), ({ dest, src }) => `${src} ${dest}`)
      const overtaken = Object.values(links).flatMap((messages) =>
        messages.filter((message, index) => {
          const next = messages[index + 1]
          return next !== undefined && (deliveredAt(next) ?? 0) < (deliveredAt(message) ?? 0)
        })
      )
      assert.isAbove(overtaken.length, 20)
      for (const { sent } of overtaken) assert.isTrue(isDuring(history.faults, sent))
      const jitter = 4 * latency
      for (const message of peerMessages(history)) {
        const took = (deliveredAt(message) ?? Number.NaN) - message.sent
        assert.isAtLeast(took, latency - 1e-6)
        assert.isAtMost(took, latency + (isDuring(history.faults, message.sent) ? jitter : 0) + 1e-6)
      }
    })
  )

  it.live("a paused node sends nothing, and answers every request once it resumes", () =>
    Effect.gen(function* () {
      const history = yield* run("pause")
      assert.isAtLeast(history.faults.length, 3)
      const { transmissions } = history
      let held = 0
      for (const { fault, from, to } of history.faults) {
        for (const node of targetsOf(fault)) {
          assert.isFalse(transmissions.some(({ sent, src }) => src === node && from < sent && sent < to))
          const requests = transmissions.filter((message) => {
            const at = deliveredAt(message) ?? -1
            return message.dest === node && !isNode.has(message.src) && from < at && at < to
          })
          held += requests.length
          for (const request of requests) {
            const { msg_id } = bodyOf(request)
            const answer = transmissions.find(
              (message) =>
                message.src === node && message.dest === request.src && bodyOf(message)["in_reply_to"] === msg_id
            )
            assert.strictEqual(answer?.sent, to)
          }
        }
      }
      assert.isAbove(held, 0)
    })
  )

  it.live("a crashed node neither receives nor sends; after its restart it reuses no id and still has its values", () =>
    Effect.gen(function* () {
      const history = yield* run("crash")
      assert.isAtLeast(history.faults.length, 3)
      const { operations, transmissions } = history
      for (const { fault, from, to } of history.faults) {
        for (const node of targetsOf(fault)) {
          const due = transmissions.filter(
            ({ dest, fate }) => dest === node && fate._tag !== "InFlight" && from < fate.at && fate.at < to
          )
          for (const { fate } of due) assert.include(fate, { _tag: "Dropped", why: "crash" })
          assert.isFalse(transmissions.some(({ sent, src }) => src === node && from < sent && sent < to))
          const init = transmissions.find(({ dest, sent, type }) => dest === node && type === "init" && sent === to)
          assert.strictEqual(init?.fate._tag, "Delivered")
          const reads = operations
            .filter((operation) => operation.f === "read" && operation.ending === "ok")
            .filter((read) => read.node === node)
          const before = reads.findLast(({ completed }) => completed < from)?.reply.messages ?? []
          const after = reads.find(({ invoked }) => invoked > to)?.reply.messages ?? []
          assert.includeMembers([...after], [...before])
        }
      }
      for (const node of history.nodes) {
        const ids = transmissions.filter(({ src }) => src === node).map((message) => bodyOf(message)["msg_id"])
        assert.strictEqual(new Set(ids).size, ids.length)
      }
    })
  )

  it.live("a node with amnesia restarts its ids from 0 and has none of its values", () =>
    Effect.gen(function* () {
      const { faults, nodes, operations, transmissions } = yield* run("amnesia")
      const starts = faults.flatMap(({ fault, to }) => targetsOf(fault).map((node) => ({ node, to })))
      assert.isAtLeast(starts.length, 3)
      for (const node of nodes) {
        const sent = transmissions.filter(({ src }) => src === node)
        const zeros = sent.filter((message) => bodyOf(message)["msg_id"] === 0)
        assert.lengthOf(zeros, 1 + starts.filter((start) => start.node === node).length)
      }
      for (const { node, to } of starts) {
        const received = transmissions.filter((message) => message.dest === node && (deliveredAt(message) ?? -1) >= to)
        const values = received
          .flatMap((message) => bodyOf(message)["message"] ?? bodyOf(message)["messages"] ?? [])
          .flat()
        const next = operations
          .filter((operation) => operation.f === "read")
          .find((read) => read.node === node && read.invoked > to)
        assert.includeMembers(values, [...(next?.reply?.messages ?? [])])
      }
    })
  )

  it.live.each(Scenario.networks)("all kinds of faults together end with the workload on the %s network", (network) =>
    Effect.gen(function* () {
      const scenario = {
        ...Scenario.defaults,
        rate: 20,
        latency,
        nemesis: Scenario.faults,
        nemesis_interval: 500,
        network
      }
      const { history, verdict } = yield* Simulation.simulate({ scenario, parts: flood })
      const end = Math.max(...history.faults.map(({ to }) => to))
      assert.closeTo(end, history.lastRequestsAt - scenario.quiet, 1e-6)
      const kinds = history.faults.map(({ fault }) => descriptorOf(fault).name)
      assert.sameMembers([...new Set(kinds)], [...Scenario.faults])
      const late = history.transmissions.filter(({ sent }) => sent > end)
      assert.isNotEmpty(late)
      for (const message of late) assert.isDefined(deliveredAt(message))
      const last = history.operations.filter(({ final }) => final)
      assert.lengthOf(last, scenario.node_count)
      for (const { ending } of last) assert.strictEqual(ending, "ok")
      assert.isBelow(verdict.availability, 1)
    })
  )
})
