/**
 * The rules of repair by IBLTs, as under Maelstrom.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Digest from "../../../../src/node/gossip/data/Digest.ts"
import * as Iblt from "../../../../src/node/gossip/data/Iblt.ts"
import * as Protocol from "../../../../src/node/replication/Protocol.ts"
import type { Value } from "../../../../src/node/protocol/Value.ts"
import { assertMentions } from "../../../Mentions.ts"
import { setOf } from "../Sets.ts"
import {
  caughtUp,
  joining,
  leaving,
  type Message,
  only,
  outline,
  ScriptedNode,
  type Setup,
  times
} from "./ScriptedNode.ts"

const withoutLink = (values: ReadonlyArray<Value>, settings: Setup["settings"] = {}) => {
  const node = new ScriptedNode({
    store: setOf(values),
    settings: { fanout: 0, ...settings },
    options: { publishes: false }
  })
  node.nodes = ["n1", "n2", "n3", "n4"]
  return node
}

/** A peer lists the hashes of all its values. */
const listHashes = (node: ScriptedNode, peer: string, values: ReadonlyArray<Value>, fields = {}) =>
  node.receive(peer, {
    type: "gossip_sketch",
    kind: "hashes",
    part: 0,
    parts: 1,
    hashes: values.map(Digest.hash),
    ...fields
  })

const repair = (node: ScriptedNode, peer: string, messages: ReadonlyArray<Value>, want: ReadonlyArray<Value> = []) =>
  node.receive(peer, { type: "gossip_repair", messages, want: want.map(Digest.hash) })

/** A host's list, with a digest that has so many more values than this node's, or an equal one. */
const hostList = (node: ScriptedNode, host: string, surplus = 0) => {
  const { count, sum } = node.state.gossip.store.digest
  const earlier = { ago: 1000, count: count + surplus, sum: sum + surplus }
  return node.receive(host, { type: "gossip", kind: "list", values: [], meeting: node.wallMs, wait: 0, earlier })
}

const repairsOf = (sent: ReadonlyArray<Message>) =>
  only("gossip_repair", sent).map(({ messages, to, want }) => [to, messages, want])

const isBroughtToMeeting = (node: ScriptedNode) => Protocol.unconfirmedCount(node.state) > 0

const many = setOf(Arr.range(1, 10_001))

