/**
 * The backend for unmodified programs in virtual time. Their output is parsed, and their failures are reported, by the
 * same code as in real time.
 */
import * as Effect from "effect/Effect"
import type * as Random from "effect/Random"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { nodeSeed } from "../../world/network/MessageNames.ts"
import { NodeClock } from "../../world/time/NodeClock.ts"
import type { Start } from "../../world/nodes/Process.ts"
import { deriveRng } from "../../world/Rng.ts"
import type { VirtualTime } from "../../world/time/VirtualTime.ts"
import type * as Driver from "../Driver.ts"
import * as Diagnostics from "../process/Diagnostics.ts"
import * as Input from "../process/Input.ts"
import { Output, OutputBudget, unendedLines } from "../process/Output.ts"
import type { Launch } from "./SteppedProcess.ts"
import { Stepper } from "./Stepper.ts"
import { Unsupported } from "./Unsupported.ts"

/** Options for the backend. */
export interface Options {
  readonly launch: Launch
  readonly nodes: ReadonlyArray<NodeId>
  readonly scenario: Driver.Scenario
  /** The working directory of the nodes. */
  readonly folder: string
  /** Called with each chunk of a node's stderr. */
  readonly log: (node: NodeId, bytes: Uint8Array) => void
  /** The limit on the real time of one step. */
  readonly stepTimeoutMs: number
  /** Called when a node does something that virtual time does not support, such as forking. That ends the run. */
  readonly onUnsupported: (unsupported: Unsupported) => void
}

/** The machine of a node, which outlives its processes. */
interface Machine {
  readonly index: number
  readonly clock: NodeClock
  /** Draws the seed and the startup time of each process. */
  readonly random: Random.Random
}

/**
 * Nodes start in different milliseconds, as real processes do. Otherwise programs that seed their randomness from the
 * clock would all draw the same numbers.
 */
const startupMsOf = ({ index, random }: Machine): number => 1 + (index % 1000) + random.nextDoubleUnsafe() / 2

/** Makes the backend. The caller must kill the processes that it launches. */
export const make = Effect.fnUntraced(function* (
  { folder, launch, log, nodes, onUnsupported, scenario, stepTimeoutMs }: Options,
  control: Driver.Control<VirtualTime>
) {
  const { time } = control
  const diagnostics = Diagnostics.make(nodes, control)
  const budget = new OutputBudget()
  /** The stdout reader of each node's latest process. */
  const outputs = new Map<NodeId, Output>()
  /** The number of messages written to all nodes, which gives the next message its `id`. */
  let written = 0
  const machines = new Map<NodeId, Machine>()
  for (const [index, node] of nodes.entries()) {
    const clock = new NodeClock(time, yield* deriveRng(scenario.seed, `clock/${nodeSeed(scenario, index)}`), scenario)
    machines.set(node, { index, clock, random: yield* deriveRng(scenario.seed, `node/${nodeSeed(scenario, index)}`) })
  }

  const start: Start = (node, { gate, send }) => {
    const machine = machines.get(node)
    if (machine === undefined) throw new Error(`${node} is not a node of this cluster`)
    let hasFailed = false
    /** Reports only the first failure of a process: the others follow from it. */
    const reportOnce = (report: () => void) => {
      if (!hasFailed) report()
      hasFailed = true
    }
    const output = new Output(budget, send, (reason) => reportOnce(() => diagnostics.fail(node, reason, "protocol")))
    outputs.set(node, output)
    const process = launch({
      folder,
      seed: Math.floor(machine.random.nextDoubleUnsafe() * Number.MAX_SAFE_INTEGER),
      stepTimeoutMs,
      onOutput: (bytes) => output.push(bytes),
      onLog: (bytes) => {
        diagnostics.log(node, bytes)
        log(node, bytes)
      }
    })
    return new Stepper({
      process,
      time,
      gate,
      stepTimeoutMs,
      clock: machine.clock,
      startupMs: startupMsOf(machine),
      sentCount: () => output.lineCount,
      formatLine: ({ src, text }) => Input.formatLine(written++, src, node, text),
      onExit: ({ cause, reason }) => {
        output.end()
        reportOnce(() => diagnostics.fail(node, reason, cause))
      },
      onUnsupported: (why) => {
        const unsupported = new Unsupported({ subject: node, ...why, isWebAssembly: process.isWebAssembly })
        reportOnce(() => {
          diagnostics.cannotRun(node, unsupported.predicate)
          onUnsupported(unsupported)
        })
        // Abort at once instead of collecting more failures: each other node would probably use up a step timeout too.
        control.abort()
      }
    })
  }

  return {
    start,
    setClock: (node, error) => machines.get(node)?.clock.set(error),
    diagnostics: () => ({ ...diagnostics.collected(), unended: unendedLines(outputs) }),
    onUnready: diagnostics.onUnready,
    failure: Effect.never
  } satisfies Driver.Backend<never>
})
