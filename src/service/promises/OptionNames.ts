/**
 * Rewrites advice for programs. `serve` and `join` run the same node, whose messages advise the flags of `serve`. A
 * program has no flags, so `join` replaces each flag by its option.
 */

const optionOfFlag: Readonly<Record<string, string>> = {
  "--creds": "credentials",
  "--max-memory-mb": "maxMemoryMb",
  "--nats": "servers",
  "--node": "node",
  "--tlsca": "tls.ca",
  "--tlscert": "tls.certificate",
  "--tlsfirst": "tlsFirst",
  "--tlskey": "tls.key"
}

/** A message that names the option beside the flag does so in parentheses, which would then repeat the option. */
const optionInParentheses = / \((?:maxMemoryMb|in a program, the option \w+)\)/g

/** The text with options in place of flags: `give --node m1` becomes `give the option node m1`. */
export const replaceIn = (text: string): string =>
  text
    .replaceAll(optionInParentheses, "")
    .replaceAll(/(?<=[ (])--[a-z-]+/g, (flag) => (flag in optionOfFlag ? `the option ${optionOfFlag[flag]}` : flag))

/** Replaces the flags in an error. It changes the error in place, so that its class and its fields stay. */
export const replaceInError = <E extends Error>(error: E): E => {
  const message = replaceIn(error.message)
  return message === error.message ? error : Object.assign(error, { message, stack: replaceIn(error.stack ?? "") })
}
