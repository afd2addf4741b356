/**
 * Nodes that are executables. Each process reads messages from stdin and prints them to stdout, one per line, and logs
 * to stderr.
 */
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Result from "effect/Result"
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { FailureCause } from "../../history/FailureCause.ts"
import type { Process, Start } from "../../world/nodes/Process.ts"
import * as Children from "./Children.ts"
import * as Input from "./Input.ts"
import { OutputBudget, Output, unendedLines } from "./Output.ts"

/** The executable to run, and the callbacks for its output. */
export interface Options {
  readonly file: string
  readonly args: ReadonlyArray<string>
  /** The working directory of the nodes. */
  readonly folder: string
  /** Called with each chunk of a node's stderr. */
  readonly log: (node: NodeId, bytes: Uint8Array) => void
  /** Called on a fatal failure, with a reason phrased to follow the node's name. Its further output is ignored. */
  readonly fail: (node: NodeId, reason: string, cause: FailureCause) => void
  /** The limit on the total output of all nodes, in bytes. */
  readonly maxOutputBytes?: number | undefined
}

/** Makes the backend for executables. Their processes are killed when the scope closes. */
export const make = Effect.fnUntraced(function* ({ args, fail, file, folder, log, maxOutputBytes }: Options) {
  const spawn = yield* Children.make(file, args)
  const budget = new OutputBudget(maxOutputBytes)
  /** The stdout reader of each node's latest process. */
  const outputs = new Map<NodeId, Output>()
  /** The number of messages written to all nodes, which gives the next message its `id`. */
  let written = 0

  const attach = (node: NodeId, child: Children.Child, send: Parameters<Start>[1]["send"]): Process => {
    let hasFailed = false
    /** Reports only the first failure of a process: the others follow from it. */
    const reportOnce = (reason: string, cause: FailureCause) => {
      if (!hasFailed) fail(node, reason, cause)
      hasFailed = true
    }
    const output = new Output(budget, send, (reason) => reportOnce(reason, "protocol"))
    outputs.set(node, output)
    child.stdout.on("data", (bytes: Uint8Array) => output.push(bytes))
    child.stderr.on("data", (bytes: Uint8Array) => log(node, bytes))
    void child.ended.then(({ cause, reason, wasKilled }) => {
      if (wasKilled) return
      output.end()
      return reportOnce(reason, cause)
    })
    return {
      write: ({ src, text }) => void child.stdin.write(`${Input.formatLine(written++, src, node, text)}\n`),
      kill: () => {
        output.close()
        child.kill()
      },
      pause: () => child.signal("SIGSTOP"),
      resume: () => child.signal("SIGCONT")
    }
  }

  const start: Start = (node, { send }) =>
    Result.match(spawn(folder), {
      onSuccess: (child) => attach(node, child, send),
      onFailure: (reason) => {
        fail(node, reason, "spawn")
        return { write: constVoid, kill: constVoid }
      }
    })
  return { start, unended: () => unendedLines(outputs) }
})
