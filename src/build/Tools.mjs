/**
 * The first step of `prepare`: installs the build tools if npm has left them out, as in a global install from git.
 *
 * It runs before anything is installed, so it is plain JavaScript without dependencies.
 */
import { spawnSync } from "node:child_process"
import { createRequire } from "node:module"
import process from "node:process"

/** In a workspace, they may be installed in a parent folder. */
const hasTools = () => {
  try {
    createRequire(import.meta.url).resolve("@effect/tsgo/package.json")
    return true
  } catch {
    return false
  }
}

if (!hasTools()) {
  // The flags override those that the outer npm passes down. Without `--ignore-scripts`, `prepare` would run twice.
  const command = "npm ci --global=false --prefix . --ignore-scripts --include=dev"
  // Use a shell: on Windows npm is a script, which cannot be spawned directly.
  process.exitCode = spawnSync(command, { shell: true, stdio: "inherit" }).status ?? 1
}
