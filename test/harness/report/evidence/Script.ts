/**
 * Builds histories message by message, as a run would record them.
 */
import * as Report from "../../../../src/harness/checker/Report.ts"
import type * as Verdict from "../../../../src/harness/checker/Verdict.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import type { Fate, History, Operation, Transmission } from "../../../../src/harness/history/History.ts"
import { collect } from "../../../../src/harness/report/evidence/Evidence.ts"
import type { WireBody } from "../../../../src/node/protocol/Message.ts"
import { message } from "../../checker/Histories.ts"

export const lost = (at: number): Fate => ({ _tag: "Dropped", at, why: "loss" })
export const deliveredAt = (at: number): Fate => ({ _tag: "Delivered", at })

/** A run of the nodes n0, n1 and n2. Messages arrive at once, unless they are given a fate. */
export class Script {
  readonly #messages: Array<Transmission> = []
  readonly #operations: Array<Operation> = []
  #ids = 0

  send(src: string, dest: string, body: WireBody, at: number, fate?: Fate): this {
    this.#messages.push(message(src, dest, body, at, fate))
    return this
  }

  /** A call among servers, which is answered 1 ms later. */
  call(src: string, dest: string, request: WireBody, reply: WireBody, at: number): this {
    const id = ++this.#ids
    return this.send(src, dest, { ...request, msg_id: id }, at).send(dest, src, { ...reply, in_reply_to: id }, at + 1)
  }

  /** A request of a new client. Without a reply it times out. From 900 ms on it is a final request. */
  ask(
    node: string,
    request: WireBody,
    reply: WireBody | undefined,
    [invoked, completed]: readonly [number, number]
  ): this {
    const client = `c${this.#operations.length}`
    const isQuery = request.type === "read"
    const outcome =
      reply === undefined
        ? ({ ending: isQuery ? "fail" : "info", reply: undefined, reason: "no answer in time" } as const)
        : reply.type === "error"
          ? ({ ending: "fail", reply: undefined, reason: String(reply["text"]) } as const)
          : ({ ending: "ok", reply, reason: undefined } as const)
    const final = invoked >= 900
    this.#operations.push({ client, node, f: request.type, request, isQuery, final, invoked, completed, ...outcome })
    this.send(client, node, { ...request, msg_id: 1 }, invoked)
    return reply === undefined ? this : this.send(node, client, { ...reply, in_reply_to: 1 }, completed)
  }

  history(rest: Partial<History> = {}): History {
    return {
      nodes: ["n0", "n1", "n2"],
      services: ["lin-kv", "seq-kv"],
      operations: this.#operations.toSorted((a, b) => a.invoked - b.invoked),
      transmissions: this.#messages.toSorted((a, b) => a.sent - b.sent).map((one, id) => ({ ...one, id })),
      faults: [],
      defects: [],
      lastRequestsAt: 900,
      ...rest
    }
  }

  report<Op extends Operation>(
    checker: Verdict.Checker<Op, Verdict.Judgement>,
    rest: Partial<History> = {},
    availability = 0
  ) {
    return Report.assess({ ...Scenario.defaults, availability }, checker, this.history(rest) as History<Op>)
  }
}

/** The evidence for a report's first finding of a kind, as text. */
export const evidenceOf = ({ history, verdict }: Report.Report, kind: string) => {
  const found = collect(history, verdict.findings ?? []).find(({ finding }) => finding.kind.startsWith(kind))
  const steps = found?.steps ?? []
  const format = (step: (typeof steps)[number]) =>
    step._tag === "Fault" ? step.text : `${step.label} ${step.src} → ${step.dest} ${step.text} ${step.remark}`
  return {
    requests: found?.requests ?? [],
    notes: found?.notes ?? [],
    steps: steps.map(format),
    highlighted: steps.filter((step) => step._tag === "Message" && step.isHighlighted).map(format)
  }
}
