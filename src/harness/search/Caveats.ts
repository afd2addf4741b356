/**
 * Collects the warnings of a search's passing runs. They are the same warnings that `test` prints.
 *
 * Many runs are too small for a fault to affect anything. So a kind of fault is reported as ineffective only if it had
 * no effect in any run.
 */
import * as Order from "effect/Order"
import type { IneffectiveFault } from "../checker/IneffectiveFaults.ts"
import type { Outcome } from "./Trial.ts"

/** What one kind of fault has done so far. */
interface Effectiveness {
  /** In how many runs it had an effect. */
  readonly runs: number
  /** Why the fault had no effect, in the largest run without an effect. A small run's advice would be to enlarge it. */
  readonly idle?: Pick<Outcome, "nodeCount" | "requestCount"> & { readonly text: string }
}

/** The warnings so far. Each `index` identifies the first run that had the warning. */
export interface Caveats {
  /** By the kind of finding. */
  readonly warnings: ReadonlyMap<string, { readonly index: number; readonly lines: ReadonlyArray<string> }>
  /** By the kind of fault. */
  readonly faults: ReadonlyMap<string, Effectiveness>
  readonly overload?: { readonly index: number; readonly text: string } | undefined
}

/** The caveats before the first run. */
export const none: Caveats = { warnings: new Map(), faults: new Map() }

const larger = Order.max<NonNullable<Effectiveness["idle"]>>(
  Order.Struct({ nodeCount: Order.Number, requestCount: Order.Number })
)

/** Adds the warnings of the run with this index. A failed run is skipped, because its evidence has its warnings. */
export const add = (caveats: Caveats, index: number, outcome: Outcome): Caveats => {
  const { failure, ineffectiveFaults = [], nodeCount, overload, requestCount } = outcome
  if (failure !== undefined) return caveats
  const warnings = new Map(caveats.warnings)
  const faults = new Map(caveats.faults)
  for (const [kind, lines] of outcome.warnings ?? []) warnings.getOrInsert(kind, { index, lines })
  for (const kind of new Set(outcome.faults)) {
    const before = faults.get(kind) ?? { runs: 0 }
    const found = ineffectiveFaults.find(({ fault }) => fault === kind)
    const idle = found && { nodeCount, requestCount, text: found.text }
    faults.set(kind, { ...before, ...(idle ? { idle: larger(before.idle ?? idle, idle) } : { runs: before.runs + 1 }) })
  }
  return {
    warnings,
    faults,
    overload: caveats.overload ?? (overload === undefined ? undefined : { index, text: overload })
  }
}

/** The allowed kinds of fault that no passing run has tested. */
export const findIneffective = ({ faults }: Caveats, nemesis: ReadonlyArray<string>): ReadonlyArray<IneffectiveFault> =>
  [...new Set(nemesis)].flatMap((fault) => {
    const { idle, runs }: Effectiveness = faults.get(fault) ?? { runs: 0 }
    return runs > 0 ? [] : [{ fault, text: idle?.text ?? `${fault} was not tested: no run that passed had it` }]
  })
