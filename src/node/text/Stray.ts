/**
 * What a setting picks up on its way: a line end from a secret or from a file of Windows, or the quotes that `docker --env-file` keeps.
 */

const quoted = /^["'“”‘’](.*)["'“”‘’]$/s

/** The value that was meant. */
export const strip = (text: string): string => text.trim().replace(quoted, "$1").trim()

const kinds: ReadonlyArray<readonly [RegExp, string]> = [
  [/[\r\n]|\\[rn]$/, "a line end"],
  [/^\s|\s$/, "white space at one end"],
  [/^["'“”‘’]|["'“”‘’]$/, "quotes"],
  [/\p{C}/u, "an invisible character"],
  [/\s#/, "a comment"],
  [/\$[({]\w+[)}]/, "a variable that was not expanded"]
]

/** Names what a value has that was probably not meant, without showing the value; undefined if nothing. */
export const describe = (text: string): string | undefined => kinds.find(([pattern]) => pattern.test(text))?.[1]

/** The warning about a name or a path that is taken as it is, because an earlier version did so and its data is there. Undefined if it is clean. */
export const warningOf = (setting: string, text: string | undefined): string | undefined => {
  const stray = text === undefined ? undefined : describe(text)
  return (
    stray &&
    `${setting}: ${JSON.stringify(text)} has ${stray}, which counts as a part of it; remove that unless it is meant`
  )
}