describe("a comparison without a link", () => {
  it("a different digest starts one reconciliation, and another one after 625 ms or a repair", () => {
    const node = withoutLink([1])
    assert.deepStrictEqual(outline(node.compare("n2", 1)), ["gossip_sketch n2"])
    assertMentions(node.notes[0] ?? "", "from n2", "1", "2")
    node.wait(624)
    assert.isEmpty(node.compare("n3", 1))
    node.wait(1)
    assert.lengthOf(node.compare("n3", 1), 1)
    repair(node, "n3", [])
    assert.isEmpty(node.compare("n3", 1))
    repair(node, "n3", [2])
    node.wait(200)
    assert.lengthOf(only("gossip_sketch", node.compare("n4", 1, 200)), 1)
  })

  it("a node retries a reconciliation sooner if its meetings have measured a low latency", () => {
    const node = withoutLink([1])
    node.receive("n2", { type: "gossip", kind: "list", values: [], meeting: node.wallMs, wait: 0, needed: 38 })
    node.compare("n2", 1)
    node.wait(100)
    assert.lengthOf(node.compare("n2", 1), 1)
  })

  it("the first IBLT is a large one only if the counts show that a small one would not decode", () => {
    const sizes = [1, -200].map((surplus) => withoutLink(Arr.range(1, 300)).compare("n2", surplus)[0]?.["kind"])
    assert.deepStrictEqual(sizes, ["sketch", "hashes"])
  })

  it("a node compares with each peer in turn, and doubles its interval with each equal digest", () => {
    const node = withoutLink([1])
    const sent = only("compare", node.wait(3000))
    assert.deepStrictEqual(
      sent.map(({ at }) => at),
      [1000, 2000, 3000]
    )
    assert.sameMembers(
      sent.map(({ to }) => to),
      ["n2", "n3", "n4"]
    )
    node.compare("n2")
    node.compare("n2")
    assert.deepStrictEqual(
      node.wait(8000).map(({ at }) => at),
      [4000, 8000]
    )
    listHashes(node, "n2", [1])
    assert.deepStrictEqual(
      node.wait(2000).map(({ at }) => at),
      [1000, 2000]
    )
  })

  it("a digest is dated back far enough for all lists to have arrived, and further with attendance below 1", () => {
    const node = withoutLink([])
    const hasty = withoutLink([], { attendance: 0.5 })
    node.receive("n2", { type: "gossip", kind: "list", values: [], meeting: node.wallMs, wait: 0, needed: 48 })
    assert.deepStrictEqual(
      [node.wait(1000)[0]?.["confirmed"], hasty.wait(1000)[0]?.["confirmed"]],
      [node.digest(110), hasty.digest(2200)]
    )
  })

  it("a host's list with an equal digest takes the place of the node's own comparison", () => {
    const node = withoutLink([1])
    node.wait(1500)
    assert.isEmpty(hostList(node, "n2"))
    assert.deepStrictEqual(
      node.wait(1000).map(({ at }) => at),
      [1000]
    )
  })

  it("a digest from the far future, or any where repair is off, is not answered", () => {
    const off = withoutLink([1], { repair_interval_ms: 0 })
    assert.isEmpty([
      ...withoutLink([1]).compare("n2", 1, -2 * 86_400_000),
      ...off.compare("n2", 1),
      ...hostList(off, "n2", 1)
    ])
  })

  it("values from a repair with a meeting's host are not sent to another meeting, since all nodes got its list", () => {
    const node = withoutLink([1])
    assert.deepInclude(hostList(node, "n2", 1)[0], {
      is: "gossip_sketch",
      to: "n2",
      confirmed: node.digest(1000)
    })
    assertMentions(node.notes[0] ?? "", "host n2")
    repair(node, "n2", [2])
    assert.deepStrictEqual([isBroughtToMeeting(node), times("compare", node.wait(999))], [false, []])
  })

  it("values from a repair with a peer that is not the host go to a meeting, and hasten the next comparison", () => {
    const node = withoutLink([1])
    node.compare("n2", 1)
    repair(node, "n2", [1, 2])
    assert.deepStrictEqual([isBroughtToMeeting(node), node.counts], [true, { gossip_duplicates_received: 1 }])
    assert.deepStrictEqual(
      only("compare", node.wait(999)).map(({ at }) => at),
      [625]
    )
  })

  it("without meetings, a node forwards the values that it receives in a repair", () => {
    const kinds = repair(withoutLink([1], { meeting_ms: 0 }), "n2", [2], [1]).map(({ is }) => is)
    assert.deepStrictEqual(kinds, ["forward", "gossip_repair"])
  })
})

