/**
 * One node of the membership protocol. The test plays its server and all its peers, so it can pin each message and its time.
 */
import { assert } from "@effect/vitest"
import { roundDueMs } from "../../../src/service/nats/membership/FailureDetector.ts"
import * as Members from "../../../src/service/nats/membership/Members.ts"
import * as Membership from "../../../src/service/nats/membership/Membership.ts"
import type { Description, Gone, Here, Message } from "../../../src/service/nats/membership/Messages.ts"
import type { Output, State, Transition } from "../../../src/service/nats/membership/State.ts"
import { summarize } from "../../../src/service/nats/membership/Summary.ts"

/** The required fields of a description, for a node that is ready. */
export const described = { process: "first", seq: 0, current: true, components: [], timeout_ms: 4500 }

/** The leave message of a peer without data. */
export const gone: Gone = { type: "gone", process: "first", initial_sync_done: true, has_data: false, durable: false }

/** The message of a peer that is replaying its journal. */
export const starting = { type: "starting", process: "first", has_data: true } as const

type Fields = { readonly [Name in keyof Here]?: Here[Name] | undefined }

const describeOutput = (output: Output): string => {
  if (output._tag === "NameTaken") return "name taken"
  if (output._tag === "Change") return `${output.peer} ${output.change}`
  const { message, to = "all" } = output
  if (message.type === "suspect") return `suspect ${message.node}`
  if (message.type !== "here") return `${message.type} to ${to}`
  const roles = [
    ...(message.ask === undefined ? [] : ["challenge"]),
    ...(message.echo === undefined ? [] : ["response"])
  ]
  return `${roles.join(" and ") || "heartbeat"} to ${to}`
}

/** Its methods describe its outputs, as in "challenge to b". It and its peers start at the same time. */
export class ScriptedMember {
  static readonly startMs = 100_000
  state: State
  nowMs = ScriptedMember.startMs
  readonly outputs: Array<Output> = []

  constructor(name: string, description: Partial<Description> = {}) {
    this.state = Membership.initial(name, { ...described, process: "own", ...description }, this.nowMs)
  }

  get summary() {
    return summarize(this.state, this.nowMs)
  }

  /** The last message that it has sent. */
  get lastSent(): Message {
    return this.outputs.findLast((output) => output._tag === "Send")?.message ?? assert.fail("nothing was sent")
  }

  apply([state, outputs]: Transition): ReadonlyArray<string> {
    this.state = state
    this.outputs.push(...outputs)
    return outputs.map(describeOutput)
  }

  receive(from: string, message: Message): ReadonlyArray<string> {
    return this.apply(Membership.onMessage(this.state, from, message, this.nowMs))
  }

  /** A peer's heartbeat. Fields that are undefined are left out. */
  heartbeatOf(fields: Fields = {}): Here {
    const age = this.nowMs - ScriptedMember.startMs
    return JSON.parse(JSON.stringify({ type: "here", ...described, age, ...fields }))
  }

  hear(from: string, fields: Fields = {}): ReadonlyArray<string> {
    return this.receive(from, this.heartbeatOf(fields))
  }

  /** A peer responds to a challenge that was sent just now. */
  meet(from: string, fields: Fields = {}): ReadonlyArray<string> {
    return this.hear(from, { echo: this.nowMs, ...fields })
  }

  /** Lets time pass, in which the server answers at once and the `live` peers never fall silent. Each output begins with its time. */
  wait(durationMs: number, live: ReadonlyArray<string> = []): ReadonlyArray<string> {
    const beganMs = this.nowMs
    const timeline: Array<string> = []
    const dueMs = () => Math.max(this.nowMs, Math.min(Membership.tickDueMs(this.state), roundDueMs(this.state)))
    while (dueMs() <= beganMs + durationMs) {
      this.nowMs = dueMs()
      const outputs = [
        ...live.flatMap((peer) => this.hear(peer)),
        ...(roundDueMs(this.state) <= this.nowMs
          ? this.apply(Membership.onRound(this.state, this.nowMs, this.nowMs))
          : []),
        ...this.apply(Membership.onTick(this.state, this.nowMs))
      ]
      timeline.push(...outputs.map((output) => `${this.nowMs - beganMs} ${output}`))
      assert.isAbove(dueMs(), this.nowMs, "a timer is due again at once")
    }
    this.nowMs = beganMs + durationMs
    return timeline
  }
}

/** A node that has just met these peers, and knows that there are no others. */
export const among = (
  self: string,
  peers: ReadonlyArray<string>,
  description: Partial<Description> = {}
): ScriptedMember => {
  const member = new ScriptedMember(self, description)
  for (const peer of peers) member.meet(peer)
  member.state = { ...member.state, discovery: undefined }
  assert.strictEqual(Members.size(member.state.members), peers.length + 1)
  return member
}

/** The times of the entries of a timeline that end with this text. */
export const timesOf = (ending: string, timeline: ReadonlyArray<string>): ReadonlyArray<number> =>
  timeline.filter((entry) => entry.endsWith(ending)).map((entry) => Number.parseInt(entry))
