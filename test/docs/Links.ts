/**
 * Finds the links of the documentation that lead nowhere.
 */
import { existsSync, globSync, readFileSync } from "node:fs"
import { dirname, join } from "node:path"

/** The folders whose readers may have only the package, and no checkout. */
export const foldersOfUsers = ["gossip", "tester", "service", "library", "reference"]

const withoutBlocks = (text: string) => text.replaceAll(/^```.*?^```$/gms, "")

/** The targets of a document's relative links and images, each relative to the root. */
export const targetsOf = (root: string, document: string): ReadonlyArray<string> => {
  const text = withoutBlocks(readFileSync(join(root, document), "utf8")).replaceAll(/`[^`\n]*`/g, "code")
  return Array.from(text.matchAll(/\[[^\]]*\]\(([^)\s]+)\)/g), ([, target = ""]) => target)
    .filter((target) => !/^https?:/.test(target))
    .map((target) => (target.startsWith("#") ? document + target : join(dirname(document), target)))
}

/** The anchors of a document: GitHub's for headings, numbered if titles repeat, and explicit ones in tables. */
const anchorsOf = (text: string) => {
  const written = withoutBlocks(text)
  const counts = new Map<string, number>()
  const numbered = Array.from(written.matchAll(/^#+ (.*)$/gm), ([, heading = ""]) => {
    const title = heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, "")
      .replaceAll(" ", "-")
    const count = counts.get(title) ?? 0
    counts.set(title, count + 1)
    return count === 0 ? title : `${title}-${count}`
  })
  return [...numbered, ...Array.from(written.matchAll(/<a id="([^"]*)">/g), ([, id]) => id)]
}

/** Whether a target, such as `docs/a.md#b`, names a file under the root, and a heading of that file. */
export const resolves = (root: string, target: string): boolean => {
  const [file = "", anchor] = target.split("#")
  const path = join(root, file)
  return existsSync(path) && (anchor === undefined || anchorsOf(readFileSync(path, "utf8")).includes(anchor))
}

/** The broken links of the documents that match these patterns. It throws if no document does. */
export const findBroken = (root: string, patterns: ReadonlyArray<string>): ReadonlyArray<string> => {
  const documents = globSync([...patterns], { cwd: root })
  if (documents.length === 0) throw new Error(`${root} has none of ${patterns.join(", ")}`)
  return documents.flatMap((document) =>
    targetsOf(root, document).flatMap((target) => (resolves(root, target) ? [] : `${document} links to ${target}`))
  )
}
