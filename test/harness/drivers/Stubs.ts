/**
 * Runs in virtual time whose nodes are plain functions. They write raw JSON, as executables do.
 */
import * as Effect from "effect/Effect"
import * as Report from "../../../src/harness/checker/Report.ts"
import type { Judgement } from "../../../src/harness/checker/Verdict.ts"
import type * as Driver from "../../../src/harness/drivers/Driver.ts"
import * as Diagnostics from "../../../src/harness/drivers/process/Diagnostics.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as VirtualRun from "../../../src/harness/drivers/VirtualRun.ts"
import type { Operation } from "../../../src/harness/history/History.ts"
import type { Workload } from "../../../src/harness/workload/Workload.ts"

/** A message that a stub receives. */
export interface Received {
  readonly src: string
  readonly body: { readonly type: string; readonly msg_id?: number; readonly [name: string]: unknown }
}

/** What a stub can do. */
export interface Context {
  readonly node: string
  readonly peers: ReadonlyArray<string>
  /** How many processes the node had before this one. */
  readonly restarts: number
  /** Sends a body, given as an object or as JSON text. */
  readonly send: (dest: string, body: object | string) => void
  /** Replies with `<type>_ok` and these fields. */
  readonly reply: (request: Received, fields?: object) => void
  readonly after: (ms: number, run: () => void) => void
  /** Ends the process with an error, which aborts the run. */
  readonly exit: () => void
}

/** Starts a process, and returns its message handler. */
export type Stub = (context: Context) => (message: Received) => void

/** Starts a run of stubs. As with executables, a node that fails its setup aborts it. */
export const start = Effect.fnUntraced(function* <Op extends Operation, Judged extends Judgement>(
  workload: Workload<Op, Judged>,
  stub: Stub,
  changes: Partial<Driver.Scenario> = {}
) {
  const scenario = { ...Scenario.defaults, node_count: 3, scatter: 0, ...changes }
  const nodes = Scenario.nodeIds(scenario.node_count)
  const starts: Array<string> = []
  const makeBackend = (control: Driver.Control): Driver.Backend<never> => {
    const { collected, fail, onUnready } = Diagnostics.make(nodes, control)
    return {
      start: (node, { gate, send: sendFrame }) => {
        let isAlive = true
        const send: Context["send"] = (dest, given) => {
          const body = typeof given === "string" ? given : JSON.stringify(given)
          const text = `{"src":"${node}","dest":"${dest}","body":${body}}`
          if (isAlive) sendFrame({ src: node, dest, type: String(JSON.parse(body).type), text })
        }
        const handle = stub({
          node,
          peers: nodes.filter((other) => other !== node),
          restarts: starts.filter((one) => one === node).length,
          send,
          reply: ({ body, src }, fields) => send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...fields }),
          after: (ms, run) => control.time.after(ms, () => gate(run)),
          exit: () => {
            isAlive = false
            fail(node, "exited with code 1", "exit")
          }
        })
        starts.push(node)
        return { write: ({ text }) => handle(JSON.parse(text)), kill: () => void (isAlive = false) }
      },
      diagnostics: collected,
      onUnready,
      failure: Effect.never
    }
  }
  const run = yield* VirtualRun.start(
    { scenario, workload, nodes, clients: nodes.length, clientScheduling: "round-robin" },
    (control) => Effect.sync(() => makeBackend(control)),
    () => Effect.void
  )
  return { ...run, report: Effect.map(run.finish, (history) => Report.assess(scenario, workload, history)) }
})

/** Runs stubs to the end, and returns the report. */
export const run = <Op extends Operation, Judged extends Judgement>(
  workload: Workload<Op, Judged>,
  stub: Stub,
  changes?: Partial<Driver.Scenario>
) => Effect.scoped(Effect.flatMap(start(workload, stub, changes), ({ report }) => report))
