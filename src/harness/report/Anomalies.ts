/**
 * Formats anomalies for the terminal, each followed by the operations that prove it.
 */
import * as Anomaly from "../checker/Anomaly.ts"
import * as Terminal from "./Terminal.ts"

/** Formats anomalies as lines, with an empty line before each. */
export const format = (anomalies: ReadonlyArray<Anomaly.Anomaly>): ReadonlyArray<string> =>
  anomalies.flatMap((anomaly) => [
    "",
    ...Terminal.paragraph(`${anomaly.name}: ${anomaly.text}`),
    ...Anomaly.formatOperations(anomaly).flatMap((request) => Terminal.paragraph(request, "  "))
  ])
