/**
 * Makes `npm start` work in a fresh clone: installs the dependencies if needed, which also builds everything, and
 * otherwise rebuilds the executable.
 *
 * It runs before anything is installed, so it is plain JavaScript without dependencies.
 */
import { spawnSync } from "node:child_process"
import { statSync } from "node:fs"
import process from "node:process"

/** @param {string} path */
const changed = (path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0

const isInstalled = changed("node_modules/.package-lock.json") > changed("package-lock.json")
if (!isInstalled) process.stdout.write("Setting up: this takes about a minute.\n")
// Use a shell: on Windows npm is a script, which cannot be spawned directly.
const { status } = spawnSync(isInstalled ? "npm run -s build:bin" : "npm ci", { shell: true, stdio: "inherit" })
process.exitCode = status ?? 1
