/**
 * Finds stray characters, which get into the value of a setting by accident. Examples are the line end of a secret or
 * of a Windows file, and the quotes that `docker --env-file` does not remove.
 */

const quoted = /^["'“”‘’](.*)["'“”‘’]$/s

/** Removes the white space and the quotes around a value. */
export const strip = (text: string): string => text.trim().replace(quoted, "$1").trim()

/** Whether a value begins or ends with a quote or with white space. */
export const isIn = (text: string): boolean => /^[\s"'“”‘’]|[\s"'“”‘’]$/.test(text)

/** Names the stray characters in a message. A message must not show them if the value may be a secret. */
export const description = "quotes or white space around it"
