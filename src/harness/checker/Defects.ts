/**
 * Formats defects for verdicts and reports.
 */
import type { Defect } from "../history/History.ts"

/** Formats where a defect occurred, with the sender of the message that triggered it, if any. */
export const formatLocation = ({ from, where }: Defect): string =>
  from === undefined ? where : `${where} from ${from}`
