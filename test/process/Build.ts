/**
 * Refuses a build that is missing or older than its sources: a test of it would pass or fail for code that is gone.
 */
import { readdirSync, statSync } from "node:fs"
import { join, relative } from "node:path"

export const executable = "dist/maelstrom-gossip.cjs"

/** It is checked apart from the executable, because `npm run build:bin` leaves it as it is. */
export const library = "dist/lib/index.js"

/** Editors and Python leave files of their own among the sources. */
const isSource = (name: string) => !name.startsWith(".") && !name.endsWith("~") && name !== "__pycache__"

const sourcesIn = (folder: string): Array<string> =>
  readdirSync(folder, { withFileTypes: true })
    .filter(({ name }) => isSource(name))
    .flatMap((entry) => (entry.isDirectory() ? sourcesIn(join(folder, entry.name)) : [join(folder, entry.name)]))

/** Throws unless this file of the project in `root` was built after the last change in `src`. */
export const assertCurrent = (root: string, output: string): void => {
  const advice = 'run "npm run build" before these tests'
  const built = statSync(join(root, output), { throwIfNoEntry: false })
  if (built === undefined) throw new Error(`there is no ${output}: ${advice}`)
  const newer = sourcesIn(join(root, "src")).find((file) => statSync(file).mtimeMs > built.mtimeMs)
  if (newer !== undefined) throw new Error(`${output} is older than ${relative(root, newer)}: ${advice}`)
}
