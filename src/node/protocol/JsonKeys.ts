/**
 * Finds a key that a JSON object has twice. `JSON.parse` would silently keep only the last value of that key.
 */

const stringOrBrace = /("[^"\\]*(?:\\.[^"\\]*)*")(\s*:)?|[{}]/g

/** The first repeated key in valid JSON; undefined if there is none. */
export const findRepeated = (json: string): string | undefined => {
  const open: Array<Set<string>> = []
  for (const [token, quoted = "", colon] of json.matchAll(stringOrBrace)) {
    if (token === "{") open.push(new Set())
    else if (token === "}") open.pop()
    else if (colon !== undefined) {
      const key: string = quoted.includes("\\") ? JSON.parse(quoted) : quoted.slice(1, -1)
      if (open.at(-1)?.has(key) === true) return key
      open.at(-1)?.add(key)
    }
  }
  return undefined
}
