/**
 * File operations as plain data, so that a list of them can go to another thread in one message.
 *
 * This module is bundled into the program of that thread, so it imports nothing.
 */

/** The identity and size of the file at a path. */
export interface Stat {
  /** Device and inode. */
  readonly id: string
  readonly size: number
}

/** One system call. `stat` and `statfs` may carry a condition, which ends their list if the result does not meet it. */
export type Operation =
  | { readonly call: "open"; readonly path: string; readonly flag: "r" | "a+"; readonly mode?: number }
  | { readonly call: "close" | "fdatasync" | "fsync"; readonly fd: number }
  | { readonly call: "read"; readonly fd: number; readonly position: number; readonly length: number }
  | { readonly call: "write"; readonly fd: number; readonly bytes: Uint8Array }
  | { readonly call: "truncate"; readonly fd: number; readonly size: number }
  | { readonly call: "stat"; readonly path: string; readonly expected?: Stat }
  | { readonly call: "statfs"; readonly path: string; readonly minFreeBytes?: number }
  | { readonly call: "rename"; readonly from: string; readonly to: string }
  | { readonly call: "unlink"; readonly path: string }

/** What the operations return. The others return nothing. */
export interface Results {
  /** The file descriptor. */
  readonly open: number
  readonly read: Uint8Array
  readonly stat: Stat
  /** The free space in bytes; `Infinity` if the system does not say. This operation has no errors. */
  readonly statfs: number
}

/** The result of any operation. */
export type Result = Results[keyof Results] | void

/** How a result has missed the condition of its operation. */
export type Mismatch = "other file" | "other size" | "too little space"

/** What has become of a list of operations, which run in order until one fails. */
export interface Outcome<E> {
  /** The results of the operations that have succeeded. */
  readonly results: ReadonlyArray<Result>
  /** Why the next operation has failed; undefined if all have succeeded. */
  readonly failure?: E | Mismatch | undefined
}

/** Checks a result against the condition of its operation. */
export const findMismatch = (operation: Operation, result: Result): Mismatch | undefined => {
  if (operation.call === "statfs" && typeof result === "number") {
    return result < (operation.minFreeBytes ?? -Infinity) ? "too little space" : undefined
  }
  if (operation.call === "stat" && operation.expected !== undefined && typeof result === "object" && "id" in result) {
    if (result.id !== operation.expected.id) return "other file"
    if (result.size !== operation.expected.size) return "other size"
  }
  return undefined
}

/** The bytes that an unprivileged user may still write. A file system without a fixed size reports no blocks at all. */
export const freeBytesOf = ({ bavail, blocks, bsize }: Record<"bavail" | "blocks" | "bsize", number>): number =>
  blocks === 0 ? Infinity : bavail * bsize
