/**
 * The program of an I/O thread (ThreadMain.ts), as the build has bundled it.
 */
import text from "../../../../build/journal/ThreadMain.js.txt"

/** A CommonJS script that needs only Node's own modules. */
export const source: string = text
