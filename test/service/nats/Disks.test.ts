/** When a node must assume that its cluster has a disk. */
import { assert, it } from "@effect/vitest"
import type { Message } from "../../../src/service/nats/membership/Messages.ts"
import { among, described, gone, starting } from "./ScriptedMember.ts"

const here = (fields: object) => ({ type: "here", ...described, age: 0, ...fields }) as const

it.each<readonly [string, boolean, Message]>([
  ["a heartbeat of a node in memory", false, here({ durable: false })],
  ["a heartbeat of a node with a disk", true, here({ durable: true })],
  ["a heartbeat of a node that has heard of a disk", true, here({ durable: false, disk_seen: true })],
  ["a greeting of a node with a disk", true, { type: "who", from: here({ durable: true }) }],
  ["the start of a node that has found no data", false, { ...starting, has_data: false }],
  ["the replay of a journal", true, starting],
  ["a leave message without a disk", false, gone],
  ["a leave message with a disk", true, { ...gone, durable: true }]
])("after %s, a node and its heartbeats say that its cluster has a disk: %s", (_, expected, message) => {
  const member = among("a", [])
  member.receive("b", message)
  member.wait(1000)
  assert.deepStrictEqual([member.summary.clusterMayHaveDisk, "disk_seen" in member.lastSent], [expected, expected])
})

it("a dead peer whose heartbeats said that it has no disk does not count as a disk", () => {
  const member = among("a", [])
  member.meet("b", { durable: false })
  member.wait(10_000)
  assert.include(member.summary, { hasLostPeers: true, clusterMayHaveDisk: false })
})

it.each(["returns", "says that it has none"])("a peer that was declared dead may have a disk until it %s", (end) => {
  const member = among("a", ["b", "c"])
  member.wait(70_000, ["c"])
  member.receive("c", gone)
  assert.include(member.summary, { hasLostPeers: false, clusterMayHaveDisk: true })
  if (end === "returns") member.meet("b")
  else member.receive("b", gone)
  assert.isFalse(member.summary.clusterMayHaveDisk)
})
