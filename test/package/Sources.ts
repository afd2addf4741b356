/**
 * The source files of the public modules.
 */
import manifest from "../../package.json" with { type: "json" }

/** The file of each public module, without `src/` and `.ts`, by the path that users import, such as `node/Rpc`. */
export const sources: ReadonlyMap<string, string> = new Map(
  Object.entries(manifest.exports)
    .filter(([path]) => path !== "." && path !== "./package.json")
    .map(([path, file]) => [path.slice(2), file.replace(/^\.\/dist\/lib\/|\.js$/g, "")])
)
