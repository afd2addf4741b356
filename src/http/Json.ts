/**
 * The JSON of responses.
 */
import * as Packed from "../gossip/data/Packed.ts"
import type { Value } from "../protocol/Value.ts"

/** JSON that a node takes back unaltered. `JSON.stringify` would print 1e20 as an integer that it refuses. */
export const print = (value: Value): string => Packed.textOf(Packed.pack(value))
