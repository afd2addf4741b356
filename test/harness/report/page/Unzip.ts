/**
 * Decodes data that are embedded in a page.
 */
import * as Zlib from "node:zlib"

/** Parses JSON that was gzipped and encoded in base64. */
export const unzip = (text: string): unknown => JSON.parse(Zlib.gunzipSync(Buffer.from(text, "base64")).toString())
