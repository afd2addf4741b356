/**
 * The program of an I/O thread (ThreadMain.ts), as the build has bundled it. Without `?raw`, vitest would import the
 * path of the file instead of its text.
 */
import text from "../../../../build/journal/ThreadMain.js.txt?raw"

/** A CommonJS script that needs only Node's own modules. */
export const source: string = text
