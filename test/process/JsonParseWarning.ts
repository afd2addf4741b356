/**
 * `serve` warns of `JSON.parse` on some Node releases only. Tests that check a whole log skip this one line.
 * JsonParseProbe.slow.test.ts checks on which Node the line appears.
 */

/** Whether a line of a log is that warning. */
export const isJsonParseWarning = (line: string) => /WARN/.test(line) && line.includes("nodejs/node#63785")

/** A log without that warning. */
export const omitJsonParseWarning = (log: string) =>
  log
    .split("\n")
    .filter((line) => !isJsonParseWarning(line))
    .join("\n")
