/**
 * Quoting for commands that users can paste into a shell.
 */

/** Quotes a word for a POSIX shell, if it needs quoting. */
export const quote = (word: string): string =>
  /^[\w./:@%+=,-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`
