/** Which nodes a joiner takes for sources of its initial sync. */
import { assert, it } from "@effect/vitest"
import * as Membership from "../../../src/service/nats/membership/Membership.ts"
import type { Message } from "../../../src/service/nats/membership/Messages.ts"
import { described, ScriptedMember } from "./ScriptedMember.ts"

const synced = { process: "first", initial_sync_done: true }
const here = (fields: object): Message => ({ type: "here", ...described, age: 0, ...synced, ...fields })
const gone = (fields: object): Message => ({ type: "gone", ...synced, has_data: true, durable: true, ...fields })
const empty = here({ has_data: false })
const holding = here({ has_data: true })
const withDisk = gone({ durable: true })
const withoutDisk = gone({ durable: false })
const successor = here({ process: "second", has_data: true })

const joiner = (initial_sync_done = false) => {
  const member = new ScriptedMember("e", { initial_sync_done })
  member.apply(Membership.onConnect(member.state, member.nowMs))
  return member
}

it.each<readonly [string, string, ReadonlyArray<Message>]>([
  ["holds nothing", "no source", [empty]],
  ["leaves an empty disk", "no source", [empty, gone({ has_data: false, durable: true })]],
  ["leaves during its own initial sync", "no source", [gone({ initial_sync_done: false, durable: true })]],
  ["holds data", "a source", [empty, holding]],
  ["holds data, though a late heartbeat denies it", "a source", [holding, empty]],
  ["leaves data on its disk", "a source", [holding, withDisk]],
  ["writes to its disk after its last heartbeat", "a source", [empty, withDisk]],
  ["does not say yet whether it holds data", "a source", [here({})]],
  ["leaves without a disk", "departed", [holding, withoutDisk]],
  ["leaves without a disk before its heartbeat arrives", "departed", [withoutDisk, holding]],
  ["has data again in a new process", "a source", [holding, withoutDisk, successor]],
  ["has data when the goodbye of its former process arrives", "a source", [successor, withoutDisk]]
])("a joining node tracks which peers it can copy data from: a peer that %s is %s", (_, expected, messages) => {
  const member = joiner()
  for (const message of messages) member.receive("a", message)
  assert.deepInclude(member.summary, {
    sources: new Set(expected === "a source" ? ["a"] : []),
    departedSources: expected === "departed" ? ["a"] : []
  })
})

it("a crash loop under ever new names does not keep discovery from ending", () => {
  const member = joiner()
  for (let start = 0; start < 21; start++) {
    member.receive(`z${start}`, { type: "starting", process: `${start}`, has_data: false })
    member.wait(500)
  }
  assert.isTrue(member.summary.isDiscovered)
})

it.each([true, false])(
  "discovery waits for peers with long journal replays, even if one begins late (initial sync done: %s)",
  (isSynced) => {
    const member = joiner(isSynced)
    for (const name of ["early", "late"]) {
      for (let second = 0; second < 20; second++) {
        member.receive(name, { type: "starting", process: name, has_data: true })
        member.wait(1000)
      }
      assert.deepInclude(member.summary, { isDiscovered: false, awaited: [name] })
    }
  }
)

it.each([
  { disk: "with", goodbye: withDisk, sources: new Set(["a"]), departedSources: [] },
  { disk: "without", goodbye: withoutDisk, sources: new Set<string>(), departedSources: ["a"] }
])("a joiner remembers a node that leaves $disk a disk while the joiner replays its journal", (row) => {
  // Until its replay has ended, a node does not know whether its initial sync is done.
  const member = new ScriptedMember("e")
  member.receive("a", row.goodbye)
  member.state = Membership.describe(member.state, { initial_sync_done: false }, member.nowMs)
  assert.deepInclude(member.summary, { sources: row.sources, departedSources: row.departedSources })
})

it.each([true, false])(
  "discovery waits for a starting peer that has not yet found data in its journal (initial sync done: %s)",
  (isSynced) => {
    const member = joiner(isSynced)
    for (let second = 0; second < 20; second++) {
      member.receive("a", { type: "starting", process: "first", has_data: false })
      member.wait(1000)
    }
    assert.deepInclude(member.summary, { isDiscovered: false, awaited: ["a"] })
  }
)
