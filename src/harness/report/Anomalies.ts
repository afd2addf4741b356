/**
 * What breaks the rules of a workload, told to a person: each thing with the requests that prove it, a line each.
 */
import * as Anomaly from "../checker/Anomaly.ts"
import * as Terminal from "./Terminal.ts"

/** The lines that tell these anomalies, with an empty one before each. */
export const format = (anomalies: ReadonlyArray<Anomaly.Anomaly>): ReadonlyArray<string> =>
  anomalies.flatMap((anomaly) => [
    "",
    ...Terminal.paragraph(`${anomaly.name}: ${anomaly.text}`),
    ...Anomaly.requests(anomaly).flatMap((request) => Terminal.paragraph(request, "  "))
  ])
