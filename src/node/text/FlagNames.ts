/**
 * How a setting is written as a flag, on the command line and in the playground's URL.
 */

/** The flag name of a setting, without the leading dashes: `node_count` has `node-count`. */
export const flagOf = (name: string): string => name.replaceAll("_", "-")

/** Scenarios have their times in ms; these flags take seconds. */
export const msPerUnit: Readonly<Record<string, number>> = {
  time_limit: 1000,
  nemesis_interval: 1000,
  failure_timeout: 1000
}
