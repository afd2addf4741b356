/**
 * Checks that no two updates have the same version id, whether they are of one key or of two.
 */
import { parse } from "../../../service/map/data/Version.ts"
import type { Anomaly } from "../Anomaly.ts"
import type { KeyHistory, Source } from "./KeyHistory.ts"

/** The text of a version also has a checksum of its key, which is no part of its id. */
const idOf = (version: string, key: string): string => {
  const [dot] = parse(version, key) ?? []
  return dot === undefined ? version : `${dot.writer}-${dot.seq}`
}

/** Reports each update that has the same version id as another update. */
export const check = (keys: ReadonlyArray<KeyHistory>): ReadonlyArray<Anomaly> => {
  const owners = new Map<string, Source>()
  return keys.flatMap(({ key, versions }) =>
    [...versions].flatMap(([source, version]) => {
      const id = idOf(version, key)
      const other = owners.get(id)
      owners.set(id, source)
      if (other === undefined) return []
      const requests = [other, source].toSorted((a, b) => a.invoked - b.invoked)
      return [{ name: "reused-version", text: `#1 and #2 have the same version id, ${id}`, requests }]
    })
  )
}
