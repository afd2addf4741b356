/**
 * Finds a misspelt option. It must not be ignored: with `tlsca` for `tls`, a node would send its password unencrypted.
 */
import * as Predicate from "effect/Predicate"

/** A message about the first key of `options` that is not one of `names`; undefined if there is no such key. */
export const find = (path: string, options: unknown, names: ReadonlyArray<string>): string | undefined => {
  const unknown = Predicate.isObject(options) ? Object.keys(options).find((key) => !names.includes(key)) : undefined
  return unknown === undefined ? undefined : `${path}.${unknown}: is unknown; use one of ${names.join(", ")}`
}
