/**
 * Decodes recorded operations with the schemas of a workload, and infers the workload if it is not known.
 */
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import type { Policy } from "../checker/ExpectedErrors.ts"
import type { Judgement } from "../checker/Verdict.ts"
import type { History, Operation } from "../history/History.ts"
import { isPending } from "../history/Pending.ts"
import type { Saved, Workload } from "../workload/Workload.ts"
import * as Workloads from "../workload/Workloads.ts"
import * as Words from "../../node/text/Words.ts"
import type { Recorded } from "./Format.ts"
import { formatLocation, Invalid } from "./Invalid.ts"
import * as Numbers from "../history/Numbers.ts"

/** The operations of a workload, with its checker. */
export interface Restored extends Policy {
  readonly workload: Workloads.Name
  /** The operations that completed, in order of invocation. */
  readonly operations: ReadonlyArray<Operation>
  /** The requests that were open when the run was aborted. */
  readonly pending: ReadonlyArray<Operation>
  /** Whether the workload's runs end with a read of every node. */
  readonly hasFinalRead: boolean
  readonly check: (options: Workloads.Options, rest: Omit<History, "operations" | "pending">) => Judgement
}

/** The first operation that does not fit a workload. */
interface Mismatch {
  readonly workload: Workloads.Name
  readonly index: number
  readonly recorded: Recorded
  readonly reason: string
}

/**
 * Adds a hint to a schema error that a very large number may have caused. Such numbers are read as strings (sealed).
 * That does not work for counters and offsets, because checkers do arithmetic on them.
 */
const explainSeal = (saved: Saved, reason: string): string =>
  /number|integer/.test(reason) && Numbers.hasSealed(saved)
    ? `${reason}; sums and offsets must be integers within ±(2^53 − 1)`
    : reason

const deltaOf = ({ request }: Operation): number =>
  "delta" in request && Predicate.isNumber(request.delta) ? request.delta : 0

/** Decodes all operations, or finds the first that does not fit. */
const decodeAll = <Op extends Operation>(
  operations: ReadonlyArray<Recorded>,
  name: Workloads.Name,
  workload: Pick<Workload<Op>, "restore">
): Result.Result<ReadonlyArray<Op>, Mismatch> => {
  const decoded: Array<Op> = []
  let sumBound = 0
  for (const [index, recorded] of operations.entries()) {
    const mismatch = (reason: string) => Result.fail({ workload: name, index, recorded, reason })
    const saved = recorded.toSaved(name)
    if (Result.isFailure(saved)) return mismatch(saved.failure)
    const operation = workload.restore?.(saved.success) ?? Result.fail("this workload restores nothing")
    if (Result.isFailure(operation)) return mismatch(explainSeal(saved.success, operation.failure))
    sumBound += Math.abs(deltaOf(operation.success))
    if (!Number.isSafeInteger(sumBound)) {
      return mismatch("request.delta: the additions up to here exceed 2^53 − 1, so their sums would be rounded")
    }
    decoded.push(recorded.error === undefined ? operation.success : { ...operation.success, errorCode: recorded.error })
  }
  return Result.succeed(decoded.toSorted((a, b) => a.invoked - b.invoked))
}

const toRestored = <Op extends Operation>(
  workload: Workloads.Name,
  make: (options?: Workloads.Options) => Workload<Op>,
  all: ReadonlyArray<Op>
): Restored => {
  const operations = all.filter((one) => !isPending(one))
  const pending = all.filter(isPending)
  const { final, mustSucceed } = make()
  return {
    workload,
    operations,
    pending,
    mustSucceed,
    hasFinalRead: final !== undefined,
    check: (options, rest) => make(options).check({ ...rest, operations, pending })
  }
}

const restoreAs = (operations: ReadonlyArray<Recorded>, name: Workloads.Name): Result.Result<Restored, Mismatch> =>
  Workloads.workloads[name]((make) =>
    Result.map(decodeAll(operations, name, make()), (decoded) => toRestored(name, make, decoded))
  )

const isUnknownRequest = ({ reason }: Mismatch): boolean => reason.startsWith("f: ")

const progressOf = (mismatch: Mismatch): number => 2 * mismatch.index + (isUnknownRequest(mismatch) ? 0 : 1)

/**
 * Infers the workload: decodes the operations with the first workload whose schemas fit all of them. This is cheap,
 * because a wrong workload fails within a few operations. If no workload fits, returns the mismatch of the workload
 * that decoded the most operations.
 */
const infer = (operations: ReadonlyArray<Recorded>): Result.Result<Restored, Mismatch> => {
  let best = restoreAs(operations, "broadcast")
  for (const name of Workloads.names) {
    if (Result.isSuccess(best)) break
    const next = restoreAs(operations, name)
    if (Result.isSuccess(next) || progressOf(next.failure) > progressOf(best.failure)) best = next
  }
  // `g-counter` and `pn-counter` have the same schemas and checker, so only a negative delta tells them apart.
  return Result.map(best, (restored) =>
    [...restored.operations, ...restored.pending].some((one) => deltaOf(one) < 0)
      ? { ...restored, workload: "pn-counter" }
      : restored
  )
}

/**
 * Converts a mismatch to an error. It points to the line of the invocation if the request is at fault, and otherwise to
 * the line of the completion.
 */
const toInvalid = ({ reason, recorded: { at, completedAt = at } }: Mismatch, advice: string): Invalid =>
  completedAt === at || /^(f|request)\b/.test(reason)
    ? new Invalid({ reason: `${reason}; ${advice}`, at })
    : new Invalid({ reason: `${reason} (invoked on ${formatLocation(at)}); ${advice}`, at: completedAt })

const isOfMap = ({ toSaved }: Recorded): boolean =>
  Result.match(toSaved("broadcast"), {
    onSuccess: ({ request }) => String(request["type"]).startsWith("map_"),
    onFailure: () => false
  })

/** Decodes the operations with the workload `name`. If `name` is undefined, the workload is inferred. */
export const restore = (
  operations: ReadonlyArray<Recorded>,
  name: Workloads.Name | undefined
): Result.Result<Restored, Invalid> => {
  const [first] = operations
  if (first !== undefined && isOfMap(first)) {
    const reason =
      "a history of the workload map cannot be judged from its operations alone; repeat the run with simulate, as its index.html says"
    return Result.fail(new Invalid({ reason, at: first.at }))
  }
  if (name === undefined) {
    return Result.mapError(infer(operations), (mismatch) =>
      toInvalid(
        mismatch,
        isUnknownRequest(mismatch)
          ? `the history fits none of the workloads ${Words.list(Workloads.names)}`
          : `correct it, or give -w if the workload is not ${mismatch.workload}`
      )
    )
  }
  return Result.mapError(restoreAs(operations, name), (mismatch) =>
    toInvalid(
      mismatch,
      Result.match(infer(operations), {
        onSuccess: ({ workload }) => `the history fits -w ${workload}`,
        onFailure: () => `correct it, or give another -w than ${name}`
      })
    )
  )
}
