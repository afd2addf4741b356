/**
 * The JSON of responses.
 */
import * as Packed from "../../node/gossip/data/Packed.ts"
import type { Value } from "../../node/protocol/Value.ts"

/** JSON that a node takes back unaltered. `JSON.stringify` would print 1e20 as an integer that it refuses. */
export const print = (value: Value): string => Packed.textOf(Packed.pack(value))
