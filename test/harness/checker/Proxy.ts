/**
 * A correct cluster for every workload, which can be made to fail: n0 holds the state, and the other nodes pass each
 * request on to it.
 */
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Report from "../../../src/harness/checker/Report.ts"
import * as Diagnostics from "../../../src/harness/drivers/process/Diagnostics.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as VirtualRun from "../../../src/harness/drivers/VirtualRun.ts"
import type { Operation } from "../../../src/harness/history/History.ts"
import { broadcast } from "../../../src/harness/workload/Broadcast.ts"
import type { Workload } from "../../../src/harness/workload/Workload.ts"
import * as Workloads from "../../../src/harness/workload/Workloads.ts"

type Body = ReturnType<typeof JSON.parse>

const error = (code: number) => ({ type: "error", code, text: "not so" })

/** The state of n0, as a function from a request to the fields of its reply. */
const makeStore = (workload: string) => {
  const values = [] as Array<unknown>
  const registers = new Map()
  const logs = new Map<string, Array<[number, unknown]>>()
  let sum = 0
  let ids = 0
  const step = ([f, key, value]: Body) => {
    if (f === "r") return [f, key, registers.get(key) ?? null]
    registers.set(key, f === "append" ? [...(registers.get(key) ?? []), value] : value)
    return [f, key, value]
  }
  const write = (key: unknown, value: unknown) => void registers.set(key, value)
  const handlers: Record<string, (body: Body) => Body> = {
    echo: ({ echo }) => ({ echo }),
    generate: () => ({ id: ++ids }),
    broadcast: ({ message }) => void values.push(message),
    add: ({ delta, element }) => void (delta === undefined ? values.push(element) : (sum += delta)),
    read: ({ key }) => {
      if (workload === "lin-kv") return registers.has(key) ? { value: registers.get(key) } : error(20)
      return workload === "broadcast" ? { messages: values } : { value: workload === "g-set" ? values : sum }
    },
    write: ({ key, value }) => write(key, value),
    cas: ({ from, key, to }) => (registers.get(key) === from ? write(key, to) : error(registers.has(key) ? 22 : 20)),
    txn: ({ txn }) => ({ txn: txn.map(step) }),
    send: ({ key, msg }) => {
      const log = logs.get(key) ?? []
      logs.set(key, [...log, [log.length, msg]])
      return { offset: log.length }
    },
    poll: ({ offsets }) => ({
      msgs: Object.fromEntries(Object.keys(offsets).map((key) => [key, logs.get(key)?.slice(offsets[key]) ?? []]))
    }),
    commit_offsets: ({ offsets }) => {
      for (const key of Object.keys(offsets)) write(key, Math.max(offsets[key], registers.get(key) ?? 0))
    },
    list_committed_offsets: ({ keys }) => ({
      offsets: Object.fromEntries([...registers].filter(([key]) => keys.includes(key)))
    })
  }
  return (body: Body): Body => ({ type: `${body.type}_ok`, ...handlers[body.type]?.(body) })
}

export interface Options {
  /** Whether a node exits in place of a reply to a client. `count` is the number of the reply in the run, from 1. */
  readonly fails?: (reply: { readonly count: number; readonly now: number }) => boolean
  /** Changes the replies of a node to its clients. */
  readonly bug?: (reply: Body, node: string) => Body
  readonly scenario?: Partial<Scenario.Scenario>
}

/** Runs a workload on the cluster, and returns its history. */
export const runWith = Effect.fnUntraced(function* <Op extends Operation>(workload: Workload<Op>, options: Options) {
  const { bug = (reply) => reply, fails = () => false } = options
  const nodes = ["n0", "n1", "n2"]
  const scenario = { ...Scenario.defaults, node_count: 3, rate: 60, time_limit: 1000, latency: 20, ...options.scenario }
  const execute = makeStore(workload.name)
  let count = 0
  const started = yield* VirtualRun.start(
    { clients: 6, nodes, scenario, workload, clientScheduling: "round-robin" },
    (control) => {
      const diagnostics = Diagnostics.make(nodes, control)
      return Effect.succeed({
        failure: Effect.never,
        diagnostics: diagnostics.collected,
        start: (self, output) => {
          const requests: Array<{ readonly client: string; readonly id: number }> = []
          let hasExited = false
          const send = (dest: string, body: Body) =>
            output.send({ src: self, dest, type: body.type, text: JSON.stringify({ src: self, dest, body }) })
          const reply = (client: string, id: number, body: Body) => {
            hasExited = fails({ count: ++count, now: control.time.now })
            if (hasExited) diagnostics.fail(self, "exited with code 1", "exit")
            else send(client, { ...bug(body, self), in_reply_to: id })
          }
          return {
            kill: constVoid,
            write: ({ src, text }) => {
              const { body } = JSON.parse(text)
              const request = requests[body.in_reply_to]
              if (hasExited) return
              if (["init", "topology"].includes(body.type)) send(src, { ...execute(body), in_reply_to: body.msg_id })
              else if (request !== undefined) reply(request.client, request.id, body)
              else if (self !== "n0")
                send("n0", { ...body, msg_id: requests.push({ client: src, id: body.msg_id }) - 1 })
              else if (nodes.includes(src)) send(src, { ...execute(body), in_reply_to: body.msg_id })
              else reply(src, body.msg_id, execute(body))
            }
          }
        }
      })
    },
    () => Effect.void
  )
  return { scenario, history: yield* started.finish, replyCount: count }
}, Effect.scoped)

/** Runs a workload on the cluster, and returns its report and the number of replies to clients. */
export const run = (
  name: Workloads.Name,
  options: Options = {}
): Effect.Effect<{ readonly report: Report.Report<Scenario.Scenario>; readonly replyCount: number }> =>
  name === "broadcast"
    ? Effect.map(runWith(broadcast, options), ({ history, replyCount, scenario }) => ({
        replyCount,
        report: Report.assessBroadcast(scenario, broadcast, history)
      }))
    : Workloads.workloads[name]((make) =>
        Effect.map(runWith(make(), options), ({ history, replyCount, scenario }) => ({
          replyCount,
          report: Report.assess(scenario, make(), history)
        }))
      )

/** The kind of finding for the exit of a node. */
export const exitKind = "node-failed: exited with code …"

/** A bug: the reads of every node but n0 show no value. */
export const staleReads: NonNullable<Options["bug"]> = (reply, node) =>
  node === "n0" || reply.type !== "read_ok"
    ? reply
    : { ...reply, ...("messages" in reply ? { messages: [] } : { value: [] }) }

/** A bug of lin-kv: every cas gets this error, or finds no key. Reads get a conflict, so they contradict nothing. */
export const refuseCas =
  (code: number): NonNullable<Options["bug"]> =>
  (reply) =>
    reply.type === "cas_ok" || reply.code === 22 ? error(code) : reply.type === "read_ok" ? error(30) : reply
