/**
 * Defects in words.
 */
import type { Defect } from "../history/History.ts"

/** Where a defect was noticed. */
export const place = ({ from, where }: Defect): string => (from === undefined ? where : `${where} from ${from}`)
