/**
 * Searches a node that breaks in the way that its argument names.
 */
import { root } from "./Executable.ts"

export const bin = `${root}test/harness/drivers/lockstep/nodes/breaks.cjs`
