/**
 * Starts the program behind `npm run bench` and `npm run soak`.
 */
import { spawnSync } from "node:child_process"
import { root } from "../process/Executable.ts"

/** Runs the program with these arguments, and waits for it to exit. */
export const runTool = (...args: ReadonlyArray<string>) =>
  spawnSync(process.execPath, ["test/tools/Run.mjs", ...args], { cwd: root, encoding: "utf8" })
