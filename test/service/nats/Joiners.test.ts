/** Which peers a node knows to be in their initial sync. */
import { assert, it } from "@effect/vitest"
import { among, gone, type ScriptedMember } from "./ScriptedMember.ts"

it("a member is a joiner until it says that its initial sync is done", () => {
  const member = among("a", ["b"])
  member.meet("j", { initial_sync_done: false })
  assert.deepStrictEqual(member.summary.joiners, ["j"])
  member.hear("j", { initial_sync_done: true, seq: 1 })
  assert.isEmpty(member.summary.joiners)
})

it.each<[string, boolean, (member: ScriptedMember) => unknown]>([
  ["the last member leaves", true, (member) => member.receive("b", gone)],
  ["it leaves after the last member", false, (member) => [member.receive("b", gone), member.receive("j", gone)]],
  ["it returns with its initial sync done", false, (member) => member.meet("j", { initial_sync_done: true })],
  ["a minute passes among live peers", false, (member) => member.wait(61_000, ["b"])],
  ["a minute passes without any peer", false, (member) => member.wait(61_000)]
])("after %s, a joining node that was declared dead is still listed in `joiners`: %s", (_, isKnown, happen) => {
  const member = among("a", ["b", "dead"])
  member.meet("j", { initial_sync_done: false })
  member.wait(6000, ["b"])
  assert.deepInclude(member.summary, { nodes: ["a", "b"], joiners: ["j"] })
  happen(member)
  assert.deepStrictEqual(member.summary.joiners, isKnown ? ["j"] : [])
})
