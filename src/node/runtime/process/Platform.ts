/**
 * What `StdioRuntime` needs of `@effect/platform-node`. The build puts that code into the library, which does not
 * depend on the package.
 */
import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import * as NodePath from "@effect/platform-node/NodePath"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as NodeStdio from "@effect/platform-node/NodeStdio"
import type * as Effect from "effect/Effect"
import type { FileSystem } from "effect/FileSystem"
import * as Layer from "effect/Layer"
import type { Path } from "effect/Path"
import type { Teardown } from "effect/Runtime"
import type { Stdio } from "effect/Stdio"

/** The standard streams, and files for a journal. */
export const layer: Layer.Layer<FileSystem | Path | Stdio> = Layer.mergeAll(
  NodeStdio.layer,
  NodeFileSystem.layer,
  NodePath.layer
)

/** Runs a program as this process. `teardown` must report its failure. */
export const runMain = <A, E>(program: Effect.Effect<A, E>, teardown: Teardown): void =>
  NodeRuntime.runMain(program, { disableErrorReporting: true, teardown })
