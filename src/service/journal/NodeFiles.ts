/**
 * Node's `FileSystem` and `Path`, for programs that do not provide them. The build puts what this needs of
 * `@effect/platform-node` into the library, which does not depend on that package.
 */
import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import * as NodePath from "@effect/platform-node/NodePath"
import * as Layer from "effect/Layer"

/** Files and their paths. */
export const layer = Layer.merge(NodeFileSystem.layer, NodePath.layer)
