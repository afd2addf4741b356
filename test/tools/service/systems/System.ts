/**
 * A system under test: a replicated store with put and watch. To add one, implement this and list it in `ServiceMain.ts`.
 */
import type * as Effect from "effect/Effect"
import type { Run } from "../Processes.ts"

/** Reports that a node has shown a key, with the time by `Clock.nowMs`. */
export type Watcher = (node: number, key: string, atMs: number) => void

export interface StartOptions {
  readonly nodeCount: number
  /** The build of this project. */
  readonly dist: string
  /** If given, it is called for every put at every node. */
  readonly watcher?: Watcher
}

/** A running cluster. Its nodes are numbered from 0. */
export interface Cluster {
  /** All server processes, brokers included. */
  readonly pids: ReadonlyArray<number>
  /** Succeeds when the node has acknowledged the write. */
  readonly put: (node: number, key: string, value: string) => Effect.Effect<unknown, Error>
  /** How many keys the node's own replica has. It is polled while processor time and bytes are counted, so it must be cheap. */
  readonly count: (node: number) => Effect.Effect<number, Error>
  /** The keys that the node shows. */
  readonly keys: (node: number) => Effect.Effect<ReadonlyArray<string>, Error>
}

export interface System {
  /** For `--systems` and the head of its column. */
  readonly name: string
  /** For the notes below the table: what runs, and what an acknowledgement promises. It fails if the system is not installed. */
  readonly describe: Run<string>
  /** Starts a cluster with empty folders, and returns when every node takes writes. */
  readonly start: (options: StartOptions) => Run<Cluster>
}
