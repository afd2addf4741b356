/**
 * Builders for handwritten histories of any workload.
 */
import type { History, Operation } from "../../../src/harness/history/History.ts"
import type { Tagged } from "../../../src/node/protocol/Message.ts"

/** The optional fields of an operation. */
interface Options {
  readonly node?: string
  readonly at?: number
  readonly final?: boolean
}

const invocation = <const Request extends Tagged>(
  request: Request,
  isQuery: boolean,
  { at = 0, final = false, node = "n0" }: Options
) => ({ client: "c0", node, f: request.type, request, isQuery, final, invoked: at, completed: at + 10 })

/** A request that was answered with this. */
export const answered = <const Request extends Tagged, const Reply extends Tagged>(
  request: Request,
  reply: Reply,
  context: Options = {}
): Operation<Request, Reply> => ({
  ...invocation(request, false, context),
  ending: "ok",
  reply,
  reason: undefined
})

/** A request that was not answered. */
export const unanswered = <const Request extends Tagged>(
  request: Request,
  ending: "fail" | "info",
  context: Options = {}
): Operation<Request, never> => ({
  ...invocation(request, false, context),
  ending,
  reply: undefined,
  reason: "no answer in time"
})

/** A history of these requests. */
export const happened = <Op extends Operation>(
  operations: ReadonlyArray<Op>,
  nodes: ReadonlyArray<string> = ["n0"]
): History<Op> => ({ nodes, services: [], operations, transmissions: [], faults: [], defects: [], lastRequestsAt: 0 })
