/**
 * Runs the clients of a workload against one in-memory store, to generate long histories quickly.
 */
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import type { Judgement } from "../../../src/harness/checker/Verdict.ts"
import * as Wire from "../../../src/node/protocol/Wire.ts"
import * as Workload from "../../../src/harness/workload/Workload.ts"
import { Clients } from "../../../src/harness/world/clients/Clients.ts"
import type { Operation } from "../../../src/harness/history/History.ts"
import { VirtualTime } from "../../../src/harness/world/time/VirtualTime.ts"
import { seeded } from "../../node/gossip/Seeded.ts"
import { happened } from "./Operations.ts"

/** A store: applies a request and returns its reply, if any. */
export type Answer = (body: Wire.RawBody) => Wire.RawBody | undefined

const nodes = Array.from({ length: 10 }, (_, index) => `n${index}`)
/** Requests a second. */
const rate = 250
/** The maximum delay of a request or a reply. */
const maxDelayMs = 20

/** The history of ten clients that make about `requests` requests, and then their final ones. */
export const drive = Effect.fnUntraced(function* <Op extends Operation, Judged extends Judgement>(
  workload: Workload.Workload<Op, Judged>,
  answer: Answer,
  requests: number,
  seed = 0
) {
  const random = yield* seeded(`delays ${seed}`)
  const time = new VirtualTime()
  const session = Workload.begin(workload, {
    nodes: nodes.length,
    clients: nodes.length,
    rate,
    random: yield* seeded(`requests ${seed}`)
  })
  const soon = (run: () => void) => time.after(random.nextDoubleUnsafe() * maxDelayMs, run)
  const clients: Clients<Op> = new Clients<Op>({
    nodes,
    count: nodes.length,
    timeoutMs: 5000,
    time,
    learn: session.learn,
    send: ({ dest, src, text, type }) => {
      const { body } = Result.getOrThrow(Wire.envelope(text))
      soon(() => {
        const answered = answer(body)
        if (answered === undefined) return
        const reply = { ...answered, in_reply_to: body["msg_id"] }
        soon(() =>
          clients.receive({ src: dest, dest: src, type, text: JSON.stringify({ src: dest, dest: src, body: reply }) })
        )
      })
    }
  })
  const until = (requests / rate) * 1000
  clients.work(session, until)
  time.at(until, () => clients.finish(session, () => undefined))
  while (!time.isIdle) time.step()
  return happened(
    clients.operations.toSorted((a, b) => a.invoked - b.invoked),
    nodes
  )
})
