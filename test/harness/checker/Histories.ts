/**
 * Builders for handwritten histories of the broadcast workload.
 */
import type { Fate, History, Outcome, Transmission } from "../../../src/harness/history/History.ts"
import * as Report from "../../../src/harness/checker/Report.ts"
import * as Verdict from "../../../src/harness/checker/Verdict.ts"
import type { WireBody } from "../../../src/node/protocol/Message.ts"
import type { Value } from "../../../src/node/protocol/Value.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Workload from "../../../src/harness/workload/Broadcast.ts"

type Operation = Report.BroadcastOperation

/** The optional fields of an operation. */
type Options = Partial<Pick<Operation, "completed" | "ending" | "final" | "node">>

const outcome = <Reply>(ending: Operation["ending"], reply: Reply): Outcome<Reply> =>
  ending === "ok" ? { ending, reply, reason: undefined } : { ending, reply: undefined, reason: "no answer in time" }

/** A broadcast, acknowledged by default. */
export const broadcast = (
  value: Value,
  [invoked, completed]: readonly [number, number],
  { ending = "ok", node = "n0" }: Pick<Options, "ending" | "node"> = {}
): Operation => ({
  client: "c0",
  node,
  f: "broadcast",
  request: { type: "broadcast", message: value },
  isQuery: false,
  final: false,
  invoked,
  completed,
  ...outcome(ending, { type: "broadcast_ok" as const })
})

/** A read, by default instantaneous and successful. */
export const read = (
  values: ReadonlyArray<Value>,
  invoked: number,
  { completed = invoked, ending = "ok", final = false, node = "n0" }: Options = {}
): Operation => ({
  client: "c0",
  node,
  f: "read",
  request: { type: "read" },
  isQuery: true,
  final,
  invoked,
  completed,
  ...outcome(ending, { type: "read_ok" as const, messages: values })
})

/** A message, by default delivered at once. */
export const message = (
  src: string,
  dest: string,
  body: WireBody,
  sent: number,
  fate: Fate = { _tag: "Delivered", at: sent }
): Transmission => {
  const text = JSON.stringify({ src, dest, body })
  return { id: 0, src, dest, type: body.type, text, bytes: Buffer.byteLength(text) + 1, sent, fate }
}

/** A history of the node n0, unless other nodes are given. */
export const history = (
  operations: ReadonlyArray<Operation>,
  rest: Partial<History<Operation>> = {}
): History<Operation> => ({
  nodes: ["n0"],
  services: [],
  operations,
  transmissions: [],
  faults: [],
  defects: [],
  lastRequestsAt: 0,
  ...rest
})

/** The verdict on a history. */
export const judge = (happened: History<Operation>, availability = 0) =>
  Verdict.judge(Workload.broadcast, happened, availability)

/** The report on a history. */
export const assess = (happened: History<Operation>, scenario: Scenario.Scenario = Scenario.defaults) =>
  Report.assessBroadcast(scenario, Workload.broadcast, happened)