describe("the answer to a summary", () => {
  const wanted = Digest.hash("theirs")

  it("a peer is sent what it lacks, and is asked for the rest in the last of those messages", () => {
    const node = withoutLink([1, 2], { message_values: 1 })
    const sent = listHashes(node, "n2", ["theirs"])
    assert.sameDeepMembers(
      sent.map(({ messages }) => messages),
      [[1], [2]]
    )
    assert.deepStrictEqual([sent.map(({ want }) => want), node.state.gossip.statistics.gossipSent], [[[], [wanted]], 2])
  })

  it("a repair asks for missing values in a separate message if its own values fill the first message", () => {
    const large = "x".repeat(3590)
    assert.deepStrictEqual(repairsOf(listHashes(withoutLink([large], { message_bytes: 4000 }), "n2", ["theirs"])), [
      ["n2", [large], []],
      ["n2", [], [wanted]]
    ])
    assert.deepStrictEqual(repairsOf(listHashes(withoutLink([]), "n2", ["theirs"])), [["n2", [], [wanted]]])
    assert.isEmpty(listHashes(withoutLink([1]), "n2", [1]))
  })

  it("values that wait for a meeting are not repaired", () => {
    const node = withoutLink([])
    node.write(1)
    assert.isEmpty(listHashes(node, "n2", []))
  })

  it("if several peers have the same digest, a host reconciles with the first, and reuses the result", () => {
    const node = withoutLink(["ours"])
    const confirmed = { up_to: node.wallMs - 500, count: 1, sum: wanted }
    assert.deepStrictEqual(repairsOf(listHashes(node, "n2", ["theirs"], { confirmed })), [["n2", ["ours"], [wanted]]])
    assert.deepStrictEqual(repairsOf(listHashes(node, "n3", ["theirs"], { confirmed })), [["n3", ["ours"], []]])
    const sent = repair(node, "n2", ["theirs"], ["ours"])
    assert.deepStrictEqual(outline(sent), ["gossip_repair n2", "gossip_repair n3", "list n4"])
    assert.deepInclude(sent[2], { values: ["theirs"], meeting: confirmed.up_to, wait: 0 })
    assert.deepStrictEqual([isBroughtToMeeting(node), repair(node, "n2", ["theirs"])], [false, []])
  })

  it.each([
    { peer: "n3", afterMs: 624, count: 1, isAsked: false },
    { peer: "n3", afterMs: 625, count: 1, isAsked: true },
    { peer: "n3", afterMs: 0, count: 2, isAsked: true },
    { peer: "n2", afterMs: 0, count: 1, isAsked: true }
  ])(
    "a host does not fetch n2's difference twice at once ($peer, count $count, after $afterMs ms, asked: $isAsked)",
    (given) => {
      const node = withoutLink([])
      const confirmed = { up_to: node.wallMs, count: 1, sum: wanted }
      listHashes(node, "n2", ["theirs"], { confirmed })
      listHashes(node, "n4", ["theirs"], { confirmed: { ...confirmed, count: 9 } })
      node.wait(given.afterMs)
      const sent = listHashes(node, given.peer, ["theirs"], { confirmed: { ...confirmed, count: given.count } })
      assert.lengthOf(sent, Number(given.isAsked))
    }
  )

  /** An IBLT of so many hashes that never decodes. */
  const undecodable = (count: number, cellCount: number) => Iblt.make(Arr.range(-count, -1).map(Digest.hash), cellCount)

  it.each([
    { count: 9000, cellCount: Iblt.smallCellCount, sent: "gossip_offer" },
    { count: 9001, cellCount: Iblt.smallCellCount, sent: "gossip_sketch" },
    { count: 11_002, cellCount: Iblt.smallCellCount, sent: "gossip_pull" },
    { count: 10_000, cellCount: Iblt.largeCellCount, sent: "gossip_offer" },
    { count: 10_001, cellCount: Iblt.largeCellCount, sent: "gossip_pull" }
  ])(
    "a node with 10,001 values answers an undecodable IBLT ($cellCount cells, $count values) with $sent",
    ({ cellCount, count, sent }) => {
      const summary = {
        type: "gossip_sketch",
        kind: "sketch",
        part: 0,
        parts: 1,
        cells: undecodable(count, cellCount)
      } as const
      assert.deepStrictEqual(outline(new ScriptedNode({ store: many }).receive("n2", summary)), [`${sent} n2`])
    }
  )

  it("a set of 10,000 values is repaired at once, and never by a pull", () => {
    const sent = listHashes(withoutLink(Arr.range(1, 10_000)), "n2", [])
    assert.deepStrictEqual(outline(sent), ["gossip_repair n2"])
  })

  it("during a pull, a node answers a peer's hashes of a part of the set, but not of the whole set", () => {
    const node = caughtUp({ store: setOf(Arr.range(1, 20)) })
    node.receive("n2", { type: "gossip_offer" })
    node.page(leaving(1))
    assert.deepStrictEqual(
      [1, 2].map((parts) => listHashes(node, "n3", [], { parts }).length),
      [0, 1]
    )
  })

  it("a repair sends at most 10,000 values in one step, even if the peer lacks more", () => {
    const sent = listHashes(withoutLink(Arr.range(1, 21_000)), "n2", [], { parts: 2 })
    assert.lengthOf(
      sent.flatMap(({ messages }) => messages),
      10_000
    )
  })

  it("a summary does not end a joining node's catch-up", () => {
    const node = joining()
    listHashes(node, "n2", [])
    assert.strictEqual(node.readiness, "catching-up")
  })
})
