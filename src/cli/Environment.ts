/**
 * Handles common mistakes in environment variables and flags: stray line ends, spaces or quotes in a value, and
 * misspelt variable names. Either the value is cleaned, or a message points out the mistake.
 */
import * as ConfigProvider from "effect/ConfigProvider"
import * as Config from "effect/Config"
import * as Effect from "effect/Effect"
import * as Stray from "../node/text/Stray.ts"

const prefix = "MAELSTROM_GOSSIP_"

/** The variable of a flag: `--http-port` has `MAELSTROM_GOSSIP_HTTP_PORT`. */
export const variableOf = (flag: string): string => prefix + flag.toUpperCase().replaceAll("-", "_")

/**
 * All variables that any command reads. They are listed by hand, because a node that starts without arguments does not
 * load the commands. A test compares this list with the help of the commands.
 */
export const variables: ReadonlyArray<string> = `
  attendance cluster data durability failure-timeout fanout hosts http-host http-port http-token-file in-memory
  log-format log-level max-memory-mb meeting-ms message-bytes message-values metrics-host metrics-port node peers
  profile refuse-configure repair-interval-ms rounds standalone trial url`
  .trim()
  .split(/\s+/)
  .map(variableOf)

/**
 * Variables whose values are used verbatim, because data may live under a name with stray characters. A node refuses to
 * found a cluster or a folder under such a name.
 */
const verbatimVariables = new Set(["cluster", "data", "node"].map(variableOf))

/** The flags of other commands in which a stray character causes no error, but selects another cluster or key. */
const verbatimFlags = ["cluster", "node", "out", "prefix"]

/** Strips surrounding white space and quotes from the values of our variables, except for `verbatimVariables`. */
export const stripping = (provider: ConfigProvider.ConfigProvider): ConfigProvider.ConfigProvider =>
  ConfigProvider.make((path) =>
    Effect.map(provider.load(path), (node) => {
      const name = path.join("_")
      if (node?.value === undefined || !name.startsWith(prefix) || verbatimVariables.has(name)) return node
      const value = Stray.strip(node.value)
      return value === "" ? undefined : { ...node, value }
    })
  )

/** The long flags of a command line, each with the text after its `=`, or else with the next argument. */
const flagsOf = (args: ReadonlyArray<string>): ReadonlyArray<readonly [name: string, value: string | undefined]> => {
  const own = args.includes("--") ? args.slice(0, args.indexOf("--")) : args
  return own.flatMap((arg, index) => {
    const [, name, value = own[index + 1]] = /^--([^=]+)(?:=(.*))?$/s.exec(arg) ?? []
    return name === undefined ? [] : [[name, value] as const]
  })
}

/** Warns of stray characters in the flags and variables that are taken as they are. */
export const warnOfStrays = Effect.fnUntraced(function* (args: ReadonlyArray<string>) {
  const flags = new Map(flagsOf(args))
  for (const flag of verbatimFlags) {
    const variable = variableOf(flag)
    const [setting, text] =
      flags.has(flag) || !verbatimVariables.has(variable)
        ? [`--${flag}`, flags.get(flag)]
        : [variable, yield* Effect.orElseSucceed(Config.String(variable), () => undefined)]
    if (!Stray.isIn(text ?? "")) continue
    yield* Effect.logWarning(
      `${setting}: ${JSON.stringify(text)} has ${Stray.description}, which count as a part of it; remove them unless they are meant`
    )
  }
})

/** Kubernetes sets these for a Service whose name begins with maelstrom-gossip. */
const isServiceLink = (name: string, value: string): boolean =>
  /_SERVICE_(HOST|PORT)|_PORT_\d+_(TCP|UDP|SCTP)/.test(name) ||
  (name.endsWith("_PORT") && /^(tcp|udp|sctp):\/\//.test(value))

/** The known variables that resemble `name`: a word in each of the two names begins with the same three letters. */
const similarTo = (name: string): ReadonlyArray<string> => {
  const stems =
    name
      .toUpperCase()
      .slice(prefix.length)
      .match(/(?<![A-Z])[A-Z]{3}/g) ?? []
  return variables.filter((known) => stems.some((stem) => known.includes(`_${stem}`, prefix.length - 1)))
}

/**
 * A message for each variable with our prefix that nothing reads. An empty variable counts as unset. No message shows a
 * value, which may be a secret.
 */
export const describeUnknown = (environment: Readonly<Record<string, string | undefined>>): ReadonlyArray<string> =>
  Object.entries(environment).flatMap(([name, value = ""]) => {
    if (!name.toUpperCase().startsWith(prefix) || variables.includes(name)) return []
    if (value === "" || isServiceLink(name, value)) return []
    const similar = similarTo(name).join(" or ")
    return `${name}: is unknown; ${similar === "" ? "--help lists the variables" : `did you mean ${similar}?`}`
  })
