/**
 * Finds stray characters, which get into the value of a setting by accident. Examples are the line end of a secret or
 * of a Windows file, and the quotes that `docker --env-file` does not remove.
 */

const quoted = /^["'“”‘’](.*)["'“”‘’]$/s

/** Removes the white space and the quotes around a value. */
export const strip = (text: string): string => text.trim().replace(quoted, "$1").trim()

const kinds: ReadonlyArray<readonly [RegExp, string]> = [
  [/[\r\n]|\\[rn]$/, "a line end"],
  [/^\s|\s$/, "white space at one end"],
  [/^["'“”‘’]|["'“”‘’]$/, "quotes"],
  [/\p{C}/u, "an invisible character"],
  [/\s#/, "a comment"],
  [/\$[({]\w+[)}]/, "a variable that was not expanded"]
]

/**
 * Describes the stray characters in a value, such as "a line end", without revealing the value. Returns undefined if
 * the value has none.
 */
export const describe = (text: string): string | undefined => kinds.find(([pattern]) => pattern.test(text))?.[1]

/**
 * The warning for a name or a path with stray characters; undefined if it has none. Such a setting is not stripped,
 * because earlier versions used it verbatim, and may have stored data under that exact name or path.
 */
export const warningOf = (setting: string, text: string | undefined): string | undefined => {
  const stray = text === undefined ? undefined : describe(text)
  return (
    stray &&
    `${setting}: ${JSON.stringify(text)} has ${stray}, which counts as a part of it; remove that unless it is meant`
  )
}
